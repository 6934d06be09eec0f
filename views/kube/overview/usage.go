package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/metrics"
	"fathom/watchers/summary"
)

// measure is something that pods take of a node.
type measure struct {
	name, title, short string
	of                 func(kinds.Amount) int64
	show               func(int64) string
	quantity           func(*resource.Quantity) int64
	past               func(metrics.History) []float64
	shares             func(*summary.Overview) []summary.Share
}

var (
	cpu = measure{"cpu", "CPU", "cpu", func(a kinds.Amount) int64 { return a.MilliCPU }, figure.CPU, (*resource.Quantity).MilliValue,
		func(h metrics.History) []float64 { return h.MilliCPU }, func(o *summary.Overview) []summary.Share { return o.ByCPU }}
	memory = measure{"memory", "Memory", "mem", func(a kinds.Amount) int64 { return a.Memory }, func(n int64) string { return string(figure.AppendMemory(nil, n)) },
		(*resource.Quantity).Value, func(h metrics.History) []float64 { return h.Memory }, func(o *summary.Overview) []summary.Share { return o.ByMemory }}
	podSlots = measure{name: "pods", short: "pods", of: func(a kinds.Amount) int64 { return a.Pods }, show: func(n int64) string { return figure.Count(int(n)) }}
)

// spelled returns an amount with its unit, for where it stands alone.
func (m measure) spelled(n int64) string {
	switch {
	case m.name != cpu.name:
		return m.show(n)
	case n < 1000:
		return fmt.Sprint(float64(n)/1000, " cores")
	case m.show(n) == "1":
		return "1 core"
	}
	return m.show(n) + " cores"
}

func gauge(have, total int64) chart.Gauge {
	return chart.Gauge{Value: float64(have), Total: float64(total), WarnAt: 0.8, BadAt: 0.95}
}

// percentGauge has the percentage beside it.
func percentGauge(have, total int64) chart.Gauge {
	g := gauge(have, total)
	g.Label = safe.Sprintf("%3s", percentOf(have, total))
	return g
}

// gauge has the amounts beside it, too.
func (m measure) gauge(have, total int64) chart.Gauge {
	g := gauge(have, total)
	g.Label, g.LabelW = safe.Sprintf("%3s %s/%s", percentOf(have, total), m.show(have), m.show(total)), 15
	return g
}

func percentOf(have, total int64) string {
	if total <= 0 {
		return "?"
	}
	return fmt.Sprintf("%d%%", int64(float64(have)*100/float64(total)))
}

// unmeasured says in a few words why there is no current usage.
func (d *data) unmeasured() string {
	switch st := d.usage.State; {
	case d.saved:
		return "usage was not saved"
	case d.usage.Elsewhere:
		return "metrics need an API server"
	case st.Phase == feed.Unsupported:
		return "no metrics API"
	case st.Phase == feed.Denied:
		return "metrics forbidden"
	case st.Phase == feed.Stale || d.usage.Old():
		return "metrics unavailable"
	}
	return "no metrics yet"
}

// graphed reports whether there is a history to draw, or will be in a moment.
func (f *frame) graphed() bool {
	return (f.whole() || f.scope() != "") && (len(f.history.MilliCPU) > 0 || f.usage.Gen == 0 || f.usage.Current() || f.env.GraphSpan() > 0)
}

// hasTrend reports whether a higher graph would show more than a flat line, or the user has chosen its range.
func (f *frame) hasTrend() bool {
	all, _ := f.amounts()
	varies := func(m measure) bool {
		graph := f.graphOf(m)
		graph.Marks = []chart.Mark{{Value: float64(m.of(all.Allocatable))}} // for the scale

		return !graph.Flat()
	}

	return f.graphed() && (f.env.GraphSpan() > 0 || varies(cpu) || varies(memory))
}

