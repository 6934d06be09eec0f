package e2e

import (
	"slices"
	"testing"

	"fathom/actions"
)

// A new action on objects needs an entry, so that its key is pressed on a real cluster.
func TestEveryActionIsPressed(t *testing.T) {
	for _, a := range actions.All() {
		if a.Permission != nil && !slices.ContainsFunc(everyPress, func(p pressed) bool { return p.id == a.ID }) {
			t.Errorf("no test presses the key of %s", a.ID)
		}
	}
}
