package watchers

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"fathom/internal/run"
	"fathom/watchers/feed"
	"fathom/watchers/peaks"
)

const (
	// usageShare keeps the time between two requests from being shorter than so many times what the last answer took, up
	// to usageRest. That is also the time between two requests while no view shows the answers. With
	// two timeouts, it must not exceed [peaks.Current].
	usageShare = 20
	usageRest  = time.Minute
	// usageTimeout is how long an answer may take.
	usageTimeout = 15 * time.Second
	// mostResting is how many meters of pods are kept while no view shows them: those that were shown last.
	mostResting = 4
)

// meter asks the metrics API. While nobody uses it, it keeps its last answer for the trends, and goes on slowly if that
// is cheap; see [meter.due].
type meter struct {
	hub  *Hub
	of   UsageOf
	cur  atomic.Pointer[Usages]
	wake chan struct{}
	stop context.CancelFunc

	// Used only by run.
	owners owners
	missed bool // the last request brought nothing

	// Guarded by the hub's lock.
	users int
	left  time.Time // when a user last left
}

// Usage reads the usage of something, now and every 15 s, until done is called. Those who ask for the same share the
// requests. latest never returns nil, and is cheap. Afterwards, the usage of the nodes and of a few small sets of pods is
// still read once a minute, for [Hub.UsageHistory].
func (h *Hub) Usage(of UsageOf) (latest func() *Usages, done func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	m := h.meters[of]
	if m == nil {
		m = &meter{hub: h, of: of, wake: make(chan struct{}, 1)}
		m.cur.Store(&Usages{})
		h.meters[of] = m
		m.stop = h.g.Start("usage", m.run)
	}
	m.users++
	run.Wake(m.wake)
	outdated, none := m.cur.Load(), &Usages{}
	if !outdated.Old() || m.users > 1 {
		outdated = nil
	}
	return func() *Usages {
		if u := m.cur.Load(); u != outdated {
			return u
		}
		return none
	}, sync.OnceFunc(m.leave)
}

// FollowUsage is [Hub.Usage] for one thing, which is named as for [Hub.UsageHistory]. It shares the requests of a list that
// includes the thing, and keeps its history even if it is one of very many pods.
func (h *Hub) FollowUsage(namespace, name string) (latest func() *Usages, done func()) {
	of := UsageOf{Nodes: namespace == "", Namespace: namespace}
	h.mu.Lock()
	for other, m := range h.meters {
		if !of.Nodes && !other.Nodes && other.Pod == "" && m.users > 0 && Selects(other.Namespace, namespace) {
			of = other
		}
	}
	h.mu.Unlock()
	latest, done = h.Usage(of)
	var known *peaks.Sample
	now := latest()
	if u, ok := now.Of(namespace, name); ok && now.Current() {
		known = new(u.sample())
	}
	h.past.Want(usageKey(namespace, name), known, now.State.Since)
	return latest, done
}

// leave takes away a user. Of the meters of pods that rest, it ends the one that was left first if there are too many, and
// all large ones but this, since each holds megabytes.
func (m *meter) leave() {
	h := m.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	m.users, m.left = m.users-1, time.Now()
	var oldest *meter
	resting := 0
	for _, o := range h.meters {
		switch {
		case o.users > 0 || o.of.Nodes:
		case o != m && o.large() && m.large() && !m.of.Nodes:
			o.end()
		default:
			if resting++; o != m && (oldest == nil || o.left.Before(oldest.left)) {
				oldest = o
			}
		}
	}
	if resting > mostResting {
		oldest.end()
	}
}

// end needs the hub's lock.
func (m *meter) end() {
	m.stop()
	delete(m.hub.meters, m.of)
}

func (m *meter) large() bool { return m.cur.Load().Len() > smallAnswer }

func (m *meter) run(ctx context.Context) {
	for {
		began, turn := time.Now(), m.hub.Turn()
		m.ask(ctx)
		ended := time.Now()
		for {
			wait := m.due(ended.Sub(began)) - time.Since(ended)
			if wait <= 0 || turn != m.hub.Turn() {
				break
			}
			if !run.Sleep(ctx, wait, m.wake) {
				return
			}
		}
	}
}

// due returns how long after an answer, which took so long, the next request is due.
func (m *meter) due(took time.Duration) time.Duration {
	const never = 100 * 365 * 24 * time.Hour
	m.hub.mu.Lock()
	defer m.hub.mu.Unlock()
	switch phase := m.cur.Load().State.Phase; {
	case m.users > 0:
		return max(m.hub.opt.UsageEvery, min(usageShare*took, usageRest))
	case phase == feed.Denied, phase == feed.Unsupported, m.of.Pod != "", m.large() && !m.of.Nodes:
		return never
	}
	return max(m.hub.opt.UsageEvery, usageRest)
}

// ask publishes the next answer, or why there is none. What was measured before stays.
func (m *meter) ask(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, usageTimeout)
	defer cancel()
	before := m.cur.Load()
	next := &Usages{Gen: answers.Add(1), State: feed.State{Phase: feed.Live, Since: time.Now()}, of: make(map[uint64]Usage, len(before.of))}
	err := m.read(ctx, next)
	gap := m.missed || before.Old()
	if m.missed = err != nil; m.missed && !errors.Is(err, context.Canceled) {
		m.hub.past.Miss(m.samples(before))
	}
	if Away(err) {
		return // the API server is away, and the list that shows the usage says so
	}
	if err != nil {
		next.of, next.State = before.of, feed.State{Phase: feed.Stale, Since: before.State.Since, Why: Explain(err)}
		switch {
		case isDenied(err):
			next.State = feed.State{Phase: feed.Denied, Why: Explain(err), Verb: "list", Resource: m.of.gvr("").GroupResource().String()}
		case errors.Is(err, ErrOnlyAPI):
			next.of, next.Elsewhere, next.State = nil, true, feed.State{Phase: feed.Unsupported, Why: "only the API server knows the usage"}
		case isUnsupported(err):
			next.State = feed.State{Phase: feed.Unsupported, Why: "this cluster has no metrics API, which a metrics server provides"}
		case statusCode(err) == http.StatusServiceUnavailable: // said by the API server, which passes these requests on
			next.State.Why = "the metrics server does not answer"
		}
		m.cur.Store(next)
		return
	}
	for k, u := range next.of {
		next.of[k] = u.follow(before.of[k], gap)
	}
	m.hub.past.Record(next.State.Since, m.samples(next), next.Len() > smallAnswer)
	m.cur.Store(next)
}