// graphOf returns a graph without a title and marks.
func (f *frame) graphOf(m measure) chart.Graph {
	if f.env.GraphSpan() == 0 {
		return chart.Graph{Values: m.past(f.history), Step: cmp.Or(f.history.Step, time.Minute), Format: func(v float64) string { return m.show(int64(v)) }}
	}

	var of kinds.ObjectName
	if !f.whole() {
		of = kinds.ObjectName{Kind: "Namespace", Name: f.scope()}
	}

	graph := kube.RangeGraphs(f.env, of)[slices.Index([]string{cpu.name, memory.name}, m.name)]
	graph.Title = nil

	return graph
}

// amounts returns the sums that the screen is about. Those of the cluster are over the nodes that were measured or else, over the ready
// ones. measured is whether the usage is known.
func (d *data) amounts() (s kube.NodeLoad, measured bool) {
	o := d.pic.Value
	switch {
	case d.whole() && o.measured.Nodes > 0:
		return o.measured, true
	case d.whole():
		return o.ready, false
	}
	u, measured := d.usage.Of("", "")
	return kube.NodeLoad{Used: kinds.Amount{MilliCPU: int64(u.MilliCPU), Memory: u.Memory}, Requested: o.Requested}, measured && d.usage.Current()
}

// unlike says why the usage of some namespaces is no part of their requests: the two sums are not over the same pods.
func (d *data) unlike(m measure) string {
	o := d.pic.Value
	switch without, unmeasured := int(m.of(o.Unrequested)), int(o.Requested.Pods)-d.usage.Pods; {
	case d.whole():
	case without == 1:
		return "1 pod has no request"
	case without > 1:
		return figure.Plural(without, "pod") + " have no request"
	case unmeasured > 0:
		return figure.Plural(unmeasured, "pod") + " without metrics"
	case unmeasured < 0:
		return "includes " + figure.Plural(-unmeasured, "terminated pod")
	}
	return ""
}

// quota returns the most that all pods of the namespace may request, or 0.
func (d *data) quota(m measure) (most int64) {
	if d.quotas == nil {
		return 0
	}
	for _, q := range d.quotas.All {
		if hard := m.quantity(&q.Hard); !q.Scoped && strings.TrimPrefix(string(q.Resource), "requests.") == m.name && (most == 0 || hard < most) {
			most = hard
		}
	}
	return most
}

// leastGraphed is the height of the lowest panel with a readable graph: a bar, three lines of values, and the times.
const leastGraphed = 5

// leastWithBothBars is the height from which a bar of the usage fits above the graph too.
const leastWithBothBars = 7

// usagePanel compares what is used and requested with what there is. Without a graph, it shows who requests most.
func (f *frame) usagePanel(m measure) *panel {
	if !f.has(kinds.Pods()) || f.whole() && !f.has(kinds.Nodes()) {
		return nil
	}
	all, measured := f.amounts()
	used, requested, limit := m.of(all.Used), m.of(all.Requested), chart.Mark{Name: "allocatable", Value: float64(m.of(all.Allocatable)), Hard: true}
	p := &panel{title: m.title}
	note, usedOf, users, requesters := "", m.of(all.Allocatable), "nodes", "capacity"
	if !f.whole() {
		limit, usedOf, users, requesters = chart.Mark{Name: "quota", Value: float64(f.quota(m))}, requested, "pods", "pods"
	} else if n := len(f.pic.Value.Nodes); all.Nodes < n {
		note = "on " + figure.Count(all.Nodes) + " of " + figure.Plural(n, "node")
	}
	switch {
	case !measured && m.name == cpu.name:
		note = f.unmeasured()
	case measured && f.stale(kinds.Pods(), f.now) == "":
		p.count = m.spelled(used) + " in use"
	}
	if f.w < wide && measured { // there is no room for more
		note = ""

		if n := len(f.pic.Value.Nodes); f.whole() && all.Nodes < n && m.name == cpu.name && p.count != "" {
			p.count, note = m.show(used)+" used", figure.Count(all.Nodes)+"/"+figure.Plural(n, "node")
		}
	}
	p.note = f.noted(f.stale(kinds.Pods(), f.now), note)
	p.rows = upTo(2, 1+max(4, len(m.shares(&f.pic.Value.Overview))))
	if f.hasTrend() {
		p.rows = upTo(2, f.h)
	} else if f.graphed() {
		p.rows = upTo(2, leastWithBothBars)
	}
	p.paint = func(s surface) *link {
		graphed := f.graphed() && s.H() >= leastGraphed
		bars := 1
		if measured && (s.H() >= leastWithBothBars || !graphed) {
			bars = 2
		}
		y, rest := 0, draw.Rect{X: 1, Y: bars, W: s.W() - 1, H: s.H() - bars}
		if bars == 2 {
			f.paintAmount(s, y, m, "used", used, usedOf, "requested", users)
			y++
		}
		f.paintAmount(s, y, m, "requested", requested, int64(limit.Value), "quota", requesters)
		if !graphed {
			f.paintShares(s.Sub(rest), m)
			return nil
		}
		graph := f.graphOf(m)
		graph.Name, graph.Marks = "used", []chart.Mark{limit, {Name: "requested", Value: float64(requested)}}
		graph.Draw(s.Sub(rest), f.th)
		return nil
	}
	return p
}

