package views

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"fathom/internal/figure"
)

// The output of -o json and -o yaml can be read back unchanged, and contains nothing that a terminal would interpret.
func TestPrintedDataReadsBack(t *testing.T) {
	for _, s := range []string{
		"x\x1b\u202ey", "a\u202eb", "a\n\tb\u200d\n", "tag \U000e0041 \U0001f1e6", "\u009b31m", "gr\u00f6\u00dfe \u4e2d\u6587", "e\u0301", "# \u202e", "it's \"\u202e\"", "\ttab\n", "a\u2028b\u0085",
	} {
		rows := Printed{Keys: []string{"k"}, Values: [][]any{{s}}}
		var text strings.Builder
		if err := rows.Write(YAMLFormat, &text); err != nil {
			t.Fatal(err)
		}
		document := Printed{Text: text.String()}
		for i, f := range []Format{JSONFormat, YAMLFormat, JSONFormat, YAMLFormat} {
			var out bytes.Buffer
			if err := []*Printed{&rows, &document}[i/2].Write(f, &out); err != nil {
				t.Fatal(err)
			}
			var got []map[string]string
			read := map[Format]func([]byte, any) error{JSONFormat: json.Unmarshal, YAMLFormat: func(b []byte, v any) error { return yaml.Unmarshal(b, v) }}[f]
			if err := read(out.Bytes(), &got); err != nil || len(got) != 1 || got[0]["k"] != s {
				t.Errorf("-o %s of %q reads back as %q, %v:\n%s", f, s, got, err, out.String())
			}
			if i := strings.IndexFunc(out.String(), func(r rune) bool {
				return r < 0x20 && r != '\n' || r >= 0x7f && r < 0xa0 || r == 0x202e || r == 0x200d || r == 0x2028 || r >= 0xe0000
			}); i >= 0 {
				t.Errorf("-o %s of %q: %q", f, s, out.String())
			}
		}
	}
}

// Columns can be selected by their titles or JSON names, in any case.
func TestPrintOnlySomeColumns(t *testing.T) {
	pods := func() Printed {
		return Printed{Titles: []string{"NAME", "RESTARTS", "FIRST KEY", "SOURCE"}, Keys: []string{"name", "restarts", "createdAt"},
			Rows: [][]string{{"web", "3 (5m ago)", "k", "etcd"}}, Values: [][]any{{"web", 3, "2026-12-01"}}}
	}
	for _, x := range []struct{ columns, table, json string }{
		{"NAME,RESTARTS", "NAME  RESTARTS\nweb   3 (5m ago)\n", `[{"name":"web","restarts":3}]`},
		{"createdat,restarts", "createdAt   restarts\n2026-12-01  3\n", `[{"createdAt":"2026-12-01","restarts":3}]`},
		{"First Key", "FIRST KEY\nk\n", `[{"firstKey":"k"}]`},
	} {
		for f, want := range map[Format]string{TableFormat: x.table, JSONFormat: x.json} {
			p := pods()
			var out bytes.Buffer
			if err := errors.Join(p.Select(strings.Split(x.columns, ",")), p.Write(f, &out)); err != nil {
				t.Fatal(err)
			}
			got := out.String()
			if f == JSONFormat {
				got = strings.Join(strings.Fields(got), "")
			}
			if got != want {
				t.Errorf("--columns %s -o %s: %q, want %q", x.columns, f, got, want)
			}
		}
	}
	p := pods()
	if err := p.Select([]string{"nope"}); err == nil || !strings.Contains(err.Error(), "no column nope. Columns: NAME, RESTARTS, FIRST KEY, SOURCE. In JSON: name, restarts, createdAt") {
		t.Errorf("%v", err)
	}
}

func TestCount(t *testing.T) {
	for n, want := range map[int]string{0: "0", 999: "999", 1000: "1,000", 150_001: "150,001", 1_234_567: "1,234,567", -1000: "-1,000", -100: "-100"} {
		if got := figure.Count(n); got != want {
			t.Errorf("%d is shown as %s", n, got)
		}
	}
}

func TestCSVIsMaskedAndSanitised(t *testing.T) {
	p := Printed{Lead: "yes", Titles: []string{"=A1", "URL"}, Rows: [][]string{{"a\x1b[2J", "postgres://app:hunter2x@db/shop"}}}

	var out strings.Builder
	if err := p.Write(CSVFormat, &out); err != nil {
		t.Fatal(err)
	}

	got := out.String()
	if !strings.HasPrefix(got, "'=A1,URL\r\na") || strings.Contains(got, "\x1b") || strings.Contains(got, "hunter2x") {
		t.Errorf("got %q", got)
	}

	if err := (&Printed{Text: "kind: Pod"}).Write(CSVFormat, &out); err == nil {
		t.Error("a document was accepted as a table")
	}
}

func TestCSVHasPlainValues(t *testing.T) {
	p := Printed{Titles: []string{"ROLE", "STATUS", "CPU TREND", "LAG", "SHARE", "GET", "MESSAGE", "VALUE"}, Rows: [][]string{
		{"▮ leader", "✓ healthy", "▁▂█", "-", "██░░  36%", "✓", "✓ done", "✓"},
		{". follower", "x down", "_.#", "12^", "##..  36%", "(+)", "x is unset", "-"},
	}}
	const want = "ROLE,STATUS,LAG,SHARE,GET,MESSAGE,VALUE\r\n" +
		"leader,healthy,,36%,yes,✓ done,✓\r\n" +
		"follower,down,12,36%,(yes),x is unset,-\r\n"

	var out strings.Builder
	if err := p.Write(CSVFormat, &out); err != nil || out.String() != want {
		t.Errorf("got %q, %v", out.String(), err)
	}
}
