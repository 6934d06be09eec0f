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
	total     int
	byClass   [kinds.PodUnknown + 1]int
	requested kinds.Amount
	problems  map[string]*problemPods
	loops     map[*kinds.PodRow]struct{} // crash-looping pods, whose class depends on the time
	troubled  kinds.Groups[*kinds.PodRow]
}

// problemPods are the pods with the same status.
type problemPods struct {
	class kinds.PodClass
	pods  map[*kinds.PodRow]struct{}
	first *kinds.PodRow // the first by namespace and name, so that it is always the same one; nil if it has to be looked up
}

func (t *podTally) apply(full bool, each iter.Seq2[feed.Row, feed.Row]) {
	if full {
		*t = podTally{problems: map[string]*problemPods{}, loops: map[*kinds.PodRow]struct{}{}, troubled: kinds.Groups[*kinds.PodRow]{}}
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
	if p.InTrouble() {
		t.troubled.Change(p.Workload, p, n)
	}
	if _, loops := t.loops[p]; loops {
		delete(t.loops, p)
		return
	}
	if p.Loops && n > 0 {
		t.loops[p] = struct{}{}
		return
	}
	t.classify(p, n)
}

// classify counts a pod by its status, or removes it from the counts if n is -1.
func (t *podTally) classify(p *kinds.PodRow, n int) {
	t.byClass[p.Class] += n
	word, is := problemOf(p)
	if !is {
		return
	}
	g := t.problems[word]
	if g == nil {
		g = &problemPods{class: p.Class, pods: map[*kinds.PodRow]struct{}{}}
		t.problems[word] = g
	}
	switch {
	case n > 0:
		if len(g.pods) == 0 || g.first != nil && feed.CompareDefault(p, g.first) < 0 {
			g.first = p
		}
		g.pods[p] = struct{}{}
	default:
		delete(g.pods, p)
		if g.first == p {
			g.first = nil
		}
		if len(g.pods) == 0 {
			delete(t.problems, word)
		}
	}
}

// problemOf returns the word for what is wrong with a pod, if anything is.
func problemOf(r *kinds.PodRow) (word string, is bool) {
	switch r.Class {
	case kinds.PodFailing, kinds.PodPending, kinds.PodUnknown:
		return r.Status, true
	case kinds.PodNotReady:
		return "NotReady", true
	}
	return "", false
}

func (t *podTally) counts(now time.Time) PodCounts {
	loop := Problem{Status: kinds.StatusCrashLoop, Class: kinds.PodFailing}
	for p := range t.loops {
		switch {
		case !p.CrashLooping(now): // it has run for long enough, or is being deleted
			delete(t.loops, p)
			t.classify(p, 1)
			continue
		case loop.First == nil || feed.CompareDefault(p, loop.First) < 0:
			loop.First = p
		}
		loop.Count++
	}
	c := PodCounts{Total: t.total, ByClass: t.byClass}
	c.ByClass[kinds.PodFailing] += loop.Count
	for word, g := range t.problems {
		if g.first == nil {
			for p := range g.pods {
				if g.first == nil || feed.CompareDefault(p, g.first) < 0 {
					g.first = p
				}
			}
		}
		if word == kinds.StatusCrashLoop {
			loop.Count += len(g.pods)
			if loop.First == nil || feed.CompareDefault(g.first, loop.First) < 0 {
				loop.First = g.first
			}
			continue
		}
		c.Problems = append(c.Problems, Problem{Status: word, Class: g.class, Count: len(g.pods), First: g.first})
	}
	if loop.Count > 0 {
		c.Problems = append(c.Problems, loop)
	}
	slices.SortFunc(c.Problems, func(a, b Problem) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Status, b.Status))
	})
	return c
}

// crashing returns how many pods of each workload are crash-looping.
func (t *podTally) crashing(now time.Time) map[kinds.ObjectName]int32 {
	out := map[kinds.ObjectName]int32{}
	for p := range t.loops {
		if p.CrashLooping(now) {
			out[p.Workload]++
		}
	}
	return out
}

// workloadTally keeps the workloads that lack pods.
type workloadTally struct {
	total int
	short map[*kinds.WorkloadRow]struct{}
	all   map[kinds.ObjectName]*kinds.WorkloadRow
}

func (t *workloadTally) apply(full bool, each iter.Seq2[feed.Row, feed.Row]) {
	if full {
		*t = workloadTally{short: map[*kinds.WorkloadRow]struct{}{}, all: map[kinds.ObjectName]*kinds.WorkloadRow{}}
	}
	for before, after := range each {
		if w, ok := before.(*kinds.WorkloadRow); ok {
			t.total--
			delete(t.short, w)
			if t.all[w.ObjectName()] == w {
				delete(t.all, w.ObjectName())
			}
		}
		if w, ok := after.(*kinds.WorkloadRow); ok {
			t.total++
			t.all[w.ObjectName()] = w
			if !w.AtStrength() {
				t.short[w] = struct{}{}
			}
		}
	}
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
