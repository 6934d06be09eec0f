package stored

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/watchers/encoded"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/wal"
)

// covers reports whether the WAL has a revision.
func (x *walIndex) covers(revision int64) bool {
	if x == nil || x.history == nil || x.history.From == x.history.To {
		return false
	}

	return revision >= x.history.From && revision <= x.history.To
}

// versionOf is a key at a revision.
type versionOf struct {
	key string
	wal.Version
}

// inSnapshot finds a version from before the WAL. A key and its revision identify a value, however old the snapshot is.
func (x *walIndex) inSnapshot(v versionOf) (*fileStore, record) {
	for _, snapshot := range []*fileStore{x.snapshot, x.older} {
		if rec, ok := snapshot.find(v.key, v.Revision); ok {
			return snapshot, rec
		}
	}

	return nil, record{}
}

func (x *walIndex) isUnknown(v versionOf) bool {
	if v.Place != wal.Unknown {
		return false
	}

	snapshot, _ := x.inSnapshot(v)
	return snapshot == nil
}

// value returns nil for a version that is deleted or unknown.
func (x *walIndex) value(ctx context.Context, v versionOf) ([]byte, error) {
	switch v.Place {
	case wal.InLog:
		return x.history.Value(v.Version)
	case wal.InBase:
		return valueOf(ctx, x.base, v.key, x.baseRevision)
	case wal.Unknown:
		if snapshot, rec := x.inSnapshot(v); snapshot != nil {
			var buffer []byte
			err := snapshot.read(rec, &buffer)
			return encoded.BytesField(buffer, valueField), err
		}
	}

	return nil, nil
}

const snapshotAdvice = "pass --backup-dir with an earlier snapshot"

// ErrOlderThanWAL is wrapped by the error that ends a list from which unknown versions were left out. All other objects
// have been listed, and a get tells an unknown object from one that did not exist.
var ErrOlderThanWAL = errors.New("older than the WAL")

// errUnknownVersion is for an object that was written before the WAL begins, and replaced within it.
var errUnknownVersion = coverage.AsNotCollected(errors.New("this version was written before the WAL begins; " + snapshotAdvice))

// each is [store.each] for a revision that the index covers. A list leaves out unknown versions; see [walIndex.lacks].
func (x *walIndex) each(ctx context.Context, sp span, do func(keyValue) error) (read, error) {
	got := read{revision: sp.revision}
	var selected []versionOf

	for _, key := range x.history.Keys(sp.from, sp.end) {
		switch v := (versionOf{key.Name, key.At(sp.revision)}); {
		case v.Place == wal.Deleted:
		case x.isUnknown(v):
			if sp.end == only(sp.from).end {
				return got, errUnknownVersion
			}
		case sp.limit > 0 && int64(len(selected)) == sp.limit:
			got.remaining++
		default:
			selected = append(selected, v)
		}
	}

	if !sp.keysOnly {
		return got, x.eachValue(ctx, selected, do)
	}

	for _, v := range selected {
		if err := do(keyValue{key: v.key, revision: v.Revision}); err != nil {
			return got, err
		}
	}
	return got, nil
}

// eachValue reads the base once, since that may be a running etcd, and fills in the other versions between its keys.
func (x *walIndex) eachValue(ctx context.Context, versions []versionOf, do func(keyValue) error) error {
	passBefore := func(end string) error {
		for ; len(versions) > 0 && (end == "" || versions[0].key < end); versions = versions[1:] {
			value, err := x.value(ctx, versions[0])
			if err == nil {
				err = do(keyValue{versions[0].key, value, versions[0].Revision})
			}
			if err = cmp.Or(err, ctx.Err()); err != nil {
				return err
			}
		}
		return nil
	}

	inBase := span{revision: x.baseRevision}
	for _, v := range versions {
		if v.Place == wal.InBase {
			inBase.from = cmp.Or(inBase.from, v.key)
			inBase.end = only(v.key).end
		}
	}

	if inBase.from != "" {
		_, err := x.base.each(ctx, inBase, func(kv keyValue) error {
			if err := passBefore(kv.key); err != nil || len(versions) == 0 {
				return err
			}

			next := versions[0]
			if next.key != kv.key || next.Place != wal.InBase {
				return nil
			}

			versions = versions[1:]
			return do(keyValue{kv.key, kv.value, next.Revision})
		})
		if err != nil {
			return err
		}
	}

	return passBefore("")
}

// lacks says why a list at a revision is incomplete, or returns nil.
func (x *walIndex) lacks(prefix string, of codec.ObjectID, revision int64) error {
	if !x.covers(revision) || revision >= x.history.ExactFrom {
		return nil
	}
	if of.Resource == "events" && revision < x.history.LeasedFrom {
		return coverage.AsNotCollected(errors.New("the Events from before the WAL begins have expired"))
	}

	place, _ := codec.KeyOf(prefix, of)
	var unknown []string

	for _, key := range x.history.Keys(place, below(place).end) {
		if x.isUnknown(versionOf{key.Name, key.At(revision)}) {
			unknown = append(unknown, strings.TrimPrefix(key.Name, place))
		}
	}

	if unknown == nil {
		return nil
	}
	return coverage.AsNotCollected(fmt.Errorf("the version of %s is %w; %s", figure.Some(unknown, 3), ErrOlderThanWAL, snapshotAdvice))
}

// changes is [capabilities.changes] for the revisions that the index covers.
func (x *walIndex) changes(ctx context.Context, q changeRange, do func(keyChange) error) error {
	for key, version := range x.history.Writes(q.after) {
		if version.Revision > q.until {
			break
		}

		wanted := q.wants(key.Name)
		if wanted == wantNothing || wanted == wantClock {
			continue
		}

		change := keyChange{key: key.Name, revision: version.Revision, created: version.Created, deleted: version.Place == wal.Deleted}
		change.at = version.Time()

		var beforeErr, afterErr error
		if wanted == wantValues {
			before := versionOf{key.Name, key.At(version.Revision - 1)}
			change.before, beforeErr = x.value(ctx, before)
			change.after, afterErr = x.value(ctx, versionOf{key.Name, version})
			change.replaced = before.Revision
		}

		if err := cmp.Or(ctx.Err(), beforeErr, afterErr); err != nil {
			return err
		}
		if err := do(change); err != nil {
			return err
		}
	}

	return nil
}
