// Package etcd collects facts about the members of etcd: their status, latencies, metrics and certificates. Package raft
// judges them, and package keys reads what the members store.
//
// A [Watcher] requests the status of every member once a second, in parallel, with a connection and a deadline for
// each. The deadlines follow the latency that it has seen, and a late answer still counts. Every two seconds it measures the latency of reads, and every five it reads the metrics (every ten and fifteen
// while nobody is looking; see [Watcher.Look]). It checks certificates every ten minutes, and takes the pulse
// of a member that answers slowly or not at all. It publishes immutable snapshots.
//
// All of its requests are reads or concern only the member itself. It never makes a Raft proposal, so the commit index
// of an idle etcd does not move because fathom is running. In particular, it never calls Alarm, because even its GET is
// a proposal (etcd server/etcdserver/v3_server.go).
package etcd

import (
	"context"
	"sync/atomic"
	"time"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers/feed"
)

// Snapshot is an immutable snapshot of the members of an etcd cluster.
type Snapshot struct {
	Gen     uint64       // increases with every snapshot; 0 until a member has responded or timed out
	Members []*MemberRow // by name, then ID; including those that were never reached
	// Timeline contains the leaderships since the watcher was started, oldest first, at most [TimelineLen].
	Timeline []Leadership
	// OurCert is our client certificate for etcd. Its NotAfter is zero if there is none.
	OurCert Certificate
	State   feed.State
	At      time.Time // when it was built
	// Polled is set once every member has responded or timed out at least once, including those from the member list.
	Polled bool
	// ClusterID is the cluster to which most reachable members belong, or 0 if it is unknown.
	ClusterID uint64
	// Kine is set if the endpoint is kine (k3s on a database), which implements part of etcd's API but has no members
	// and no Raft. State is then Unsupported and says so.
	Kine bool
	// FromPods is set if all of this comes from the members' metrics and logs. Alarms and read latencies are then unknown,
	// as are a term of 0, and a leader of 0 while there is a quorum.
	FromPods bool
	// Forwarded is set if the members are reached through the API server.
	Forwarded bool

	// OwnDelay is how late fathom's own timers have fired in the last half minute, as the 90th percentile.
	OwnDelay time.Duration

	// Listed is set if Members follow etcd's member list. Otherwise they are only the endpoints.
	Listed   bool
	ListedAt time.Time

	Leader     NamedLeader
	Revisions  []RevisionPair
	Anomalies  []Anomaly // oldest first
	Compaction Compaction
}

// Find returns the index of a member's row.
func (s *Snapshot) Find(id string) (int, bool) {
	for i, m := range s.Members {
		if m.ID() == id {
			return i, true
		}
	}
	return 0, false
}

// timing contains the intervals, and the timeouts for members that answer quickly. Tests use shorter ones.
type timing struct {
	patience time.Duration // after which a request that is overdue is given up

	poll, pollTimeout   time.Duration // of Status
	probe, probeTimeout time.Duration // of the reads that measure latency
	list                time.Duration // interval between reads of the member list
	// metrics, certs and house are the intervals for reading a member's metrics, its certificates, and what changes
	// slowly.
	// metricsTimeout is in addition to the deadline of a status.
	metrics, metricsTimeout, certs, house time.Duration
	// calmProbe and calmMetrics replace probe and metrics if nobody has looked for the time attention.
	calmProbe, calmMetrics, attention time.Duration
	behind                            time.Duration // how much later than the leader the others are polled; see model.lag
	publish                           time.Duration // minimum interval between two snapshots
	// warmUp is how long polls are four times as frequent at first. Unless it is 0, the metrics are also read early for
	// the second time. Commands wait for several samples.
	warmUp time.Duration
}

var usual = timing{
	poll: time.Second, pollTimeout: time.Second, patience: 20 * time.Second,
	probe: 2 * time.Second, probeTimeout: 1500 * time.Millisecond,
	metrics: 5 * time.Second, metricsTimeout: 2 * time.Second, certs: 10 * time.Minute, house: time.Minute,
	calmProbe: 10 * time.Second, calmMetrics: 15 * time.Second, attention: 10 * time.Second,
	list: 10 * time.Second, behind: 50 * time.Millisecond, publish: feed.MinPublish, warmUp: time.Second,
}

