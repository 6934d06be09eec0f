package rules

import (
	"time"

	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// NoteChange remembers when a watch saw a workload get ahead of its controller. The API server records no time for a write
// to the subresource scale, so the object alone makes a scaling look as old as the last edit. Either row may be nil.
func (j *Index) NoteChange(before, after feed.Row, now func() time.Time) {
	old, wasWorkload := before.(*kinds.WorkloadRow)
	if !wasWorkload {
		return
	}

	current, exists := after.(*kinds.WorkloadRow)
	switch {
	case !exists || current.Observed >= current.Generation:
		delete(j.unobservedSince, old.UID)
	case old.Observed >= old.Generation:
		j.unobservedSince[old.UID] = now()
	}
}

// ChangedAt returns when a workload last changed. A scaling that was not seen to happen counts from the last recorded write,
// because a controller that works observes one within moments.
func (j *Index) ChangedAt(w *kinds.WorkloadRow) time.Time {
	if seen := j.unobservedSince[w.UID]; seen.After(w.Changed) {
		return seen
	}

	return w.Changed
}
