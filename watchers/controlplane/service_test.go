package controlplane

import (
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"

	"fathom/watchers/kinds"
)

func TestReleasedLeaseGivesTheNextLeaderTime(t *testing.T) {
	for holder, want := range map[string]time.Duration{"": 15 * time.Second, "cp1_a": time.Second} {
		spec := coordinationv1.LeaseSpec{HolderIdentity: new(holder), LeaseDurationSeconds: new(int32(1))}
		if got := leaseOf(kinds.Meta{}, spec).Duration; got != want {
			t.Errorf("held by %q: %s, want %s", holder, got, want)
		}
	}
}
