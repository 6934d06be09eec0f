// Package faults is the one evaluator: it says how an object is doing, and why. Every view shows its verdicts. Pods, workloads, nodes and namespaces are watched.
// All other kinds with a status are read in turn, at a bounded rate.
package faults

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Fault is an object that does not work, and the reason. If the pods of a workload are the reason, there is one fault
// for the workload and none for the pods. All texts are untrusted.
type Fault struct {
	kinds.Meta
	finding.Verdict
	Of     kinds.Resource // the resource of the object
	Row    feed.Row       // of the object; nil if it has no typed row
	Pod    string         // the pod that explains it; empty if it is none, or the object itself
	ReadAt time.Time      // when it was read; zero if it is watched
	// Affects are the workloads that cannot do their work because of it, such as those behind a service with a wrong port.
	Affects []kinds.ObjectName
	// Protected means that its deletion waits for something else, so that its finalizers should stay.
	Protected bool
	// Evidence continues Why with what the whole pod and its log show; see [Options.Logs].
	Evidence string

	share, node, noVolume string // see Reason
}

// Same implements [scan.Finding].
func (f *Fault) Same(g *Fault) bool {
	return f.Row == g.Row && f.Verdict.Equal(g.Verdict) && f.Pod == g.Pod && f.Evidence == g.Evidence && f.ReadAt.Equal(g.ReadAt)
}

// Object returns the object that keys apply to, and its typed row or nil. That of an operator is its workload.
func (f *Fault) Object() (kinds.Resource, feed.Row) {
	if f.Of == Operator {
		return workloadResources[f.Row.(*kinds.WorkloadRow).Kind], f.Row
	}
	return f.Of, f.Row
}

// Finder finds the faults of what is watched, and of everything else.
type Finder struct {
	*Judge
	*sweep
}

// NewFinder returns a finder for some namespaces, or for the whole cluster if the selection is empty. Only then are nodes judged. secrets is
// whether the certificates of ingresses may be read, which are in Secrets. Its Scanner must be run.
func NewFinder(h *watchers.Hub, namespace string, secrets bool) Finder {
	return Finder{newJudgeOf(h, namespace), newSweep(h, namespace, secrets)}
}

// Options say which faults to look for.
type Options struct {
	Namespace string               // a selection; see [NewFinder]
	Only      schema.GroupResource // if it is not empty, just the kinds are read that are needed to judge this resource
	// These stand out in an audit log, so they are for a user who has asked for the faults.
	Secrets  bool      // see [NewFinder]
	Kubelets *Kubelets // may be nil
	Logs     bool      // of one pod of each fault
}

// Open starts looking for faults.
func Open(g *run.Group, h *watchers.Hub, o Options) *scan.Asked {
	f := NewFinder(h, o.Namespace, o.Secrets)
	f.ExplainPending()
	if !o.Only.Empty() { // ingresses and their Secrets are judged with the services
		f.Only = func(r cluster.Resource) bool { return r.FullName() == o.Only.String() || r.FullName() == "services" }
	} else {
		f.Also["operators"] = (&operators{sweep: f.sweep}).scan
	}
	if f.statusesRemoved {
		f.Also[coverage.Statuses] = reportMissingStatuses
	}
	if o.Logs {
		f.Also[evidenceScan] = f.scanEvidence
	}
	if o.Kubelets != nil && (o.Only.Empty() || o.Only == claims) {
		f.Also["volume usage"] = func(ctx context.Context) (Scanned, error) { return Scanned{}, o.Kubelets.ask(ctx, f.sweep) }
	}
	return scan.AnalyzeCollected(g, f, &f.Scanner)
}

// Each implements [scan.Analyzer]. A lost node stands for what it has taken along.
func (f Finder) Each(in watchers.Inputs, put func(*Fault)) {
	scanned := f.Results()
	for _, x := range withLostNodes(f.Verdicts(in.AsOf(), scanned).All()) {
		put(x.withEvidence(scanned[evidenceScan].Found.evidence))
	}
}
