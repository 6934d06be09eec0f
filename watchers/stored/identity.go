package stored

import (
	"context"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/watchers"
)

// ClusterUID returns the UID of an origin's kube-system namespace, or "" if that is unknown.
func ClusterUID(ctx context.Context, origin watchers.Origin) string {
	if saved, ok := origin.(*Origin); ok {
		if d := saved.Dump(); d != nil {
			return d.ClusterUID
		}
		if kept := saved.can.kept; kept != nil && strings.Contains(kept.from.Cluster, "/") { // a tenant's has that of another namespace
			return ""
		} else if kept != nil {
			return kept.from.Cluster
		}

		// The UID never changes, and an earlier revision may be compacted or older than the WAL.
		if !saved.IsAPIHistory() {
			newest := *saved
			newest.Revision = 0
			origin = &newest
		}
	}

	encoded, err := origin.Get(ctx, watchers.GVR("", "v1", "namespaces"), "", metav1.NamespaceSystem)
	if err != nil {
		return ""
	}

	system, err := watchers.Unstructured(encoded)
	if err != nil {
		return ""
	}

	return string(system.GetUID())
}

// IsAPIHistory reports whether the objects are earlier revisions that an API server serves.
func (o *Origin) IsAPIHistory() bool { return o != nil && o.can.api != nil }

// IsFromContext reports whether the context's own API server has sent the objects. The origin may be nil.
func (o *Origin) IsFromContext() bool { return o.IsAPIHistory() || o.IsKept() && o.can.kept.connected }

// Origin returns the origin whose history has the deletion, or nil if only a watch has reported it.
func (d *Deleted) Origin() *Origin { return d.in }
