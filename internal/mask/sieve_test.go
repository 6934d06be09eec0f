package mask

import (
	"encoding/base64"
	"encoding/json"
	"html"
	"net/url"
	"strings"
	"testing"
)

// disguises are the ways in which a program may write a text.
var disguises = map[string]func(string) string{
	"plain":   func(s string) string { return s },
	"JSON":    func(s string) string { b, _ := json.Marshal(map[string]string{"msg": s}); return string(b) },
	"URL":     url.QueryEscape,
	"HTML":    html.EscapeString,
	"colours": func(s string) string { return s[:len(s)/2] + "\x1b[31m" + s[len(s)/2:] },
	"base64":  func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) },
}

// FuzzSieve: a line that the sieve lets pass has nothing that any rule masks.
func FuzzSieve(f *testing.F) {
	seeds := append([]string{}, plain...)
	for text := range texts {
		seeds = append(seeds, fill(text))
	}
	for _, shape := range shapes {
		seeds = append(seeds, strings.NewReplacer("«", "", "»", "").Replace(shape))
	}
	for _, names := range []map[string]bool{secretWords, secretPairs, capitalPairs} {
		for name := range names {
			seeds = append(seeds, name+"=hunter22", "a"+name+": hunter22", "MY_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_"))+"=hunter22")
		}
	}
	for name := range programs {
		seeds = append(seeds, name+" login -p hunter22 -u a:hunter22 -w hunter22 -P hunter22 -a hunter22 -b a hunter22", name+" hunter22")
	}
	for _, seed := range seeds {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, seed string) {
		for name, disguise := range disguises {
			for _, text := range append(strings.Split(seed, "\n"), seed) {
				if s := disguise(text); !MayHold(s) && (Text(s) != s || Line(s) != s) {
					t.Errorf("%s: the sieve misses %q, which becomes %q", name, s, Text(s))
				}
			}
		}
	})
}

func TestStreamMasksLearnedValuesInAnyDisguise(t *testing.T) {
	for _, value := range []string{unremarkable, "Zq8vLm2x", `p@ss"w0rd&<é>`, "correct horse battery staple", "a-b-c-d-1-2"} {
		known := Knowing(parsed(t, podWithPassword(value)))

		for outer, first := range disguises {
			for inner, second := range disguises {
				for _, lead := range []string{"", "a", "ab", "abc "} {
					line := first(second(lead + value + " was refused"))
					stream := Stream{Known: known}

					if got, want := string(stream.Line([]byte(line))), known.Learned(line); want != line && !Marked(got) {
						t.Errorf("%s in %s: got %q, want %q", inner, outer, got, want)
					}
				}
			}
		}
	}
}

func TestStreamMasksValuesBelowTheirNames(t *testing.T) {
	for _, shape := range []string{
		"- name: DB_PASSWORD\n  value: «hunter22»\n- name: MODE\n  value: fast\nready",
		"password: |\n  «first-line»\n  «second-line»\nready",
		"kind: Secret\nmetadata:\n  name: db\ndata:\n  a: «aHVudGVyMg==»\nready",
		"{\n  \"name\": \"API_TOKEN\",\n  \"value\": \"«hunter22»\"\n}",
	} {
		var stream Stream
		for line := range strings.SplitSeq(shape, "\n") {
			before, rest, isSecret := strings.Cut(line, "«")
			secret, after, _ := strings.Cut(rest, "»")

			got := string(stream.Line([]byte(before + secret + after)))
			if isSecret && strings.Contains(got, secret) || !isSecret && got != line {
				t.Errorf("%q became %q", line, got)
			}
		}
	}
}

func TestMaskedLineOfJSONStaysValid(t *testing.T) {
	for _, line := range []string{`{"level":"warn","password":12345678}`, `{"passwords":["a<b","c"],"level":"warn"}`, `{"msg":"token=abcdef12 <b>","level":"warn"}`} {
		if got := new(Stream).Line([]byte(line)); !json.Valid(got) || !Marked(string(got)) || !strings.Contains(string(got), `"level":"warn"`) {
			t.Errorf("%s became %s", line, got)
		}
	}
}
