package faults

import (
	"cmp"
	"context"
	"math"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/refs"
	"fathom/analysis/status"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// statusRule judges an object of any kind by what it says about itself.
var statusRule = rule{start: startStatuses}

func startStatuses(s *sweep, of kinds.Resource) pass {
	var suspects []*suspect
	var objects, withStatus int
	others := map[string]calm{}
	protected := map[*suspect]*unstructured.Unstructured{}
	now := s.Hub.Now()

	take := func(o *unstructured.Unstructured) {
		objects++
		if _, has := o.Object["status"]; has {
			withStatus++
		}

		switch x, verdict := suspicion(o, of); {
		case x != nil:
			x.readAt = now
			suspects = append(suspects, x)
			if x.saw.protected {
				protected[x] = o
			}
		case s.KeepAll:
			m := kinds.Meta{UID: string(o.GetUID()), Namespace: o.GetNamespace(), Name: o.GetName()}
			others[m.ID()] = calm{verdict, o.GetResourceVersion()}
		}
	}

	finish := func(ctx context.Context, k *Scanned) {
		holders := refs.Holders{Reader: s.Hub}
		for x, o := range protected {
			x.saw = deleting(o, holders.Protection(ctx, of, o))
		}

		k.suspects, k.others, k.mute = suspects, others, objects > 0 && withStatus == 0
	}

	return pass{take: take, finish: finish}
}

// suspect is an object that is not as it should be. It only counts as a fault after a while, because most objects are not ready at once.
type suspect struct {
	kinds.Meta
	of                 kinds.Resource
	row                feed.Row // nil if it has no typed row
	level              finding.Severity
	saw                Reason
	readAt             time.Time
	grace              time.Duration      // how long it may stay like this
	until              time.Time          // from when on it is history, if ever
	partOf             []kinds.ObjectName // watched objects: if one of them has a fault, it is the same one
	affects, standsFor []kinds.ObjectName // see [Fault]

	meanwhile    finding.Verdict // while it is no fault
	onlyIfWarned bool            // it is a fault only if an event says so
	waiter       string          // the pod that does not get the volume of a claim
	scaledTo0    bool            // that is why an operator is down
	missedPod    *kinds.PodRow   // the pod that a Service with a wrong selector is meant for
	began        time.Time       // shown instead of saw.Since, from which the grace still counts
	finalizers   []string        // of an object that is being deleted
}

const forever = time.Duration(math.MaxInt64)

// reason returns why it is a fault, or nil if it is too early to tell. events are the warnings about the object, as far
// as they were read.
func (s *suspect) reason(events warnings, read coverage.Level, now time.Time) *Reason {
	f := s.saw
	if s.grace == forever || now.Sub(f.Since) < s.grace || !s.until.IsZero() && !now.Before(s.until) {
		return nil
	}
	var latest *kinds.EventRow
	for _, e := range events {
		if about(e, s) && (latest == nil || e.Last.After(latest.Last)) {
			latest = e
		}
	}
	if latest == nil && s.onlyIfWarned {
		return nil
	}
	f.Since = cmp.Or(s.began, f.Since)
	f.addEvent(latest, read)
	return &f
}

// suspicion judges an object of a kind that is not watched. It returns a suspect, or else the verdict.
func suspicion(o *unstructured.Unstructured, of kinds.Resource) (*suspect, finding.Verdict) {
	s := &suspect{Meta: kinds.MetaFrom(o), of: of, level: finding.Critical, grace: patience, meanwhile: finding.Is(finding.Progressing, "")}
	if o.GetDeletionTimestamp() != nil {
		s.level, s.grace, s.meanwhile.Cause = finding.Info, 2*patience, "terminating"
		s.saw = deleting(o, refs.Protection(o))
		s.finalizers = o.GetFinalizers()
		if said := watchers.TextAt(o.Object, "status", "detachError", "message"); said != "" { // deleting an attachment is what detaches it
			s.level, s.saw.Short, s.saw.Why = finding.Critical, "", "Failed to detach the volume: "+said
		}
		s.partOf = []kinds.ObjectName{{Kind: "Namespace", Name: s.Namespace}}
		return s, finding.Verdict{}
	}
	r := status.Read(o, of.GVR.GroupResource())
	switch why := unbound(o, of); {
	case why != nil:
		s.saw = *why
	case r.Health.IsFault():
		s.saw, s.level = Reason{Cause: r.Cause, Why: r.Why, Since: r.Since}, r.Severity
		s.partOf = []kinds.ObjectName{of.NameOf(s)} // see [Verdicts.All]
		if !r.Until.IsZero() {
			s.grace, s.until, s.meanwhile = 0, r.Until, r.After // what has ended will not get better
		}
	case r.Then.Why != "":
		s.saw, s.level, s.meanwhile = Reason{Cause: r.Then.Cause, Why: r.Then.Why, Since: r.Then.Since}, r.Then.Severity, r.Verdict
	default:
		return nil, r.Verdict
	}
	if r.Silent && s.saw.silent == "" {
		s.saw.silent = "The controller"
	}
	s.saw.Since = cmp.Or(s.saw.Since, s.Created)
	if name := watchers.TextAt(o.Object, "spec", "service", "name"); of.Kind == "APIService" && name != "" {
		s.saw.Culprit = refs.Service(watchers.TextAt(o.Object, "spec", "service", "namespace"), name)
	}
	if to, ok := refs.ScaleTarget(o); ok {
		s.affects = []kinds.ObjectName{to}
	}
	return s, finding.Verdict{}
}

// OfObject returns the verdict on an object at any time, by what it says about itself. It keeps nothing else of the object.
func OfObject(o *unstructured.Unstructured, of kinds.Resource) func(now time.Time) finding.Verdict {
	s, calm := suspicion(o, of)
	if s != nil {
		s.saw.silent = "" // its events are not looked at
	}
	return func(now time.Time) finding.Verdict {
		if s == nil {
			return calm
		}
		return s.verdictWithoutEvents(now)
	}
}

func (s *suspect) verdictWithoutEvents(now time.Time) finding.Verdict {
	if why := s.reason(nil, coverage.NotCollected, now); why != nil {
		return why.verdict(s.level)
	}

	meanwhile := s.meanwhile
	if meanwhile.Health == finding.Progressing {
		meanwhile.Why = cmp.Or(meanwhile.Why, s.saw.text())
	}

	return meanwhile
}

// deleting says why an object that is being deleted is still there. protection is that of [refs.Holders].
func deleting(o *unstructured.Unstructured, protection string) Reason {
	why := cmp.Or(protection, "Deletion is blocked by finalizers: "+strings.Join(o.GetFinalizers(), ", ")+".")
	short := "deletion blocked by " + strings.Join(o.GetFinalizers(), ", ")
	return Reason{Cause: StuckDeletion, Short: short, Since: o.GetDeletionTimestamp().Time, Why: why, protected: protection != ""}
}

// unbound says why a claim has no volume. It returns nil if it has one.
func unbound(o *unstructured.Unstructured, of kinds.Resource) *Reason {
	phase := watchers.TextAt(o.Object, "status", "phase")
	class := cmp.Or(watchers.TextAt(o.Object, "metadata", "annotations", corev1.BetaStorageClassAnnotation), watchers.TextAt(o.Object, "spec", "storageClassName"))
	named := watchers.TextAt(o.Object, "spec", "volumeName")
	switch {
	case of.GVR.GroupResource() != claims:
	case phase == "Lost":
		return &Reason{Cause: Volume, Why: "The bound PersistentVolume no longer exists. The data is lost unless there is a backup."}
	case phase == "Pending" && named != "":
		return lacksVolume("PVC "+o.GetName(), ": waiting for PersistentVolume "+named+" (spec.volumeName).")
	case phase == "Pending" && class == "":
		return lacksVolume("PVC "+o.GetName(), ": storageClassName is empty, and no PersistentVolume matches.")
	case phase == "Pending":
		r := lacksVolume("The PVC", " yet.")
		r.Short = "PVC not provisioned (StorageClass " + class + ")"
		r.silent = "The provisioner for StorageClass " + class
		if by := o.GetAnnotations()[provisioner]; by != "" {
			r.silent = "Provisioner " + by
		}
		return r
	}
	return nil
}

// Annotations of a claim: who was asked to make its volume, and for which node.
const (
	provisioner  = "volume.kubernetes.io/storage-provisioner"
	selectedNode = "volume.kubernetes.io/selected-node"
)
