package demo

import (
	"context"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/cluster"
	"fathom/cluster/discover"
	"fathom/internal/run"
)

const (
	leasePrefix  = discover.DefaultPrefix + "/leases/"
	renewTimeout = 5 * time.Second
)

// heldLeases returns the keys of the Leases that had not expired at a time. The others belong to the sample's faults.
func heldLeases(values map[string][]byte, at time.Time) sets.Set[string] {
	held := sets.New[string]()

	for key, value := range values {
		if !strings.HasPrefix(key, leasePrefix) {
			continue
		}
		if lease, duration := decodeLease(value); lease != nil && at.Sub(lease.Spec.RenewTime.Time) < duration {
			held.Insert(key)
		}
	}

	return held
}

// decodeLease returns nil unless the value is a Lease that can expire.
func decodeLease(value []byte) (*coordinationv1.Lease, time.Duration) {
	object, _ := runtime.Decode(storage, value) // the user may have written anything
	lease, ok := object.(*coordinationv1.Lease)
	if !ok || lease.Spec.RenewTime == nil || lease.Spec.LeaseDurationSeconds == nil {
		return nil, 0
	}

	return lease, time.Duration(*lease.Spec.LeaseDurationSeconds) * time.Second
}

// keepRenewing stands in for the holders of the Leases. That also gives Raft and the history something to show.
func keepRenewing(ctx context.Context, members []*cluster.Member, held sets.Set[string]) {
	for current := 0; run.Sleep(ctx, time.Second, nil); {
		if renewLeases(ctx, members[current].Client(), held) != nil { // the user may have killed it, which the dashboard reports
			current = (current + 1) % len(members)
		}
	}
}

// renewLeases renews those of which a quarter has passed, as a kubelet does. It keeps the user's edits and deletions.
func renewLeases(ctx context.Context, kv clientv3.KV, held sets.Set[string]) error {
	ctx, cancel := context.WithTimeout(ctx, renewTimeout)
	defer cancel()

	leases, err := kv.Get(ctx, leasePrefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}

	for _, current := range leases.Kvs {
		key := string(current.Key)
		lease, duration := decodeLease(current.Value)
		if lease == nil || !held.Has(key) || time.Since(lease.Spec.RenewTime.Time) < duration/4 {
			continue
		}

		value, err := runtime.Encode(storage, renewedAt(lease, time.Now()))
		if err != nil {
			return err
		}

		unchanged := clientv3.Compare(clientv3.ModRevision(key), "=", current.ModRevision)
		if _, err := kv.Txn(ctx).If(unchanged).Then(clientv3.OpPut(key, string(value))).Commit(); err != nil {
			return err
		}
	}

	return nil
}