// paintAmount draws a line with an amount as a part of a total, if there is one. In a namespace, the total is called by its name.
func (f *frame) paintAmount(s surface, y int, m measure, name string, have, total int64, of, view string) {
	const x = len(" requested ")
	s.Text(1, y, theme.Dim, safe.String(name))
	s.spot(m.name+"/"+name, draw.Rect{Y: y, W: s.W(), H: 1}, theme.Default, opens(pane.Ref{View: view, Namespace: f.namespace}))
	g := percentGauge(have, total)
	switch why := f.unlike(m); {
	case of == "requested" && why != "":
		spans := []draw.Span{span(m.spelled(have)+"  ", theme.Default), span(why, theme.Dim)}
		if draw.SpansWidth(spans) > s.W()-x { // the title has the amount
			spans = spans[1:]
		}
		s.Spans(x, y, s.W()-x, spans)
		return
	case total <= 0:
		s.Text(x, y, theme.Default, safe.String(m.spelled(have)))
		return
	case !f.whole():
		g.Label, g.LabelW = safe.Sprintf("%s of %s", g.Label, of), min(len("100% of requested"), s.W()-x-8)
		if of == "requested" { // pods may use more than that
			g = chart.Gauge{Value: min(g.Value, g.Total), Total: g.Total, Label: g.Label, LabelW: g.LabelW}
		}
	default:
		g = f.clusterGauge(m, name == "requested", have, total, s.W()-x)
	}
	chart.Bar(s.Area, f.th, x, y, s.W()-x, g)
}

// clusterGauge says what is free beside the requests, since the rest of their bar includes nodes that take no pods.
func (f *frame) clusterGauge(m measure, isRequested bool, have, total int64, width int) chart.Gauge {
	const leastBar = 6

	nodes := &f.pic.Value.nodeMap
	g, withAmounts := percentGauge(have, total), m.gauge(have, total)
	free := safe.Sprintf(", %s free", m.show(m.of(nodes.free)))

	// On which nodes it is free matters more than the amounts, which would not add up without that.
	explained := safe.Sprintf("%s on %s", free, figure.Plural(nodes.freeOn, "node"))
	if labelWidth := g.Label.Width() + explained.Width(); nodes.freeOn < nodes.ready.Nodes && width >= labelWidth+leastBar {
		if !isRequested {
			g = withAmounts
		}
		free, g.LabelW = explained, labelWidth
	}

	if labelWidth := withAmounts.LabelW + free.Width(); width >= labelWidth+leastBar {
		g = withAmounts
		g.LabelW = labelWidth
	}

	if isRequested {
		g.Label = safe.Sprintf("%s%s", g.Label, free)
	}
	return g
}

