package rules

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// eventKey tells the events of one object apart. All are kept, because the latest often hides the cause.
func eventKey(e *kinds.EventRow) string { return e.Reason + "/" + e.ID() }

// SeriesAbout returns the latest series with a reason, if an object has one.
func (j *Index) SeriesAbout(name kinds.ObjectName, row feed.Row, reason string) (Series, bool) {
	events := j.EventsAbout(name, row)

	i := slices.IndexFunc(events, func(e *kinds.EventRow) bool { return e.Reason == reason })
	if i < 0 {
		return Series{}, false
	}

	return SeriesOf(events, events[i]), true
}

// LatestFirst orders events.
func LatestFirst(a, b *kinds.EventRow) int {
	return cmp.Or(b.Last.Compare(a.Last), cmp.Compare(a.Message, b.Message))
}

// NoteEvents has the moments at which the events about an object stop being current.
func (j *Index) NoteEvents(id kinds.ObjectName, clock *Clock) {
	for _, e := range j.events[id] {
		clock.RerunAt(e.Last.Add(RepeatedWithin), e.Last.Add(retriedWithin))
		if offersNode(e) { // it is overdue
			clock.RerunAt(e.First.Add(ProvisionTime))
		}
	}
}

// ExplainsFaults is true for warnings, and for the Normal event by which the kubelet reports a kill after a probe.
func ExplainsFaults(e *kinds.EventRow) bool {
	return e.Type == "Warning" || e.Reason == "Killing" && strings.Contains(e.Message, " probe")
}

// EventsAbout returns those that are [Unresolved], the latest first.
func (j *Index) EventsAbout(name kinds.ObjectName, row feed.Row) (events []*kinds.EventRow) {
	for _, e := range j.events[name] {
		if IsAbout(e, row) {
			events = append(events, e)
		}
	}

	slices.SortFunc(events, LatestFirst)
	return Unresolved(events)
}

// IsAbout reports whether an event is about an object, and not about an earlier one of the same name.
func IsAbout(e *kinds.EventRow, r feed.Row) bool {
	if p, ok := r.(*kinds.PodRow); ok && p.Owner.Kind == "Node" {
		return true // see [watchers.PodRow.EventUID]
	}
	return e.ObjectUID == "" || e.ObjectUID == r.ID()
}

// interpretedReasons are those that a rule reads. If that has not named the event, it is of a step that has since succeeded,
// or it stops nothing.
var interpretedReasons = []string{
	"FailedScheduling", "FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox", "NetworkNotReady", "FailedCreate",
	"BackOff", "Failed", "Unhealthy", "ProbeWarning", "DNSConfigForming", "FailedToRetrieveImagePullSecret",
}

// CurrentWarning returns the event to quote where no rule has an answer, or nil. events are sorted, the latest first.
func CurrentWarning(events []*kinds.EventRow, now time.Time) *kinds.EventRow {
	for _, series := range warningSeries(events) {
		if series.IsCurrent(now) && !slices.Contains(interpretedReasons, series.Latest.Reason) {
			return series.Latest
		}
	}

	return nil
}

// Warning is what an event, or the owner of a pod, adds to a fault. It may be zero.
type Warning struct {
	Source, Message string // "Event FailedBuildModel"
	IsOfOwner       bool   // so it may only repeat the symptom
}

// Sentence names the source.
func (w Warning) Sentence() string {
	if w.Message == "" {
		return ""
	}

	return w.Source + ": " + WithPeriod(w.Message)
}

// FurtherWarning returns the latest warning of this fault, unless the reason has it. events have the latest first.
func FurtherWarning(events []*kinds.EventRow, why Reason, now time.Time) Warning {
	const beforeStatus = 5 * time.Second // a controller records the event, and then writes the status

	began := why.Since.Add(-beforeStatus)
	if why.Since.IsZero() {
		began = now.Add(-retriedWithin)
	}

	for _, e := range Unresolved(events) {
		switch {
		case e.Type != "Warning" || e.Last.Before(began):
		case strings.Contains(why.Why, strings.TrimRight(e.Message, ". ")): // earlier ones are of earlier attempts
			began = e.Last.Add(-beforeStatus)
		default:
			return Warning{Source: "Event " + e.Reason, Message: e.Message}
		}
	}

	return Warning{}
}
