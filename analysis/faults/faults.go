// Package faults is the one evaluator: it says how an object is doing, and why. Every view shows its verdicts. Pods, workloads, nodes and namespaces are watched.
// All other kinds with a status are read in turn, at a bounded rate.
package faults

import (
	"context"
	"slices"
	"time"
	"unique"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/refs"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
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
	// Short is the fact in a few words: "no StorageClass fast".
	Short string
	// Culprit is the other object that has to be changed or repaired, if the fault names one.
	Culprit kinds.ObjectName
	// StandsFor are the objects whose fault this one replaces, such as the Services in front of a workload.
	StandsFor []kinds.ObjectName
	// PodRow is the pod that explains it, which may be the object itself. It may be nil.
	PodRow *kinds.PodRow

	reason Reason
	text   unique.Handle[string] // keeps Why shared with the equal faults of other passes and views
}

// Same reports whether two faults of an object say the same.
func (f *Fault) Same(g *Fault) bool {
	return f.Row == g.Row && f.Verdict.Equal(g.Verdict) && f.Pod == g.Pod && f.ReadAt.Equal(g.ReadAt)
}

// ObjectName returns the name of the object that has the fault.
func (f *Fault) ObjectName() kinds.ObjectName { return f.Of.NameOf(f) }

// Names reports whether the fault already says what is wrong with an object.
func (f *Fault) Names(object kinds.ObjectName) bool { return f.reason.names(object) }

// MayBeVictim reports whether an unreachable dependency can be behind the fault.
func (f *Fault) MayBeVictim() bool { return slices.Contains(connectionSymptoms, f.Cause) }

// ProbeOutput returns what the command of a failing probe has printed, or "".
func (f *Fault) ProbeOutput() string { return f.reason.probeOutput }

// IsLatent reports whether the fault is in a template, while the pods work.
func (f *Fault) IsLatent() bool {
	return f.Cause == MissingReference || f.Cause == wrongAddressCause || f.Cause == blockedCause
}

// Symptom is the cause, except that it stays the same throughout a restart loop.
func (f *Fault) Symptom() string {
	if f.Cause == "failed" {
		return crashLoop
	}

	return f.Cause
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

// NewFinder returns a finder for some namespaces, or for the whole cluster if the selection is empty. Only then are nodes judged.
// Its Scanner must be run.
func NewFinder(h *watchers.Hub, namespace string) Finder {
	return Finder{newJudgeOf(h, namespace), newSweep(h, namespace)}
}

// Options say which faults to look for.
type Options struct {
	Namespace string               // a selection; see [NewFinder]
	Only      schema.GroupResource // if it is not empty, just the kinds are read that are needed to judge this resource

	// Requested returns what the user has asked for at the moment. It may be nil.
	Requested func() Request
}

// Request allows reads that stand out in an audit log, so they are for a user who has asked for the faults.
type Request struct {
	Secrets  bool      // those with the certificates of Ingresses and Gateways
	Kubelets *Kubelets // may be nil
}

const volumeScan = "volume usage"

// NewSearch returns a finder of all faults.
func NewSearch(h *watchers.Hub, o Options) Finder {
	f := NewFinder(h, o.Namespace)
	f.ExplainPending()
	if !o.Only.Empty() { // ingresses and their Secrets are judged with the services
		f.Only = func(r cluster.Resource) bool { return r.FullName() == o.Only.String() || r.FullName() == "services" }
	} else {
		f.Also["operators"] = (&operators{sweep: f.sweep}).scan
	}
	if f.statusesRemoved {
		f.Also[coverage.Statuses] = reportMissingStatuses
	}
	if o.Requested == nil {
		return f
	}

	f.certificates.forbidden = func() bool { return !o.Requested().Secrets }
	if o.Only.Empty() || o.Only == claims {
		f.Also[volumeScan] = func(ctx context.Context) (Scanned, error) {
			if kubelets := o.Requested().Kubelets; kubelets != nil {
				return Scanned{}, kubelets.ask(ctx, f.sweep)
			}
			return Scanned{}, nil
		}
	}
	return f
}

// Revisit makes the kinds due that have a fault, or that most faults and all of a [Request] are in. The others keep their turn.
func (f Finder) Revisit() {
	for name, result := range f.Results() {
		of := kinds.Discovered(result.Resource)
		_, isDerived := f.Also[name]

		if len(result.Found.suspects) > 0 || result.Err != nil || isDerived || hasOwnRule(of) || refs.IsGateway(of.GVR.Group, of.Kind) {
			f.Soon(schema.ParseGroupResource(name))
		}
	}
}

// All returns the faults as of a moment.
func (f Finder) All(now time.Time) []*Fault { return withLostNodes(f.Verdicts(now, f.Results()).All()) }
