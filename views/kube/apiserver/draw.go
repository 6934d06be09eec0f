package apiserver

import (
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
	"fathom/views/list"
)

// The sizes from which the parts around the rows are drawn.
const (
	leastForHeadline = 7
	leastForGraphs   = 18
	graphWidth       = 36
)

// drawAbove returns its height. For the metrics, that depends only on the pane's size, so that the rows stay in place.
func (p *sectionPane) drawAbove(a draw.Area) int {
	if a.H() < leastForHeadline {
		return 0
	}

	inner := a.Sub(draw.Rect{X: 2, W: a.W() - 3, H: a.H()})
	y := 2
	if a.W() < 100 {
		y = 3
	}

	if p.Opened.Mode == clients {
		y = list.Sentence(inner, list.Sentence(inner, 0, 2, p.shown.style, p.shown.headline), a.H()/5, theme.Dim, p.shown.facts)
		p.drawSections(a, y)
		return y + 1
	}

	used := list.Sentence(inner, 0, y-1, p.shown.style, p.shown.headline)
	list.Sentence(inner, used, y-used, theme.Dim, p.shown.facts)
	p.drawSections(a, y)

	return y + 1
}

// Draw implements pane.Pane. The graphs are below the rows, which therefore stay in place when a flat graph starts to move.
func (p *sectionPane) Draw(a draw.Area, focused bool) {
	width := max(0, a.W()-3)
	graphs := p.shown.graphs[:min(len(p.shown.graphs), width/graphWidth)]
	if a.H() < leastForGraphs || len(graphs) == 0 {
		p.Pane.Draw(a, focused)
		return
	}

	height := min(max(5, a.H()/4), 12)
	if _, plotted := chart.SplitFlat(graphs); len(plotted) == 0 {
		height = 1
	}

	top := a.H() - height
	p.Pane.Draw(a.Sub(draw.Rect{W: a.W(), H: top}), focused)
	chart.Grid(a.Sub(draw.Rect{X: 2, Y: top, W: width, H: height}), p.Env.Theme, graphs, len(graphs))
}

func (p *sectionPane) drawSections(a draw.Area, y int) {
	a.Line(0, a.W(), y, p.Env.Theme)

	x := 1
	for _, section := range sections {
		text, style := " "+section+" ", theme.Dim
		if section == string(p.shown.bottleneck.Table) {
			style = theme.Warn
		}
		if section == p.Opened.Mode {
			text, style = "["+section+"]", theme.Title
		}

		x = a.Text(x, y, style, safe.String(text))
	}
}
