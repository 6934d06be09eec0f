package rules

import (
	"slices"
	"time"
	"unique"

	"fathom/internal/finding"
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
	ReadAt time.Time      // when its kind was last judged; zero for a pod, a workload or a node
	// Affects are the workloads that cannot do their work because of it, such as those behind a service with a wrong port.
	Affects []kinds.ObjectName
	// Protected means that its deletion waits for something else, so that its finalizers should stay.
	Protected bool
	// Warning is an event that says more. It is no part of the verdict, since a list of custom resources reads no events.
	Warning Warning
	// Links are those of a custom resource.
	Links Links
	// Short is the fact in a few words: "no StorageClass fast".
	Short string
	// Culprit is the other object that has to be changed or repaired, if the fault names one.
	Culprit kinds.ObjectName
	// StandsFor are the objects whose fault this one replaces, such as the Services in front of a workload.
	StandsFor []kinds.ObjectName
	// PodRow is the pod that explains it, which may be the object itself. It may be nil.
	PodRow *kinds.PodRow
	// Involves has the pods, nodes and hosts by which an alert may name it, separated by blanks.
	Involves string
	// Follows are the IDs of the faults that explain this one if they exist, the most likely first.
	Follows []string
	// Plane is zero unless it is a fault of the control plane.
	Plane PlaneFinding

	Reason Reason
	text   unique.Handle[string] // keeps Why shared with the equal faults of other passes and views
}

// PlaneFinding is what a finding of package controlplane has besides its verdict.
type PlaneFinding struct {
	Member   string // the row ID of the first etcd member that it is about; may be empty
	Evidence string
	Place    int // among the findings, the most urgent first
	IsOutage bool

	IsOfEndpoint bool
}

// Links are the objects that a custom resource is tied to. Each name may be zero.
type Links struct {
	Needs          []kinds.ObjectName
	Product, Owner kinds.ObjectName
}

// Same reports whether two faults of an object say the same.
func (f *Fault) Same(g *Fault) bool {
	return f.Row == g.Row && f.Verdict.Equal(g.Verdict) && f.Pod == g.Pod && f.Warning == g.Warning && f.Involves == g.Involves && f.ReadAt.Equal(g.ReadAt)
}

// ObjectName returns the name of the object that has the fault.
func (f *Fault) ObjectName() kinds.ObjectName { return f.Of.NameOf(f) }

// Names reports whether the fault already says what is wrong with an object.
func (f *Fault) Names(object kinds.ObjectName) bool { return f.Reason.names(object) }

// MayBeVictim reports whether an unreachable dependency can be behind the fault.
func (f *Fault) MayBeVictim() bool { return slices.Contains(connectionSymptoms, f.Cause) }

// ProbeOutput returns what the command of a failing probe has printed, or "".
func (f *Fault) ProbeOutput() string { return f.Reason.ProbeOutput }

// IsLatent reports whether the fault is in a template, while the pods work.
func (f *Fault) IsLatent() bool {
	return f.Cause == MissingReference || f.Cause == WrongAddressCause || f.Cause == BlockedCause
}

// Symptom is the cause, except that it stays the same throughout a restart loop.
func (f *Fault) Symptom() string {
	if f.Cause == "failed" {
		return CrashLoop
	}

	return f.Cause
}

// Object returns the object that keys apply to, and its typed row or nil. That of an operator is its workload.
func (f *Fault) Object() (kinds.Resource, feed.Row) {
	if f.Of == Operator {
		return WorkloadsByKind[f.Row.(*kinds.WorkloadRow).Kind], f.Row
	}
	return f.Of, f.Row
}

func FaultOfRow(r feed.Row, of kinds.Resource, l finding.Severity, f *Reason) *Fault {
	out := f.Fault(*kinds.MetaOf(r), of, l)
	out.Row = r
	out.PodRow, _ = r.(*kinds.PodRow)
	return out
}

// MayAwaitVolume reports whether it is the fault of a pod that has a node, and of which a claim may know more than its events.
func (f *Fault) MayAwaitVolume() bool {
	return f.Cause == Volume && f.Reason.NoVolume == "" || f.Cause == DoesNotStart
}
