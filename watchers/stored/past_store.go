package stored

import (
	"context"
	"errors"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/etcd/wal"
)

// pastStore is a database that also has the revisions which it has compacted, as far as the WAL gives them.
type pastStore struct {
	store
	archive *archive
}

func (s *pastStore) capabilities() capabilities {
	can := s.archive.database.can
	can.keys = can.keys.WithPast(s)
	can.changes = s.changes
	can.lacks = s.lacks
	can.knownAfter = s.knownAfter

	return can
}

// each reads the WAL again if a running etcd has compacted what the index relies on.
func (s *pastStore) each(ctx context.Context, sp span, do func(keyValue) error) (read, error) {
	delivered := false
	tracked := func(kv keyValue) error {
		delivered = true
		return do(kv)
	}

	index := s.archive.index.Load()
	got, err := s.eachWith(ctx, index, sp, tracked)
	if !errors.Is(err, errCompacted) || delivered || sp.revision < index.history.From {
		return got, err
	}

	if index, err = s.archive.refresh(ctx); err != nil {
		return got, err
	}
	return s.eachWith(ctx, index, sp, do)
}

func (s *pastStore) eachWith(ctx context.Context, index *walIndex, sp span, do func(keyValue) error) (read, error) {
	if index.covers(sp.revision) && sp.revision < index.compacted {
		return index.each(ctx, sp, do)
	}

	return s.store.each(ctx, sp, do)
}

func (s *pastStore) lacks(of codec.ObjectID, revision int64) error {
	return s.archive.index.Load().lacks(s.archive.database.can.keys.Prefix(), of, revision)
}

func (s *pastStore) knownAfter(revision int64) int64 {
	index := s.archive.index.Load()
	if !index.covers(revision) || revision >= index.history.ExactFrom {
		return 0
	}

	return index.history.From
}

func (s *pastStore) deletions(ctx context.Context, prefix string) ([]keyValue, int64, error) {
	recent, since, err := s.store.deletions(ctx, prefix)
	if err != nil {
		return nil, 0, err
	}

	past := s.archive.index.Load().history
	var all []keyValue

	for key, version := range past.Writes(0) {
		if version.Place == wal.Deleted && strings.HasPrefix(key.Name, prefix) {
			all = append(all, keyValue{key: key.Name, revision: version.Revision})
		}
	}

	if past.To >= since {
		since = past.From
	}
	return append(all, recent...), since, nil
}

func (s *pastStore) changes(ctx context.Context, q changeRange, do func(keyChange) error) error {
	index := s.archive.index.Load()
	if err := index.changes(ctx, q, do); err != nil {
		return err
	}

	q.after = max(q.after, index.compacted)
	return s.archive.database.can.changes(ctx, q, do)
}

// Revisions implements [keys.Past].
func (s *pastStore) Revisions() (from, to int64) {
	past := s.archive.index.Load().history
	return past.From, past.To
}

// Range implements [keys.Past].
func (s *pastStore) Range(ctx context.Context, req *pb.RangeRequest) (*pb.RangeResponse, error) {
	index := s.archive.index.Load()
	if !index.covers(req.Revision) {
		return nil, rpctypes.ErrCompacted
	}

	wanted := only(string(req.Key))
	if len(req.RangeEnd) > 0 {
		wanted.end = string(req.RangeEnd)
	}
	wanted.revision, wanted.limit, wanted.keysOnly = req.Revision, req.Limit, req.KeysOnly || req.CountOnly

	answer := &pb.RangeResponse{Header: &pb.ResponseHeader{Revision: index.history.To, MemberId: 1}} // 0 would mean kine
	got, err := index.each(ctx, wanted, func(kv keyValue) error {
		answer.Count++
		if !req.CountOnly {
			answer.Kvs = append(answer.Kvs, index.describeVersion(kv))
		}
		return nil
	})
	if errors.Is(err, errUnknownVersion) || errors.Is(err, errCompacted) {
		return nil, rpctypes.ErrCompacted
	}

	answer.Count += got.remaining
	answer.More = got.remaining > 0
	return answer, err
}

// describeVersion leaves the create_revision and the version 0 if the key is older than the WAL.
func (x *walIndex) describeVersion(kv keyValue) *mvccpb.KeyValue {
	described := &mvccpb.KeyValue{Key: []byte(kv.key), Value: slices.Clone(kv.value), ModRevision: kv.revision}
	writes := int64(0)

	for _, version := range slices.Backward(x.history.Keys(kv.key, only(kv.key).end)[0].Versions) {
		if version.Revision > kv.revision {
			continue
		}

		writes++
		if version.Created {
			described.CreateRevision, described.Version = version.Revision, writes
			break
		}
	}

	return described
}

// DeletionsOf implements [keys.Past].
func (s *pastStore) DeletionsOf(name string) []int64 {
	var revisions []int64

	for _, key := range s.archive.index.Load().history.Keys(name, only(name).end) {
		for _, version := range key.Versions {
			if version.Place == wal.Deleted {
				revisions = append(revisions, version.Revision)
			}
		}
	}

	return revisions
}

var _ keys.Past = (*pastStore)(nil)
