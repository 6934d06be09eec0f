package placement

import (
	"cmp"

	"fathom/analysis/diagnosis"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Widths of what is drawn after a node's pods.
const (
	gaugeWidth   = 22
	percentWidth = 5
	barsFrom     = 100 // the width of a node from which one line has bars
)

// words describes the problems of a node, or else its taints.
func (p *placement) words(n *placedNode) (text string, isProblem bool) {
	switch problems := nodeWords(n.NodePods); {
	case n.Missing && p.lacksNodes():
		return coverage.ErrNotCollected.Error(), false
	case n.Missing && p.part(watchers.Key{GVR: kinds.Nodes()}).Phase != feed.Live:
		return "unknown", false
	case problems != "":
		return problems, true
	case len(n.Node.Taints) > 0:
		return figure.Plural(len(n.Node.Taints), "taint"), false
	default:
		return "Ready", false
	}
}

func (p *placement) nodeSign(n *placedNode) (rune, theme.Style) {
	if n.Missing {
		return p.env.Theme.Glyphs().Unknown, theme.Dim
	}

	style := views.VerdictStyle(diagnosis.OfNode(n.Node, p.env.AsOf()))
	if style == theme.Dim { // cordoned
		return p.env.Theme.Glyphs().Gone, style
	}

	return p.env.Theme.StateGlyph(style), style
}

// drawNode draws a node's name and state, its pods, and its load.
func (p *placement) drawNode(a draw.Area, n *placedNode) {
	glyph, style := p.nodeSign(n)
	a.Glyph(1, 0, style, glyph)

	nameStyle := theme.Strong
	if n.match.found() {
		nameStyle = theme.Match
	}

	names := min(p.pic.names, a.W()/3)
	a.Text(nodeGutter, 0, nameStyle, draw.Apart(safe.Bounded(p.pic.shortName(n), 253), nil, names))
	x := nodeGutter + names + 1

	if p.lay.form == asLines {
		words, isProblem := p.words(n)
		if !isProblem {
			style = theme.Dim
		}

		a.TextAligned(x, 0, p.pic.words, draw.Left, style, safe.String(words))
		x += p.pic.words + 1
	}

	load := p.drawLoad(a, n)
	p.drawPods(a.Sub(draw.Rect{X: x, W: a.W() - x - load, H: a.H()}), n)
}

// drawLoad draws a node's gauges at its right edge, and returns their width.
func (p *placement) drawLoad(a draw.Area, n *placedNode) (width int) {
	var gauges []resourceGauge
	if n.hasLoad {
		all := p.gauges(n.load, n.Node.Allocatable)
		gauges = all[:min(len(all), max(2, p.lay.nodeH))]
	}

	switch {
	case p.lay.nodeH > 1:
		width = max(gaugeWidth+2, a.W()/4)
		for y, g := range gauges {
			p.drawGauge(a, a.W()-width+1, y, width-2, g)
		}
	case a.W() >= barsFrom:
		width = 2 * (gaugeWidth + 1)
		for i, g := range gauges {
			p.drawGauge(a, a.W()-width+1+i*gaugeWidth, 0, gaugeWidth, g)
		}
	default:
		width = 2 * percentWidth
		for i, g := range gauges {
			a.TextAligned(a.W()-width+i*percentWidth, 0, percentWidth, draw.Right, cmp.Or(g.style(), theme.Dim), p.percent(g))
		}
	}

	return width
}

// drawGauge draws no bar for a lower bound, because the rest of it would look like free capacity.
func (p *placement) drawGauge(a draw.Area, x, y, width int, g resourceGauge) {
	const name = len("pods ")

	a.Text(x, y, theme.Dim, safe.String(g.name))
	if p.isLowerBound() {
		a.TextAligned(x+name, y, width-name, draw.Left, theme.Default, g.gauge.Label)
		return
	}

	g.gauge.LabelW = len("<0.1/61Gi ")
	chart.Bar(a, p.env.Theme, x+name, y, width-name, g.gauge)
}

// nodeCell returns a node as one character: its problem, a match, or the higher of its CPU and memory load.
func (p *placement) nodeCell(n *placedNode) (rune, theme.Style) {
	glyphs, total := p.env.Theme.Glyphs(), n.Node.Allocatable

	switch healthy := n.Node.Ready && !n.Node.Cordoned && len(n.Node.Conditions) == 0; {
	case !healthy:
		return p.nodeSign(n)
	case n.match.found():
		return glyphs.Mark, theme.Match
	case !n.hasLoad || p.isLowerBound() || total.MilliCPU <= 0 || total.Memory <= 0:
		return glyphs.CellEmpty, theme.Dim
	}

	share := max(0, float64(n.load.MilliCPU)/float64(total.MilliCPU), float64(n.load.Memory)/float64(total.Memory))
	return glyphs.Spark[int(min(1, share)*float64(len(glyphs.Spark)-1))], chart.LoadStyle(share)
}

func (p *placement) drawGroup(a draw.Area, y int, z *placedZone) {
	label := cmp.Or(p.pic.query.groupBy, "zone")
	name := cmp.Or(z.name, "no "+label)
	switch {
	case z.unreadNodes == z.to-z.from:
		name = label + " unknown"
	case z.unreadNodes > 0:
		name = label + " unset or unknown"
	}

	x := a.Text(1, y, theme.Title, safe.Bounded(name, 40))
	x = a.Text(x+1, y, theme.Dim, safe.String(figure.Plural(z.to-z.from, "node")))

	for _, g := range p.gauges(z.load, z.allocatable) {
		spans := []draw.Span{{Text: safe.Sprintf("  %s ", g.name), Style: theme.Dim}, {Text: g.gauge.Label, Style: g.style()}}
		if g.gauge.Total > 0 && x+draw.SpansWidth(spans) < a.W() {
			x = a.Spans(x, y, a.W(), spans)
		}
	}

	a.Line(x+1, a.W(), y, p.env.Theme)
}

// topWorkloads limits how many workloads of a node are named in its details.
const topWorkloads = 4

func describeWorkloads(groups []podGroup) string {
	names := make([]string, len(groups))
	for i, g := range groups[:min(len(groups), topWorkloads+1)] {
		names[i] = g.pods[0].Namespace + "/" + g.shortName()
	}

	return figure.Some(names, topWorkloads)
}
