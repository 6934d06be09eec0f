package controlplane

import (
	"context"
	"reflect"
	"slices"
	"sync"
	"time"

	"fathom/analysis/outage"
	"fathom/analysis/raft"
	"fathom/internal/run"
	"fathom/watchers"
	collect "fathom/watchers/controlplane"
)

// EtcdJudge is a [raft.Monitor].
type EtcdJudge interface{ Report() *raft.Report }

// Witnesses are the other sources of facts. Each may be nil.
type Witnesses struct {
	Etcd    EtcdJudge
	Node    func() *outage.Report // of the cluster's control-plane node that fathom runs on; it may return nil
	Greeter collect.Greeter
}

// Monitor judges the control plane of one hub. It reads only what its collector is asked for, and is safe for concurrent use.
type Monitor struct {
	*collect.Collector

	mu        sync.Mutex
	witnesses Witnesses
	latest    *Report
	shown     *Report // the first that shows the same as the latest
	judgedAt  time.Time
}

// NewMonitor returns one that knows only the heartbeat.
func NewMonitor(hub *watchers.Hub) *Monitor {
	return &Monitor{Collector: collect.NewCollector(hub), latest: &Report{}}
}

// Consult adds the other sources of facts. The hub must show their cluster's present.
func (m *Monitor) Consult(witnesses Witnesses) {
	m.GreetWith(witnesses.Greeter)

	m.mu.Lock()
	defer m.mu.Unlock()
	m.witnesses = witnesses
}

// EtcdReport returns nil if no etcd is consulted. Unlike [Facts.Etcd], it may be about fathom's access or another cluster.
func (m *Monitor) EtcdReport() *raft.Report {
	m.mu.Lock()
	defer m.mu.Unlock()

	return m.etcdReport()
}

func (m *Monitor) etcdReport() *raft.Report {
	if m.witnesses.Etcd == nil {
		return nil
	}

	return m.witnesses.Etcd.Report()
}

// reportLife spares the screen most judgements.
const reportLife = 100 * time.Millisecond

// Report returns a current report. It does not block, and returns the same pointer while that shows the same.
func (m *Monitor) Report() *Report {
	m.mu.Lock()
	defer m.mu.Unlock()

	if time.Since(m.judgedAt) >= reportLife {
		m.judge()
	}
	return m.shown
}

// judge needs the lock.
func (m *Monitor) judge() *Report {
	facts := Facts{Snapshot: m.Snapshot(), Earlier: m.latest.Memory}

	if etcd := m.etcdReport(); CanJudgeEtcd(etcd, facts.HasAPIServer && !facts.Heartbeat.Down) {
		facts.Etcd = etcd
	}
	if m.witnesses.Node != nil {
		if node := m.witnesses.Node(); node != nil {
			facts.Node = node.Causes
		}
	}

	m.latest = Judge(facts)
	m.judgedAt = time.Now()
	if m.shown == nil || !m.shown.showsSame(m.latest) {
		m.shown = m.latest
	}
	return m.latest
}

func (r *Report) showsSame(other *Report) bool {
	areVerdictsEqual := r.APIServer.Equal(other.APIServer) && r.Scheduler.Equal(other.Scheduler) && r.ControllerManager.Equal(other.ControllerManager)
	areProbesEqual := r.Heartbeat == other.Heartbeat && r.Readiness.At.Equal(other.Readiness.At) && r.IsProbed == other.IsProbed

	return areVerdictsEqual && areProbesEqual && slices.Equal(r.Leases, other.Leases) && slices.Equal(r.Pending, other.Pending) &&
		reflect.DeepEqual(r.Conclusions, other.Conclusions)
}

// Examine judges with the pods and nodes of a search, while that follows them. With readsDetails, it also has the static pods' specs
// and logs read, and the API servers greeted. isReading means that some of these have never been tried.
func (m *Monitor) Examine(in watchers.Inputs, readsDetails bool) (r *Report, isReading bool) {
	var nodes []string
	if etcd := m.EtcdReport(); etcd != nil {
		for _, member := range etcd.Members {
			nodes = append(nodes, member.Name, raft.WithoutSuffix(member.Name))
		}
	}
	m.Take(in, nodes)
	r = m.Fresh()

	var wanted collect.Wanted
	if readsDetails && !r.IsSaved {
		wanted = r.wanted()
	}
	if r.IsSourceDown {
		wanted = collect.Wanted{Addresses: wanted.Addresses}
	}

	return r, m.Want(wanted)
}

// Fresh judges now.
func (m *Monitor) Fresh() *Report {
	m.mu.Lock()
	defer m.mu.Unlock()

	return m.judge()
}

// Settled probes until nothing is pending, and returns that report, or the latest one when ctx ends.
func (m *Monitor) Settled(ctx context.Context) *Report {
	const pace = 20 * time.Millisecond
	defer m.Probe()()

	for {
		if r := m.Fresh(); len(r.Pending) == 0 || !run.Sleep(ctx, pace, nil) {
			return r
		}
	}
}
