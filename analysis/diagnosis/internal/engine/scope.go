package engine

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// scope judges a selection of namespaces, once for all of its subscriptions. Its lock comes before the hub's and the scanner's.
type scope struct {
	hub       *watchers.Hub
	namespace string
	group     *run.Group
	scanner   scan.Scanner[rules.Scanned]
	engine    *Engine

	// Scans read these without the lock.
	subscriptions atomic.Pointer[[]*Subscription]
	watch         atomic.Pointer[watchers.Derived[struct{}]]

	mu           sync.Mutex
	judge        *judge
	keys         []watchers.Key
	generation   int // of the watch
	stopScans    context.CancelFunc
	certificates map[string]*rules.Certificates // by kind
	results      map[string]scan.Result[rules.Scanned]
	version      int       // of results
	rested       time.Time // when rows may be judged again
	isStale      bool      // its clock has stopped

	usageMu sync.Mutex
	usage   int // see [scope.followUsage]

	// The engine guards these.
	users      int
	keptUntil  time.Time
	stopExpiry context.CancelFunc
}

func newScope(e *Engine, namespace string) *scope {
	h := e.hub
	s := &scope{engine: e, hub: h, namespace: namespace, group: h.Group(), judge: newJudge(h, namespace), certificates: map[string]*rules.Certificates{}}
	s.subscriptions.Store(&[]*Subscription{})
	s.usage = h.Mounts().Version()
	s.setUpScanner()

	return s
}

func (s *scope) subscribed() []*Subscription { return *s.subscriptions.Load() }

func (s *scope) isDemanded(by func(*plan) bool) bool {
	return slices.ContainsFunc(s.subscribed(), func(sub *Subscription) bool { return by(sub.plan) })
}

func (s *scope) requested() (all Request) {
	for _, sub := range s.subscribed() {
		if requested := sub.plan.Requested; requested != nil {
			all.Secrets, all.Kubelets = all.Secrets || requested().Secrets, cmp.Or(all.Kubelets, requested().Kubelets)
			all.Comparison = cmp.Or(all.Comparison, requested().Comparison)
		}
	}

	return all
}

func (s *scope) join(sub *Subscription) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.subscriptions.Store(new(append(slices.Clone(s.subscribed()), sub)))
	if sub.plan.Requested != nil && sub.plan.Requested().changesScans() {
		s.repeatForRequest()
	}
	if !sub.plan.Workloads {
		s.repeatForbidden(sub.plan)
	}
	s.replan()
}

func (s *scope) leave(sub *Subscription) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.subscriptions.Store(new(slices.DeleteFunc(slices.Clone(s.subscribed()), func(other *Subscription) bool { return other == sub })))
	sub.current.Store(nil)
	s.replan()
}

// replan makes the watches and the scans those that the subscriptions need. It needs the lock.
func (s *scope) replan() {
	var keys []watchers.Key
	for _, sub := range s.subscribed() {
		for _, key := range sub.plan.keys {
			if !slices.Contains(keys, key) {
				keys = append(keys, key)
			}
		}
	}

	if s.watch.Load() == nil || len(s.subscribed()) == 0 || !sets.New(keys...).Equal(sets.New(s.keys...)) {
		s.rewatch(keys)
	}

	switch isNeeded := s.isDemanded((*plan).hasScans); {
	case isNeeded && s.stopScans == nil:
		s.scanner.Resume()
		s.stopScans = s.group.Start("scanning", func(ctx context.Context) { s.scanner.Run(ctx, s.wake) })
	case !isNeeded && s.stopScans != nil:
		s.stopScans()
		s.stopScans = nil
	}

	s.scanner.Replan()
	s.wake()
}

func (s *scope) rewatch(keys []watchers.Key) {
	s.keys = keys
	s.generation++
	generation, isFirst := s.generation, true

	var watch *watchers.Derived[struct{}]
	if len(s.subscribed()) == 0 {
		s.judge = newJudge(s.hub, s.namespace) // a fault may end and begin again unseen
	} else {
		watch = watchers.Derive(s.hub, keys, time.Second, func(in watchers.Inputs) *struct{} {
			s.mu.Lock()
			defer s.mu.Unlock()

			if generation == s.generation {
				if isFirst { // until now, the old index has answered
					s.judge.reset()
					s.rested, isFirst = time.Time{}, false
				}
				s.take(in)
			}
			return nil
		})
	}

	if old := s.watch.Swap(watch); old != nil {
		old.Close()
	}
}

