package faults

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
	Cause   string           // a few words that are the same for all faults with this cause: "image pull"
	Short   string           // the fact for a row; if it is empty, Why is short enough
	Why     string           // in a sentence or two
	Next    string           // what to do, if Why does not say it
	Since   time.Time        // zero if it is not known
	Culprit kinds.ObjectName // see [Fault]

	further     []Reason // of the same object
	share       string   // who has it: "2 of 3 pods"
	probeOutput string   // of a command
	silent      string   // who does not say why. An event may, see addEvent.
	node        string   // the node that is lost, if that is the cause
	noVolume    string   // for a volume claim, and for who needs it: how Why goes on after "… is not bound"
	protected   bool     // see [Fault]
}

// Causes that the code compares with, to merge faults or to suggest a key.
const (
	NodeLost      = "node lost"
	StuckDeletion = "stuck deletion"
	NoNodeFits    = "no node fits"
	MissingPods   = "missing pods"
	Volume        = "volume"
	doesNotStart  = "does not start"
)

// of returns the reason as that of a part of something: "2 of 3 pods".
func (r Reason) of(part string) Reason {
	r.share = part
	return r
}

// and returns the reason with another one after it.
func (r Reason) and(other Reason) Reason {
	if other.Why != "" {
		r.further = append(slices.Clip(r.further), other)
	}
	return r
}

// apartFromNode is for a fault that a lost node does not fully explain, and that therefore is no part of the node's.
func (r Reason) apartFromNode() Reason {
	if r.node != "" {
		r.node, r.Culprit = "", kinds.ObjectName{}
	}
	return r
}

func (r Reason) names(object kinds.ObjectName) bool {
	isCulprit := r.Culprit == object && object.Name != ""
	return isCulprit || slices.ContainsFunc(r.further, func(other Reason) bool { return other.names(object) })
}

func (r Reason) text() string {
	text := r.Why
	if r.share != "" {
		text += " (" + r.share + ")"
	}
	for _, other := range r.further {
		text += " " + other.text()
	}

	return text
}

// verdict returns the verdict on an object that has this reason.
func (r Reason) verdict(s finding.Severity) finding.Verdict {
	return finding.Faulty(finding.Finding{Severity: s, Cause: r.Cause, Why: r.text(), Next: r.Next, Since: r.Since})
}

// fault returns the fault of an object that has this reason.
func (r Reason) fault(m kinds.Meta, of kinds.Resource, s finding.Severity) *Fault {
	f := &Fault{Meta: m, Of: of}
	f.setReason(r, s)

	return f
}

func (f *Fault) setReason(r Reason, s finding.Severity) {
	f.reason, f.Verdict, f.Protected, f.Culprit = r, r.verdict(s), r.protected, r.Culprit
	f.text = unique.Make(f.Why)
	f.Why = f.text.Value()
	f.Short = strings.TrimSuffix(cmp.Or(r.Short, r.Why), ".")
}

// restated returns a copy of the fault with another reason. It keeps its start.
func (f *Fault) restated(r Reason, s finding.Severity) *Fault {
	out := *f
	r.Since = f.Since
	out.setReason(r, s)

	return &out
}

func coreObject(kind, namespace, name string) kinds.ObjectName {
	return kinds.ObjectName{Kind: kind, Namespace: namespace, Name: name}
}

func nodeNamed(name string) kinds.ObjectName { return coreObject("Node", "", name) }

// lacksVolume returns the reason for a claim without a volume, or for a pod that needs one. rest ends the sentence.
func lacksVolume(who, rest string) *Reason {
	return &Reason{Cause: Volume, Why: who + " is not bound" + rest, noVolume: rest}
}

func lacksClass(who, class string) *Reason {
	why := lacksVolume(who, ": StorageClass "+class+" does not exist.")
	why.Short = "no StorageClass " + class
	why.Next = "Create StorageClass " + class + ", or recreate the PVC with another storageClassName."
	why.Culprit = kinds.ObjectName{Group: "storage.k8s.io", Kind: "StorageClass", Name: class}

	return why
}

var noClass = regexp.MustCompile(`storageclass\.storage\.k8s\.io "([^"]+)" not found`)

// addEvent completes the reason with the latest warning about the object, if there is one.
func (r *Reason) addEvent(e *kinds.EventRow, events coverage.Level) {
	if r.silent == "" {
		return
	}
	said := " " + r.silent + " reports no reason."
	if events == coverage.Forbidden {
		said = " Events may show the cause (forbidden: needs list on events)."
	} else if events > coverage.NotServed {
		said = " Events may show the cause, but could not be read."
	}
	if e != nil {
		if m := noClass.FindStringSubmatch(e.Message); m != nil {
			since := r.Since
			*r = *lacksClass("The PVC", m[1])
			r.Since = since
			return
		}
		said = " " + r.silent + " reports: " + withPeriod(e.Message)
		r.Short = e.Reason + ": " + e.Message
	}
	r.Why += said
	if r.noVolume != "" {
		r.noVolume += said
	}
}
