package testactions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/actions"
)

// KV contains the keys and leases of a [Etcd]. It supports ranges without a limit, earlier versions of
// single keys, and transactions that compare for equality.
type KV struct {
	pb.UnimplementedLeaseServer

	mu       sync.Mutex
	revision int64
	keys     map[string]*mvccpb.KeyValue
	versions []*mvccpb.KeyValue // all that were written
	leases   map[int64]int64    // seconds
	Txns     []*pb.TxnRequest
	// OnTxn is called before a transaction that writes, and after it has taken effect. If it returns an error, that is the answer.
	OnTxn    func() error
	AfterTxn func() error
	Refuse   error // of every read
	// IsKine leaves out the member ID, and ignores IgnoreLease.
	IsKine bool

	Serves bool // the members use these keys instead of a few of their own; guarded by Etcd.mu
}

// NewKeys returns a cluster of n members that use the keys in its kv.
func NewKeys(t *testing.T, n int) *Etcd {
	f := NewEtcd(t, n)
	f.KV.Serves = true
	return f
}

func (f *Etcd) servesKeys() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.KV.Serves
}

// Set writes a key without fathom and returns its target.
func (f *KV) Set(key, value string, lease int64) actions.Target {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.put(&pb.PutRequest{Key: []byte(key), Value: []byte(value), Lease: lease})
	if lease != 0 {
		if f.leases == nil {
			f.leases = map[int64]int64{}
		}
		f.leases[lease] = 60
	}
	return KeyTarget(key, f.keys[key])
}

func (f *KV) Remove(key string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.keys, key)
	f.revision++
}

func (f *KV) Get(key string) *mvccpb.KeyValue {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.keys[key]
}

func (f *KV) put(r *pb.PutRequest) {
	if f.keys == nil {
		f.keys, f.revision = map[string]*mvccpb.KeyValue{}, 100
	}
	f.revision++
	kv := &mvccpb.KeyValue{Key: r.Key, Value: r.Value, Lease: r.Lease, ModRevision: f.revision, CreateRevision: f.revision, Version: 1}
	if was := f.keys[string(r.Key)]; was != nil {
		kv.CreateRevision, kv.Version = was.CreateRevision, was.Version+1
		if r.IgnoreLease && !f.IsKine {
			kv.Lease = was.Lease
		}
	}
	f.keys[string(r.Key)] = kv
	f.versions = append(f.versions, kv)
}

func (f *KV) Range(_ context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Refuse != nil {
		return nil, f.Refuse
	}
	if r.Serializable && string(r.Key) != "/registry/namespaces/kube-system" { // by which a cluster is recognized
		return nil, errors.New("a write is decided on by a linearizable read")
	}
	return f.read(r), nil
}

func (f *KV) header() *pb.ResponseHeader {
	if f.IsKine {
		return &pb.ResponseHeader{Revision: f.revision}
	}
	return &pb.ResponseHeader{MemberId: 1, Revision: f.revision}
}

func (f *KV) read(r *pb.RangeRequest) *pb.RangeResponse {
	out := &pb.RangeResponse{Header: f.header()}

	for key, kv := range f.keys {
		isInRange := key > string(r.Key) && key < string(r.RangeEnd)
		if isInRange || key == string(r.Key) {
			out.Kvs = append(out.Kvs, f.versionAt(kv, r.Revision)...)
		}
	}
	slices.SortFunc(out.Kvs, func(a, b *mvccpb.KeyValue) int { return slices.Compare(a.Key, b.Key) })

	out.Count = int64(len(out.Kvs))
	return out
}

// versionAt returns the version that an existing key had at a revision, if any. 0 is the present.
func (f *KV) versionAt(kv *mvccpb.KeyValue, revision int64) []*mvccpb.KeyValue {
	for _, version := range slices.Backward(f.versions) {
		isOldEnough := revision == 0 || version.ModRevision <= revision
		if isOldEnough && slices.Equal(version.Key, kv.Key) {
			return []*mvccpb.KeyValue{version}
		}
	}

	return nil
}

