package overview

import (
	"cmp"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/diagnosis"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/metrics"
)

var workloadResources = [...]schema.GroupVersionResource{kinds.Deployments(), kinds.StatefulSets(), kinds.DaemonSets()}

// listsWorkloads reports whether the screen has a line for each workload. Without the pods, it has little else.
func (d *data) listsWorkloads() bool {
	if unavailable(d.of(kinds.Pods())) {
		return slices.ContainsFunc(workloadResources[:], d.has)
	}
	return d.has(kinds.Pods()) && (d.namespace != "" || d.of(kinds.Pods()).Partial)
}

// openWorkloads follows the workloads with the verdicts that their lists have, the worst first.
func (s *sources) openWorkloads(service *diagnosis.Service, namespace string) {
	for i, gvr := range workloadResources {
		if s.workloads[i] == nil {
			s.workloads[i] = service.Hub().Join(watchers.Join{Of: watchers.Key{GVR: gvr, Namespace: namespace}, Verdicts: service.SubscribeRows(kinds.ResourceOf(gvr), namespace)},
				feed.Query{Key: worstWorkload, Sort: "state"})
		}
	}
}

func worstWorkload(r feed.Row) feed.SortKey {
	return feed.SortKey{Number: -int64(list.Severity(views.VerdictStyle(kinds.VerdictOf(r))))}
}

// firstWorkloads returns the worst n workloads, and how many there are in all.
func (d *data) firstWorkloads(n int) (first []*kinds.WorkloadRow, all int) {
	for _, s := range d.workloads {
		if s == nil {
			continue
		}
		all += s.Len()
		for i := range min(n, s.Len()) {
			if w, ok := s.Row(i).(*kinds.WorkloadRow); ok {
				first = append(first, w)
			}
		}
	}
	slices.SortStableFunc(first, func(a, b *kinds.WorkloadRow) int {
		return cmp.Or(worstWorkload(a).Compare(worstWorkload(b)), feed.CompareDefault(a, b))
	})
	return first[:min(n, len(first))], all
}

// stateOf returns the word for the verdict on a workload, and its colour.
func stateOf(w *kinds.WorkloadRow) (string, theme.Style) {
	return kube.VerdictWord(kinds.VerdictOf(w)), views.VerdictStyle(kinds.VerdictOf(w))
}

// workloadsPanel lists the workloads of a namespace.
func (f *frame) workloadsPanel() *panel {
	first, all := f.firstWorkloads(f.h)
	if !f.listsWorkloads() || all == 0 {
		return nil
	}
	return &panel{title: "Workloads", count: figure.Count(all), note: f.noted(cmp.Or(f.stale(kinds.Pods(), f.now), f.stale(kinds.Deployments(), f.now)), ""), rows: upTo(2, all+1), paint: func(s surface) *link {
		top := 0
		if s.H() > min(all, 4) { // there is room for the titles
			top = 1
		}
		shown, nameW, stateW := first[:min(len(first), s.H()-top)], 8, 7
		var names []safe.Text
		for _, w := range shown {
			word, _ := stateOf(w)
			names = append(names, span(f.named(w.Namespace, w.Name), theme.Strong).Text)
			nameW, stateW = max(nameW, len(f.named(w.Namespace, w.Name))), max(stateW, len(word))
		}
		nameW = min(nameW, max(12, s.W()-indent-stateW-10))
		measured := f.usage.Current()
		columns := []struct {
			title string
			w     int
			align draw.Align
		}{{"NAME", nameW, draw.Left}, {"READY", 6, draw.Right}, {"STATUS", stateW, draw.Left}, {"CPU", 5, draw.Right}, {"MEM", 5, draw.Right},
			{"CPU TREND", metrics.TrendLength + 1, draw.Left}, {"KIND", 11, draw.Left}, {"IMAGES", 0, draw.Left}}
		row := func(y int, cell func(column int) draw.Span) {
			x := indent
			for i, c := range columns {
				if !measured && i >= 3 && i <= 5 {
					continue
				}
				w := cmp.Or(c.w, max(24, s.W()-x))
				if x+w > s.W() {
					return
				}
				text := cell(i)
				switch c.title {
				case "NAME":
					text.Text = draw.Apart(text.Text, slices.DeleteFunc(slices.Clone(names), func(name safe.Text) bool { return name == text.Text }), w)
				case "IMAGES":
					text.Text = shortImages(text.Text, w)
				}
				s.TextAligned(x, y, w, c.align, text.Style, text.Text.Truncate(w))
				x += w + 2
			}
		}
		if top > 0 {
			row(0, func(i int) draw.Span { return span(columns[i].title, theme.Header) })
		}
		for i, w := range shown {
			word, level := stateOf(w)
			cells := []draw.Span{span(f.named(w.Namespace, w.Name), theme.Strong), span(readyOf(int(w.Ready), int(w.Desired)), theme.Default), span(word, level),
				span("-", theme.Dim), span("-", theme.Dim), {}, span(w.Kind, theme.Dim), span(string(w.Images), theme.Dim)}
			if u, ok := f.usage.Of(w.Namespace, w.Kind+"/"+w.Name); ok {
				cells[3], cells[4] = span(cpu.show(int64(u.MilliCPU)), theme.Default), span(memory.show(u.Memory), theme.Default)
				cells[5] = kube.CPUTrend(f.th, u, 0, 0)
			}
			s.Spans(1, top+i, 1, []draw.Span{f.sign(level)})
			row(top+i, func(i int) draw.Span { return cells[i] })
			s.spot("workload/"+w.ID(), draw.Rect{Y: top + i, W: s.W(), H: 1}, theme.Default, func() tea.Cmd { // n has been at its fault
				of := kinds.ResourceOf(watchers.GVR("apps", "v1", kube.WorkloadResources[w.Kind]))
				return kube.GoDown(f.env, kube.KindOf(of.GVR), kube.ObjectOf(of, w), w)
			})
		}
		if len(shown) == all {
			return nil
		}
		return &link{"and " + figure.Count(all-len(shown)) + " more: :apps", theme.Default, opens(pane.Ref{View: "apps", Namespace: f.namespace})}
	}}
}

