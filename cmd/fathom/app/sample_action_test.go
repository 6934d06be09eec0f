package app

import (
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	kubeactions "fathom/actions/kube"
	"fathom/keymap"
)

// markNode marks a node for a check. It is the example in docs/dev/adding.md.
func markNode() actions.Action {
	return kubeactions.With(actions.Action{
		ID: "nodes.mark", Title: "Mark node for a check", Resources: []string{"nodes"}, Risk: actions.Reversible,
		Key: keymap.Key{Keys: "m", Help: "mark for a check", Hint: true},
	}, kubeactions.Change{
		Edit: func(node *unstructured.Unstructured, r actions.Request) error {
			return unstructured.SetNestedField(node.Object, r.At.Format(time.RFC3339), "metadata", "annotations", "example.com/check-wanted-since")
		},
		Done: func(actions.Request) string { return "is marked for a check" },
	})
}