func (f *KV) holds(c *pb.Compare) bool {
	switch kv := f.keys[string(c.Key)]; {
	case c.Result != pb.Compare_EQUAL:
		return false
	case c.Target == pb.Compare_VALUE:
		return kv != nil && slices.Equal(kv.Value, c.GetValue())
	case c.Target == pb.Compare_LEASE:
		return kv.GetLease() == c.GetLease()
	default:
		return c.Target == pb.Compare_MOD && kv.GetModRevision() == c.GetModRevision()
	}
}

func (f *KV) Txn(_ context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	f.mu.Lock()
	on, after := f.OnTxn, f.AfterTxn
	f.mu.Unlock()
	if isRead := len(r.Compare) == 0; isRead {
		on, after = nil, nil
	}
	if on != nil {
		if err := on(); err != nil {
			return nil, err
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Txns = append(f.Txns, r)
	out := &pb.TxnResponse{Succeeded: true}
	for _, c := range r.Compare {
		out.Succeeded = out.Succeeded && f.holds(c)
	}
	ops := r.Success
	if !out.Succeeded {
		ops = r.Failure
	}
	for _, op := range ops {
		switch o := op.Request.(type) {
		case *pb.RequestOp_RequestPut:
			if o.RequestPut.IgnoreLease && f.keys[string(o.RequestPut.Key)] == nil {
				return nil, rpctypes.ErrGRPCKeyNotFound
			}
			f.put(o.RequestPut)
		case *pb.RequestOp_RequestDeleteRange:
			delete(f.keys, string(o.RequestDeleteRange.Key))
			f.revision++
		case *pb.RequestOp_RequestRange:
			out.Responses = append(out.Responses, &pb.ResponseOp{Response: &pb.ResponseOp_ResponseRange{ResponseRange: f.read(o.RequestRange)}})
		}
	}
	out.Header = f.header()
	if after != nil {
		return nil, after()
	}
	return out, nil
}

func (f *KV) LeaseTimeToLive(_ context.Context, r *pb.LeaseTimeToLiveRequest) (*pb.LeaseTimeToLiveResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Refuse != nil {
		return nil, f.Refuse
	}
	ttl, ok := f.leases[r.ID]
	if !ok {
		return &pb.LeaseTimeToLiveResponse{ID: r.ID, TTL: -1}, nil
	}
	out := &pb.LeaseTimeToLiveResponse{ID: r.ID, TTL: ttl, GrantedTTL: ttl}
	for k, kv := range f.keys {
		if kv.Lease == r.ID && r.Keys {
			out.Keys = append(out.Keys, []byte(k))
		}
	}
	slices.SortFunc(out.Keys, slices.Compare)
	return out, nil
}

func (f *KV) LeaseRevoke(_ context.Context, r *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, ok := f.leases[r.ID]; !ok {
		return nil, rpctypes.ErrGRPCLeaseNotFound
	}
	delete(f.leases, r.ID)
	for k, kv := range f.keys {
		if kv.Lease == r.ID {
			delete(f.keys, k)
		}
	}
	f.revision++
	if f.AfterTxn != nil {
		return nil, f.AfterTxn()
	}
	return &pb.LeaseRevokeResponse{}, nil
}

// KeyTarget returns the target for a key, or for a key that does not exist if kv is nil.
func KeyTarget(key string, kv *mvccpb.KeyValue) actions.Target {
	t := actions.Target{Kind: "Key", Resource: "keys", Name: key, UID: key, ResourceVersion: "0"}
	if kv != nil {
		t.ResourceVersion = fmt.Sprint(kv.ModRevision)
	}
	return t
}

func LeaseTarget(id int64) actions.Target {
	return actions.Target{Kind: "Lease", Resource: "leases", Name: fmt.Sprintf("%x", id), UID: fmt.Sprintf("%x", id)}
}
