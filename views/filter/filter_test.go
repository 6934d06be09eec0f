package filter

import (
	"bytes"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/labels"
)

func TestFilter(t *testing.T) {
	set := labels.Set{"app": "web", "tier": "front"}
	for _, c := range []struct {
		expr, text string
		want       bool
	}{
		{"", "anything", true},
		{"web", "shop Web-1 Running", true},
		{"web", "shop db-1 Running", false},
		{"shop web", "shop web-1", true}, // a space is not an empty filter
		{"shop/web", "shop web-1", true}, // as in most messages of fathom
		{"shop/web", "shop/web:1.2", true},
		{"shop/web", "shop db-1 web", false},
		{"!web", "shop db-1", true},
		{"!web", "shop web-1", false},
		{`web-\d+$`, "shop web-12", true},
		{`web-\d+$`, "shop web-x", false},
		{"-l app=web", "", true},
		{"-l app!=web", "", false},
		{"-l tier in (front,back)", "", true},
		{"-f sw1", "shop web-1", true},
		{"-f 1ws", "shop web-1", false},
		{"größe", "Die GRÖSSE? nein: GRÖßE", true},
	} {
		f, err := Parse(c.expr)
		if err != nil {
			t.Fatalf("%q: %v", c.expr, err)
		}
		if got := f.Match(c.text, set); got != c.want {
			t.Errorf("filter %q on %q = %v, want %v", c.expr, c.text, got, c.want)
		}
	}
}

func TestFilterInvalid(t *testing.T) {
	for _, expr := range []string{"web(", "[a", "-l app=(", "!", `a{2,1}`} {
		f, err := Parse(expr)
		if err == nil {
			t.Errorf("%q was accepted as %+v", expr, f)
			continue
		}
		if !strings.Contains(err.Error(), "filter") || strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: unclear error %q", expr, err)
		}
	}
}

func TestLowerASCII(t *testing.T) {
	var all []byte
	for c := range 128 {
		all = append(all, byte(c))
	}
	for from := range 9 {
		for to := from; to <= len(all); to++ {
			got := append([]byte{}, all[from:to]...)
			if !lowerASCII(got) || string(got) != strings.ToLower(string(all[from:to])) {
				t.Fatalf("%q becomes %q", all[from:to], got)
			}
		}
	}
	for i := range 20 {
		b := bytes.Repeat([]byte("A"), 20)
		b[i] = 0xc3
		if lowerASCII(b) {
			t.Errorf("0xc3 at %d passes as ASCII", i)
		}
	}
}

func TestNarrows(t *testing.T) {
	for _, c := range []struct {
		before, after string
		want          bool
	}{
		{"pay", "paym", true}, {"pay", "epay", true}, {"PAY", "payment", true}, {"pay", "pa", false}, {"!pay", "!paym", false}, {"pay", "!paym", false},
		{"", "p", false}, {"p", "", false}, {"pa", "^pa", false}, {"-l a=b", "-l a=bc", false}, {"-f pa", "-f pay", false},
	} {
		before, err := Parse(c.before)
		if err != nil {
			t.Fatal(err)
		}
		after, err := Parse(c.after)
		if err != nil {
			t.Fatal(err)
		}
		if got := after.Narrows(before); got != c.want {
			t.Errorf("%q after %q narrows: %v", c.after, c.before, got)
		}
	}
}
