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
	scans    []string       // the full names of the resources that it reads in turn
	triggers []watchers.Key // after a change of these, it reads its own resource again

	news     atomic.Bool
	verdicts *Verdicts
	judged   time.Time
	unread   map[schema.GroupVersionResource]unread // when verdicts was made
	gaps     []coverage.Gap
}

// ForList returns the judge for the list of a resource in some namespaces. Pods and nodes need none: see [PodHealth] and [OfNode].
func ForList(h *watchers.Hub, of kinds.Resource, namespace string) watchers.Judge {
	l := &listJudge{finder: NewFinder(h, namespace, false), of: of}
	in := func(gvr schema.GroupVersionResource) watchers.Key {
		return watchers.Key{GVR: gvr, Namespace: namespace}
	}
	var watched []schema.GroupVersionResource
	ofPods := []schema.GroupVersionResource{kinds.Pods(), kinds.Events(), kinds.Nodes(), of.GVR}
	switch of.GVR {
	case kinds.Namespaces():
	case kinds.Deployments():
		watched, l.scans = append(ofPods, kinds.ReplicaSets()), []string{claims.String(), scannedWith(of)}
	case kinds.StatefulSets(), kinds.DaemonSets():
		watched, l.scans = ofPods, []string{claims.String(), scannedWith(of)}
	case kinds.ReplicaSets(), kinds.Jobs():
		watched, l.scans = ofPods, []string{claims.String()}
	case kinds.CronJobs():
		watched, l.scans, l.triggers = append(ofPods, kinds.Jobs()), []string{claims.String(), scannedWith(of)}, []watchers.Key{in(of.GVR)}
	case kinds.Services(), kinds.Ingresses():
		watched, l.scans = []schema.GroupVersionResource{kinds.Pods()}, []string{scannedWith(of)}
		l.triggers = []watchers.Key{in(of.GVR), in(kinds.Services()), in(kinds.EndpointSlices())}
	default:
		if of.GVR.GroupResource() == claims {
			watched = append(watched, kinds.Events())
		}
		l.scans, l.triggers = []string{scannedWith(of)}, []watchers.Key{in(of.GVR)}
	}
	maps.DeleteFunc(l.finder.parts, func(k watchers.Key, _ func(before, after feed.Row)) bool { return !slices.Contains(watched, k.GVR) })
	if slices.Contains(watched, kinds.Nodes()) {
		l.finder.ExplainPending()
	}
	l.finder.KeepAll, l.finder.Seldom = true, nil
	l.finder.Only = func(r cluster.Resource) bool { return slices.Contains(l.scans, r.FullName()) }
	return l
}

// Keys implements [watchers.Judge].
func (l *listJudge) Keys() []watchers.Key { return append(l.finder.Keys(), l.triggers...) }

// Run implements [watchers.Judge].
func (l *listJudge) Run(ctx context.Context, changed func()) {
	if len(l.scans) > 0 {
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
	complete = (len(l.scans) == 0 || read.Done || read.Err != nil)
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

// onlyForIngresses are read by the scan of Services, whose own verdicts do not depend on them.
var onlyForIngresses = []string{"secrets", "ingressclasses.networking.k8s.io", "endpointslices.discovery.k8s.io"}

func (l *listJudge) findGaps(in watchers.Inputs, ofScans []coverage.Gap) []coverage.Gap {
	gaps := slices.DeleteFunc(ofScans, func(gap coverage.Gap) bool {
		isOtherAPIGroup := strings.Contains(gap.Resource, "/")
		return isOtherAPIGroup || slices.Contains(onlyForIngresses, gap.Resource) && l.of == serviceResource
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
		gaps[i].Optional = gaps[i].Optional || l.onlyExplains(gaps[i].Resource)
	}

	return gaps
}

// onlyExplains reports whether a resource gives the cause of a fault, but does not decide whether there is one.
func (l *listJudge) onlyExplains(resource string) bool {
	switch {
	case resource == l.of.GVR.GroupResource().String():
		return false
	case l.of == ingressResource:
		return resource != "services" && !slices.Contains(onlyForIngresses, resource)
	case l.of.GVR == kinds.CronJobs(), slices.Contains(workloads, l.of.GVR):
		return resource != "pods" && resource != "jobs.batch"
	default:
		return resource == "events"
	}
}