func (s *scope) wake() {
	if watch := s.watch.Load(); watch != nil {
		watch.Again()
	}
}

// take brings the findings up to date, and tells the subscriptions.
func (s *scope) take(in watchers.Inputs) {
	const share, longestRest = 150, 5 * time.Second

	s.judge.take(in, s.keys)
	s.followUsage()

	subscribed := s.subscribed()
	progress := make([]scan.Progress, len(subscribed))
	isAwaited := s.judge.doomed != s.engine.doomed.Load()

	for i, sub := range subscribed { // before the results, so that it never runs ahead of them
		progress[i] = s.progressOf(sub, in)
		before := sub.Progress()
		isAwaited = isAwaited || progress[i].Done != before.Done || progress[i].Loading != before.Loading
	}

	began := time.Now()
	if began.Before(s.rested) && !isAwaited {
		return
	}

	now := s.clockOf(in)
	s.isStale = now.Before(in.Present())

	news := s.refresh(now)
	for i, sub := range subscribed {
		sub.take(s, progress[i], news)
	}
	s.rested = began.Add(min(share*time.Since(began), longestRest))
}

// news is what one refresh has changed.
type news struct {
	now            time.Time
	judged         sets.Set[kinds.ObjectName]
	all            bool // any verdict may have changed
	hasCommonKinds bool
}

func (s *scope) refresh(now time.Time) news {
	isCommon := func(r cluster.Resource) bool { return slices.Contains(commonKinds, r.FullName()) }
	hasCommonKinds := s.scanner.ProgressOf(isCommon).Done

	version := s.scanner.Version()
	hasResults := version != s.version
	if hasResults {
		s.version, s.results = version, s.scanner.Results()
	}

	s.judge.useRequests(s.results[requestsScan].Found.Requests)
	judged, all := s.judge.refresh(now)

	doomed := s.engine.doomed.Load()
	hasMore := doomed != s.judge.doomed
	s.judge.doomed = doomed

	return news{now: now, judged: judged, all: all || hasResults || hasMore, hasCommonKinds: hasCommonKinds}
}

func (s *scope) progressOf(sub *Subscription, in watchers.Inputs) scan.Progress {
	progress := scan.Progress{Done: true}
	if sub.plan.hasScans() {
		progress = s.scanner.ProgressOf(sub.plan.scansKind)
	}

	// A scan that is repeated does not make a list incomplete again, but another origin does.
	if current := sub.current.Load(); current != nil && current.turn == s.hub.Turn() {
		progress.Done = progress.Done || current.progress.Done
	}

	progress.Loading = slices.ContainsFunc(sub.plan.keys, func(key watchers.Key) bool { return in.State(key).Loading() })
	progress.Done = progress.Done && !progress.Loading
	if sub.plan.Optional {
		progress.Refining = watchers.Checking
	} else if !progress.Done && s.onlyAwaitsReviews(sub.plan) {
		progress.Refining = "comparing revisions"
	}
	progress.Gaps = sub.plan.gapsOf(in, progress.Gaps)

	return progress
}

func (s *scope) onlyAwaitsReviews(p *plan) bool {
	isOther := func(r cluster.Resource) bool { return r.FullName() != reviewScan && p.scansKind(r) }
	return p.comparesRollouts() && s.scanner.ProgressOf(isOther).Done
}

// clockOf stops the time where the objects have stopped, since a starting pod may have become ready. Stale events and
// nodes only explain less.
func (s *scope) clockOf(in watchers.Inputs) time.Time {
	now := in.Present()
	if health := s.hub.Health(); health.Down {
		now = rules.Earlier(now, health.LastOK)
	}

	for _, key := range s.keys {
		decides := key.GVR != kinds.Events() && key.GVR != kinds.Nodes()
		if state := in.State(key); decides && state.Phase == feed.Stale {
			now = rules.Earlier(now, state.Since)
		}
	}

	return now
}
