package faults

import (
	"time"

	"fathom/watchers"
	"fathom/watchers/feed"
)

// Explain judges one object by rows that were read once: those of its pods, and the events about it and them. It returns nil if the object
// works.
func Explain(now time.Time, object feed.Row, related ...feed.Row) (f *Fault) {
	j := NewJudge("")
	j.reset()
	for _, r := range append(related, object) {
		switch r.(type) {
		case *watchers.PodRow:
			j.pod(nil, r)
		case *watchers.EventRow:
			j.event(nil, r)
		case *watchers.WorkloadRow, *watchers.JobRow:
			j.owner(nil, r)
		case *watchers.NodeRow:
			j.node(nil, r)
		}
	}
	j.Each(now, func(found *Fault) {
		if found.Row == object {
			f = found
		}
	})
	return f
}
