package summary

import (
	"iter"
	"time"

	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// podTally counts pods, updated one change at a time.
type podTally struct {
	total     int
	byClass   [kinds.PodUnknown + 1]int
	requested kinds.Amount
	loops     map[*kinds.PodRow]struct{} // crash-looping pods, whose class depends on the time
}

func (t *podTally) apply(full bool, each iter.Seq2[feed.Row, feed.Row]) {
	if full {
		*t = podTally{loops: map[*kinds.PodRow]struct{}{}}
	}
	for before, after := range each {
		if p, ok := before.(*kinds.PodRow); ok {
			t.add(p, -1)
		}
		if p, ok := after.(*kinds.PodRow); ok {
			t.add(p, 1)
		}
	}
}

// add counts a pod, or removes it from the counts if n is -1.
func (t *podTally) add(p *kinds.PodRow, n int) {
	t.total += n
	if p.HoldsNode() {
		held := p.Requests
		held.Pods++
		if n > 0 {
			t.requested = t.requested.Add(held)
		} else {
			t.requested = t.requested.Sub(held)
		}
	}
	if _, loops := t.loops[p]; loops {
		delete(t.loops, p)
		return
	}
	if p.Loops && n > 0 {
		t.loops[p] = struct{}{}
		return
	}
	t.byClass[p.Class] += n
}

func (t *podTally) counts(now time.Time) PodCounts {
	for p := range t.loops {
		if !p.CrashLooping(now) { // it has run for long enough, or is being deleted
			delete(t.loops, p)
			t.byClass[p.Class]++
		}
	}
	c := PodCounts{Total: t.total, ByClass: t.byClass}
	c.ByClass[kinds.PodFailing] += len(t.loops)
	return c
}

// addEvents updates the warnings.
func (b *overviewBuilder) addEvents(full bool, each iter.Seq2[feed.Row, feed.Row]) {
	if full {
		b.warnings = map[*kinds.EventRow]struct{}{}
	}
	for before, after := range each {
		if e, ok := before.(*kinds.EventRow); ok {
			delete(b.warnings, e)
		}
		if e, ok := after.(*kinds.EventRow); ok && e.Type == "Warning" {
			b.warnings[e] = struct{}{}
		}
	}
}
