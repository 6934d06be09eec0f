package collect

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"fathom/cluster"
	"fathom/internal/run"
)

const (
	// MaxWatches is how many watches a collector keeps open at most.
	MaxWatches = 50

	discoverEvery  = time.Minute
	probeEvery     = 10 * time.Second
	reconnectEvery = 2 * time.Second
	requestTimeout = 30 * time.Second
)

var (
	errSuspended = errors.New("fathom or this machine was suspended")
	errRestored  = errors.New("etcd was restored")
	errReplaced  = errors.New("the context now leads to another cluster")
)

// scheduler is one run of a collector. Its goroutine owns the streams, and waits for none of their lists and watches.
type scheduler struct {
	*Collector
	group *run.Group
	began time.Time
	wake  chan struct{}

	// Guarded by the collector's lock, and only appended to.
	scopes []string

	status atomic.Pointer[Status]

	currentAt   atomic.Pointer[time.Time] // until when the watches are known not to have been behind
	suspendedAt atomic.Pointer[time.Time]
	definedAt   atomic.Pointer[time.Time] // a CRD has changed

	// Only for the scheduler's goroutine.
	streams       []*stream // the most important first
	planned       []string  // the scopes that they are for
	resources     []cluster.Resource
	identity      string
	identified    bool
	nextDiscovery time.Time
	lastDefined   time.Time
	nextProbe     time.Time
	missing       []string // replaced, never modified
	offline       error
	revisions     revisionSpace
}

func newScheduler(c *Collector) *scheduler {
	return &scheduler{Collector: c, group: c.group.Child(), began: time.Now(), wake: make(chan struct{}, 1)}
}

// add returns the scopes that are new. The caller holds the collector's lock.
func (s *scheduler) add(scopes []string) (added []string) {
	for _, scope := range scopes {
		if slices.Contains(s.scopes, scope) {
			continue
		}

		if !slices.Contains(s.scopes, "") {
			added = append(added, scope)
		}
		s.scopes = append(slices.Clip(s.scopes), scope) // all namespaces together may be forbidden

		s.addedAt = maps.Clone(s.addedAt)
		s.addedAt[scope] = cmp.Or(s.addedAt[scope], time.Now())
	}

	run.Wake(s.wake)
	return added
}

func (s *scheduler) wantedScopes() []string {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.scopes
}

func (s *scheduler) run(ctx context.Context) {
	s.running.Lock()
	defer s.running.Unlock()
	defer s.finish()

	s.group.Go("flushing the history", s.flushRegularly)

	for ctx.Err() == nil {
		pause := s.step(ctx)
		s.publish()

		if pause > 0 {
			run.Sleep(ctx, pause, s.wake)
		}
	}
}

func (s *scheduler) finish() {
	for _, st := range s.streams {
		st.stopWatch()
	}

	now := time.Now()
	for _, store := range s.Stores() {
		if !store.IsRecording() { // a recording's next writer knows where it ends
			store.LoseAll(now, "the collection was stopped")
		}
		store.Flush(now)
	}

	s.recording.Load().check()
	s.recording.Load().stop(nil)
}

// step does the most urgent thing, and returns how long there is nothing else to do.
func (s *scheduler) step(ctx context.Context) time.Duration {
	scopes := s.wantedScopes()
	if s.options.API == nil {
		s.planned = scopes
		return discoverEvery
	}

	s.takeNews()

	discovers := !time.Now().Before(s.nextDiscovery)
	if discovers {
		// Discovery follows a CRD some time later, so the pauses after one begin short.
		s.nextDiscovery = time.Now().Add(max(reconnectEvery, min(discoverEvery, time.Since(s.lastDefined))))
		if s.offline = s.discover(ctx, scopes); s.offline != nil && ctx.Err() == nil {
			s.nextDiscovery = time.Now().Add(reconnectEvery)
			s.interruptPolled(s.offline)
		}
	}
	s.checkNamespaces(ctx, scopes)
	s.plan(scopes)

	if s.offline != nil {
		return time.Until(s.nextDiscovery)
	}
	if !time.Now().Before(s.nextProbe) {
		s.probe(ctx)
	}
	if discovers {
		s.endUnserved(ctx)
	}

	for _, st := range s.streams {
		if s.continueRead(ctx, st) {
			return 0
		}
	}

	due, next := s.nextToRead(earlier(s.nextDiscovery, s.nextProbe))
	if due != nil {
		s.beginRead(due)
		return 0
	}

	return time.Until(next)
}

// takeNews handles what other goroutines have noticed.
func (s *scheduler) takeNews() {
	if at := s.suspendedAt.Swap(nil); at != nil {
		s.interruptAll(*at, errSuspended)
	}

	if at := s.definedAt.Swap(nil); at != nil {
		s.lastDefined = *at
		s.nextDiscovery = earlier(s.nextDiscovery, at.Add(reconnectEvery))
	}

	for _, st := range s.streams {
		if st.reapWatch() {
			s.nextDiscovery = earlier(s.nextDiscovery, st.due) // it may be another cluster that answers next
		}
	}
}

// interruptAll makes every known stream begin with a list again.
func (s *scheduler) interruptAll(notAfter time.Time, cause error) {
	s.interruptPolled(cause)

	for _, st := range s.streams {
		if st.stopWatch(); st.isKnown() {
			st.heard = earlier(st.heard, notAfter)
			s.lose(st, cause)
			st.due = time.Time{}
		}
	}
}

// listAllAgain is for a store that is added. The others have no gap.
func (s *scheduler) listAllAgain() {
	for _, st := range s.streams {
		s.retire(st)
		st.due = time.Time{}
	}
}

// interruptPolled reports no gap, because each row of a polled kind says which period it covers.
func (s *scheduler) interruptPolled(cause error) {
	for _, st := range s.streams {
		st.abandonRead() // its response may be from before the interruption

		if st.watch == nil && st.isKnown() {
			s.lose(st, nil)
			st.err, st.due = cause, time.Time{}
		}
	}
}

func (s *scheduler) publish() {
	status := &Status{Scopes: s.planned, Err: s.offline, missing: s.missing}
	isStalled := s.isStalled()

	for _, st := range s.streams {
		described := StreamStatus{Stream: st.Stream, Watched: st.watch != nil, Since: st.since, Err: st.err}
		if st.err != nil {
			described.Lost = st.heard
		}
		if isStalled && st.isUntried() {
			described.Err = errNoResponse
		}

		status.Streams = append(status.Streams, described)
		status.Starting = status.Starting || s.offline == nil && st.isUntried() && !isStalled
	}

	s.status.Store(status)
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}

	return b
}
