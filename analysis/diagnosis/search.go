package diagnosis

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/utils/ptr"

	"fathom/analysis/diagnosis/internal/engine"
	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/scan"
)

// search keeps the incidents of one scope current, for all views that show them. As a [scan.Sweep], it adds the examination
// of failing pods to its subscription, so that print waits for both.
type search struct {
	*Subscription
	cluster  sources
	examiner *examiner
	asked    *scan.Asked
	ledger   *ledger
	plane    *controlPlane // may be nil

	request    atomic.Pointer[Request] // nil unless a user has asked for the faults
	runs       atomic.Int64            // counts the calls of Resume
	examined   atomic.Int64            // the run in which all faults have had their turn
	unreadLogs atomic.Int64
	listsPlane atomic.Bool // the last answer has faults of the control plane
	ended      atomic.Pointer[[]*Entry]
	starting   atomic.Pointer[[]*Entry]

	running sync.Mutex // held by Run, so that one that ends cannot withdraw the doomed starts of the next

	linking sync.Mutex
	linked  linked

	// These are guarded by the service.
	views, requests int
	stopExpiry      context.CancelFunc // while it is closed
	closedAt        time.Time          // by its last view
	turn            watchers.Turn      // at that time
}

// linked is incidents, with what they were made from.
type linked struct {
	members      []*member
	faults       []*Fault
	plane        *planeFaults
	examinations int // see [examiner.version]
}

func (e *Service) startSearch(g *run.Group, scope Scope, request *Request) *search {
	s := &search{cluster: e.sources, examiner: &e.examiner, ledger: e.ledgerOf(scope), plane: e.newControlPlane(scope)}
	s.request.Store(request)

	isNeeded := func(r cluster.Resource) bool { // Ingresses and their Secrets are judged with the Services
		return scope.Only.Empty() || r.FullName() == scope.Only.String() || r.FullName() == "services"
	}
	s.Subscription = e.Subscribe(Demand{Namespace: scope.Namespace, Workloads: true, Faults: true, Kinds: isNeeded, Requested: s.requested})

	question := scan.QuestionOf(s, s).IfCollected()
	question.Regardless = s.answersWithoutLists
	if s.plane.isEtcdAlone() {
		for i := range question.Watches {
			question.Watches[i].Needed = false
		}
	}
	s.asked = scan.Ask(g, e.Hub(), nil, question)

	return s
}

// answersWithoutLists shows the incidents of etcd and of the API server, and their end, while no objects can be read.
func (s *search) answersWithoutLists(lists feed.State) bool {
	plane := s.plane.latest()
	isAPIServerUp := plane.report.HasAPIServer && plane.found.Endpoint() == nil

	switch {
	case plane.report.Etcd == nil && isAPIServerUp && !s.listsPlane.Load():
		return false
	case lists.Loading() && isAPIServerUp && !plane.areListsLate:
		return false
	}

	return len(plane.found.faults) > 0 || s.listsPlane.Load()
}

func (s *search) requested() Request { return ptr.Deref(s.request.Load(), Request{}) }

// members must not be modified.
func (s *search) members() []*member {
	s.linking.Lock()
	defer s.linking.Unlock()

	faults, plane, examinations := s.Faults(), s.plane.latest().found, s.examiner.version()
	if !slices.Equal(faults, s.linked.faults) || plane != s.linked.plane || examinations != s.linked.examinations {
		ofObjects := engine.WithLostNodes(withRunningMachines(faults, plane))
		s.linked = linked{link(addFindings(ofObjects, plane), s.examiner.lookup), faults, plane, examinations}
	}

	return s.linked.members
}

// Take implements [scan.Analyzer]. The engine follows the changes by itself.
func (s *search) Take(in watchers.Inputs) { s.plane.take(in) }

