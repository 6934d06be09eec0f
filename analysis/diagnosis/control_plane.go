package diagnosis

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"fathom/analysis/controlplane"
	"fathom/analysis/diagnosis/internal/engine"
	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/raft"
	"fathom/internal/finding"
	"fathom/internal/stall"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// ControlPlane returns the judge whose findings are incidents in the searches.
func (e *Service) ControlPlane() *controlplane.Monitor { return e.plane }

// controlPlane keeps the faults of the control plane current for one search. All its methods work on nil, which finds nothing.
type controlPlane struct {
	monitor *controlplane.Monitor
	// isWhole is false for some namespaces. They have only what stops every namespace, which takes no request to know.
	isWhole bool

	state atomic.Pointer[planeState] // never nil

	mu      sync.Mutex
	current *planeRun // nil unless the search runs
}

// planeState is immutable.
type planeState struct {
	found   *planeFaults // the same pointer until they change
	report  *controlplane.Report
	awaited string // what the first answer of a run still waits for

	areListsLate bool // an API server that waits for etcd stays ready for a while, but returns no list
}

// planeFaults are the conclusions of a report as faults.
type planeFaults struct {
	controlplane.Conclusions
	faults, suspected []*Fault
}

// planeRun is what lasts as long as a view shows the search.
type planeRun struct {
	changed     func()
	hold        func() (release func())
	release     func() // nil unless a command's timeout is held
	began       time.Time
	isSettled   bool
	isRequested func() bool // only then are details read
}

const (
	awaitsObjects    = "checking the control plane"
	awaitsEtcd       = "checking etcd"
	awaitsComponents = "checking the static pods"
)

// listsLate is how long the control plane's incidents wait for the objects that may be their victims.
const listsLate = 3 * time.Second

var noPlane = planeState{found: &planeFaults{}, report: &controlplane.Report{}}

// newControlPlane returns nil for the search of one resource.
func (e *Service) newControlPlane(scope Scope) *controlPlane {
	if !scope.Only.Empty() {
		return nil
	}

	c := &controlPlane{monitor: e.plane, isWhole: scope.Namespace == ""}
	c.state.Store(&noPlane)

	return c
}

func (c *controlPlane) latest() planeState {
	if c == nil {
		return noPlane
	}

	return *c.state.Load()
}

// resume makes the search incomplete until the next run has judged.
func (c *controlPlane) resume() {
	if c != nil {
		next := c.latest()
		next.areListsLate = false
		if c.isWhole {
			next.awaited = awaitsObjects
		}
		c.state.Store(&next)
	}
}

func (c *controlPlane) start(ctx context.Context, isRequested func() bool, changed func()) (stop func()) {
	if c == nil {
		return func() {}
	}

	stopFollowing := func() {}
	if c.isWhole {
		stopFollowing = c.monitor.FollowPods()
	}

	r := &planeRun{changed: changed, began: time.Now(), hold: func() func() { return stall.Hold(ctx) }, isRequested: isRequested}
	c.setRun(r)
	changed()

	return func() {
		c.setRun(nil)
		stopFollowing()
		r.holdTimeout(false)
	}
}

func (c *controlPlane) setRun(r *planeRun) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.current = r
}

// holdTimeout keeps print waiting while etcd is measured or a suspicion is decided, which has a limit of its own.
func (r *planeRun) holdTimeout(isHeld bool) {
	switch {
	case isHeld && r.release == nil:
		r.release = r.hold()
	case !isHeld && r.release != nil:
		r.release()
		r.release = nil
	}
}

