package engine

import (
	"slices"
	"testing"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/workloadrules"
)

// A pass over one of these kinds would never run, or its findings would not be the verdict in the kind's list.
func TestEveryPassCanGiveItsVerdicts(t *testing.T) {
	unreachable := append([]string{"secrets", "configmaps"}, rules.NeverScanned...)

	for _, r := range allRules {
		if r.Start == nil || slices.Equal(r.Judges, workloadrules.TemplateRule.Judges) {
			continue
		}

		for _, resource := range r.Judges {
			if slices.Contains(unreachable, resource) {
				t.Errorf("%s are not judged by passes: see the table in docs/dev/adding.md", resource)
			}
		}
	}
}
