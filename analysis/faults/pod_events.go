package faults

import (
	"cmp"
	"slices"
	"strings"

	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// warnings are the events about an object, by their [eventKey].
type warnings = map[string]*kinds.EventRow

// eventKey keeps all events of a pod apart, because the latest often hides the cause. Other objects keep one for each reason.
func eventKey(e *kinds.EventRow) string {
	if e.About.Kind == "Pod" {
		return e.Reason + "/" + e.ID()
	}

	return e.Reason
}

// explainsFaults is true for warnings, and for the Normal event by which the kubelet reports a kill after a probe.
func explainsFaults(e *kinds.EventRow) bool {
	return e.Type == "Warning" || e.Reason == "Killing" && strings.Contains(e.Message, " probe")
}

// podEvents are the events of one pod, the latest first.
type podEvents []*kinds.EventRow

func (j *Judge) eventsOf(p *kinds.PodRow) podEvents { return j.eventsAbout(podResource.NameOf(p), p) }

// eventsAbout returns the latest first.
func (j *Judge) eventsAbout(name kinds.ObjectName, row feed.Row) (events []*kinds.EventRow) {
	for _, e := range j.events[name] {
		if about(e, row) {
			events = append(events, e)
		}
	}

	slices.SortFunc(events, func(a, b *kinds.EventRow) int {
		return cmp.Or(b.Last.Compare(a.Last), cmp.Compare(a.Message, b.Message))
	})
	return events
}

// ofContainer leaves out the events that name another container.
func (events podEvents) ofContainer(name string) podEvents {
	return slices.DeleteFunc(slices.Clone(events), func(e *kinds.EventRow) bool {
		return name != "" && e.Container != "" && e.Container != name
	})
}

// latest returns the latest event with a reason whose message contains a text, or nil.
func (events podEvents) latest(reason, text string) *kinds.EventRow {
	for _, e := range events {
		if e.Reason == reason && strings.Contains(e.Message, text) {
			return e
		}
	}

	return nil
}

func containsAny(text string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}

// lastLine returns the end of a command's output, where its error is.
func lastLine(output string) string {
	output = strings.TrimSpace(output)

	return strings.TrimSpace(output[strings.LastIndexAny(output, "\r\n")+1:])
}
