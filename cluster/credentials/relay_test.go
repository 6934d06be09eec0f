package credentials

import (
	"strings"
	"testing"
)

func TestRelayWritesEachPartOnce(t *testing.T) {
	var out strings.Builder
	r := relay{to: &out}

	for _, step := range []struct{ text, want string }{
		{"", ""},
		{"one\r\ncode:", "one\ncode:\n"},
		{"one\r", ""},
		{"one\r\ncode:\n\x1b[2Jtwo", "␛[2Jtwo\n"},
		{"one\r\ncode:\nchanged\nthree", "changed\nthree\n"},
		{"hidden", "hidden\n"},
	} {
		out.Reset()
		if r.pass(step.text); out.String() != step.want {
			t.Errorf("of %q, it writes %q, want %q", step.text, out.String(), step.want)
		}
	}
}
