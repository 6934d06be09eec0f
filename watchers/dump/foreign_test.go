package dump

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// endless repeats a text, and fails once too much of it was read.
type endless struct {
	text       string
	read, most int
}

func (e *endless) Read(p []byte) (int, error) {
	if e.read > e.most {
		return 0, errors.New("too much was read")
	}

	for i := range p {
		p[i] = e.text[(e.read+i)%len(e.text)]
	}
	e.read += len(p)

	return len(p), nil
}

func optionsWithShortSearch() Options {
	short := defaultLimits
	short.objectSize = 100 << 10
	short.foreignBytes = 200 << 10
	short.foreignLines = 1000

	o := testOptions()
	o.limits = &short
	return o
}

func TestEndlessForeignTextIsRefused(t *testing.T) {
	for name, c := range map[string]struct{ head, repeated, want string }{
		"zeros":            {"", "\x00", "stopped after 200.0 KiB"},
		"one line":         {"", "on and ", "stopped after 200.0 KiB"},
		"one line of YAML": {"a: ", "on and ", "size limit"},
		"prose":            {"", "It goes on.\n", "stopped after 1,000 lines"},
		"blank lines":      {"", "\n", "stopped after 1,000 lines"},
		"a log in JSON":    {"", `{"level":"info","requestObject":{"metadata":{"name":"a"}}}` + "\n", "stopped after 200.0 KiB"},
		"numbers":          {"[\n", "1,", "size limit"},
		"other YAML":       {"", "- level: info and much more\n", "stopped after 200.0 KiB"},
	} {
		o := optionsWithShortSearch()
		o.Stdin = io.MultiReader(strings.NewReader(c.head), &endless{text: c.repeated, most: 1 << 20})

		if _, err := openPath(t, Stdin, o); !errors.Is(err, ErrNoObjects) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}
}

func TestHugeFileIsNotReadToItsEnd(t *testing.T) {
	for head, want := range map[string]string{"": "error: no Kubernetes objects found", onePod + "\n": "unread huge: stopped after 64.0 MiB"} {
		path := filepath.Join(t.TempDir(), "huge")
		must(t, os.WriteFile(path, []byte(head), 0o600))
		must(t, os.Truncate(path, 20<<30))

		o := testOptions()
		o.Progress = func(done, _ int64) { t.Errorf("%d bytes were read", done) } // it is called from 1%

		if got := describe(openPath(t, path, o)); !strings.Contains(got, want) {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}

func TestEachObjectRenewsTheSearch(t *testing.T) {
	const objects = 100
	prose := strings.Repeat("$ echo "+strings.Repeat("x", 200)+"\n", 20)

	for _, format := range []string{
		`{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"c%d","namespace":"shop","creationTimestamp":"2024-05-01T10:00:00Z"}}` + "\n",
		"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: c%d\n  namespace: shop\n  creationTimestamp: 2024-05-01T10:00:00Z\n",
	} {
		var text []byte
		for i := range objects {
			text = fmt.Appendf(append(text, prose...), format, i)
		}

		d, err := openBytes(t, text, optionsWithShortSearch())
		must(t, err)

		if got, _ := readConfigMaps(t, d); len(got) != objects || d.Problems != nil {
			t.Errorf("%d objects, %v", len(got), d.Problems)
		}
	}
}
