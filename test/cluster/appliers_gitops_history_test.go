//go:build proof

package cluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"fathom/internal/kube/applier"
	"fathom/internal/kube/manifests"
)

const (
	argoOptions = "argocd.argoproj.io/sync-options"
	argoWave    = "argocd.argoproj.io/sync-wave"
)

// gitOpsOptions has the values from which each annotation of an object is drawn. "" omits it.
var gitOpsOptions = map[applier.Name][]struct {
	key    string
	values []string
}{
	applier.Flux: {
		{"kustomize.toolkit.fluxcd.io/force", []string{"", "enabled"}},
		{"kustomize.toolkit.fluxcd.io/prune", []string{"", "", "", "disabled"}},
		{"kustomize.toolkit.fluxcd.io/ssa", []string{"", "", "", "", "", "", "Merge", "IfNotPresent"}},
	},
	applier.ArgoCD: {
		{argoWave, []string{"", "", "-1", "1", "2"}},
		{argoOptions, []string{
			"", "", "", "Force=true", "Force=true", "Force=true,Replace=true", "Force=true,Replace=true", "ServerSideApply=true",
			"PruneLast=true", "Prune=false", "Prune=confirm",
		}},
	},
}

// gitOpsObjects are what Flux applies in an earlier stage, and what Argo CD applies in another way. The Namespace always changes, so that
// there is a reason to sync.
const gitOpsObjects = `
---
{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {revision: "%d"}}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: team}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: team}]
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: %s}
`

// newGitOpsHistory adds a tool's options to an upgrade, drops some objects, and mostly makes one invalid.
func newGitOpsHistory(t *testing.T, tool applier.Name, seed uint64, namespace string) upgradeHistory {
	random := rand.New(rand.NewPCG(107, seed))
	h := newHistory(t, seed)

	installed := parseObjects(t, h.installed+fmt.Sprintf(gitOpsObjects, namespace, 1, "view"))
	upgraded := parseObjects(t, h.upgraded+fmt.Sprintf(gitOpsObjects, namespace, 2, []string{"view", "edit"}[random.IntN(2)]))

	drawn := map[string]map[string]string{}
	for _, o := range slices.Concat(installed, upgraded) {
		name := o.GetKind() + " " + o.GetName()
		if drawn[name] == nil || random.Float64() < 0.15 {
			drawn[name] = drawOptions(random, tool, o)
		}

		for key, value := range drawn[name] {
			must(t, unstructured.SetNestedField(o.Object, value, "metadata", "annotations", key))
		}
		must(t, unstructured.SetNestedField(o.Object, "shop", "metadata", "labels", "part"))
	}

	upgraded = slices.DeleteFunc(upgraded, func(o *unstructured.Unstructured) bool {
		return random.Float64() < 0.2 && o.GetKind() != "Namespace"
	})

	switch fault := random.Float64(); {
	case fault < 0.5:
		must(t, unstructured.SetNestedField(upgraded[random.IntN(len(upgraded))].Object, "not valid", "metadata", "labels", "part"))
	case fault < 0.6:
		upgraded = append(upgraded, parseObjects(t, "---\n{apiVersion: missing.example.com/v1, kind: Monitor, metadata: {name: web}}")...)
	}

	h.installed, h.upgraded = printObjects(t, installed), printObjects(t, upgraded)
	return h
}

func drawOptions(random *rand.Rand, tool applier.Name, o *unstructured.Unstructured) map[string]string {
	drawn := map[string]string{}

	for _, option := range gitOpsOptions[tool] {
		mayDeleteNamespace := o.GetKind() == "Namespace" && option.key != argoWave
		if value := option.values[random.IntN(len(option.values))]; value != "" && !mayDeleteNamespace {
			drawn[option.key] = value
		}
	}

	return drawn
}

func parseObjects(t *testing.T, text string) (all []*unstructured.Unstructured) {
	files, err := manifests.ReadStream("history", strings.NewReader(text))
	must(t, err)

	for _, file := range files {
		all = append(all, file.Object)
	}
	return all
}

func printObjects(t *testing.T, all []*unstructured.Unstructured) string {
	var text strings.Builder
	for _, o := range all {
		document, err := yaml.Marshal(o.Object)
		must(t, err)
		fmt.Fprintf(&text, "---\n%s", document)
	}

	return text.String()
}
