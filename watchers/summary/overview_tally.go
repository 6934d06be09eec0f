package summary

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// podTally counts pods, updated one change at a time.
type podTally struct {
	byNamespace bool // shares are those of namespaces, not of workloads

	all         PodCounts
	requested   kinds.Amount
	unrequested kinds.Amount
	onNodes     map[string]kinds.Amount
	shares      map[kinds.ObjectName]kinds.Amount
	loops       map[*kinds.PodRow]struct{} // crash-looping pods, whose class depends on the time
}

func (t *podTally) apply(full bool, each iter.Seq2[feed.Row, feed.Row]) {
	if full {
		*t = podTally{byNamespace: t.byNamespace, onNodes: map[string]kinds.Amount{}, shares: map[kinds.ObjectName]kinds.Amount{},
			loops: map[*kinds.PodRow]struct{}{}}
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
	t.all.Count(p, n)
	if p.HoldsNode() {
		held := p.Requests
		held.Pods++
		if held.MilliCPU == 0 {
			t.unrequested.MilliCPU += int64(n)
		}
		if held.Memory == 0 {
			t.unrequested.Memory += int64(n)
		}
		if n < 0 {
			held = kinds.Amount{}.Sub(held)
		}
		of := kinds.ObjectName{Name: p.Namespace}
		if !t.byNamespace {
			of = p.BelongsTo()
		}
		t.requested = t.requested.Add(held)
		addTo(t.onNodes, p.Node, held)
		addTo(t.shares, of, held)
	}
	if n < 0 {
		delete(t.loops, p)
	} else if p.Loops && p.Phase != "Failed" {
		t.loops[p] = struct{}{}
	}
}

// addTo adds to a sum, which goes with its last pod.
func addTo[K comparable](sums map[K]kinds.Amount, k K, a kinds.Amount) {
	if sum := sums[k].Add(a); sum.Pods != 0 {
		sums[k] = sum
	} else {
		delete(sums, k)
	}
}

// most returns the shares that request most of something.
func (t *podTally) most(without map[kinds.ObjectName]kinds.Amount, of func(kinds.Amount) int64) []Share {
	top := make([]Share, 0, min(len(t.shares), TopN)+1)
	for name, requested := range t.shares {
		s := Share{name, requested.Sub(without[name])}
		i, _ := slices.BinarySearchFunc(top, s, func(a, b Share) int {
			if c := cmp.Compare(of(b.Requested), of(a.Requested)); c != 0 {
				return c
			}
			return cmp.Or(cmp.Compare(b.Requested.Pods, a.Requested.Pods), cmp.Compare(a.Of.Name, b.Of.Name), cmp.Compare(a.Of.Kind, b.Of.Kind))
		})
		top = slices.Insert(top, i, s)
		top = top[:min(len(top), TopN)]
	}
	return top
}

func (t *podTally) counts(now time.Time) PodCounts {
	c := t.all
	for p := range t.loops {
		if !p.CrashLooping(now) { // it has run for long enough, or is being deleted
			delete(t.loops, p)
			continue
		}
		c.ByClass[p.Class]--
		c.ByClass[kinds.PodFailing]++
	}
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
