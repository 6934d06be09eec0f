package collect

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers/versions"
)

const (
	// MaxWatches is how many watches a collector keeps open at most.
	MaxWatches = 50

	flushEvery     = 2 * time.Second
	discoverEvery  = time.Minute
	reconnectEvery = 2 * time.Second
	requestTimeout = 30 * time.Second
	// longestPause is how late a timer may fire before the process counts as having been suspended.
	longestPause = 15 * time.Second
)

var (
	errSuspended = errors.New("fathom or this machine was suspended")
	errRestored  = errors.New("etcd was restored")
	errReplaced  = errors.New("the context now leads to another cluster")
)

// scheduler is one run of a collector. Its goroutine sends all requests but the watches, one at a time.
type scheduler struct {
	*Collector
	group *run.Group
	began time.Time
	wake  chan struct{}

	// Guarded by the collector's lock, and only appended to.
	scopes  []string
	addedAt []time.Time

	status atomic.Pointer[Status]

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
		s.addedAt = append(s.addedAt, time.Now())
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

func (s *scheduler) flushRegularly(ctx context.Context) {
	for {
		before := time.Now().Round(0) // the monotonic clock stands still while a machine sleeps
		if !run.Sleep(ctx, flushEvery, nil) {
			return
		}

		if time.Since(before) > longestPause {
			s.suspendedAt.Store(&before)
			run.Wake(s.wake)
			continue
		}

		for _, store := range s.Stores() {
			store.Flush(time.Now())
		}
		s.recording.Load().check()
	}
}

// step does the most urgent thing, and returns how long there is nothing else to do.
func (s *scheduler) step(ctx context.Context) time.Duration {
	scopes := s.wantedScopes()
	if s.options.API == nil {
		s.planned = scopes
		return discoverEvery
	}

	s.takeNews()

	if !time.Now().Before(s.nextDiscovery) {
		// Discovery follows a CRD some time later, so the pauses after one begin short.
		s.nextDiscovery = time.Now().Add(max(reconnectEvery, min(discoverEvery, time.Since(s.lastDefined))))
		if s.offline = s.discover(ctx, scopes); s.offline != nil && ctx.Err() == nil {
			s.nextDiscovery = time.Now().Add(reconnectEvery)
			s.interruptPolled(s.offline)
		}
	}
	s.plan(scopes)

	next := s.nextDiscovery
	for _, st := range s.streams {
		switch {
		case st.watch != nil || s.offline != nil:
		case !time.Now().Before(st.due):
			s.read(ctx, st)
			return 0
		case st.due.Before(next):
			next = st.due
		}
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

func (s *scheduler) discover(ctx context.Context, scopes []string) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	if err := s.checkIdentity(ctx, scopes); err != nil {
		return err
	}

	served, err := s.options.API.Resources(ctx)
	if err != nil {
		return err
	}

	// The kinds of a group that does not answer may still exist.
	resources := slices.Clone(served.List)
	for _, known := range s.resources {
		failed := func(f cluster.GroupFailure) bool { return f.GroupVersion == known.GVK().GroupVersion().String() }
		if slices.ContainsFunc(served.Partial, failed) {
			resources = append(resources, known)
		}
	}

	s.resources = slices.DeleteFunc(resources, func(r cluster.Resource) bool { return !isCollected(r) })
	slices.SortStableFunc(s.resources, func(a, b cluster.Resource) int { return cmp.Compare(readOrder(a), readOrder(b)) })

	// Watches do not end if etcd is restored beneath a running API server.
	began := time.Now()
	if revision, err := s.revisions.readCurrent(ctx, s.options.API); err == nil {
		s.checkRewound(revision, began)
	}

	return nil
}

// checkIdentity opens the recording once the cluster is known, and keeps another cluster's objects out of the history.
func (s *scheduler) checkIdentity(ctx context.Context, scopes []string) error {
	isTenant := s.identity == "" || strings.Contains(s.identity, "/")
	if s.identified && isTenant { // each attempt would be a denial in the audit log
		return nil
	}

	identity, err := identify(ctx, s.options.API, slices.Concat(scopes, s.options.Fallback))
	switch {
	case err != nil:
		return err
	case !s.identified:
		s.identity, s.identified = identity, true
		s.recording.Load().open(identity)
	case identity != s.identity && identity != "" && !strings.Contains(identity, "/"):
		s.startOver(identity)
	}

	return nil
}

func (s *scheduler) startOver(identity string) {
	s.interruptAll(time.Now(), errReplaced)
	s.identity, s.streams, s.revisions = identity, nil, revisionSpace{}

	if r := s.recording.Load(); r != nil {
		r.fail(errReplaced)
		if store := r.store.Swap(nil); store != nil {
			store.Close()
		}
	}
	if s.memory.Load() != nil {
		s.memory.Store(versions.NewStore(s.options.Memory))
	}
}

func (s *scheduler) checkRewound(revision int64, began time.Time) {
	for _, store := range s.Stores() {
		if store.IsRewound(revision, began) {
			s.interruptAll(began, errRestored)
			store.Rewind(time.Now())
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

// interruptPolled reports no gap, because each row of a polled kind says which period it covers.
func (s *scheduler) interruptPolled(cause error) {
	for _, st := range s.streams {
		if st.watch == nil && st.isKnown() {
			s.lose(st, nil)
			st.err, st.due = cause, time.Time{}
		}
	}
}

// plan makes the streams those that the scopes and the served resources need.
func (s *scheduler) plan(scopes []string) {
	existing := map[streamID]*stream{}
	for _, st := range s.streams {
		existing[idOf(st.Resource, st.Namespace)] = st
	}

	var streams []*stream
	planned := map[streamID]bool{}
	hasOnlyNewKinds := len(existing) > 0 && slices.Equal(scopes, s.planned)

	for _, resource := range s.resources {
		for _, namespace := range s.namespacesOf(resource, scopes, existing[idOf(resource, "")]) {
			id := idOf(resource, namespace)
			if existing[id] == nil {
				existing[id] = &stream{Stream: versions.Stream{Resource: resource, Namespace: namespace}, isNewKind: hasOnlyNewKinds}
				s.lose(existing[id], nil)
			}

			if !planned[id] {
				planned[id] = true
				streams = append(streams, existing[id])
			}
		}
	}

	// A stream of one namespace goes on until that of all is read, which replaces it.
	for _, st := range s.streams {
		switch wide := idOf(st.Resource, ""); {
		case planned[idOf(st.Resource, st.Namespace)]:
		case planned[wide] && existing[wide].since.IsZero():
			streams = append(streams, st)
		default:
			s.retire(st)
		}
	}

	s.streams, s.planned = streams, scopes
}

// namespacesOf returns where to read a resource. wide is its stream of all namespaces, or nil.
func (s *scheduler) namespacesOf(resource cluster.Resource, scopes []string, wide *stream) []string {
	named := slices.DeleteFunc(slices.Clone(scopes), func(scope string) bool { return scope == "" || scope == ClusterScoped })

	switch {
	case !resource.Namespaced && (len(named) < len(scopes) || resource.FullName() == "namespaces"):
		return []string{""}
	case !resource.Namespaced:
		return nil
	case !slices.Contains(scopes, ""):
		return named
	case wide != nil && wide.since.IsZero() && apierrors.IsForbidden(wide.err):
		return slices.Concat([]string{""}, named, s.options.Fallback)
	default:
		return []string{""}
	}
}

func (s *scheduler) publish() {
	status := &Status{Scopes: s.planned, Err: s.offline}

	for _, st := range s.streams {
		described := StreamStatus{Stream: st.Stream, Watched: st.watch != nil, Since: st.since, Err: st.err}
		if st.err != nil {
			described.Lost = st.heard
		}

		status.Streams = append(status.Streams, described)
		status.Starting = status.Starting || s.offline == nil && st.since.IsZero() && st.err == nil
	}

	s.status.Store(status)
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}

	return b
}
