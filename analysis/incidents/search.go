package incidents

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/faults"
	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// examinationScan fills the examiner. As a scan it counts towards the list's progress, so that print waits for it. Scans
// run in the order of their names, and this one examines the faults of the others.
const examinationScan = "workload causes"

// search keeps the incidents of one scope current, for all views that show them.
type search struct {
	cluster  Cluster
	examiner *examiner
	asked    *scan.Asked

	judging sync.Mutex // the finder's judge is for one goroutine at a time
	finder  faults.Finder
	loaded  atomic.Bool // every watch has answered or failed

	request    atomic.Pointer[faults.Request] // nil unless a user has asked for the faults
	unreadLogs atomic.Int64

	// These are guarded by the engine.
	views, requests int
	stopExpiry      context.CancelFunc // while it is closed
	closedAt        time.Time          // by its last view
	turn            watchers.Turn      // at that time
}

func startSearch(g *run.Group, c Cluster, e *examiner, scope Scope, request *faults.Request) *search {
	s := &search{cluster: c, examiner: e}
	s.request.Store(request)

	s.finder = faults.NewSearch(c.Hub, faults.Options{Namespace: scope.Namespace, Only: scope.Only, Requested: s.requested})
	s.finder.Also[examinationScan] = s.examine
	s.asked = scan.AnalyzeCollected(g, s, &s.finder.Scanner)

	return s
}

func (s *search) requested() faults.Request {
	if request := s.request.Load(); request != nil {
		return *request
	}

	return faults.Request{}
}

// Keys implements [scan.Analyzer].
func (s *search) Keys() []watchers.Key { return s.finder.Keys() }

// Take implements [scan.Analyzer].
func (s *search) Take(in watchers.Inputs) {
	s.judging.Lock()
	defer s.judging.Unlock()

	s.finder.Take(in)
	s.loaded.Store(!s.finder.IsLoading())
}

func (s *search) link(now time.Time) []*member {
	s.judging.Lock()
	all := s.finder.All(now)
	s.judging.Unlock()

	return link(all, s.examiner.lookup)
}

// Each implements [scan.Analyzer].
func (s *search) Each(in watchers.Inputs, put func(*Entry)) {
	var unread int64
	hasNew := false

	for _, m := range s.link(in.AsOf()) {
		put(m.Entry)

		isNew := m.found == unexamined && isExaminable(m.Fault)
		if hasNew = hasNew || isNew; isNew && hasLog(m.Fault) || m.found.lacksLog {
			unread++
		}
	}
	s.unreadLogs.Store(unread)

	if hasNew && s.request.Load() != nil && s.examiner.hasBudget(s.cluster) { // it need not wait for the scan's turn
		s.finder.Soon(schema.GroupResource{Resource: examinationScan})
	}
}

func (s *search) examine(ctx context.Context) (faults.Scanned, error) {
	if s.request.Load() != nil && s.awaitWatches(ctx) && !s.cluster.Hub.Health().Down {
		timeout := 15 * time.Second    // the scanner reads nothing else meanwhile
		if !s.finder.Progress().Done { // print may be waiting, for ten seconds in all
			timeout = 4 * time.Second
		}

		s.examiner.examineDue(ctx, s.cluster, s.link(s.cluster.Hub.Now()), timeout)
	}

	return faults.Scanned{}, nil
}

// awaitWatches waits for the pods however long they take, but only briefly for the rest.
func (s *search) awaitWatches(ctx context.Context) bool {
	const step, steps = 20 * time.Millisecond, 150

	if !s.loaded.Load() {
		query := watchers.Query{GVR: kinds.Pods(), Namespace: s.finder.Namespace, From: watchers.FromWatch}
		s.cluster.Hub.List(coverage.Untracked(ctx), query, watchers.AsRows(nil, func(feed.Row) {}))
	}

	for i := 0; i < steps && !s.loaded.Load() && ctx.Err() == nil; i++ {
		run.Sleep(ctx, step, nil)
	}

	return ctx.Err() == nil
}