// Each implements [scan.Analyzer].
func (s *search) Each(in watchers.Inputs, put func(*Entry)) {
	var unread int64

	plane := s.plane.latest()
	isComplete := s.Subscription.Progress().Done && plane.awaited == ""
	members := s.members()
	s.listsPlane.Store(len(plane.found.faults) > 0)

	for _, m := range members {
		put(m.Entry)

		awaitsLog := m.found == unexamined && isExaminable(m.Fault) && hasLog(m.Fault)
		if awaitsLog || m.found.lacksLog {
			unread++
		}
	}

	s.unreadLogs.Store(unread)

	var ended []*Entry
	if s.request.Load() != nil { // other views only count
		if isComplete && s.Subscription.Progress().Done {
			s.ledger.update(s.read(in, members))
		}
		ended = s.ledger.ended(members)
	}

	starting := s.listStarting(members)
	ended = slices.DeleteFunc(ended, func(e *Entry) bool {
		return slices.ContainsFunc(starting, func(other *Entry) bool { return other.ID() == e.ID() })
	})

	s.ended.Store(&ended)
	s.starting.Store(&starting)
	for _, entry := range slices.Concat(starting, ended) {
		put(entry)
	}
}

// Resume implements [scan.Sweep].
func (s *search) Resume() {
	s.runs.Add(1)
	s.plane.resume()
}

// Progress implements [scan.Sweep].
func (s *search) Progress() scan.Progress {
	progress := s.Subscription.Progress()
	if progress.Done && s.request.Load() != nil && s.examined.Load() != s.runs.Load() {
		progress.Done, progress.Refining = false, "reading logs"
	}
	if awaited := s.plane.latest().awaited; progress.Done && awaited != "" {
		progress.Done, progress.Refining = false, awaited
	}

	return progress
}

// Run implements [scan.Sweep].
func (s *search) Run(ctx context.Context, changed func()) {
	thisRun, wake := s.runs.Load(), make(chan struct{}, 1)

	s.running.Lock()
	defer s.running.Unlock()
	defer s.SetDoomed(nil)
	defer s.plane.start(ctx, func() bool { return s.request.Load() != nil }, changed)()

	workers := s.cluster.Hub.Group()
	defer workers.Stop()

	// The examination begins with the first news, since the verdicts until then may be those of the last run.
	startExamining := sync.OnceFunc(func() {
		workers.Go("examining pods", func(context.Context) { s.keepExamining(ctx, thisRun, wake, changed) })
	})

	s.Subscription.Run(ctx, func() {
		changed()
		startExamining()

		if s.examined.Load() != thisRun {
			run.Wake(wake)
		}
	})
}

func (s *search) keepExamining(ctx context.Context, thisRun int64, wake <-chan struct{}, changed func()) {
	const checkEvery, checkStartsEvery = 2 * time.Second, 6 * time.Second

	var checkedStarts time.Time

	for ; ctx.Err() == nil; run.Sleep(ctx, checkEvery, wake) {
		hub := s.cluster.Hub
		hasAllFaults := s.Subscription.Progress().Done
		mayBeginEarly := s.HasCommonKinds() && hub.ListsAtOnce() > 1

		if s.request.Load() == nil {
			s.SetDoomed(nil)
			continue
		}
		if !hasAllFaults && !mayBeginEarly {
			continue
		}

		if !hub.Health().Down {
			s.examineDue(ctx, hasAllFaults, changed)
		}
		if hasAllFaults && !hub.Health().Down && time.Since(checkedStarts) >= checkStartsEvery {
			s.SetDoomed(s.findDoomedStarts(watchers.Unasked(ctx), changed))
			checkedStarts = time.Now()
		}

		if hasAllFaults && s.HasDoomed() && ctx.Err() == nil && s.examined.Swap(thisRun) != thisRun {
			changed()
		}
	}
}

func (s *search) examineDue(ctx context.Context, hasAllFaults bool, changed func()) {
	select {
	case s.examiner.round <- struct{}{}:
		defer func() { <-s.examiner.round }()
	case <-ctx.Done():
		return
	}

	budget := s.examiner.budget(s.cluster)
	if budget <= 0 {
		return
	}

	// Which pods the budget covers must not depend on the order in which kinds arrive.
	if due := s.examiner.due(s.members()); hasAllFaults || len(due) <= budget {
		s.examiner.examineAll(watchers.Unasked(ctx), s.cluster, due[:min(len(due), budget)], changed)
	}
}
