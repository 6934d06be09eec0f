package codec

import (
	"strings"
	"testing"
)

// Secrets of the same length stay where they belong, whatever is done to the text around them.
func TestEditAroundEqualMasks(t *testing.T) {
	const ini = "[db1]\nuser=a\npassword=aaaa1111\n[db2]\nuser=b\npassword=bbbb2222\n"
	const list = `{"apiVersion":"example.io/v1","kind":"Widget","metadata":{"name":"w"},"spec":{"conf":"[db1]\npassword=aaaa1111\n[db2]\npassword=bbbb2222\n","passwords":["cccc3333","dddd4444"]}}`
	swap := func(s, a, b string) string {
		i, j, end := strings.Index(s, a), strings.Index(s, b), len(s)
		return s[:i] + s[j:end] + s[i:j]
	}
	drop := func(from, to string) func(string) string {
		return func(s string) string {
			i, j := strings.Index(s, from), strings.Index(s, to)
			return s[:i] + s[j:]
		}
	}
	for name, c := range map[string]struct {
		value string
		edit  func(string) string
		want  string
	}{
		"a section is deleted": {ini, drop("[db1]", "[db2]"), "[db2]\nuser=b\npassword=bbbb2222\n"},
		"sections are swapped": {ini, func(s string) string { return swap(s, "[db1]", "[db2]") }, "[db2]\nuser=b\npassword=bbbb2222\n[db1]\nuser=a\npassword=aaaa1111\n"},
		"one is overwritten": {ini, func(s string) string {
			i := strings.Index(s, "<masked")
			return s[:i] + "new" + s[i+strings.Index(s[i:], ">")+1:]
		}, "[db1]\nuser=a\npassword=new\n[db2]\nuser=b\npassword=bbbb2222\n"},
		"beside them": {ini, func(s string) string { return strings.Replace(s, "user=a", "user=c", 1) }, strings.Replace(ini, "user=a", "user=c", 1)},
		"an element is deleted": {list, func(s string) string {
			i := strings.Index(s, "- <masked")
			return s[:i] + strings.TrimLeft(s[i+strings.Index(s[i:], "\n"):], "\n ")
		}, strings.Replace(list, `"cccc3333",`, "", 1)},
		"a section of a text in an object is deleted": {list, drop("[db1]", "[db2]"), strings.Replace(list, `[db1]\npassword=aaaa1111\n`, "", 1)},
		"a copied mask": {ini, func(s string) string { return s + s[strings.LastIndex(s, "password"):] }, ""},
	} {
		e, err := Edit("/registry/example.io/widgets/shop/w", []byte(c.value), Options{})
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(e.Text, "1111") || strings.Contains(e.Text, "4444") {
			t.Fatalf("%s: a secret is shown:\n%s", name, e.Text)
		}
		text := c.edit(e.Text)
		if got, err := e.Encode(text); string(got) != c.want || (err == nil) != (c.want != "") {
			t.Errorf("%s: of\n%s\nbecame\n%s(%v), want\n%s", name, text, got, err, c.want)
		}
	}
}
