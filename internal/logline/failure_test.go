package logline

import (
	"cmp"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

// Each section is named NAME CLASS [host=HOST] [port=PORT] [path=PATH], and has the end of a log.
func TestFindFailure(t *testing.T) {
	files, err := filepath.Glob("testdata/errors/*.txtar")
	if err != nil || len(files) == 0 {
		t.Fatal("no samples: ", err)
	}

	for _, file := range files {
		archive, err := txtar.ParseFile(file)
		if err != nil {
			t.Fatal(err)
		}

		for _, sample := range archive.Files {
			name, want, _ := strings.Cut(sample.Name, " ")
			failure := FindFailure(strings.Split(strings.TrimSpace(string(sample.Data)), "\n"))

			if got := labelOf(failure); got != want {
				t.Errorf("%s %s: got %q, want %q, from %q", filepath.Base(file), name, got, want, failure.Line)
			}
		}
	}
}

// labelOf has the operand only for the classes in which it is what has failed.
func labelOf(f Failure) string {
	label := cmp.Or(string(f.Class), "none")
	if !f.Class.IsConnection() && !f.Class.IsFile() && f.Class != AddressInUse {
		return label
	}

	for _, part := range [][2]string{{"host", f.Host}, {"port", f.Port}, {"path", f.Path}} {
		if part[1] != "" {
			label += " " + part[0] + "=" + part[1]
		}
	}

	return label
}
