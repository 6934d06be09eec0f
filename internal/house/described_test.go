package house

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"fathom/test/kit/testdocs"
)

// A package's comment is its only description: CONTRIBUTING.md lists just the top level.
func TestPackagesAreDescribed(t *testing.T) {
	for _, p := range packages(t) {
		if len(p.GoFiles) == 0 {
			continue // go list reads no comment from tests
		}

		start := "Package " + p.Name + " "
		if p.Name == "main" {
			start = "Command "
		}

		if !strings.HasPrefix(p.Doc, start) {
			t.Errorf("%s needs a package comment that begins with %q and says what it is for", p.ImportPath, start)
		}
	}
}

// The files and packages that the documents name exist.
func TestDocumentsNameWhatExists(t *testing.T) {
	path := regexp.MustCompile("`((?:actions|analysis|backup|cluster|cmd/fathom|internal|test|ui|views|watchers)/[a-z0-9_/]+(?:\\.go|\\.txt)?)`")
	for _, page := range testdocs.Pages(t) {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range path.FindAllSubmatch(text, -1) {
			if _, err := os.Stat(filepath.Join("../..", string(m[1]))); err != nil {
				t.Errorf("%s names %s, which does not exist", filepath.Base(page), m[1])
			}
		}
	}
}
