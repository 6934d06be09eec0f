package metrics

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/watchers"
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

// Interval is the shortest time between two requests, as a metrics server measures no more often.
const Interval = 15 * time.Second

// Meters reads the usage of one cluster, and keeps its history. It ends with the hub.
type Meters struct {
	hub   *watchers.Hub
	g     *run.Group
	every time.Duration
	past  peaks.Store

	mu     sync.Mutex
	meters map[watchers.UsageOf]*meter
}

// NewMeters sends no request before the first [Meters.Usage].
func NewMeters(hub *watchers.Hub, every time.Duration) *Meters {
	h := &Meters{hub: hub, g: hub.Group(), every: every, meters: map[watchers.UsageOf]*meter{}}
	h.g.Go("waking meters", h.wakeOnNewOrigin)

	return h
}

func (h *Meters) wakeOnNewOrigin(ctx context.Context) {
	for turn := h.hub.Turn(); ; {
		select {
		case <-ctx.Done():
			return
		case <-turn:
			turn = h.hub.Turn()
		}

		h.mu.Lock()
		for _, m := range h.meters {
			run.Wake(m.wake)
		}
		h.mu.Unlock()
	}
}

// meter asks the metrics API. While nobody uses it, it keeps its last answer for the trends, and goes on slowly if that
// is cheap; see [meter.due].
type meter struct {
	hub  *watchers.Hub
	set  *Meters
	of   watchers.UsageOf
	cur  atomic.Pointer[Usages]
	wake chan struct{}
	stop context.CancelFunc

	// Used only by run.
	owners owners
	missed bool // the last request brought nothing

	// Guarded by the set's lock.
	users int
	left  time.Time // when a user last left
}

// Usage reads the usage of something, now and every 15 s, until done is called. Those who ask for the same share the
// requests. latest never returns nil, and is cheap. Afterwards, the usage of the nodes and of a few small sets of pods is
// still read once a minute, for [Meters.UsageHistory].
func (h *Meters) Usage(of watchers.UsageOf) (latest func() *Usages, done func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	m := h.meters[of]
	if m == nil {
		m = &meter{hub: h.hub, set: h, of: of, wake: make(chan struct{}, 1)}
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

// FollowUsage is [Meters.Usage] for one thing, which is named as for [Meters.UsageHistory]. It shares the requests of a list that
// includes the thing, and keeps its history even if it is one of very many pods.
func (h *Meters) FollowUsage(namespace, name string) (latest func() *Usages, done func()) {
	of := watchers.UsageOf{Nodes: namespace == "", Namespace: namespace}
	h.mu.Lock()
	for other, m := range h.meters {
		if !of.Nodes && !other.Nodes && other.Pod == "" && m.users > 0 && watchers.Selects(other.Namespace, namespace) {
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
	h := m.set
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

// end needs the set's lock.
func (m *meter) end() {
	m.stop()
	delete(m.set.meters, m.of)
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
	m.set.mu.Lock()
	defer m.set.mu.Unlock()
	switch phase := m.cur.Load().State.Phase; {
	case m.users > 0:
		return max(m.set.every, min(usageShare*took, usageRest))
	case phase == feed.Denied, phase == feed.Unsupported, m.of.Pod != "", m.large() && !m.of.Nodes:
		return never
	}
	return max(m.set.every, usageRest)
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
		m.set.past.Miss(m.samples(before))
	}
	if cluster.IsDisconnected(err) || errors.Is(err, context.Canceled) {
		return // the list that shows the usage reports an outage
	}
	if err != nil {
		next.of, next.State = before.of, feed.State{Phase: feed.Stale, Since: before.State.Since, Why: watchers.Explain(err)}
		switch {
		case apierrors.IsForbidden(err):
			next.State = feed.State{Phase: feed.Denied, Why: watchers.Explain(err), Verb: "list", Resource: m.of.GVR("").GroupResource().String()}
		case errors.Is(err, watchers.ErrOnlyAPI):
			next.of, next.Elsewhere, next.State = nil, true, feed.State{Phase: feed.Unsupported, Why: "usage metrics require an API server"}
		case coverage.LevelOf(err) == coverage.NotServed:
			next.State = feed.State{Phase: feed.Unsupported, Why: "this cluster has no metrics API (requires metrics-server)"}
		case apierrors.IsServiceUnavailable(err): // said by the API server, which passes these requests on
			next.State.Why = "the metrics server is unavailable"
		}
		m.cur.Store(next)
		return
	}
	for k, u := range next.of {
		next.of[k] = u.follow(before.of[k], gap)
	}
	m.set.past.Record(next.State.Since, m.samples(next), next.Len() > smallAnswer)
	m.cur.Store(next)
}
