package stored

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"

	"fathom/backup/snapfile"
	"fathom/internal/private"
	"fathom/watchers/encoded"
	"fathom/watchers/etcd/wal"
	"fathom/watchers/snapdate"
)

// maxSnapshotTries limits how many snapshots are opened in vain, since each may have gigabytes.
const maxSnapshotTries = 5

// replaySnapshots replays the WAL from the oldest snapshot within its reach, and keeps the newest one from before it.
func (x *walIndex) replaySnapshots(ctx context.Context, a *archive, end wal.Checkpoint) {
	if a.options.BackupDir == "" {
		return
	}

	within, before, err := x.listSnapshots(ctx, a.options.BackupDir, a.options.Keys)
	if err != nil {
		x.note("No snapshot was used: %v.", err)
	}

	x.trySnapshots(ctx, a, within, func(file snapfile.File, snapshot *fileStore) (bool, error) {
		replayed, err := x.replayFrom(ctx, snapshot, end)
		if errors.Is(err, wal.ErrOutOfReach) { // its modification time was that of a copy
			before = slices.Insert(before, 0, file)
			return false, nil
		}
		return replayed, err
	})

	x.trySnapshots(ctx, a, before, func(_ snapfile.File, snapshot *fileStore) (bool, error) {
		if !snapshot.precedes(end) {
			return false, errors.New("it is not an earlier state of this etcd")
		}

		x.older = snapshot
		return true, nil
	})
}

// precedes reports whether a snapshot has all keys that were not written since. One of a restored copy does not.
func (s *fileStore) precedes(later wal.Checkpoint) bool {
	for key, revision := range later.Keys {
		if _, has := s.find(key, revision); !has && revision <= s.newest {
			return false
		}
	}

	return s.newest <= later.Revision
}

// listSnapshots returns those within the WAL's reach oldest first, and the others newest first.
func (x *walIndex) listSnapshots(ctx context.Context, dir string, keys *Keys) (within, before []snapfile.File, err error) {
	if dir, err = private.Path(dir); err != nil {
		return nil, nil, err
	}

	files, _, err := snapfile.List(dir)

	dates := map[string]snapdate.Date{}
	for _, file := range files {
		dates[file.Path] = snapdate.OfPath(ctx, file.Path, file.Modified, keys.Decrypt)
	}
	slices.SortStableFunc(files, func(a, b snapfile.File) int { return dates[b.Path].Compare(dates[a.Path]) })

	for _, file := range files {
		switch {
		case file.Part:
		case x.mayReach(ctx, file):
			within = append(within, file)
		default:
			before = append(before, file)
		}
	}

	slices.Reverse(within)
	return within, before, err
}

// mayReach goes by the time of a compressed file, whose index is only known once it is unpacked.
func (x *walIndex) mayReach(ctx context.Context, file snapfile.File) bool {
	if file.Compression != "" {
		return !file.Modified.Before(x.log.Began())
	}

	opened, err := snapfile.Open(file.Path)
	if err != nil {
		return true // opening it in full says why
	}
	defer opened.Close()

	index, err := consistentIndex(ctx, opened)
	return err != nil || x.log.Follows(index)
}

// snapshotTaker reports whether it keeps an open snapshot. If not, it may say why.
type snapshotTaker func(snapfile.File, *fileStore) (bool, error)

// trySnapshots opens this cluster's snapshots in turn, until keep takes one.
func (x *walIndex) trySnapshots(ctx context.Context, a *archive, files []snapfile.File, keep snapshotTaker) {
	for _, file := range files[:min(len(files), maxSnapshotTries)] {
		a.options.report("reading " + file.Name)

		kept := false
		snapshot, err := openFileStore(ctx, file.Path, FileOptions{Prefix: a.options.Prefix, WorkDir: a.options.WorkDir})
		if err == nil {
			if err = checkSameSystem(ctx, snapshot, a.database.store); err == nil {
				kept, err = keep(file, snapshot)
			}
			if !kept {
				snapshot.close()
			}
		}

		if kept || ctx.Err() != nil {
			return
		}
		if err != nil {
			x.notes = append(x.notes, fmt.Sprintf("Snapshot %s was not used: %v.", file.Name, err))
		}
	}
}

