package history

import (
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/watchers/kinds"
)

// merger gathers what sources report, and keeps one change for all reports with one key.
type merger struct {
	since    time.Time
	accepts  func(*Change) bool
	inferred *Inferred // may be nil

	mu    sync.Mutex
	found findings
	dirty bool
}

// newMerger returns a merger of the changes since a time, which may be zero.
func newMerger(since time.Time) *merger {
	m := &merger{since: since, found: newFindings()}
	m.accepts = m.isInPeriod

	return m
}

// isInPeriod leaves out what has no time, as in some dumps.
func (m *merger) isInPeriod(change *Change) bool {
	return !change.At.IsZero() && !change.At.Before(m.since)
}

// update changes the findings. change reports whether they are now different.
func (m *merger) update(change func(*findings) bool) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if change(&m.found) {
		m.dirty = true
	}
}

func (m *merger) add(changes ...*Change) {
	for _, change := range changes {
		if m.accepts(change) {
			m.update(func(f *findings) bool { return f.storeFor(change).put(change) })
			m.inferred.remember(change)
		}
	}
}

// oldestWanted returns the time before which add drops changes.
func (m *merger) oldestWanted(routine bool) time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()

	if routine {
		return laterOf(m.since, m.found.churn.floor)
	}
	return laterOf(m.since, m.found.changes.floor)
}

// requestFor asks for the changes of a few objects.
func (m *merger) requestFor(names ...kinds.ObjectName) request {
	needsRoutine := slices.ContainsFunc(names, mayBeRoutine)

	return request{scope: scope{members: sets.New(names...)}, add: m.add, since: func(routine bool) time.Time {
		if routine && !needsRoutine {
			return time.Now()
		}
		return m.oldestWanted(routine)
	}}
}

func mayBeRoutine(name kinds.ObjectName) bool {
	return name.Kind == "Pod" || name.Kind == "ReplicaSet" || name.Kind == "Job"
}

// merged returns each change once, oldest first. Call it after the sources have ended.
func (m *merger) merged() []*Change { return merge(m.found.all(), true, nil) }

func (f *findings) all() []*Change {
	return slices.AppendSeq(slices.Collect(maps.Values(f.changes.entries)), maps.Values(f.churn.entries))
}

// merge turns reports into changes, oldest first. If rollouts are not known, their events would look like scaling.
func merge(reports []*Change, knowsRollouts bool, restores []time.Time) []*Change {
	slices.SortFunc(reports, Compare)
	if knowsRollouts {
		reports = inferScaling(reports)
	}

	return orderByRevision(mergeDuplicates(reports), restores)
}
