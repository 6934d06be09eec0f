package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/watchers/etcd/keys"
)

const noQuorumForRead = "linearizable read failed on all etcd members (%v): this requires quorum"

// Span is one key, or all keys with a prefix.
type Span struct {
	Key      string
	IsPrefix bool
	// ShownAt is the revision as of which the user has seen one key. A change skips the key if it differs now. 0 accepts any.
	ShownAt int64
}

// keySpace reads etcd's keys at one revision, from a member that has a quorum.
type keySpace struct {
	cluster *cluster.Cluster
	member  *cluster.Member
	header  *pb.ResponseHeader
	saved   *keys.Reader // replaces cluster and member, for an export of a saved state

	keys, bytes int    // that are held; see [keySpace.hold]
	limit       extent // of a transaction
}

// readKey reads a key linearizably. It returns nil if the key does not exist.
func readKey(ctx context.Context, c *cluster.Cluster, key string) (*mvccpb.KeyValue, error) {
	kv, _, err := firstOf(ctx, c, fmt.Sprintf("key %q", key), noQuorumForRead,
		func(ctx context.Context, m *cluster.Member) (*mvccpb.KeyValue, error) {
			resp, err := m.KV().Range(ctx, &pb.RangeRequest{Key: []byte(key)})
			if err != nil || len(resp.Kvs) == 0 {
				return nil, err
			}
			return resp.Kvs[0], nil
		})

	return kv, err
}

// openKeySpace reads a key that the user may read, to get the current revision.
func openKeySpace(ctx context.Context, c *cluster.Cluster, key string) (*keySpace, error) {
	header, member, err := firstOf(ctx, c, fmt.Sprintf("key %q", key), noQuorumForRead,
		func(ctx context.Context, m *cluster.Member) (*pb.ResponseHeader, error) {
			resp, err := m.KV().Range(ctx, &pb.RangeRequest{Key: []byte(key), KeysOnly: true})
			return resp.GetHeader(), err
		})

	return &keySpace{cluster: c, member: member, header: header, limit: extent{maxOperations, maxTransactionBytes}}, err
}

// openSavedKeySpace returns a key space that only supports [keySpace.eachPage].
func openSavedKeySpace(ctx context.Context, saved *keys.Reader, key string) (*keySpace, error) {
	resp, err := saved.Range(ctx, &pb.RangeRequest{Key: []byte(key), KeysOnly: true})
	return &keySpace{saved: saved, header: resp.GetHeader()}, err
}

func (s *keySpace) isKine() bool { return cluster.IsKine(s.header) }

// perTransaction is 1 for kine, which knows only the transactions of the API server.
func (s *keySpace) perTransaction() int {
	if s.isKine() {
		return 1
	}

	return max(s.limit.operations, 1)
}

func (s *keySpace) read(ctx context.Context, req *pb.RangeRequest) (*pb.RangeResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, actions.WriteTimeout)
	defer cancel()

	if s.saved != nil {
		return s.saved.Range(ctx, req)
	}

	req.Revision = s.header.Revision
	resp, err := s.member.KV().Range(ctx, req)
	if isDenied(err) && len(req.RangeEnd) == 0 {
		return nil, refuseRead(Span{Key: string(req.Key)})
	}
	return resp, s.explain(err)
}

// versionAt returns a key as it was at a revision. It returns nil if the key was absent, or if that cannot be read, as after a compaction.
func (s *keySpace) versionAt(ctx context.Context, key string, revision int64) *mvccpb.KeyValue {
	ctx, cancel := context.WithTimeout(ctx, actions.ReadTimeout)
	defer cancel()

	resp, err := s.member.KV().Range(ctx, &pb.RangeRequest{Key: []byte(key), Revision: revision})
	if err != nil || len(resp.Kvs) == 0 || resp.Kvs[0].ModRevision > revision {
		return nil
	}

	return resp.Kvs[0]
}

// isAsShown reports whether a key still has the value and the lease that it had at an earlier revision.
func (s *keySpace) isAsShown(ctx context.Context, kv *mvccpb.KeyValue, shownAt int64) bool {
	return hasSameContent(kv, s.versionAt(ctx, string(kv.Key), shownAt))
}

func isDenied(err error) bool { return errors.Is(rpctypes.Error(err), rpctypes.ErrPermissionDenied) }

// refuseRead names what is forbidden, which need not be the action's target.
func refuseRead(span Span) error {
	return actions.Refuse("%s: permission denied. The etcd user needs a role that covers it", subjectOf([]Span{span}).Target())
}

func (s *keySpace) explain(err error) error {
	switch err = rpctypes.Error(err); {
	case err == nil:
		return nil
	case errors.Is(err, rpctypes.ErrCompacted):
		return fmt.Errorf("revision %d was compacted during the read; try again", s.header.Revision)
	default:
		return fmt.Errorf("read keys from %s: %w", s.member.Endpoint, err)
	}
}

