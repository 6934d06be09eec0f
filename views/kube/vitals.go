package kube

import (
	"fathom/internal/figure"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/views"
	"fathom/views/detail"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/summary"
)

// Vitals is a cluster's nodes, pods and load in one line. Its zero value is closed.
type Vitals struct {
	namespace string
	source    *watchers.Derived[vitals]
	shown     *watchers.DerivedSnapshot[vitals]
}

type vitals struct {
	nodes, ready           int
	pods                   summary.PodCounts
	requested, allocatable kinds.Amount // of the ready machines; zero unless all pods are known
}

func countVitals(o *summary.Overview, onNodes map[string]kinds.Amount) *vitals {
	v := &vitals{nodes: len(o.Nodes), pods: o.Pods}

	for _, node := range o.Nodes {
		if !node.Ready {
			continue
		}

		if v.ready++; o.AllPods && !node.Virtual {
			v.requested, v.allocatable = v.requested.Add(onNodes[node.Name]), v.allocatable.Add(node.Allocatable)
		}
	}

	return v
}

// Open starts the watches.
func (v *Vitals) Open(env *views.Env, namespace string) {
	if v.source == nil {
		v.namespace, v.source = namespace, summary.DeriveCounts(env.Hub, namespace, countVitals)
	}
}

// Close keeps what was shown.
func (v *Vitals) Close() {
	if v.source != nil {
		v.source.Close()
		v.source = nil
	}
}

// Sync reports whether there are other figures.
func (v *Vitals) Sync() bool {
	if v.source == nil || v.source.Snapshot().Gen == 0 {
		return false
	}

	before := v.shown
	v.shown = v.source.Snapshot()

	return before == nil || *before.Value != *v.shown.Value
}

// Spans leaves out what is not known.
func (v *Vitals) Spans(th *theme.Theme) []draw.Span {
	if v.shown == nil {
		return nil
	}

	line, counts := detail.Headline(th), v.shown.Value
	known := func(key watchers.Key) bool {
		phase := v.shown.States[key].Phase
		return phase == feed.Live || phase == feed.Stale
	}
	sayReady := func(noun string, ready, all int) {
		style := theme.Good
		if ready < all {
			style = theme.Warn
		}
		line.Say(style, "%c %s %s/%s", th.StateGlyph(style), noun, figure.Count(ready), figure.Count(all))
	}

	if known(watchers.Key{GVR: kinds.Nodes()}) {
		sayReady("nodes", counts.ready, counts.nodes)
	}
	if pods := counts.pods; known(watchers.Key{GVR: kinds.Pods(), Namespace: v.namespace}) {
		sayReady("active pods", pods.ByClass[kinds.PodRunning], pods.Active())
	}
	if all := counts.allocatable; all.MilliCPU > 0 && all.Memory > 0 {
		cpu, memory := counts.requested.MilliCPU*100/all.MilliCPU, counts.requested.Memory*100/all.Memory
		line.Say(nearLimit(max(cpu, memory)), "requested cpu %d%% mem %d%%", cpu, memory)
	}

	return line.Spans
}
