package raft

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers/etcd"
	"fathom/watchers/etcd/check"
	"fathom/watchers/etcd/keys"
)

// Monitor keeps judging one etcd cluster.
type Monitor struct {
	cluster *cluster.Cluster
	group   *run.Group
	watcher *etcd.Watcher
	checker *check.Checker

	nodes  atomic.Pointer[map[string]Node]  // nil until they were asked for
	writes atomic.Pointer[keys.WriteSample] // nil unless the database grows
	report atomic.Pointer[Report]

	mu      sync.Mutex
	changed chan struct{} // closed by the next report
}

// Watch starts to collect facts and to judge them, until Close or the end of the group. It returns nil if the cluster has
// neither a connection to etcd nor port-forwards to its pods.
func Watch(g *run.Group, c *cluster.Cluster) *Monitor {
	if c.Etcd() == nil && c.EtcdForward() == nil {
		return nil
	}

	m := start(g, c)
	m.lend()
	if e := c.Etcd(); e != nil {
		e.SetGuide(m.group.Context(), m)
	}

	return m
}

func start(g *run.Group, c *cluster.Cluster) *Monitor {
	m := &Monitor{cluster: c, group: g.Child(), changed: make(chan struct{})}
	if c.Etcd() != nil {
		m.watcher = etcd.NewWatcher(m.group, c.Etcd())
		m.checker = check.New(m.group, m.watcher)
	} else {
		m.watcher = etcd.NewPodWatcher(m.group, c.EtcdForward())
	}

	m.report.Store(Judge(Facts{Snapshot: m.watcher.Snapshot()}))
	m.group.Go("etcd: verdicts", m.keepJudging)
	if c.APIServer() != nil {
		m.group.Go("etcd: the members' Nodes", m.keepReadingNodes)
	}
	if c.Etcd() != nil {
		m.group.Go("etcd: a sample of the writes", m.keepSamplingWrites)
	}

	return m
}

// Close waits for the monitor's goroutines.
func (m *Monitor) Close() { m.group.Stop() }

// Watcher returns what collects the facts.
func (m *Monitor) Watcher() *etcd.Watcher { return m.watcher }

// Checker returns what compares hashes and checks watches. It is nil if only the pods' metrics can be read.
func (m *Monitor) Checker() *check.Checker { return m.checker }

// Report returns the latest report, which is at most a second old. It is never nil, and does not block.
func (m *Monitor) Report() *Report { return m.report.Load() }

// Changed returns a channel that is closed when there is a newer report. Call it before Report.
func (m *Monitor) Changed() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()

	return m.changed
}

// LongestPending is how long a command waits for measurements. Round trips and growth take up to 40 s.
const LongestPending = 45 * time.Second

// Settled returns the first report in which nothing is pending, or the latest one when ctx ends. That takes a second or two
// after the start for a healthy cluster.
func (m *Monitor) Settled(ctx context.Context) *Report {
	for {
		m.watcher.Look()
		changed := m.Changed()
		if r := m.Report(); len(r.Pending) == 0 {
			return r
		}

		select {
		case <-ctx.Done():
			return m.Report()
		case <-changed:
		}
	}
}

// Fresh asks every member now, and judges the answers together with what is already known. Guards use it.
func (m *Monitor) Fresh(ctx context.Context) (*Report, error) {
	s, err := m.watcher.Refresh(ctx)
	if err != nil {
		return nil, err
	}
	if err := m.group.Context().Err(); err != nil { // an ended watcher asks nobody
		return nil, err
	}

	return m.judge(s), nil
}

func (m *Monitor) keepJudging(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.watcher.Published():
		}

		r := m.judge(m.watcher.Snapshot())
		if r.Verdict.Health.IsFault() || len(r.Pending) > 0 {
			m.watcher.Look() // what is wrong is measured often, so that its end is seen soon
		}

		m.report.Store(r)
		m.mu.Lock()
		close(m.changed)
		m.changed = make(chan struct{})
		m.mu.Unlock()
	}
}

func (m *Monitor) judge(s *etcd.Snapshot) *Report {
	facts := Facts{Snapshot: s, Elsewhere: m.cluster.Recognition().Elsewhere()}
	facts.Earlier = append([]Sighting{}, m.Report().Sightings...)
	if m.checker != nil {
		live := m.checker.Live()
		facts.Mismatch = m.checker.Mismatch()
		facts.Watches, facts.Breaches = live.Members, live.Breaches
		facts.Writes = m.writes.Load()
		facts.AwaitsWrites = facts.Writes == nil
	}

	switch nodes := m.nodes.Load(); {
	case facts.Elsewhere != "" || m.cluster.APIServer() == nil:
	case nodes == nil:
		facts.AwaitsNodes = true
	default:
		facts.Nodes = *nodes
	}

	r := Judge(facts)
	r.dateFindings(m.Report())
	r.keepEnded(m.Report())
	return r
}

// dateFindings gives each finding the time at which it began, or was first reported.
func (r *Report) dateFindings(before *Report) {
	for i := range r.Findings {
		f := &r.Findings[i]
		if known := slices.IndexFunc(before.Findings, func(old Finding) bool { return old.Key() == f.Key() }); known >= 0 {
			f.Since = before.Findings[known].Since
		}
		if f.Since.IsZero() {
			f.Since = r.At
		}

		r.dateVerdicts(f.Key(), f.Since)
	}
}

func (r *Report) dateVerdicts(key string, since time.Time) {
	if r.verdictKey == key {
		r.Verdict.Since = since
	}

	for _, m := range r.Members {
		if m.verdictKey == key {
			m.Verdict.Since = since
		}
	}
}
