package faults

import (
	"cmp"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/finding"
	"fathom/analysis/refs"
	"fathom/analysis/status"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// suspect is an object that is not as it should be. It only counts as a fault after a while, because most objects are not ready at once.
type suspect struct {
	kinds.Meta
	of      kinds.Resource
	row     feed.Row // nil if it has no typed row
	level   finding.Severity
	saw     Reason
	readAt  time.Time
	grace   time.Duration      // how long it may stay like this
	partOf  []kinds.ObjectName // watched objects: if one of them has a fault, it is the same one
	affects []kinds.ObjectName // see [Fault]
}

// reason returns why it is a fault, or nil if it is too early to tell. events are the warnings about the object.
func (s *suspect) reason(events warnings, now time.Time) *Reason {
	f := s.saw
	if now.Sub(f.Since) < s.grace {
		return nil
	}
	var latest *kinds.EventRow
	for _, e := range events {
		if about(e, s) && (latest == nil || e.Last.After(latest.Last)) {
			latest = e
		}
	}
	f.addEvent(latest)
	return &f
}

// suspicion judges an object of a kind that is not watched.
func suspicion(o *unstructured.Unstructured, of kinds.Resource) *suspect {
	s := &suspect{Meta: kinds.MetaFrom(o), of: of, level: finding.Critical, grace: patience}
	if o.GetDeletionTimestamp() != nil {
		s.level, s.grace = finding.Info, 2*patience
		s.saw = deleting(o, refs.Protection(o))
		s.partOf = []kinds.ObjectName{{Kind: "Namespace", Name: s.Namespace}}
		return s
	}
	f, level := ownReason(o, of)
	if f == nil {
		return nil
	}
	s.saw, s.level = *f, level
	s.saw.Since = cmp.Or(f.Since, s.Created)
	if to, ok := refs.ScaleTarget(o); ok {
		s.affects = []kinds.ObjectName{to}
	}
	return s
}

// deleting says why an object that is being deleted is still there. protection is that of [refs.Holders].
func deleting(o *unstructured.Unstructured, protection string) Reason {
	why := cmp.Or(protection, "It is being deleted, but a finalizer keeps it: "+strings.Join(o.GetFinalizers(), ", ")+".")
	return Reason{Cause: StuckDeletion, Since: o.GetDeletionTimestamp().Time, Why: why, protected: protection != ""}
}

// Object judges an object of a kind that is not watched. It returns nil if nothing is known to be wrong.
func Object(o *unstructured.Unstructured, of kinds.Resource, now time.Time) *Fault {
	s := suspicion(o, of)
	if s == nil {
		return nil
	}
	f := s.reason(nil, now)
	if f == nil {
		return nil
	}
	out := f.fault(s.Meta, of, s.level)
	out.ReadAt = now
	return out
}

// ownReason returns the fault that an object has by its own status, or will have from Since on.
func ownReason(o *unstructured.Unstructured, of kinds.Resource) (*Reason, finding.Severity) {
	if of.GVR.GroupResource() == claims {
		if f := unbound(o); f != nil {
			return f, finding.Critical
		}
	}
	r := status.Read(o, of.GVR.GroupResource())
	f := r.Finding
	if !r.Health.IsFault() {
		if f = r.Then; f.Why == "" {
			return nil, 0
		}
	}
	why := &Reason{Cause: f.Cause, Why: f.Why, Since: f.Since}
	if r.Silent {
		why.silent = "Its controller"
	}
	return why, f.Severity
}

// unbound says why a claim has no volume. It returns nil if it has one.
func unbound(o *unstructured.Unstructured) *Reason {
	phase := watchers.TextAt(o.Object, "status", "phase")
	class := watchers.TextAt(o.Object, "spec", "storageClassName")
	switch {
	case phase == "Lost":
		return &Reason{Cause: volume, Why: "Its volume no longer exists. The data is lost, unless there is a backup."}
	case phase == "Pending" && class == "":
		return lacksVolume("It", ": it names no storage class, there is no default one, and no existing volume fits.")
	case phase == "Pending":
		r := lacksVolume("It", " yet.")
		r.silent = "The provisioner of storage class " + class
		if by := o.GetAnnotations()["volume.kubernetes.io/storage-provisioner"]; by != "" {
			r.silent = "Its provisioner, " + by + ","
		}
		return r
	}
	return nil
}
