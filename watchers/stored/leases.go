package stored

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"fathom/internal/figure"
	"fathom/watchers"
)

var leases = watchers.GVR("coordination.k8s.io", "v1", "leases")

// datingLeases are the Leases that date a revision: the first few of the first namespace that has any.
var datingLeases = []struct {
	namespace string
	limit     int64
}{
	{"kube-system", 200}, // add-ons keep theirs here, and many sort before kube-scheduler
	{"kube-node-lease", 20},
}

// controlPlaneLeases begin the names of the Leases in kube-system that tell the time. Other clocks may be wrong.
var controlPlaneLeases = []string{"kube-controller-manager", "kube-scheduler", "apiserver-"}

func isControlPlaneLease(name string) bool {
	return slices.ContainsFunc(controlPlaneLeases, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// renewals finds the newest renewal among Leases. Others count only if the control plane has none.
type renewals struct{ controlPlane, others time.Time }

func (r *renewals) add(name string, lease []byte) {
	switch {
	case isControlPlaneLease(name):
		r.controlPlane = later(r.controlPlane, timeOf(lease))
	case r.controlPlane.IsZero():
		r.others = later(r.others, timeOf(lease))
	}
}

func (r *renewals) newest() time.Time { return cmp.Or(r.controlPlane, r.others) }

// Written returns about when a revision was written, or for 0 the newest one. It goes by the Leases that the control
// plane and the nodes renew every few seconds, and returns zero if there are none.
func (o *Origin) Written(ctx context.Context, revision int64) time.Time {
	if o.can.api != nil {
		at, _ := o.writtenByAPI(ctx, cmp.Or(revision, o.Revision))
		return at
	}

	return o.newestRenewal(ctx, revision, cmp.Or(revision, o.Revision)-leastBump)
}

// leastBump is more writes than a cluster makes between two renewals. A revision that is further from its Leases was set by
// etcdutl snapshot restore --bump-revision, and they have the snapshot's time.
const leastBump = 1_000_000

// describeRestore returns a sentence without its full stop if a restore has set a revision, and otherwise "".
func (o *Origin) describeRestore(ctx context.Context, revision int64) string {
	if revision < leastBump || !o.Written(ctx, revision).IsZero() {
		return ""
	}

	snapshot := o.newestRenewal(ctx, revision, 0)
	if snapshot.IsZero() {
		return ""
	}

	return "etcd was restored from a snapshot of about " + figure.Clock(snapshot) + "; the changes between that and the restore are lost"
}

// newestRenewal ignores the Leases that were last written at or before the revision staleUpTo.
func (o *Origin) newestRenewal(ctx context.Context, revision, staleUpTo int64) time.Time {
	// Where the versions in use are unknown, those that are known may have been abandoned for years.
	if o.can.knownAfter != nil {
		staleUpTo = max(staleUpTo, o.can.knownAfter(cmp.Or(revision, o.Revision)))
	}

	for _, dating := range datingLeases {
		_, s, err := o.locate(ctx, leases, dating.namespace, "")
		if err != nil {
			continue
		}
		s.revision = revision
		s.limit = dating.limit

		var seen renewals
		_, _ = o.each(ctx, s, func(kv keyValue) error {
			if kv.revision > staleUpTo || staleUpTo <= 0 {
				seen.add(path.Base(kv.key), o.keys.openLease(kv))
			}
			return nil
		})

		if at := seen.newest(); !at.IsZero() {
			return at
		}
	}

	return time.Time{}
}

// openLease returns nil for a Lease that cannot be decrypted.
func (k *Keys) openLease(kv keyValue) []byte {
	value, _ := k.open(builtIn()[leases.GroupResource()], kv)
	return value
}
