package etcd

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"fathom/actions"
)

const (
	// maxOperations is the default of etcd's --max-txn-ops.
	maxOperations = 128
	// maxTransactionBytes leaves room below the default of etcd's --max-request-bytes. A larger change is sent alone.
	maxTransactionBytes = 1 << 20
)

// extent is the size of a transaction, or its limit.
type extent struct{ operations, bytes int }

func extentOf(writes []batchWrite) (e extent) {
	for _, w := range writes {
		e.operations++
		e.bytes += 3 * len(w.key) // it is also compared, and read after a conflict
		if w.is != nil {
			e.bytes += len(w.is.value)
		}
	}

	return e
}

// shrink lowers the limit if etcd has refused the size of a transaction, and reports whether it has. The API does not tell
// etcd's limits, and etcd checks them before it proposes anything.
func (limit *extent) shrink(refused extent, err error) bool {
	// gRPC itself refuses a message far above the limit. etcd's own errors have another type.
	isAboveGRPC := status.Code(err) == codes.ResourceExhausted

	switch {
	case errors.Is(err, rpctypes.ErrTooManyOps):
		limit.operations = max(refused.operations/2, 1)
	case errors.Is(err, rpctypes.ErrRequestTooLarge), isAboveGRPC:
		limit.bytes = refused.bytes / 2
	default:
		return false
	}

	return true
}

// transaction is a part of a batch.
type transaction struct {
	writes []batchWrite
	before progress // of the transactions that precede it
}

// firstTransaction returns the leading writes that are sent together. kine knows only the API server's transactions of one
// write. A change that has had a conflict is sent alone, so that it holds up no other.
func (s *keySpace) firstTransaction(writes []batchWrite) []batchWrite {
	if s.isKine() {
		return writes[:1]
	}

	var taken extent
	for change := range changesOf(writes) {
		own := extentOf(change)
		isAlone := change[0].conflicts > 0
		fits := taken.operations+own.operations <= s.limit.operations && taken.bytes+own.bytes <= s.limit.bytes

		if taken.operations > 0 && (isAlone || !fits) {
			break
		}

		taken.operations += own.operations
		taken.bytes += own.bytes
		if isAlone {
			break
		}
	}

	return writes[:taken.operations]
}

// isOnlyWrite reports whether the whole batch is one write.
func (t *transaction) isOnlyWrite() bool {
	return t.before.total == 1 && !t.before.hasBegun() && !t.writes[0].beginsMove
}

func (t *transaction) request(isKine bool) *pb.TxnRequest {
	req := &pb.TxnRequest{}

	for _, w := range t.writes {
		key := []byte(w.key)
		op := &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: key}}}
		if w.is != nil {
			op.Request = &pb.RequestOp_RequestPut{RequestPut: w.put(isKine)}
		}

		req.Compare = append(req.Compare, w.comparisons()...)
		req.Success = append(req.Success, op)
		req.Failure = append(req.Failure, &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key}}})
	}

	return req
}

// comparisons hold while the key is as it was read. That of a value fails for an absent key.
func (w batchWrite) comparisons() []*pb.Compare {
	key := []byte(w.key)
	if !w.comparesContent {
		return []*pb.Compare{{Result: pb.Compare_EQUAL, Target: pb.Compare_MOD, Key: key, TargetUnion: &pb.Compare_ModRevision{ModRevision: w.was.GetModRevision()}}}
	}

	return []*pb.Compare{
		{Result: pb.Compare_EQUAL, Target: pb.Compare_VALUE, Key: key, TargetUnion: &pb.Compare_Value{Value: w.was.Value}},
		{Result: pb.Compare_EQUAL, Target: pb.Compare_LEASE, Key: key, TargetUnion: &pb.Compare_Lease{Lease: w.was.Lease}},
	}
}

// put names a lease that the key keeps only for kine, which lacks IgnoreLease. etcd may require the permission to write
// all keys of a lease that is named.
func (w batchWrite) put(isKine bool) *pb.PutRequest {
	if w.keepsLease() && !isKine {
		return &pb.PutRequest{Key: []byte(w.key), Value: w.is.value, IgnoreLease: true}
	}

	return &pb.PutRequest{Key: []byte(w.key), Value: w.is.value, Lease: w.is.lease}
}

// commit does not use clientv3, which retries requests.
func (t *transaction) commit(ctx context.Context, space *keySpace) (*pb.TxnResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, actions.WriteTimeout)
	defer cancel()

	resp, err := space.member.KV().Txn(ctx, t.request(space.isKine()))
	if err != nil {
		return nil, fmt.Errorf("write through %s: %w", space.member.Endpoint, rpctypes.Error(err))
	}

	return resp, nil
}

// keyVersions are some keys at one revision. An absent one is nil.
type keyVersions struct {
	byKey    map[string]*mvccpb.KeyValue
	revision int64
}

// of returns the version of a write's key. If that was not read, it is the one that the write knows.
func (v keyVersions) of(w batchWrite) *mvccpb.KeyValue {
	if kv, isRead := v.byKey[w.key]; isRead {
		return kv
	}

	return w.was
}

func (v keyVersions) add(key string, read *pb.RangeResponse) {
	v.byKey[key] = nil
	if len(read.Kvs) > 0 {
		v.byKey[key] = read.Kvs[0]
	}
}

// versionsIn returns the keys in the response to a transaction that etcd has rejected.
func (t *transaction) versionsIn(resp *pb.TxnResponse) keyVersions {
	now := keyVersions{byKey: map[string]*mvccpb.KeyValue{}, revision: resp.GetHeader().GetRevision()}

	for i, answer := range resp.Responses[:min(len(resp.Responses), len(t.writes))] {
		if read := answer.GetResponseRange(); read != nil {
			now.add(t.writes[i].key, read)
		}
	}

	return now
}

// readLatest reads a key as it is now, and not at the key space's revision.
func (s *keySpace) readLatest(ctx context.Context, key string) (keyVersions, error) {
	ctx, cancel := context.WithTimeout(ctx, actions.ReadTimeout)
	defer cancel()

	read, err := s.member.KV().Range(ctx, &pb.RangeRequest{Key: []byte(key)})
	if err != nil {
		return keyVersions{}, err
	}

	now := keyVersions{byKey: map[string]*mvccpb.KeyValue{}, revision: read.GetHeader().GetRevision()}
	now.add(key, read)

	return now, nil
}

// describeConflict says how a key has changed since it was seen at a mod revision, or returns "". advice ends the message
// if no other key is written.
func describeConflict(name string, seen int64, now *mvccpb.KeyValue) (change, advice string) {
	switch key := keyTarget(name); {
	case now.GetModRevision() == seen:
		return "", ""
	case seen == 0:
		return fmt.Sprintf("%s already exists (create revision %d, mod revision %d)", key, now.CreateRevision, now.ModRevision), ". Edit the key instead"
	case now == nil:
		return fmt.Sprintf("%s was deleted after it was read at revision %d", key, seen), ""
	default:
		return fmt.Sprintf("%s was modified at revision %d, after it was read at revision %d", key, now.ModRevision, seen), ". Reload the key"
	}
}
