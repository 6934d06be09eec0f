package rules

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"time"

	"fathom/analysis/refs"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Suspect is an object that is not as it should be. It only counts as a fault after a while, because most objects are not ready at once.
type Suspect struct {
	kinds.Meta
	Of                 kinds.Resource
	Row                feed.Row // nil if it has no typed row
	Severity           finding.Severity
	Reason             Reason
	ReadAt             time.Time
	Grace              time.Duration      // how long it may stay like this
	Until              time.Time          // from when on it is history, if ever
	PartOf             []kinds.ObjectName // watched objects: if one of them has a fault, it is the same one
	Affects, StandsFor []kinds.ObjectName // see [Fault]

	Meanwhile    finding.Verdict // while it is no fault
	OnlyIfWarned bool            // it is a fault only if an event says so
	WarnedOf     []string        // if set, only a current warning with one of these reasons counts
	Waiter       string          // the pod that does not get the volume of a claim
	ScaledTo0    bool            // that is why an operator is down
	MissedPod    *kinds.PodRow   // the pod that a Service with a wrong selector is meant for
	Began        time.Time       // shown instead of saw.Since, from which the grace still counts
	Starting     []*kinds.PodRow // those of a Service without a ready pod that are in their first start
	Unscheduled  []*kinds.PodRow // those of such a Service that have no node
	Links        Links
	Finalizers   []string // of an object that is being deleted
}

const Forever = time.Duration(math.MaxInt64)

// ReasonAt returns why it is a fault, or nil if it is too early to tell. events are the warnings about the object, the latest
// first, as far as they were read.
func (s *Suspect) ReasonAt(events []*kinds.EventRow, read coverage.Level, now time.Time) *Reason {
	f := s.Reason
	if s.Grace == Forever || now.Sub(f.Since) < s.Grace || !s.Until.IsZero() && !now.Before(s.Until) {
		return nil
	}

	var latest *kinds.EventRow
	if s.WarnedOf == nil && len(events) > 0 {
		latest = events[0]
	}
	for _, series := range warningSeries(events) {
		if slices.Contains(s.WarnedOf, series.Latest.Reason) && series.isRetried(now) {
			latest = series.Latest
			f.Since, f.Culprit = series.First, blamedIngress(latest.Message)
			break
		}
	}
	if latest == nil && s.OnlyIfWarned {
		return nil
	}

	if latest == nil && read == coverage.Complete && refs.IsCustom(s.Of.GVR.Group) { // as in its list, which reads no events
		f.Silent = ""
	}

	f.Since = cmp.Or(s.Began, f.Since)
	f.AddEvent(latest, read)
	return &f
}

// Early returns the verdict while it is no fault.
func (s *Suspect) Early() finding.Verdict {
	verdict := s.Meanwhile
	if verdict.Health == finding.Progressing && s.Row == nil { // a typed row shows by itself what it waits for
		verdict.Why = cmp.Or(verdict.Why, s.Reason.text())
	}

	return verdict
}

// NoteGraces has the moments at which suspects become faults, or history.
func (c *Clock) NoteGraces(suspects []*Suspect) {
	for _, s := range suspects {
		if s.Grace != Forever {
			c.RerunAt(s.Reason.Since.Add(s.Grace), s.Until)
		}
	}
}

var ofIngress = regexp.MustCompile(`\bingress: ([a-z0-9-]+)/([a-z0-9.-]+)`)

// blamedIngress returns the one that keeps all of its AWS IngressGroup from being updated, or the zero name.
func blamedIngress(message string) kinds.ObjectName {
	match := ofIngress.FindStringSubmatch(message)
	if match == nil {
		return kinds.ObjectName{}
	}

	return IngressResource.NameOf(&kinds.Meta{Namespace: match[1], Name: match[2]})
}
