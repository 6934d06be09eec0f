package testcluster

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
)

// queue decides which sandboxes run, and which tests on them.
type queue struct {
	general, etcdOnly pool
	seats             int

	mu        sync.Mutex
	sandboxes []*queuedSandbox // in the order in which they start
	booked    []*Sandbox       // also those that have stopped
}

// pool limits how many sandboxes run at once.
type pool struct{ size, used int }

type queuedSandbox struct {
	*Sandbox
	pool             *pool // nil until it may start
	waiting, running []*turn
}

// turn is one test's use of a sandbox.
type turn struct {
	on     *queuedSandbox
	access Access
	begun  chan struct{} // closed when the test may run
}

// book adds a test. It does not begin before the next call of advance or end.
func (q *queue) book(s *Sandbox, access Access) (*turn, error) {
	q.mu.Lock()
	defer q.mu.Unlock()

	on := q.findOrAdd(s)
	isUnique := access == First || access == Last
	if isUnique && slices.ContainsFunc(on.waiting, func(other *turn) bool { return other.access == access }) {
		return nil, fmt.Errorf("the sandbox %q can have only one first test, and one last", s.Args)
	}

	booked := &turn{on: on, access: access, begun: make(chan struct{})}
	on.waiting = append(on.waiting, booked)
	slices.SortStableFunc(on.waiting, func(a, b *turn) int { return cmp.Compare(a.access, b.access) })
	return booked, nil
}

func (q *queue) findOrAdd(s *Sandbox) *queuedSandbox {
	for _, queued := range q.sandboxes {
		if queued.Sandbox == s {
			return queued
		}
	}

	q.booked = append(q.booked, s)
	added := &queuedSandbox{Sandbox: s}
	q.sandboxes = append(q.sandboxes, added)
	slices.SortStableFunc(q.sandboxes, func(a, b *queuedSandbox) int { return cmp.Compare(b.Rank, a.Rank) })
	return added
}

func (q *queue) listBooked() []*Sandbox {
	q.mu.Lock()
	defer q.mu.Unlock()

	return slices.Clone(q.booked)
}

// advance begins every turn that may begin.
func (q *queue) advance() {
	q.mu.Lock()
	defer q.mu.Unlock()

	overtakes := false // a sandbox with Extra would never start if later ones took each free place
	for _, s := range q.sandboxes {
		switch {
		case s.pool != nil:
		case s.hasOnlyEtcd() && q.etcdOnly.used+s.Extra < q.etcdOnly.size:
			s.occupy(&q.etcdOnly)
		case !overtakes && q.general.hasRoomFor(s):
			s.occupy(&q.general)
		default:
			overtakes = true
			continue
		}

		for len(s.waiting) > 0 && s.admits(s.waiting[0], q.seats) {
			close(s.waiting[0].begun)
			s.running = append(s.running, s.waiting[0])
			s.waiting = s.waiting[1:]
		}
	}
}

// hasRoomFor lets an empty pool take a test that needs more sandboxes than its size.
func (p *pool) hasRoomFor(s *queuedSandbox) bool { return p.used == 0 || p.used+s.Extra < p.size }

func (s *queuedSandbox) occupy(p *pool) {
	s.pool = p
	p.used += 1 + s.Extra
}

func (s *queuedSandbox) admits(next *turn, seats int) bool {
	if len(s.running) == 0 {
		return true
	}

	return next.access == Beside && s.running[0].access == Beside && len(s.running) < seats
}

// end ends a turn. After a sandbox's last one, it calls remove before another sandbox takes the place.
func (q *queue) end(ended *turn, remove func()) {
	defer q.advance()
	q.mu.Lock()
	defer q.mu.Unlock()

	s := ended.on
	s.running = slices.DeleteFunc(s.running, func(other *turn) bool { return other == ended })
	if len(s.running)+len(s.waiting) > 0 {
		return
	}

	remove()
	s.pool.used -= 1 + s.Extra
	q.sandboxes = slices.DeleteFunc(q.sandboxes, func(other *queuedSandbox) bool { return other == s })
}
