package restore

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/actions"
	"fathom/cluster"
)

// CheckCluster reports whether a source with this kube-system UID is provably of the cluster. If not, the restore says
// why and becomes critical. Call it before anything else.
func (r *Restore) CheckCluster(ctx context.Context, c *cluster.Cluster, sourceUID string) bool {
	ctx, cancel := context.WithTimeout(ctx, cluster.CallTimeout)
	defer cancel()

	uid, err := c.NamespaceUID(ctx, metav1.NamespaceSystem)

	var warning string
	switch {
	case sourceUID == "":
		warning = "The source may be from ANOTHER cluster: its kube-system UID is unknown."
	case err != nil:
		warning = "The source may be from ANOTHER cluster: this cluster's kube-system UID could not be read."
	case uid != sourceUID:
		warning = "The source is from ANOTHER cluster: the kube-system UIDs differ."
	default:
		return true
	}

	r.risk = actions.Critical
	r.warnings = slices.Insert(r.warnings, 0, warning)
	return false
}
