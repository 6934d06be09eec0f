package edits

import (
	"slices"
	"strings"
	"testing"
)

// Equal values are left out, the keys that visit names come first, and each path is a slice of its own.
func TestWalk(t *testing.T) {
	a := map[string]any{"same": 1, "gone": 1, "z": 1, "in": map[string]any{"p": 1, "q": 1}}
	b := map[string]any{"same": 1, "new": 1, "z": 2, "in": map[string]any{"p": 2, "q": 2}}
	var paths [][]string
	Walk(a, b, func(path []string, a, b any) (x, y map[string]any, first []string) {
		paths = append(paths, path)
		x, _ = a.(map[string]any)
		y, _ = b.(map[string]any)
		if path == nil {
			first = []string{"z"}
		}
		return x, y, first
	})
	var got []string
	for _, p := range paths {
		got = append(got, strings.Join(p, "."))
	}
	if want := []string{"", "z", "gone", "in", "in.p", "in.q", "new"}; !slices.Equal(got, want) {
		t.Errorf("visited %q, want %q", got, want)
	}
}
