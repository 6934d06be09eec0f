package overview

import (
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/controlplane"
	"fathom/analysis/diagnosis"
	"fathom/analysis/outage"
	"fathom/analysis/raft"
	"fathom/backup"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/theme"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/metrics"
	"fathom/watchers/summary"
)

// data is what the overview shows: immutable snapshots.
type data struct {
	namespace  string
	api        bool   // there are objects
	serverless bool   // the objects come from etcd or a file, and no API server is configured
	demo       bool   // the objects are the sample of --demo
	saved      bool   // the objects are a state of the past
	statusless bool   // they were saved without their statuses
	version    string // of the API server, if it was saved with the objects
	pic        *watchers.DerivedSnapshot[picture]
	faults     *feed.Snapshot
	unreadLogs int // of failing pods
	leftOut    diagnosis.Unmeasured
	starting   int                                    // workloads that are no fault yet
	workloads  [len(workloadResources)]*feed.Snapshot // nil unless they are listed
	usage      *metrics.Usages                        // of the nodes if the whole cluster is shown, otherwise of the pods
	history    metrics.History                        // of the same
	quotas     *summary.Quotas                        // nil if they are not known
	plane      *controlplane.Report                   // nil at first
	health     watchers.Health
	etcd       *raft.Report     // nil without etcd
	host       *outage.Report   // nil unless this is a control-plane node
	noEtcd     string           // why there is none, and what to do about it
	backups    *backup.Snapshot // nil if no folder is configured
}

// picture is what is computed from the rows of the cluster, away from the screen's goroutine.
type picture struct {
	summary.Overview
	nodeMap
}

// worst returns the worse of two levels.
func worst(a, b theme.Style) theme.Style {
	if list.Severity(b) > list.Severity(a) {
		return b
	}
	return a
}

// worse returns the worse of two states, in the order of watchers.Derived. Missing data is visible as such, but stale data may be
// misleading.
func worse(a, b feed.State) feed.State {
	if feed.Badness(b.Phase) > feed.Badness(a.Phase) {
		return b
	}
	return a
}

// state returns the worst state of the parts on screen. What cannot be read makes it incomplete.
func (d *data) state() feed.State {
	switch {
	case !d.api && d.etcd == nil:
		return feed.State{Phase: feed.Unsupported, Why: "no API server or etcd found; run fathom doctor for details"}
	case !d.api:
		return d.etcd.State
	}
	st := d.of(kinds.Pods())
	if d.hasFailed(st) || views.IsUncollected(st) {
		st = feed.State{Phase: feed.Live}
	}

	add := func(s feed.State) {
		if !unavailable(s) {
			st = worse(st, s)
		}
	}

	var gaps []coverage.Gap
	for _, gvr := range countedResources {
		own := d.of(gvr)
		expected := own.Phase == feed.Denied && d.namespace != "" && !kinds.ResourceOf(gvr).Namespaced // of a tenant

		if own.Lacks == coverage.NotCollected && own.Partial && gvr != kinds.Pods() {
			gaps = append(gaps, own.Gap(gvr.GroupResource().String()))
		} else if !d.hasFailed(own) && !unavailable(own) {
			add(own)
		} else if !expected {
			gaps = append(gaps, own.Gap(gvr.GroupResource().String()))
		}
	}

	if d.plane != nil && !d.saved { // a saved state does not show it
		add(d.planeState())

		gap := d.plane.LeaseState.Gap("leases.coordination.k8s.io")
		if d.plane.LeaseState.Loading() && d.health.Sick {
			gap.Level = coverage.Failed
			gap.Why = d.health.Why
		}
		if gap.Fails() || d.namespace == "" && !d.plane.LeaseState.Loading() {
			gaps = append(gaps, gap)
		}
	}
	if d.etcd != nil {
		add(d.etcd.State)
	}
	return st.With(gaps...)
}

// planeState is stale while the API server is down, even if the objects come from etcd.
func (d *data) planeState() feed.State {
	switch {
	case !d.health.Down:
		return feed.State{Phase: feed.Live}
	case d.health.LastOK.IsZero():
		return feed.State{Phase: feed.Connecting, Why: d.health.Why}
	}

	return feed.State{Phase: feed.Stale, Since: d.health.LastOK, Why: d.health.Why}
}

// countedResources are those of [summary.DeriveOverview].
var countedResources = append(workloadResources[:], kinds.Pods(), kinds.Nodes(), kinds.Namespaces(), kinds.Events())

// hasFailed reports whether a first list has failed, although the server answers.
func (d *data) hasFailed(s feed.State) bool {
	return s.Phase == feed.Connecting && !s.Loading() && !d.health.Down
}

func unavailable(s feed.State) bool { return s.Phase == feed.Denied || s.Phase == feed.Unsupported }

const statusesNotSaved = "statuses were not saved"

// of returns the state of a source.
func (d *data) of(gvr schema.GroupVersionResource) feed.State {
	if d.pic.Gen == 0 {
		return feed.State{Phase: feed.Connecting, Why: d.health.Why}
	}
	k := watchers.Key{GVR: gvr}
	if kinds.ResourceOf(gvr).Namespaced {
		k.Namespace = d.namespace
	}
	if nodes := d.pic.Value.all; d.statusless && gvr == kinds.Nodes() && nodes.nodes > 0 && nodes.ready == 0 { // all that is shown of nodes is status
		return feed.State{Phase: feed.Unsupported, Lacks: coverage.NotCollected, Why: statusesNotSaved}
	}
	return d.pic.States[k]
}

// has reports whether the rows of a source are there.
func (d *data) has(gvr schema.GroupVersionResource) bool {
	phase := d.of(gvr).Phase
	return d.api && (phase == feed.Live || phase == feed.Stale)
}

// stale returns the age of a source that is stale.
func (d *data) stale(gvr schema.GroupVersionResource, now time.Time) string {
	return aged(d.of(gvr), now)
}

// whole reports whether the screen is about the whole cluster. Otherwise it is about the pods that are selected, or that may be read.
func (d *data) whole() bool {
	return d.namespace == "" && !unavailable(d.of(kinds.Nodes())) && !d.of(kinds.Pods()).Partial
}

// scope returns the namespace that the screen is about, if it is only one.
func (d *data) scope() string {
	switch {
	case !watchers.Several(d.namespace):
		return d.namespace
	case d.of(kinds.Pods()).Partial && d.pic.Value.Shares == 1:
		return d.pic.Value.ByCPU[0].Of.Name
	}
	return ""
}

// named returns the name of an object, with its namespace if several are shown.
func (d *data) named(namespace, name string) string {
	if watchers.Several(d.namespace) && namespace != "" {
		return namespace + "/" + name
	}
	return name
}

// missing says why a part cannot be shown. ok is true if it can.
func missing(st feed.State) (level theme.Style, status, detail string, ok bool) {
	switch st.Phase {
	case feed.Connecting:
		if !st.Loading() {
			return theme.Default, "unknown", st.Why, false
		}
		return theme.Pending, "waiting", st.Why, false
	case feed.Denied:
		return theme.Default, "denied", "forbidden: cannot " + st.Verb + " " + st.Resource, false
	case feed.Unsupported:
		return theme.Default, "not available", views.WhyUnavailable(st), false
	}
	return 0, "", "", true
}

// aged returns the age of a stale part.
func aged(st feed.State, now time.Time) string {
	if st.Phase != feed.Stale {
		return ""
	}
	if st.Since.IsZero() {
		return "stale"
	}
	return "stale " + figure.Age(now.Sub(st.Since))
}
