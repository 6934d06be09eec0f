package podrules

import (
	"slices"
	"strings"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/watchers/kinds"
)

// podEvents are the events of one pod, the latest first.
type podEvents []*kinds.EventRow

func eventsOf(j *rules.Index, p *kinds.PodRow) podEvents {
	return j.EventsAbout(rules.PodResource.NameOf(p), p)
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

// dated gives a reason the time of the first event like the latest. Each retry is a new event if its message has a path or an ID.
func (events podEvents) dated(why *rules.Reason, latest *kinds.EventRow) *rules.Reason {
	why.Since = rules.SeriesOf(events, latest).First
	return why
}

// lastLine returns the end of a command's output, where its error is.
func lastLine(output string) string {
	output = strings.TrimSpace(output)

	return strings.TrimSpace(output[strings.LastIndexAny(output, "\r\n")+1:])
}