// Watcher polls the members of one etcd cluster.
type Watcher struct {
	etcd      *cluster.Etcd
	group     *run.Group
	timing    timing
	started   time.Time
	model     *model
	attention attention
	dirty     chan struct{} // contains a token if there is something to publish
	cur       atomic.Pointer[Snapshot]
	published chan struct{} // contains a token if there is a new snapshot
}

// NewWatcher starts polling. It ends with Close, or with the group.
func NewWatcher(g *run.Group, e *cluster.Etcd) *Watcher {
	t := usual
	if e.Forward() != nil { // the API server may be far away
		t.pollTimeout, t.probeTimeout, t.metricsTimeout = 3*time.Second, 3*time.Second, podTimeout
	}
	return newWatcher(g, e, t)
}

func newIdleWatcher(g *run.Group, t timing) *Watcher {
	now := time.Now()
	w := &Watcher{group: g.Child(), timing: t, started: now, model: newModel(now), dirty: make(chan struct{}, 1)}
	w.published = make(chan struct{}, 1)
	w.attention.span, w.attention.looked = t.attention, now
	w.cur.Store(&Snapshot{At: now, State: feed.State{Phase: feed.Connecting, Since: now}})
	return w
}

func newWatcher(g *run.Group, e *cluster.Etcd, t timing) *Watcher {
	w := newIdleWatcher(g, t)
	w.etcd, w.model.forwarded = e, e.Forward() != nil
	w.adopt()
	w.group.Go("etcd: snapshots", w.publish)
	w.group.Go("etcd: compaction and our certificate", w.keepHouse)
	return w
}

// Snapshot returns the latest snapshot. It is never nil.
func (w *Watcher) Snapshot() *Snapshot { return w.cur.Load() }

// Published receives a value when there is a new snapshot. It is for a single receiver.
func (w *Watcher) Published() <-chan struct{} { return w.published }

// Etcd returns the cluster that is watched.
func (w *Watcher) Etcd() *cluster.Etcd { return w.etcd }

// Close ends the polling and waits for its goroutines.
func (w *Watcher) Close() { w.group.Stop() }

func (w *Watcher) changed() { run.Wake(w.dirty) }

// adopt starts polling new endpoints: those that were given, those from the member list, and those that were added
// elsewhere.
func (w *Watcher) adopt() {
	for _, url := range w.model.unknownURLs() {
		if _, err := w.etcd.AddEndpoints(url); err != nil {
			w.model.with(func() { w.model.refused[url] = err.Error() })
		}
	}
	for _, m := range w.etcd.Members() {
		c, added := w.model.conn(m)
		if !added {
			continue
		}
		w.group.Go("etcd: status of "+m.Endpoint, func(ctx context.Context) { w.poll(ctx, c) })
		w.group.Go("etcd: serializable reads of "+m.Endpoint, func(ctx context.Context) { w.probe(ctx, c, true) })
		w.group.Go("etcd: linearizable reads of "+m.Endpoint, func(ctx context.Context) { w.probe(ctx, c, false) })
		w.group.Go("etcd: metrics of "+m.Endpoint, func(ctx context.Context) { w.measure(ctx, c) })
		w.group.Go("etcd: pulse of "+m.Endpoint, func(ctx context.Context) { w.takePulses(ctx, c) })
		w.group.Go("etcd: certificates of "+m.Endpoint, func(ctx context.Context) { w.lookAtCerts(ctx, c) })
	}
}

// publish builds a snapshot when something has changed, but not more often than people can see. It also builds one
// after every poll, because an overdue answer is not an event.
func (w *Watcher) publish(ctx context.Context) {
	tick := time.NewTicker(w.timing.poll)
	defer tick.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-w.dirty:
		}
		if w.etcd != nil {
			w.adopt()
			w.model.with(func() { w.model.moved = w.etcd.LastMove() })
		}
		if s := w.model.snapshot(time.Now()); s != nil {
			w.cur.Store(s)
			w.attention.feel(uneasy(s))
			run.Wake(w.published)
		}
		run.Sleep(ctx, w.timing.publish, nil)
	}
}
