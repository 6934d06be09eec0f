package credentials

import (
	"fmt"
	"strings"
	"testing"
)

func TestQuoteSaysWhy(t *testing.T) {
	for _, c := range []struct{ stderr, want string }{
		{"failed (err: ERROR: token expired.\nPlease run:\n\n  cloudcli auth login\n\nto get new credentials.\n)\n", "failed (err: ERROR: token expired."},
		{"Opening your browser\nerror: authentication timed out\n", "error: authentication timed out"},
		{"could not open a browser\r\nerror: access denied\r\nTrace ID: 1\r\n", "error: access denied"},
		{"Error: unknown flag: --x\nUsage:\n  login [flags]\n  --level string   info or error\n", "Error: unknown flag: --x"},
		{"Traceback (most recent call last):\n  File \"a.py\"\n    raise error\nKeyError: 'profile'\n", "KeyError: 'profile'"},
		{"panic: no profile\n\ngoroutine 1 [running]:\nmain.main()\n\t/src/errors.go:1\n", "panic: no profile"},
		{"An error occurred:\n\n  no such profile\n", "An error occurred: no such profile"},
		{"starting\nno ticket\n}\n-----\n\x1b[0m\n", "no ticket"},
		{")\n", ""},
	} {
		var s said
		fmt.Fprint(&s, c.stderr)

		if got := strings.TrimPrefix(s.quote(), "; stderr: "); got != c.want {
			t.Errorf("of %q, it quotes %q, want %q", c.stderr, got, c.want)
		}
	}
}