// paintShares lists who requests most, on the scale of the total above them.
func (f *frame) paintShares(a draw.Area, m measure) {
	all, _ := f.amounts()
	base := cmp.Or(all.Allocatable, all.Requested)
	shares, nameW := m.shares(&f.pic.Value.Overview), 0
	shares = shares[:min(len(shares), max(0, a.H()))]
	for _, x := range shares {
		nameW = max(nameW, min(len(x.Of.Name), a.W()-8))
	}
	for y, x := range shares {
		a.Text(1, y, theme.Default, draw.Apart(safe.Bounded(x.Of.Name, 253), nil, nameW))
		m.paintShare(a.Sub(draw.Rect{X: nameW + 2, Y: y, W: a.W() - nameW - 2, H: 1}), f.th, x, base)
	}
}

func (m measure) paintShare(a draw.Area, th *theme.Theme, x summary.Share, all kinds.Amount) {
	const number = 5
	a.TextAligned(0, 0, number, draw.Right, theme.Default, safe.String(m.show(m.of(x.Requested))))
	if w := a.W() - number - 1; w >= 4 {
		chart.StackBar(a, th, number+1, 0, w, w, []chart.Part{{Value: float64(m.of(x.Requested)), Style: theme.BarFill}}, float64(m.of(all)))
	}
}

// podsPanel counts the pods.
func (f *frame) podsPanel() *panel {
	if !f.has(kinds.Pods()) || f.w < 70 {
		return nil
	}
	c := f.pic.Value.Pods
	classes := slices.DeleteFunc(slices.Clone(kube.ClassOrder[:]), func(class kinds.PodClass) bool { return c.ByClass[class] == 0 || class == kinds.PodRunning })
	classes = slices.Insert(classes, 0, kinds.PodRunning)
	total := figure.Count(c.Total)
	return &panel{title: "Pods", count: total, width: max(len(total)+14, f.w/5), rows: upTo(1, len(classes)+min(1, c.Failed)), paint: func(s surface) *link {
		others, y := c.Total, 0
		line := func(id string, n int, style theme.Style, where *pane.Where) {
			s.TextAligned(1, y, len(total), draw.Right, theme.Strong, safe.String(figure.Count(n)))
			s.Text(len(total)+2, y, theme.Default, safe.String(id))
			if x := len(total) + 14; s.W()-x >= 4 {
				chart.StackBar(s.Area, f.th, x, y, s.W()-x, s.W()-x, []chart.Part{{Value: float64(n), Style: style}}, float64(c.Total))
			}
			s.spot("pods/"+id, draw.Rect{Y: y, W: s.W(), H: 1}, theme.Default, opens(pane.Ref{View: "pods", Namespace: f.namespace, Where: where}))
			others, y = others-n, y+1
		}
		for i, class := range classes {
			if y == s.H()-1 && (i < len(classes)-1 || c.Failed > 0) && i > 0 {
				line("others", others, theme.BarFill, nil)
				break
			}
			line(class.String(), c.ByClass[class], kube.ClassStyle(class),
				&pane.Where{Label: class.String(), Match: list.Of(func(p *kinds.PodRow) bool { return p.ClassAt(f.env.AsOf()) == class && p.Phase != "Failed" })})
		}
		if others > 0 && y < s.H() {
			line("failed", c.Failed, theme.Bad, &pane.Where{Label: "failed", Match: list.Of(func(p *kinds.PodRow) bool { return p.Phase == "Failed" })})
		}
		room := f.pic.Value.ready
		if most := safe.Sprintf("capacity %s", podSlots.show(room.Allocatable.Pods)); f.whole() && room.Allocatable.Pods > 0 && s.H()-y >= 3 && most.Width() < s.W() {
			s.Text(1, s.H()-2, theme.Dim, most)
			chart.Bar(s.Area, f.th, 1, s.H()-1, s.W()-1, percentGauge(room.Requested.Pods, room.Allocatable.Pods))
		}
		return nil
	}}
}
