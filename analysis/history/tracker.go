package history

import (
	"context"
	"slices"
	"sync"
	"time"

	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/watchers/kinds"
	"fathom/watchers/versions"
)

// How often each source is read. A list that takes long is repeated less often; see [pauseAfter].
const (
	publishInterval = 250 * time.Millisecond
	watchInterval   = 2 * time.Second
	commonInterval  = 10 * time.Second
	sweepInterval   = time.Minute
	retryInterval   = 10 * time.Second
)

// pauseAfter keeps a repeated read below a tenth of the time.
func pauseAfter(start time.Time, least time.Duration) time.Duration {
	return max(least, 10*time.Since(start))
}

// Tracker keeps the timeline of one query current. It keeps what it has found between calls of Run.
type Tracker struct {
	*merger
	sources Sources
	query   Query
	running sync.Mutex
	reread  chan struct{}

	// These are set before the readers start.
	served   catalog
	scope    scope
	resolved bool

	// Each of these belongs to one reader.
	listed map[kinds.Resource]*listedSource
	etcd   *etcdSource
	kept   map[*versions.Store]*keptSource

	settled chan struct{} // wakes the publisher
}

// The readers whose first result a timeline waits for.
const (
	readingObjects = "reading objects"
	readingEvents  = "reading events"
	readingHistory = "reading history"
	readingKept    = "reading changes"
)

// NewTracker returns a tracker that has not read anything yet.
func NewTracker(sources Sources, query Query) *Tracker {
	t := &Tracker{
		merger:  newMerger(query.Since),
		sources: sources,
		query:   query,
		reread:  make(chan struct{}, 1),
		settled: make(chan struct{}, 1),
		listed:  map[kinds.Resource]*listedSource{},
		kept:    map[*versions.Store]*keptSource{},
	}
	t.accepts, t.inferred = t.isWanted, sources.Inferred
	t.etcd = newEtcdSource(sources.Chooser, t.openEtcd)

	return t
}

func (t *Tracker) request() request {
	return request{scope: t.scope, served: t.served, add: t.add, since: t.oldestWanted, isNew: t.isNew, gap: t.addGap}
}

// Reread makes the tracker read the journal and the common resources now, as after an action.
func (t *Tracker) Reread() { run.Wake(t.reread) }

// Run reads the sources until ctx ends, and calls publish with each new timeline. It waits for an earlier call to end.
func (t *Tracker) Run(ctx context.Context, publish func(*Timeline)) {
	t.running.Lock()
	defer t.running.Unlock()

	for !t.resolved {
		err := t.resolve(ctx)
		if ctx.Err() != nil {
			return
		}

		if err != nil {
			publish(&Timeline{Err: err})
			if !run.Sleep(ctx, retryInterval, t.reread) {
				return
			}
		}
	}

	t.add(t.sources.Inferred.recall(t.sources.Chooser.Kept())...)

	readers := t.sources.Hub.Group()
	defer readers.Stop()

	readers.Go("timeline of watched objects", t.followWatches)
	readers.Go("timeline of listed objects", t.followLists)
	readers.Go("timeline of etcd's history", t.followHistory)
	readers.Go("timeline of the collected history", t.followKept)

	for {
		start := time.Now()
		if timeline := t.assembleIfChanged(); timeline != nil {
			publish(timeline)
		}

		if !run.Sleep(ctx, pauseAfter(start, publishInterval), t.settled) {
			return
		}
	}
}

func (t *Tracker) resolve(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()

	discovered, err := t.sources.Hub.Resources(ctx)
	if err != nil {
		return err
	}

	ctx, ledger := coverage.Track(ctx)
	t.served = newCatalog(discovered.List)
	if t.scope, err = resolveScope(ctx, t.sources, t.served, t.query); err != nil || ctx.Err() != nil {
		return err
	}

	for _, failure := range discovered.Partial {
		if t.scope.members == nil {
			coverage.Record(ctx, coverage.Gap{Resource: failure.GroupVersion, Level: coverage.Failed, Why: failure.Err, Optional: true})
		}
	}

	t.setGaps("scope", ledger.Gaps())
	t.resolved = true

	return nil
}

// isSaved reports whether the objects never change.
func (t *Tracker) isSaved() bool { return !t.sources.Hub.Saved().IsZero() }

// waitToRepeat returns false if the reader should end.
func (t *Tracker) waitToRepeat(ctx context.Context, pause time.Duration, wake <-chan struct{}) bool {
	if t.isSaved() || !run.Sleep(ctx, pause, wake) {
		return false
	}

	if resumed, paused := t.sources.Hub.Paused(); paused {
		select {
		case <-resumed:
		case <-ctx.Done():
		}
	}

	return ctx.Err() == nil
}

// finish notes that a reader has its first result, and reports whether that is news.
func (t *Tracker) finish(ctx context.Context, reader string) (first bool) {
	if ctx.Err() != nil {
		return false
	}

	t.update(func(s *findings) bool {
		first = slices.Contains(s.pending, reader)
		s.pending = slices.DeleteFunc(s.pending, func(pending string) bool { return pending == reader })

		return first
	})

	if first {
		run.Wake(t.settled)
	}

	return first
}

func (t *Tracker) setGaps(source string, gaps []coverage.Gap) {
	t.update(func(s *findings) bool {
		old := s.gaps[source]
		s.gaps[source] = gaps

		return !slices.Equal(old, gaps)
	})
}

func (t *Tracker) isWanted(entry *Change) bool {
	return t.isInPeriod(entry) && t.scope.hasEntry(entry) && !t.isAfterShown(entry)
}

// isAfterShown reports whether a history has a change that is still to come at the moment to which time travel has led.
func (t *Tracker) isAfterShown(entry *Change) bool {
	switch shown := t.sources.Chooser.Choice().From; {
	case shown == nil || shown.Estimate == nil:
		return false
	case entry.Revision != 0:
		return entry.Revision > shown.Revision
	default:
		return entry.Since().After(laterOf(shown.Saved, shown.Estimate.Until).Add(2 * clockSlack))
	}
}

// isNew reports whether add would keep an entry that it does not have yet.
func (t *Tracker) isNew(entry *Change) bool {
	if !t.isWanted(entry) || entry.At.Before(t.oldestWanted(false)) {
		return false
	}

	t.mu.Lock()
	defer t.mu.Unlock()

	return t.found.storeFor(entry).entries[entry.Key] == nil
}

func laterOf(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}

	return b
}