// checkSameSystem compares the kube-system namespaces by UID or, if they cannot be decoded, as they are stored.
func checkSameSystem(ctx context.Context, snapshot, database store) error {
	const uidField = 5
	var identities [2][]byte

	for i, s := range []store{snapshot, database} {
		prefix, err := s.prefix(ctx)
		if err != nil {
			return err
		}
		if identities[i], err = valueOf(ctx, s, prefix+systemKey, 0); err != nil {
			return err
		}

		if bytes.HasPrefix(identities[i], encoded.ProtobufPrefix) {
			identities[i] = encoded.BytesField(encoded.BytesField(encoded.Unwrap(identities[i]), encoded.Metadata), uidField)
		}
	}

	if !bytes.Equal(identities[0], identities[1]) {
		return errors.New("it belongs to another cluster")
	}
	return nil
}

// valueOf returns a copy of a key's value at a revision, or nil.
func valueOf(ctx context.Context, s store, key string, revision int64) (value []byte, err error) {
	wanted := only(key)
	wanted.revision = revision

	_, err = s.each(ctx, wanted, func(kv keyValue) error {
		value = bytes.Clone(kv.value)
		return nil
	})
	return value, err
}

func (x *walIndex) replayFrom(ctx context.Context, snapshot *fileStore, end wal.Checkpoint) (bool, error) {
	if snapshot.newest > end.Revision { // etcd itself still has all revisions since
		return false, nil
	}

	base, err := snapshot.replayBase(ctx)
	if err != nil {
		return false, err
	}
	if x.history, err = x.log.Replay(ctx, base, end); err != nil {
		return false, err
	}

	x.snapshot = snapshot
	x.base, x.baseRevision = snapshot, snapshot.newest
	return true, nil
}

// consistentIndex returns the Raft index of the last entry that a database has applied.
func consistentIndex(ctx context.Context, file io.ReaderAt) (index uint64, err error) {
	err = eachRecord(ctx, file, "meta", func(record snapfile.Record) error {
		if string(record.Key) == "consistent_index" && len(record.Value) == 8 {
			index = binary.BigEndian.Uint64(record.Value)
		}
		return nil
	})

	return index, err
}

func eachRecord(ctx context.Context, file io.ReaderAt, bucket string, do func(snapfile.Record) error) error {
	header, err := snapfile.ReadHeader(file)
	if err != nil {
		return err
	}

	return snapfile.Bucket(ctx, file, header, bucket, do)
}

// replayBase returns everything on which the outcome of a request depends (etcd, server/storage/schema).
func (s *fileStore) replayBase(ctx context.Context) (wal.Base, error) {
	base := wal.Base{Revision: s.newest, Keys: make(map[string]wal.KeyState, len(s.keys))}
	base.Value = func(key string) ([]byte, error) { return valueOf(ctx, s, key, 0) }

	var buffer []byte
	for _, h := range s.keys {
		rec, exists := h.at(s.newest)
		if !exists {
			continue
		}

		kv, err := s.decode(h.key, rec, &buffer)
		if err != nil {
			return base, err
		}
		base.Keys[h.key] = wal.KeyState{CreateRevision: kv.CreateRevision, ModRevision: kv.ModRevision, Version: kv.Version, Lease: kv.Lease}
	}

	leasesErr := eachRecord(ctx, s.file, "lease", func(record snapfile.Record) error {
		if len(record.Key) != 8 {
			return snapfile.ErrDamaged
		}
		base.Leases = append(base.Leases, int64(binary.BigEndian.Uint64(record.Key)))
		return nil
	})

	alarmsErr := eachRecord(ctx, s.file, "alarm", func(record snapfile.Record) error {
		alarm := &pb.AlarmMember{}
		base.Alarms = append(base.Alarms, alarm)
		return proto.Unmarshal(record.Key, alarm)
	})

	var indexErr error
	base.Index, indexErr = consistentIndex(ctx, s.file)

	return base, errors.Join(leasesErr, alarmsErr, indexErr)
}

// find returns the record of a key that a revision wrote. The store may be nil.
func (s *fileStore) find(key string, revision int64) (record, bool) {
	if s == nil {
		return record{}, false
	}

	for _, h := range s.within(only(key)) {
		rec, exists := h.at(revision)
		return rec, exists && rec.revision == revision
	}
	return record{}, false
}
