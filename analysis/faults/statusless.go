package faults

import (
	"context"

	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// statusNotSaved is the verdict on an object whose status was removed when it was saved.
var statusNotSaved = withoutStatus("The status was not saved.")

func withoutStatus(why string) finding.Verdict {
	verdict := finding.Is(finding.Unknown, "no status")
	verdict.Why = why

	return verdict
}

// newJudgeOf is [NewJudge] for the objects of a hub, which may be nil.
func newJudgeOf(h *watchers.Hub, namespace string) *Judge {
	j := NewJudge(namespace)
	j.statusesRemoved = StatusesRemoved(h)

	return j
}

// StatusesRemoved reports whether a hub, which may be nil, shows a dump that was saved without statuses.
func StatusesRemoved(h *watchers.Hub) bool {
	if h == nil {
		return false
	}

	saved, ok := h.Origin().(interface{ LacksStatuses() bool })
	return ok && saved.LacksStatuses()
}

// lacksStatus reports whether a workload or Job was saved without its status. In any other source, an empty status
// means that the controller has not acted.
func (j *Judge) lacksStatus(row feed.Row) bool {
	switch r := row.(type) {
	case *kinds.WorkloadRow:
		return j.statusesRemoved && r.Observed == 0 && r.Current == 0 && r.Ready == 0
	case *kinds.JobRow:
		return j.statusesRemoved && r.Status == "Running" && r.Started.IsZero() && r.Active == 0
	default:
		return false
	}
}

// reportMissingStatuses is a scan that keeps an empty list of faults from looking like a healthy cluster.
func reportMissingStatuses(ctx context.Context) (Scanned, error) {
	coverage.Record(ctx, watchers.GapOf(coverage.Statuses, coverage.ErrNotCollected))
	return Scanned{}, nil
}
