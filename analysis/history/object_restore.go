package history

import (
	"context"
	"errors"
	"fmt"

	"fathom/analysis/revisions"
	"fathom/watchers/stored"
)

// ErrNoPreviousVersion means that all versions in etcd equal the current one, apart from their status.
var ErrNoPreviousVersion = errors.New("this is the current version, and etcd has no earlier revision; try a snapshot")

// RevisionToRestore returns selected, unless the object has had only minor updates since that revision.
// Then it returns a revision of the previous version that differs in more than its status.
//
// The Reader must have etcd as a source and be unused, so that it sees changes made since the history was shown.
func (p *Reader) RevisionToRestore(ctx context.Context, selected int64) (int64, error) {
	pastCurrent := false
	for !p.Progress.All {
		seen := len(p.stored)
		if seen >= MaxRevisions {
			return 0, fmt.Errorf("the newest %d revisions differ only in status; use a snapshot", seen)
		}
		if err := p.nextPage(ctx); err != nil {
			return 0, err
		}

		for _, revision := range p.stored[seen:] {
			switch {
			case pastCurrent && !revision.Deleted:
				return revision.Seen, nil
			case revision.Updates > 0:
				continue
			case revision.Change.Revision > selected:
				return selected, nil
			}
			pastCurrent = true
		}
	}

	if !pastCurrent { // the key is gone; restoring reports whether selected can still be read
		return selected, nil
	}
	return 0, ErrNoPreviousVersion
}

var errNoEtcd = errors.New("etcd cannot be read now")

// VersionToRestore returns the way to an object as it was after a stored change, or before its deletion. If that is the
// current version, it is the way to the previous one.
func (s Sources) VersionToRestore(ctx context.Context, change *Change) (version *stored.Deleted, isPrevious bool, err error) {
	reader := NewReader(s, revisions.Object{}, change.Stored.Key, "")
	revision := change.Stored.Seen

	switch {
	case reader.etcd == nil:
		return nil, false, errNoEtcd
	case change.Type == Deletion:
		revision = change.Revision - 1
	case !reader.etcd.keys.Saved(): // even a file's newest version may differ from the cluster's
		if revision, err = reader.RevisionToRestore(ctx, revision); err != nil {
			return nil, false, err
		}
		isPrevious = revision != change.Stored.Seen
	}

	o := change.Object
	return reader.etcd.origin.Until(o.GVR, o.Namespace, o.Name, revision+1), isPrevious, nil
}

// WithVersions returns a copy of a stored change that has Before and After.
func (s Sources) WithVersions(ctx context.Context, change *Change) (*Change, error) {
	origin, full := s.etcdOrigin(), *change
	if origin == nil {
		return nil, errNoEtcd
	}

	for back, version := range []*[]byte{&full.After, &full.Before} {
		then, err := origin.At(ctx, change.Revision-int64(back))
		if err != nil {
			return nil, err
		}

		if *version, err = then.Get(ctx, change.Object.GVR, change.Object.Namespace, change.Object.Name); err != nil {
			return nil, err
		}
	}

	return &full, nil
}
