package faults

import (
	"slices"
	"testing"
)

// A pass over one of these kinds would never run, or its findings would not be the verdict in the kind's list.
func TestEveryPassCanGiveItsVerdicts(t *testing.T) {
	unreachable := append([]string{"secrets", "configmaps"}, never...)

	for _, r := range rules {
		if r.start == nil || slices.Equal(r.judges, templateRule.judges) {
			continue
		}

		for _, resource := range r.judges {
			if slices.Contains(unreachable, resource) {
				t.Errorf("%s are not judged by passes: see the table in docs/adding.md", resource)
			}
		}
	}
}
