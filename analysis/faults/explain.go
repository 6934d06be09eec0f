package faults

import (
	"time"

	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Explain judges one object by rows that were read once: those of its pods, and the events about it and them. It returns nil if the object
// works.
func Explain(now time.Time, object feed.Row, related ...feed.Row) (f *Fault) {
	j := NewJudge("")
	j.reset()
	for _, r := range append(related, object) {
		switch r.(type) {
		case *kinds.PodRow:
			j.pod(nil, r)
		case *kinds.EventRow:
			j.event(nil, r)
		case *kinds.WorkloadRow, *kinds.JobRow:
			j.owner(nil, r)
		case *kinds.NodeRow:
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
