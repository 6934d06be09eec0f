package faults

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// listJudge has the verdicts for the list of one resource, and reads only what these depend on.
type listJudge struct {
	finder   Finder
	of       kinds.Resource
	plan     inputs
	triggers []watchers.Key // after a change of these, it reads its own resource again

	news     atomic.Bool
	verdicts *Verdicts
	judged   time.Time
	unread   map[schema.GroupVersionResource]unread // when verdicts was made
	gaps     []coverage.Gap
}

// ForList returns the judge for the list of a resource in some namespaces. Pods and nodes need none: see [PodHealth] and [OfNode].
func ForList(h *watchers.Hub, of kinds.Resource, namespace string) watchers.Judge {
	l := &listJudge{finder: NewFinder(h, namespace), of: of, plan: planFor(of)}
	for _, gvr := range l.plan.triggers {
		l.triggers = append(l.triggers, watchers.Key{GVR: gvr, Namespace: namespace})
	}
	maps.DeleteFunc(l.finder.parts, func(k watchers.Key, _ func(before, after feed.Row)) bool {
		return !slices.Contains(l.plan.watches, k.GVR)
	})
	if slices.Contains(l.plan.watches, kinds.Nodes()) {
		l.finder.ExplainPending()
	}
	l.finder.KeepAll, l.finder.Seldom = true, nil
	l.finder.Only = func(r cluster.Resource) bool { return slices.Contains(l.plan.scans, r.FullName()) }
	return l
}

// Keys implements [watchers.Judge].
func (l *listJudge) Keys() []watchers.Key { return append(l.finder.Keys(), l.triggers...) }

// Run implements [watchers.Judge].
func (l *listJudge) Run(ctx context.Context, changed func()) {
	if len(l.plan.scans) > 0 {
		l.finder.Run(ctx, func() { l.news.Store(true); changed() })
	}
}

// Take implements [watchers.Judge].
func (l *listJudge) Take(in watchers.Inputs, affected func(name string)) (all, complete bool) {
	j := l.finder.Judge
	j.Take(in)
	for id := range j.changed {
		for _, id := range []kinds.ObjectName{id, kinds.OwnerOf(j.owners[id])} {
			if id.Kind == l.of.Kind {
				affected(id.Namespace + "/" + id.Name)
			}
		}
	}
	j.changed = map[kinds.ObjectName]struct{}{}
	if slices.ContainsFunc(l.triggers, in.Changed) {
		l.finder.Changed(schema.ParseGroupResource(scannedWith(l.of)))
	}
	read := l.finder.Progress() // before the results, so that it never runs ahead of them
	complete = (len(l.plan.scans) == 0 || read.Done || read.Err != nil)
	for _, u := range j.unread {
		complete = complete && !u.loading
	}
	l.gaps = l.findGaps(in, read.Gaps)

	now := in.Present()
	for _, k := range l.Keys() { // stale events or nodes must not stop the clock
		if st := in.State(k); st.Phase == feed.Stale && (k.GVR == l.of.GVR || k.GVR == kinds.Pods()) {
			now = earlier(now, st.Since)
		}
	}
	if all = l.news.Swap(false) || l.verdicts == nil || !maps.Equal(l.unread, j.unread) || now.Sub(l.judged).Abs() >= again; all {
		l.verdicts, l.unread, l.judged = j.Verdicts(now, l.finder.Results()), maps.Clone(j.unread), now
	}
	l.verdicts.now = now
	return all, complete
}

// Verdict implements [watchers.Judge].
func (l *listJudge) Verdict(r feed.Row) finding.Verdict {
	verdict := l.verdicts.Of(l.of, r)

	w, ok := r.(*kinds.WorkloadRow)
	if !ok || verdict.Health != finding.Unknown || l.finder.lacksStatus(w) || l.finder.missingPods(w.Namespace).Level != coverage.NotCollected {
		return verdict
	}

	// The list reports the gap once, so a row only says what sets it apart.
	verdict = finding.Is(finding.Unknown, finding.Unknown.String())
	if w.Ready < w.Desired {
		verdict.Why = fmt.Sprintf("%d of %s not ready after a recent change.", w.Desired-w.Ready, figure.IsAre(int(w.Desired), "pod"))
	}

	return verdict
}

// Gaps implements [watchers.Judge].
func (l *listJudge) Gaps() []coverage.Gap { return l.gaps }

func (l *listJudge) findGaps(in watchers.Inputs, ofScans []coverage.Gap) []coverage.Gap {
	gaps := slices.DeleteFunc(ofScans, func(gap coverage.Gap) bool {
		isOtherAPIGroup := strings.Contains(gap.Resource, "/")
		return isOtherAPIGroup || slices.Contains(l.plan.ignores, gap.Resource)
	})

	for key := range l.finder.parts {
		state := in.State(key)
		expected := state.Phase == feed.Denied && key.Namespace != l.finder.Namespace // a tenant's nodes
		mayBeBehind := state.Partial && state.Lacks == coverage.Complete              // as the list itself then is

		if !state.Loading() && !state.Conclusive() && !expected && !mayBeBehind {
			gaps = append(gaps, state.Gap(key.GVR.GroupResource().String()))
		}
	}

	for i := range gaps {
		if resource := gaps[i].Resource; resource != fullName(l.of) && l.plan.onlyExplains(resource) {
			gaps[i].Optional = true
		}
	}

	return gaps
}
