package views

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"fathom/internal/private"
)

// CompletePath returns the files and folders on this machine whose path begins with what was typed. Folders end with a
// slash. It reads a folder, so it has to run in a command.
func CompletePath(typed string) (found []string) {
	const most = 10_000 // entries of a folder that are looked at
	closing := ""       // a quote that is still open
	if typed != "" && (typed[0] == '\'' || typed[0] == '"') && strings.Count(typed, typed[:1]) == 1 {
		closing = typed[:1]
	}
	before, begins := filepath.Split(private.Unquote(typed + closing))
	dir, err := private.Home(before)
	if err != nil {
		return nil
	}
	f, err := os.Open(cmp.Or(dir, "."))
	if err != nil {
		return nil
	}
	defer f.Close()
	entries, _ := f.ReadDir(most)
	for _, e := range entries {
		name := e.Name()
		if !strings.HasPrefix(name, begins) || begins == "" && name[0] == '.' || strings.ContainsFunc(name, unicode.IsControl) {
			continue
		}
		if st, err := os.Stat(filepath.Join(dir, name)); err == nil && st.IsDir() {
			name += "/"
		}
		found = append(found, typed+name[len(begins):]+closing)
		if len(found) == most/100 {
			break
		}
	}
	slices.Sort(found)
	return found[:min(len(found), maxCompletions)]
}
