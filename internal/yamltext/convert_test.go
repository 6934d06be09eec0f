package yamltext

import (
	"math/rand/v2"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

var scalars = []string{
	"a", "b", "yes", "No", "on", "y", "~", "null", "", "0o17", "010", "0x1f", "0b11", "1_000", "-0", "1e3", "1.50", "1e21", "1e-7", ".inf", ".nan", "12:30",
	"18446744073709551615", "18446744073709551616", "2026-01-01", "2026-01-01T10:00:00Z", "!!timestamp 2026-01-01", "!!binary /w==", "!!str 1", "!!float 1",
	"<<", "=", "<a> && b", `"\u2028\b\f\x7f\0"`, `"\"\\"`, "'é😀'", "{}", "[]", "{a: 1, a: 2}", "[{a: 1}, {b: no}]", "&x {b: 1}", "*x", "2>&1 *.go",
	"|\n        text", ">-\n        two\n        lines", "a # note", `"`, "a: b",
}

func randomBlock(r *rand.Rand, margin string) (text string) {
	isList := r.IntN(4) == 0

	for range 1 + r.IntN(3) {
		switch {
		case isList:
			text += margin + "-"
		case r.IntN(8) == 0:
			text += margin + scalars[r.IntN(len(scalars))] + ":"
		default:
			text += margin + []string{"a", "b", "B", "é", "a<b", "c", "d", "<<"}[r.IntN(8)] + ":"
		}

		if len(margin) < 6 && r.IntN(4) == 0 {
			text += "\n" + randomBlock(r, margin+"  ")
		} else {
			text += " " + scalars[r.IntN(len(scalars))] + "\n"
		}
	}

	return text
}

func TestOrdinaryDocumentsGiveWhatKubectlsReaderGives(t *testing.T) {
	const documents = 5000
	r := rand.New(rand.NewPCG(1, 2))

	ordinary := 0
	for range documents {
		text := []string{"", "", "---\n", "\n  # note\n", "--- # note\n\n"}[r.IntN(5)] + randomBlock(r, strings.Repeat(" ", r.IntN(2)))
		if r.IntN(10) == 0 {
			text += randomBlock(r, "")
		}

		got, ok := convertOrdinary([]byte(text))
		if !ok {
			continue
		}
		ordinary++

		if want, err := yaml.YAMLToJSON([]byte(text)); err != nil || string(got) != string(want) {
			t.Fatalf("%s\ngives %s\nwant  %s, %v", text, got, want, err)
		}

		var closer reader
		if begins, err := closer.check([]byte(text), 0); err != nil || closer.aliased > 0 || begins != linesBeforeValue([]byte(text)) {
			t.Fatalf("%s\nbegins after %d lines, and aliases add %d bytes: %v", text, begins, closer.aliased, err)
		}
	}

	if ordinary < documents/3 {
		t.Errorf("only %d documents are ordinary", ordinary)
	}
}