// take is called at every change of the search's lists, and once a second.
func (c *controlPlane) take(in watchers.Inputs) {
	if c == nil {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	r := c.current
	report, isReading := c.judge(in, r != nil && r.isRequested())
	if r == nil {
		return
	}

	awaited := c.awaited(r, report, isReading)
	r.isSettled = r.isSettled || awaited == ""
	if r.isSettled {
		awaited = ""
	}
	r.holdTimeout(awaited == awaitsEtcd || awaited == awaitsComponents)

	before := c.latest()
	next := planeState{found: before.found, report: report, awaited: awaited, areListsLate: time.Since(r.began) >= listsLate}
	if shown := c.inScope(report.Conclusions); !reflect.DeepEqual(shown, before.found.Conclusions) {
		next.found = &planeFaults{Conclusions: shown, faults: faultsOf(shown.Findings), suspected: faultsOf(shown.Suspected)}
	}

	c.state.Store(&next)
	if next.found != before.found || next.awaited != before.awaited {
		r.changed()
	}
}

func (c *controlPlane) judge(in watchers.Inputs, isRequested bool) (report *controlplane.Report, isReading bool) {
	if c.isWhole {
		return c.monitor.Examine(in, isRequested)
	}

	return c.monitor.Report(), false
}

func (c *controlPlane) inScope(all controlplane.Conclusions) controlplane.Conclusions {
	if c.isWhole {
		return all
	}

	found := slices.DeleteFunc(slices.Clone(all.Findings), func(f controlplane.Finding) bool { return !f.IsClusterWide })
	if len(found) == 0 {
		return controlplane.Conclusions{}
	}
	return controlplane.Conclusions{Findings: found, Causes: all.Causes}
}

func (c *controlPlane) awaited(r *planeRun, report *controlplane.Report, isReading bool) string {
	hasTime := time.Since(r.began) < raft.LongestPending
	etcd := c.monitor.EtcdReport()
	isEtcdPending := etcd != nil && len(etcd.Pending) > 0 && etcd.Elsewhere == ""
	needsEtcd := c.isWhole || report.Endpoint() != nil
	areComponentsPending := isReading || len(report.Pending) > 0

	switch {
	case hasTime && isEtcdPending && needsEtcd:
		return awaitsEtcd
	case !c.isWhole:
		return ""
	case report.IsLoading, report.IsServiceLoading:
		return awaitsObjects
	case hasTime && areComponentsPending:
		return awaitsComponents
	}

	return ""
}

// isEtcdAlone reports whether there is an etcd but no API server, so that there may be no pods either.
func (c *controlPlane) isEtcdAlone() bool {
	return c != nil && c.isWhole && !c.monitor.Snapshot().HasAPIServer && c.monitor.EtcdReport() != nil
}

// lacksEtcd reports whether the search would have etcd's incidents, but cannot judge it.
func (c *controlPlane) lacksEtcd() bool {
	return c != nil && c.isWhole && !c.monitor.Snapshot().IsSaved && c.latest().report.Etcd == nil
}

func faultsOf(findings []controlplane.Finding) (faults []*Fault) {
	resources := map[controlplane.Kind]kinds.Resource{
		controlplane.OfEtcd: Etcd, controlplane.OfAPIServer: APIServer, controlplane.OfComponent: Component, controlplane.OfLease: Lease,
	}

	for _, f := range findings {
		why := rules.Reason{Cause: f.Cause, Short: f.Fact, Why: f.Why, Next: f.Next, Since: f.Since}
		if f.Kind == controlplane.OfEtcd {
			why.Fact = f.Fact
		}
		if f.EndedCause != "" {
			why.Culprit = Etcd.NameOf(&kinds.Meta{Name: f.EndedCause})
			why.CulpritWorks = true
		}

		fault := why.Fault(f.Subject, resources[f.Kind], f.Severity)
		fault.Meaning, fault.Source = f.Meaning, f.Source
		fault.Plane = rules.PlaneFinding{Member: f.Member, Place: f.Place, IsOutage: f.IsOutage, IsOfEndpoint: f.IsOfEndpoint()}
		if len(f.Evidence) > 0 {
			fault.Plane.Evidence = "Evidence: " + rules.WithPeriod(strings.Join(f.Evidence, "; "))
		}

		faults = append(faults, fault)
	}

	return faults
}

// addFindings returns the faults of objects with those of the control plane.
func addFindings(all []*Fault, found *planeFaults) []*Fault {
	all = slices.Concat(all, found.faults)

	for i, f := range all {
		if causes := found.Causes[f.ID()]; causes != nil {
			all[i] = new(*f)
			all[i].Follows = causes
		}
	}

	return all
}

// withRunningMachines tells the lost nodes whose machine is known to run that only their kubelet is silent.
func withRunningMachines(all []*Fault, found *planeFaults) []*Fault {
	all = slices.Clone(all)

	for i, f := range all {
		if why, ok := found.SilentKubelets[f.Name]; ok && f.Of == rules.NodeResource && f.Cause == NodeLost {
			all[i] = f.Restated(rules.Reason{Cause: NodeLost, Short: why.Fact, Why: why.Why, Next: why.Next}, f.Severity)
		}
	}

	return all
}

// isOfControlPlane reports whether a fault is one that the engine does not know.
func isOfControlPlane(f *Fault) bool {
	return f.Of == Etcd || f.Of == APIServer || f.Of == Component || f.Of == Lease
}

// aftermathOf says how that is doing whose fault is no longer found.
func (s planeState) aftermathOf(f *Fault) engine.Aftermath {
	etcd := s.report.Etcd

	switch {
	case f.Of != Etcd:
		return engine.Aftermath{Health: finding.Fine}
	case etcd == nil || !etcd.Quorum.Has:
		return engine.Aftermath{Health: finding.Unknown}
	}

	member := etcd.Member(f.Plane.Member)
	if member == nil || member.Verdict.IsUnmeasured() {
		return engine.Aftermath{Health: finding.Fine}
	}

	return engine.Aftermath{Health: member.Verdict.Health}
}
