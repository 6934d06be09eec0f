package k9s

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSkippedFileKeepsItsReadOnlySetting(t *testing.T) {
	for text, want := range map[string]bool{
		"k9s:\n\treadOnly: true\n":                     true,
		"k9s:\n  readOnly: true\n  ui: [\n":            true,
		"k9s:\n  readOnly: \"true\"\n":                 true,
		"k9s: {readOnly: yes, ui: \n  - }":             true,
		"k9s:\n\treadOnly: false\n":                    false,
		"k9s:\n\trefreshRate: 2\n  # readOnly: true\n": false,
		"k9s: {}\n#" + strings.Repeat(" ", maxFile):    true, // it is not read
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "config.yaml"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		files, err := Load(Places{Config: dir})
		if got := files.For("c", "c").ReadOnly(); got != want || err == nil {
			t.Errorf("%.60q: read-only is %v (%v), want %v and an error", text, got, err, want)
		}
	}
}