// eachPage passes on the keys of a span in order. The first page's Count is that of all.
func (s *keySpace) eachPage(ctx context.Context, span Span, take func(*pb.RangeResponse) error) error {
	const firstLimit, mostKeys, wantedBytes = 32, 10_000, 4 << 20

	if !span.IsPrefix {
		page, err := s.read(ctx, &pb.RangeRequest{Key: []byte(span.Key)})
		if err != nil {
			return err
		}
		return take(page)
	}

	pages := keys.NewPages(max(span.Key, "\x00"), clientv3.GetPrefixRangeEnd(span.Key))
	for limit, isDone := firstLimit, false; !isDone; {
		from, end := pages.Next()
		page, err := s.read(ctx, &pb.RangeRequest{Key: from, RangeEnd: end, Limit: int64(limit)})
		if errors.Is(err, rpctypes.ErrPermissionDenied) {
			return refuseRead(span)
		}
		if err != nil {
			return err
		}
		if err := take(page); err != nil {
			return err
		}

		isDone = pages.Took(page, limit)
		if size := sizeOf(page.Kvs); size > 0 {
			limit = max(1, min(4*limit, mostKeys, len(page.Kvs)*wantedBytes/size))
		}
	}

	return nil
}

func sizeOf(kvs []*mvccpb.KeyValue) (size int) {
	for _, kv := range kvs {
		size += len(kv.Key) + len(kv.Value)
	}

	return size
}

// hold refuses a batch as soon as it is known to be too large. coming is the number of keys that will be held, these included.
func (s *keySpace) hold(kvs []*mvccpb.KeyValue, coming int) error {
	isTooMany := s.keys+coming > maxBatchKeys
	s.keys += len(kvs)
	s.bytes += sizeOf(kvs)

	if isTooMany || s.bytes > maxBatchBytes {
		return actions.Refuse("one change is limited to %s keys and %s: select a narrower prefix", figure.Count(maxBatchKeys), bytes(maxBatchBytes))
	}
	return nil
}

// within returns the keys in some spans in order, each once.
func (s *keySpace) within(ctx context.Context, spans []Span) (all []*mvccpb.KeyValue, err error) {
	var single []string

	for _, span := range spans {
		if !span.IsPrefix {
			single = append(single, span.Key)
			continue
		}

		err := s.eachPage(ctx, span, func(page *pb.RangeResponse) error {
			all = append(all, page.Kvs...)
			return s.hold(page.Kvs, int(page.Count))
		})
		if err != nil {
			return nil, err
		}
	}

	named, err := s.named(ctx, single)
	for _, kv := range named {
		all = append(all, kv)
	}

	slices.SortFunc(all, func(a, b *mvccpb.KeyValue) int { return slices.Compare(a.Key, b.Key) })
	return slices.CompactFunc(all, func(a, b *mvccpb.KeyValue) bool { return slices.Equal(a.Key, b.Key) }), err
}

// named returns those of some keys that exist.
func (s *keySpace) named(ctx context.Context, names []string) (map[string]*mvccpb.KeyValue, error) {
	found := map[string]*mvccpb.KeyValue{}

	for len(names) > 0 {
		chunk := names[:min(len(names), s.perTransaction())]

		kvs, err := s.readChunk(ctx, chunk)
		if errors.Is(err, rpctypes.ErrTooManyOps) && len(chunk) > 1 {
			s.limit.shrink(extent{operations: len(chunk)}, err)
			continue
		}
		if err != nil {
			return nil, err
		}

		names = names[len(chunk):]
		if err := s.hold(kvs, len(kvs)); err != nil {
			return nil, err
		}

		for _, kv := range kvs {
			found[string(kv.Key)] = kv
		}
	}

	return found, nil
}

func (s *keySpace) readChunk(ctx context.Context, names []string) (kvs []*mvccpb.KeyValue, err error) {
	if len(names) == 1 {
		page, err := s.read(ctx, &pb.RangeRequest{Key: []byte(names[0])})
		return page.GetKvs(), err
	}

	ctx, cancel := context.WithTimeout(ctx, actions.WriteTimeout)
	defer cancel()

	reads := &pb.TxnRequest{}
	for _, name := range names {
		read := &pb.RangeRequest{Key: []byte(name), Revision: s.header.Revision}
		reads.Success = append(reads.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: read}})
	}

	resp, err := s.member.KV().Txn(ctx, reads)
	if isDenied(err) { // etcd does not say for which key
		for _, name := range names {
			if _, err := s.read(ctx, &pb.RangeRequest{Key: []byte(name), KeysOnly: true}); err != nil {
				return nil, err
			}
		}
	}

	for _, answer := range resp.GetResponses() {
		kvs = append(kvs, answer.GetResponseRange().GetKvs()...)
	}
	return kvs, s.explain(err)
}

// aliveLeases returns those of some leases that exist. 0 always does.
func (s *keySpace) aliveLeases(ctx context.Context, ids []int64) (map[int64]bool, error) {
	alive := map[int64]bool{0: true}

	for _, id := range ids {
		if _, isKnown := alive[id]; isKnown {
			continue
		}
		if s.isKine() { // its ID of a lease is the TTL
			alive[id] = true
			continue
		}

		lease, err := s.member.Lease().LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: id})
		if err != nil && !errors.Is(rpctypes.Error(err), rpctypes.ErrLeaseNotFound) {
			return nil, s.explain(err)
		}
		alive[id] = err == nil && lease.TTL >= 0
	}

	return alive, nil
}
