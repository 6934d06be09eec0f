package schedule

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/internal/coverage"
)

// listed names a list. The namespace is empty for all of them.
type listed struct{ kind, namespace string }

// gaps has the errors of the lists that a forecast has to do without.
type gaps map[listed]error

// lacks reports whether there may be unread objects of a kind in a namespace or, for "", in the cluster.
func (g gaps) lacks(kind, namespace string) bool {
	ofAll := g[listed{kind: kind}]
	return g[listed{kind, namespace}] != nil || ofAll != nil && !coverage.CoveredBy(ofAll).Has(namespace)
}

// tolerate returns a lister that notes what a dump lacks, instead of failing. It is not safe for concurrent use.
func (g gaps) tolerate(list cluster.Lister) cluster.Lister {
	return func(ctx context.Context, kind schema.GroupVersionKind, namespace string, add func(runtime.Object)) error {
		hasAny := false
		err := list(ctx, kind, namespace, func(o runtime.Object) {
			hasAny = true
			add(o)
		})

		isEssential := kind.Kind == "Node" || kind.Kind == "Pod"
		isDispensable := slices.Contains([]string{"Namespace", "PersistentVolumeClaim", "PersistentVolume", "StorageClass"}, kind.Kind)

		if coverage.LevelOf(err) == coverage.NotCollected && (isDispensable || isEssential && hasAny) {
			g[listed{kind.Kind, namespace}] = err
			return nil
		}
		return err
	}
}

// missingFor returns the kind that was not collected, but decides where a volume can be used, or "".
func (g gaps) missingFor(c *Cluster, pod *corev1.Pod, volume *corev1.Volume) string {
	var needed listed

	switch name, claim := c.claimOf(pod, volume); {
	case name == "":
	case claim == nil:
		needed = listed{"PersistentVolumeClaim", pod.Namespace}
	case claim.Spec.VolumeName == "" && g.lacks("StorageClass", ""):
		needed.kind = "StorageClass"
	case c.volumes[claim.Spec.VolumeName] == nil:
		needed.kind = "PersistentVolume"
	}

	if g.lacks(needed.kind, needed.namespace) {
		return needed.kind
	}
	return ""
}

// whyUnsure says which gap could hide a node for a pod, or a reason against one. It returns "" if there is none.
func (g gaps) whyUnsure(pod *corev1.Pod, fits bool) string {
	selectsNamespaces := slices.ContainsFunc(slices.Concat(affinity(pod), antiAffinity(pod)), func(term corev1.PodAffinityTerm) bool {
		return term.NamespaceSelector != nil
	})

	switch {
	case g.lacks("Node", ""):
		return "nodes may be missing"
	case g.lacks("Pod", "") && (fits || isDrawnByPods(pod)):
		return "pods may be missing"
	case g.lacks("Namespace", "") && selectsNamespaces:
		return "Namespaces not collected"
	default:
		return ""
	}
}
