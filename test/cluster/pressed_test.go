package cluster

import (
	"slices"
	"testing"

	"fathom/actions/registry"
	"fathom/test/kit/scenario"
)

// A new action on objects needs an entry, so that its key is pressed on a real cluster.
func TestEveryActionIsPressed(t *testing.T) {
	for _, a := range registry.All() {
		if a.Permission != nil && !slices.ContainsFunc(scenario.EveryPress, func(p scenario.Pressed) bool { return p.ID == a.ID }) {
			t.Errorf("no test presses the key of %s", a.ID)
		}
	}
}