// shortImages drops the registries and repositories if need be. The first image is mostly the application's.
func shortImages(images safe.Text, w int) safe.Text {
	if images.Width() <= w {
		return images
	}

	all := kube.BareImages(images.String())
	first := draw.Apart(safe.Unmasked(all[0]), nil, w)
	if first.Width() < len(all[0]) {
		return first
	}
	return safe.Unmasked(strings.Join(all, ","))
}

// quotaPanel shows how much of its quotas a namespace has used up.
func (f *frame) quotaPanel() *panel {
	if f.quotas == nil || len(f.quotas.All) == 0 || f.scope() == "" {
		return nil
	}
	all, to := f.quotas.All, opens(pane.Ref{View: "resourcequotas", Namespace: f.scope()})
	p := &panel{title: "Quota", width: min(66, f.w*2/5), rows: upTo(1, len(all)), paint: func(s surface) *link {
		shown, nameW, labelW := all[:min(len(all), s.H())], 0, 0
		labels := make([]safe.Text, len(shown))
		for i, q := range shown {
			labels[i] = safe.String(q.Used.String() + "/" + q.Hard.String())
			nameW, labelW = max(nameW, len(q.Resource)), max(labelW, labels[i].Width())
		}
		nameW = min(nameW, max(8, s.W()-labelW-4))
		for y, q := range shown {
			s.Text(1, y, theme.Default, draw.Apart(safe.Bounded(string(q.Resource), 253), nil, nameW))
			chart.Bar(s.Area, f.th, nameW+2, y, s.W()-nameW-2, chart.Gauge{Value: q.Part(), Total: 1, WarnAt: 0.8, BadAt: 1, Label: labels[y], LabelW: labelW})
			s.spot("quota/"+q.Name+"/"+string(q.Resource), draw.Rect{Y: y, W: s.W(), H: 1}, theme.Default, to)
		}
		if len(shown) == len(all) {
			return nil
		}
		return &link{"and " + figure.Count(len(all)-len(shown)) + " more", theme.Default, to}
	}}
	if !f.quotas.Old.IsZero() {
		p.note = f.noted(aged(feed.State{Phase: feed.Stale, Since: f.quotas.Old}, f.now), "")
	}
	return p
}

// namespacesPanel lists the namespaces that request most. Without graphs, they are in their place.
func (f *frame) namespacesPanel() *panel {
	o := f.pic.Value
	if !f.whole() || !f.graphed() || !f.has(kinds.Pods()) || len(o.ByCPU) == 0 {
		return nil
	}
	return &panel{title: "Namespaces", note: f.noted(f.stale(kinds.Pods(), f.now), "pod requests"), rows: upTo(3, len(o.ByCPU)+1), paint: func(s surface) *link {
		shown, nameW := o.ByCPU[:max(0, min(len(o.ByCPU), s.H()-1))], 12
		for _, x := range shown {
			nameW = max(nameW, len(x.Of.Name))
		}
		nameW = min(nameW, max(12, s.W()-24))
		x := nameW + 10
		w := (s.W() - x) / 2
		s.Text(1, 0, theme.Header, safe.Lit("NAME"))
		s.TextAligned(nameW+2, 0, 6, draw.Right, theme.Header, safe.Lit("PODS"))
		for i, m := range []measure{cpu, memory} {
			s.Text(x+i*w+2, 0, theme.Header, safe.String(strings.ToUpper(m.short)+"/R"))
			for y, share := range shown {
				m.paintShare(s.Sub(draw.Rect{X: x + i*w, Y: y + 1, W: w - 2 + 2*i, H: 1}), f.th, share, o.Requested)
			}
		}
		for y, share := range shown {
			s.Text(1, y+1, theme.Strong, draw.Apart(safe.Bounded(share.Of.Name, 253), nil, nameW))
			s.TextAligned(nameW+2, y+1, 6, draw.Right, theme.Default, safe.String(podSlots.show(share.Requested.Pods)))
			s.spot("namespace/"+share.Of.Name, draw.Rect{Y: y + 1, W: s.W(), H: 1}, theme.Default, opens(pane.Ref{View: "pods", Namespace: share.Of.Name}))
		}
		if len(shown) == o.Shares {
			return nil
		}
		return &link{"and " + figure.Count(o.Shares-len(shown)) + " more: :ns", theme.Default, opens(pane.Ref{View: "namespaces"})}
	}}
}
