package mask

import (
	"strings"
	"testing"
)

// TestStreamLines: private keys and tokens in logs, as loggers write them. «k» is a line of a key, «l» its last one, and #: a mask.
func TestStreamLines(t *testing.T) {
	key := strings.Repeat("MIIEowIBAAKCAQEA", 4)
	fill := strings.NewReplacer("«k»", key, "«l»", "abcdEFGHijk9mnop+/==", "«j»", jwt, "«h»", strings.Repeat("0123456789abcdef", 4))
	const begin, end = "-----BEGIN PRIVATE KEY-----", "-----END PRIVATE KEY-----"
	for name, tt := range map[string]struct{ in, want string }{
		"plain":        {begin + "\n«k»\n«l»\n" + end + "\nok", begin + "\n#\n#\n" + end + "\nok"},
		"prefix":       {"app | " + begin + "\napp | «k»\napp | «l»\napp | " + end + "\napp | ok", "app | " + begin + "\napp | #\napp | #\napp | " + end + "\napp | ok"},
		"time":         {"10:20:30 " + begin + "\n10:20:31 «k»\n10:20:31 «l»\n10:20:31 " + end, "10:20:30 " + begin + "\n10:20:31 #\n10:20:31 #\n10:20:31 " + end},
		"colours":      {"\x1b[32m" + begin + "\x1b[0m\n\x1b[32m«k»\x1b[0m\n«l»\x1b[0m\n" + end + "\x1b[0m", "\x1b[32m" + begin + "\x1b[0m\n\x1b[32m#\x1b[0m\n#\x1b[0m\n" + end + "\x1b[0m"},
		"another line": {begin + "\n«k»\nGET /healthz 200\n«k»\n«l»\n" + end + "\nok", begin + "\n#\nGET /healthz 200\n#\n#\n" + end + "\nok"},
		"tail":         {"«k»\n«k»\n«l»\n" + end + "\nok", "#\n#\n#\n" + end + "\nok"},
		"digest":       {"«h»\nok", "«h»\nok"},
		"never ended":  {begin + "\n«k»\nstarting the server\nok\n\nlistening", begin + "\n#\nstarting the server\nok\n\nlistening"},
		"field":        {`{"user":"bo","db_password": "hunter22 \" x\\","n":1}`, `{"user":"bo","db_password": "#","n":1}`},
		"in a string":  {`{"body":"{\"password\":\"a\\\"b\",\"user\":\"bo\"}","n":"1"}`, `{"body":"{\"password\":\"#\",\"user\":\"bo\"}","n":"1"}`},
		"in two":       {`{"log":"{\"body\":\"{\\\"password\\\":\\\"x\\\",\\\"a\\\":\\\"b\\\"}\"}"}`, `{"log":"{\"body\":\"{\\\"password\\\":\\\"#\\\",\\\"a\\\":\\\"b\\\"}\"}"}`},
		"in logfmt":    {`level=info body="{\"token\":\"x y z\"}" n=1`, `level=info body="{\"token\":\"#\"}" n=1`},
		"list":         {`{"passwords": ["a b", "c\""],"n":["1"]}`, `{"passwords": ["#", "#"],"n":["1"]}`},
		"inner list":   {`{"body":"{\"passwords\":[\"x\",\"y\"],\"a\":\"b\"}"}`, `{"body":"{\"passwords\":[\"#\",\"#\"],\"a\":\"b\"}"}`},
		"cut list":     {`{"passwords":["x","y`, `{"passwords":["#","#`},
		"cut field":    {`{"password":"hunter`, `{"password":"#`},
		"no secrets":   {`{"key":"order","tokens_used":"12","password":"","secretName":"db"}`, `{"key":"order","tokens_used":"12","password":"","secretName":"db"}`},
		"in a message": {`{"msg":"password: \"a\""}`, `{"msg":"password: \"#\""}`},
		"token":        {"a " + jwt[:30] + "\x1b[31m" + jwt[30:] + "\x1b[0m b", "a #\x1b[0m b"},
	} {
		var m Stream
		var got []string
		for line := range strings.SplitSeq(fill.Replace(tt.in), "\n") {
			got = append(got, marks.ReplaceAllString(string(m.Line([]byte(line))), "#"))
		}
		want := fill.Replace(tt.want)
		if shown := strings.Join(got, "\n"); shown != want {
			t.Errorf("%s:\n%q, want\n%q", name, shown, want)
		}
	}
	coloured := jwt[:30] + "\x1b[31m" + jwt[30:]
	for name, f := range map[string]func(string) string{"Line": Line, "Text": Text} {
		if got := marks.ReplaceAllString(f("a "+coloured+" b"), "#"); got != "a # b" {
			t.Errorf("%s shows %q", name, got)
		}
	}
}
