package scan

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers"
)

// task says when a [Scanner] reads one kind. The scanner's lock guards it.
type task struct {
	pace
	reads *watchers.Reads // of the last scan; nil unless it is followed

	refusedAt time.Time // see [task.doubts]

	isRunning bool
	isRead    bool // its result counts towards the progress

	// Each of these has happened since the last scan began.
	hasChanged bool // something that the scan has read
	isHurried  bool // somebody waits
	isOutdated bool // and the result must not count
}

// pace is when a scan runs again.
type pace struct {
	due    time.Time // without a change; zero: never
	rested time.Time // at the earliest, after a change
}

func (t *task) hurry()   { t.isHurried = true }
func (t *task) outdate() { t.isRead, t.isOutdated = false, true }

func (t *task) isDue(now time.Time) bool {
	hasExpired := !t.due.IsZero() && !now.Before(t.due)
	return !t.isRead || t.isHurried || hasExpired || t.hasChanged && !now.Before(t.rested)
}

func (t *task) ended(next pace) {
	if !t.isRead && !next.rested.Equal(next.due) { // the first scans compete for the processor, so their time says little
		next.rested = time.Now().Add(leastRest)
	}

	t.pace, t.isRead = next, !t.isOutdated
}

// doubts reports whether the last result stays in spite of a new refusal, which may be that of a starting API server.
func (t *task) doubts(isNewRefusal bool) bool {
	const patience = 10 * time.Second

	if !isNewRefusal {
		t.refusedAt = time.Time{}
		return false
	}

	t.refusedAt = cmp.Or(t.refusedAt, time.Now())
	return time.Since(t.refusedAt) < patience
}

// earliest takes a zero due for never.
func earliest(due, other time.Time) time.Time {
	if !due.IsZero() && due.Before(other) {
		return due
	}

	return other
}

// leastRest lets a burst of changes end.
const leastRest = 500 * time.Millisecond

// paceAfter keeps a followed scan below 1 % of a core, and its requests below a fifth of the time.
func (s *Scanner[T]) paceAfter(name string, began time.Time, reads *watchers.Reads, err error) pace {
	now, took := time.Now(), time.Since(began)

	switch {
	case cluster.IsDisconnected(err):
		return pace{due: now.Add(scanRetry), rested: now.Add(leastRest)}
	case reads == nil:
		return pace{due: now.Add(max(scanAgain, scanShare*took))}
	case !s.Hub.Saved().IsZero(): // neither its objects nor its clock move
		return pace{}
	case slices.Contains(s.Periodic, name):
		return pace{due: now.Add(scanAgain), rested: now.Add(scanAgain)}
	}

	waited := min(reads.Waited(), took)
	rest := min(100*(took-waited)+4*waited, scanAgain)
	if reads.RepeatsRequests() {
		rest = max(rest, scanShare*took)
	}
	if !s.Hub.Offers().Has(watchers.APIServer) { // etcd is read while the cluster is in trouble
		rest = max(rest, 2*scanRetry)
	}

	return pace{due: reads.Deadline(), rested: now.Add(max(leastRest, rest))}
}

// task needs the lock.
func (s *Scanner[T]) task(name string) *task {
	if s.tasks == nil {
		s.tasks = map[string]*task{}
	}
	if s.tasks[name] == nil {
		s.tasks[name] = &task{}
	}

	return s.tasks[name]
}

func (s *Scanner[T]) changeTask(name string, change func(*task)) {
	s.mu.Lock()
	defer s.mu.Unlock()

	change(s.task(name))
	run.Wake(s.wake)
}

// takeDue returns the kinds to read now, and expects that they are. isIdle means that there are none, and that none is running.
func (s *Scanner[T]) takeDue() (due []cluster.Resource, isIdle bool) {
	// Some scans wait for the list of pods, so more run than the hub admits lists.
	now, room := time.Now(), s.Hub.ListsAtOnce()*3/2
	isDown := s.Hub.Health().Down

	s.mu.Lock()
	defer s.mu.Unlock()

	running := 0
	for _, t := range s.tasks {
		if t.isRunning {
			running++
		}
	}

	lacksEarlier := false
	for _, r := range s.inTurn() {
		name := r.FullName()
		t := s.task(name)

		isLast := slices.Contains(s.Last, name)
		runsAlone := s.Strict && (isLast || slices.Contains(s.First, name))
		mustWait := isLast && lacksEarlier || runsAlone && running > 0
		keepsResult := isDown && t.isRead // a scan could only lose what is known

		if !t.isRunning && running < room && !mustWait && !keepsResult && t.isDue(now) {
			t.isRunning, t.hasChanged, t.isHurried, t.isOutdated = true, false, false, false
			due = append(due, r)
			running++
		}

		if runsAlone && (t.isRunning || t.isDue(now)) {
			break
		}
		lacksEarlier = lacksEarlier || !t.isRead
	}

	return due, running == 0 && !s.asked.IsZero()
}

// inTurn puts the kinds first that have not been read, so that a busy one cannot keep them waiting. It needs the lock.
func (s *Scanner[T]) inTurn() []cluster.Resource {
	if s.done || s.Strict {
		return s.all
	}

	var unread, read []cluster.Resource
	for _, r := range s.all {
		if s.task(r.FullName()).isRead {
			read = append(read, r)
		} else {
			unread = append(unread, r)
		}
	}

	return append(unread, read...)
}

// watchReads and releaseReads do not hold the lock while they use the hub, which calls back with its own.
func (s *Scanner[T]) watchReads() {
	var all []*watchers.Reads

	s.mu.Lock()
	for _, t := range s.tasks {
		if t.reads != nil {
			all = append(all, t.reads)
		}
	}
	s.mu.Unlock()

	for _, reads := range all {
		reads.Watch()
	}
}

func (s *Scanner[T]) releaseReads(of func(name string) bool) {
	var all []*watchers.Reads

	s.mu.Lock()
	for name, t := range s.tasks {
		if t.reads != nil && of(name) {
			all, t.reads = append(all, t.reads), nil
			t.hurry()
		}
	}
	s.mu.Unlock()

	for _, reads := range all {
		reads.Close()
	}
}

// Resume implements [Sweep]. The list is incomplete until the kinds that are overdue have been read.
func (s *Scanner[T]) Resume() {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, t := range s.tasks {
		if t.reads != nil || t.isDue(time.Now()) { // nothing has followed it meanwhile
			t.outdate()
			s.done = false
		}
	}
}

// Afresh implements [Sweep].
func (s *Scanner[T]) Afresh() {
	s.Hub.Reread(schema.GroupResource{})
	s.Replan()

	for name := range s.Results() {
		s.changeTask(name, (*task).hurry)
	}
}

// Soon implements [Sweep].
func (s *Scanner[T]) Soon(res schema.GroupResource) {
	s.Hub.Reread(res)
	s.changeTask(res.String(), (*task).hurry)
}

// Outdate repeats a scan at once. Until that has ended, [Scanner.ProgressOf] does not count it.
func (s *Scanner[T]) Outdate(name string) { s.changeTask(name, (*task).outdate) }
