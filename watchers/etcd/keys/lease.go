package keys

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/cluster"
	"fathom/watchers/etcd"
)

// leaseTimeout is how long reading a key waits for the remaining time of its lease. Followers have to ask the leader,
// and there may be none.
const leaseTimeout = time.Second

// lease sets the remaining time of a key's lease. LeaseTimeToLive is a read: it writes no Raft entry and does not
// extend the lease.
func (k *Reader) lease(ctx context.Context, kv *KV) {
	m, ok := k.etcd.Member(kv.Member)
	if !ok {
		kv.TTLWhy = "the member is gone"
		return
	}
	ctx, cancel := context.WithTimeout(ctx, leaseTimeout)
	defer cancel()
	r, err := m.Lease().LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: kv.Lease})
	switch {
	case errors.Is(err, cluster.ErrReadOnly):
		kv.TTLWhy = err.Error()
	case err != nil:
		kv.TTLWhy = etcd.Explain(err, leaseTimeout)
	case r.TTL < 0:
		kv.TTLWhy = fmt.Sprintf("lease %x has expired", kv.Lease)
	default:
		kv.TTL, kv.GrantedTTL = time.Duration(r.TTL)*time.Second, time.Duration(r.GrantedTTL)*time.Second
	}
}
