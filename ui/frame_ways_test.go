package ui

import (
	"slices"
	"testing"
)

func TestCrumbsOfTheSameNameHaveTheirScopes(t *testing.T) {
	crumbs := []crumb{{"pods", "shop"}, {"nodes", ""}, {"pods", "data"}, {"diff", "a → b"}}

	for current, want := range map[string][]string{
		"logs": {"diff", "pods data", "nodes", "pods shop"},
		"diff": {"diff a → b", "pods data", "nodes", "pods shop"},
	} {
		if got := nameCrumbs(crumbs, current); !slices.Equal(got, want) {
			t.Errorf("in %s: %q, want %q", current, got, want)
		}
	}
}

func TestCrumbsOfLongResourcesAreShort(t *testing.T) {
	for name, want := range map[string]string{
		"pods": "pods", "deployments": "deployments", "horizontalpodautoscalers.autoscaling": "hpa", "persistentvolumeclaims": "pvc",
		"clusterexternalsecrets.external-secrets.io": "clusterexternalsecrets",
	} {
		if got := shortView(name); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}
