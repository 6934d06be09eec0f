package history

import (
	"context"
	"errors"
	"fmt"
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
		seen := len(p.revisions)
		if seen >= MaxRevisions {
			return 0, fmt.Errorf("the newest %d revisions differ only in status; use a snapshot", seen)
		}
		if _, err := p.nextPage(ctx); err != nil {
			return 0, err
		}

		for _, revision := range p.revisions[seen:] {
			switch {
			case pastCurrent && !revision.Deleted:
				return revision.Seen, nil
			case p.changeOf(&revision).Updates > 0:
				continue
			case revision.Revision > selected:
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
