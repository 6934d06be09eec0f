package rules

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"
	"unique"

	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

// Reason is what a rule has found. Reasons are combined by their fields, and their texts are only joined at the end.
// All texts are untrusted.
type Reason struct {
	Cause      string           // a few words that are the same for all faults with this cause: "image pull"
	Short      string           // the fact for a row; if it is empty, Why is short enough
	Fact       string           // see [finding.Finding]
	Why        string           // in a sentence or two
	Next       string           // what to do, if Why does not say it
	Since      time.Time        // zero if it is not known
	Culprit    kinds.ObjectName // see [Fault]
	Outlook    Outlook
	IsStarting bool // see [Reason.WhileStarting]
	// CulpritWorks means that the culprit does what it was told to. A fault that it may have is another matter.
	CulpritWorks bool

	Further     []Reason // of the same object
	share       string   // who has it: "2 of 3 pods"
	ScaleUp     *ScaleUp // the answer of an autoscaler to a pending pod, or nil
	AwaitsNode  bool     // that is adding one, and is not overdue
	ProbeOutput string   // of a command
	Silent      string   // who does not say why. An event may, see addEvent.
	Node        string   // the node that is lost, if that is the cause
	MissingPort string   // of a route's backend. Unlike Why, it stays the same when the Service's other ports change.
	NoVolume    string   // for a volume claim, and for who needs it: how Why goes on after "… is not bound"
	Evicts      bool     // a node's condition makes its kubelet evict pods
	Protected   bool     // see [Fault]
}

// Outlook says whether waiting can end a fault.
type Outlook int8

// The outlooks, the worst last.
const (
	Waiting  Outlook = iota - 1 // nothing has failed: a step of the start has not ended yet
	MayPass                     // an error that a retry or another object can end
	Definite                    // an error that stays until somebody changes a setting
)

// Causes that the code compares with, to merge faults or to suggest a key.
const (
	NodeLost      = "node lost"
	StuckDeletion = "stuck deletion"
	NoNodeFits    = "no node fits"
	MissingPods   = "missing pods"
	Volume        = "volume"
	DoesNotStart  = "does not start"
	LoadBalancer  = "load balancer"

	CrashLoop         = "crash loop"
	ImagePullCause    = "image pull"
	WrongAddressCause = "wrong address"
	BlockedCause      = "blocked connection"
)

// MissingReference is the cause of a workload whose pods may run, but whose next pod cannot start.
const MissingReference = "missing reference"

// connectionSymptoms are the causes that an unreachable dependency can be behind.
var connectionSymptoms = []string{"crash loop", "failed", "job failed", "init container", "not ready", "probe", "readiness probe", "liveness probe", "startup probe"}

// Of returns the reason as that of a part of something: "2 of 3 pods".
func (r Reason) Of(part string) Reason {
	r.share = part
	return r
}

// And returns the reason with another one after it.
func (r Reason) And(other Reason) Reason {
	if other.Why != "" {
		r.Further = append(slices.Clip(r.Further), other)
	}
	return r
}

// WhileStarting marks an outage that may end by itself.
func (r Reason) WhileStarting() Reason {
	r.Short, r.IsStarting = "starting: "+cmp.Or(r.Short, r.Why), true
	return r.And(Reason{Why: "A new pod is still starting."})
}

// ApartFromNode is for a fault that a lost node does not fully explain, and that therefore is no part of the node's.
func (r Reason) ApartFromNode() Reason {
	if r.Node != "" {
		r.Node, r.Culprit = "", kinds.ObjectName{}
	}
	return r
}

func (r Reason) names(object kinds.ObjectName) bool {
	isCulprit := r.Culprit == object && object.Name != ""
	return isCulprit || slices.ContainsFunc(r.Further, func(other Reason) bool { return other.names(object) })
}

// SaysCause also takes "readiness probe" for "probe".
func (r Reason) SaysCause(cause string) bool {
	return strings.Contains(r.Cause, cause) || slices.ContainsFunc(r.Further, func(other Reason) bool { return other.SaysCause(cause) })
}

func (r Reason) text() string {
	text := r.Why
	if r.share != "" {
		text += " (" + r.share + ")"
	}
	for _, other := range r.Further {
		text += " " + other.text()
	}

	return text
}

// Verdict returns the verdict on an object that has this reason.
func (r Reason) Verdict(s finding.Severity) finding.Verdict {
	return finding.Faulty(finding.Finding{Severity: s, Cause: r.Cause, Why: r.text(), Fact: r.Fact, Next: r.Next, Since: r.Since})
}

// Fault returns the fault of an object that has this reason.
func (r Reason) Fault(m kinds.Meta, of kinds.Resource, s finding.Severity) *Fault {
	f := &Fault{Meta: m, Of: of}
	f.setReason(r, s)

	return f
}

func (f *Fault) setReason(r Reason, s finding.Severity) {
	f.Reason, f.Verdict, f.Protected, f.Culprit = r, r.Verdict(s), r.Protected, r.Culprit
	f.text = unique.Make(f.Why)
	f.Why = f.text.Value()
	f.Short = strings.TrimSuffix(cmp.Or(r.Short, r.Why), ".")
}

// Restated returns a copy of the fault with another reason. It keeps its start.
func (f *Fault) Restated(r Reason, s finding.Severity) *Fault {
	out := *f
	r.Since = f.Since
	out.setReason(r, s)

	return &out
}

func CoreObject(kind, namespace, name string) kinds.ObjectName {
	return kinds.ObjectName{Kind: kind, Namespace: namespace, Name: name}
}

func NodeNamed(name string) kinds.ObjectName { return CoreObject("Node", "", name) }

// LacksVolume returns the reason for a claim without a volume, or for a pod that needs one. rest ends the sentence.
func LacksVolume(who, rest string) *Reason {
	return &Reason{Cause: Volume, Why: who + " is not bound" + rest, NoVolume: rest}
}

func LacksClass(who, class string) *Reason {
	why := LacksVolume(who, ": StorageClass "+class+" does not exist.")
	why.Short = "no StorageClass " + class
	why.Next = "Create StorageClass " + class + ", or recreate the PVC with another storageClassName."
	why.Culprit = kinds.ObjectName{Group: "storage.k8s.io", Kind: "StorageClass", Name: class}

	return why
}

var noClass = regexp.MustCompile(`storageclass\.storage\.k8s\.io "([^"]+)" not found`)

// AddEvent completes the reason with the latest warning about the object, if there is one.
func (r *Reason) AddEvent(e *kinds.EventRow, events coverage.Level) {
	if r.Silent == "" {
		return
	}
	said := " " + r.Silent + " reports no reason."
	if events == coverage.Forbidden {
		said = " Events may show the cause (forbidden: needs list on events)."
	} else if events > coverage.NotServed {
		said = " Events may show the cause, but could not be read."
	} else if events == coverage.NotServed {
		said = ""
	}
	if e != nil {
		if m := noClass.FindStringSubmatch(e.Message); m != nil {
			since := r.Since
			*r = *LacksClass("The PVC", m[1])
			r.Since = since
			return
		}
		said = " " + r.Silent + " reports: " + WithPeriod(e.Message)
		r.Short, r.Outlook = e.Reason+": "+e.Message, max(r.Outlook, MayPass)
	}
	r.Why += said
	if r.NoVolume != "" {
		r.NoVolume += said
	}
}
