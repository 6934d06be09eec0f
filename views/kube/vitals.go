package kube

import (
	"cmp"
	"fmt"
	"sync/atomic"

	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
	"fathom/views"
	"fathom/views/detail"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/metrics"
	"fathom/watchers/summary"
)

// Vitals is a cluster's nodes, pods and load in two lines. Its zero value is closed.
type Vitals struct {
	env       *views.Env
	namespace string
	source    *watchers.Derived[vitals]
	shown     *watchers.DerivedSnapshot[vitals]

	metered   *watchers.UsageOf // nil until it is known whether the nodes may be read
	usage     func() *metrics.Usages
	stopMeter func()
	measured  atomic.Pointer[metrics.Usages] // for the builder
}

// vitals has the load of the ready machines if all pods are known, and otherwise that of the pods.
type vitals struct {
	nodes, ready int
	pods         summary.PodCounts
	isOfNodes    bool

	requested, allocatable kinds.Amount
	used, usedOf           kinds.Amount // usedOf is what the measured nodes can allocate
	isMeasured             bool
}

func (v *Vitals) count(o *summary.Overview, onNodes map[string]kinds.Amount) *vitals {
	counts := &vitals{nodes: len(o.Nodes), pods: o.Pods, isOfNodes: o.AllPods && len(o.Nodes) > 0}
	usage := cmp.Or(v.measured.Load(), &metrics.Usages{})

	for _, node := range o.Nodes {
		if node.Ready {
			counts.ready++
		}
	}

	if counts.isOfNodes {
		ready, measured := SumNodes(o.Nodes, onNodes, usage)
		counts.requested, counts.allocatable = ready.Requested, ready.Allocatable
		counts.used, counts.usedOf = measured.Used, measured.Allocatable
		counts.isMeasured = measured.Nodes > 0
		return counts
	}

	used, ok := usage.Of("", "")
	counts.requested = o.Requested
	counts.used = kinds.Amount{MilliCPU: int64(used.MilliCPU), Memory: used.Memory}
	counts.isMeasured = ok && usage.Current()

	return counts
}

// Open starts the watches.
func (v *Vitals) Open(env *views.Env, namespace string) {
	if v.source == nil {
		v.env, v.namespace = env, namespace
		v.source = summary.DeriveCounts(env.Hub, namespace, v.count)
	}
}

// Close keeps what was shown.
func (v *Vitals) Close() {
	if v.source != nil {
		v.source.Close()
		v.source = nil
	}

	v.meter(nil)
}

// meter reads the usage of one thing, or of none.
func (v *Vitals) meter(of *watchers.UsageOf) {
	if v.metered != nil {
		v.stopMeter()
	}

	v.measured.Store(nil)
	v.metered = of
	if of != nil {
		v.usage, v.stopMeter = v.env.Meters().Usage(*of)
	}
}

// Sync reports whether there are other figures.
func (v *Vitals) Sync() bool {
	if v.source == nil || v.source.Snapshot().Gen == 0 {
		return false
	}

	before := v.shown
	v.shown = v.source.Snapshot()
	v.syncUsage()

	return before == nil || *before.Value != *v.shown.Value
}

func (v *Vitals) syncUsage() {
	pods, nodes := v.shown.States[v.podsKey()], v.shown.States[watchers.Key{GVR: kinds.Nodes()}]
	if !isKnown(pods) || nodes.Loading() {
		return
	}

	of := watchers.UsageOf{Nodes: true}
	if !v.shown.Value.isOfNodes {
		of = watchers.UsageOf{Namespace: cmp.Or(string(pods.ReadIn), v.namespace)}
	}
	if v.metered == nil || *v.metered != of {
		v.meter(&of)
	}

	if usage := v.usage(); v.measured.Swap(usage) != usage {
		v.source.Again()
	}
}

func (v *Vitals) podsKey() watchers.Key {
	return watchers.Key{GVR: kinds.Pods(), Namespace: v.namespace}
}

func isKnown(state feed.State) bool { return state.Phase == feed.Live || state.Phase == feed.Stale }

// Spans has the nodes and pods, as far as they are known.
func (v *Vitals) Spans(th *theme.Theme) []draw.Span {
	if v.shown == nil {
		return nil
	}

	line, counts := detail.Headline(th), v.shown.Value
	sayReady := func(noun string, ready, starting, all int) {
		style := theme.Good
		switch {
		case ready+starting < all:
			style = theme.Warn
		case ready < all:
			style = theme.Info
		}
		line.Say(style, "%c %s %s/%s", th.StateGlyph(style), noun, figure.Count(ready), figure.Count(all))
	}

	if isKnown(v.shown.States[watchers.Key{GVR: kinds.Nodes()}]) {
		sayReady("nodes", counts.ready, 0, counts.nodes)
	}
	if pods := counts.pods; isKnown(v.shown.States[v.podsKey()]) {
		sayReady("active pods", pods.ByClass[kinds.PodRunning], pods.ByClass[kinds.PodStarting], pods.Active())
	}

	return line.Spans
}

// Draw returns its height, which does not depend on what is known.
func (v *Vitals) Draw(a draw.Area, th *theme.Theme) int {
	const height, gap, widest = 2, 2, 56

	a.Spans(0, 0, a.W(), v.Spans(th))
	if v.shown == nil || !isKnown(v.shown.States[v.podsKey()]) {
		return height
	}

	width := min(widest, (a.W()-gap)/2)
	for i, resource := range vitalResources {
		resource.draw(a.Sub(draw.Rect{X: i * (width + gap), Y: 1, W: width, H: 1}), th, v.shown.Value)
	}

	return height
}

type vitalResource struct {
	name   string
	of     func(kinds.Amount) int64
	format func([]byte, int64) []byte
}

var vitalResources = []vitalResource{
	{"CPU", func(a kinds.Amount) int64 { return a.MilliCPU }, figure.AppendCPU},
	{"memory", func(a kinds.Amount) int64 { return a.Memory }, figure.AppendMemory},
}

// draw has a bar for the usage or, without that, for the requests. Pods alone have no total for a bar.
func (r vitalResource) draw(a draw.Area, th *theme.Theme, counts *vitals) {
	x := a.Text(0, 0, theme.Dim, safe.String(r.name)) + 1
	used, requested, allocatable := r.of(counts.used), r.of(counts.requested), r.of(counts.allocatable)

	if allocatable == 0 {
		text := string(r.format(nil, requested)) + " requested"
		if counts.isMeasured {
			text = string(r.format(nil, used)) + " used, " + text
		}
		a.Text(x, 0, theme.Default, safe.String(text))
		return
	}

	label := fmt.Sprintf("%d%% requested", requested*100/allocatable)
	gauge := chart.Gauge{Value: float64(requested), Total: float64(allocatable), WarnAt: 0.8, BadAt: 0.95}
	if usedOf := r.of(counts.usedOf); usedOf > 0 {
		label = fmt.Sprintf("%d%% used, %s", used*100/usedOf, label)
		gauge.Value, gauge.Total = float64(used), float64(usedOf)
	}

	gauge.Label = safe.String(label)
	chart.Bar(a, th, x, 0, a.W()-x, gauge)
}
