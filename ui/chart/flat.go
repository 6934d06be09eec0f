package chart

import (
	"math"
	"slices"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
)

// flatShare is the part of the scale by which values can differ and still fall on about one row of dots.
const flatShare = 0.02

// Flat reports whether a plot would say no more than the newest value: it is empty, or one unbroken level line
// without events.
func (g Graph) Flat() bool {
	if len(g.Events) > 0 {
		return false
	}

	values := g.visible()
	first := slices.IndexFunc(values, known)
	if first < 0 {
		return true
	}

	low, high := math.Inf(1), math.Inf(-1)
	for _, v := range values[first:] {
		if !known(v) { // a gap shows when measuring failed
			return false
		}
		low, high = min(low, v), max(high, v)
	}

	return high-low <= flatShare*g.high()
}

// SplitFlat separates the graphs for which one line is enough from those that need a plot.
func SplitFlat(graphs []Graph) (flat, plotted []Graph) {
	for _, g := range graphs {
		if g.Flat() {
			flat = append(flat, g)
		} else {
			plotted = append(plotted, g)
		}
	}

	return flat, plotted
}

// Stack draws graphs below each other into all of a. Flat ones take one line each, below the others, if any graph can
// use their room.
func Stack(a draw.Area, th *theme.Theme, graphs []Graph) {
	flat, plotted := SplitFlat(graphs)
	if len(plotted) == 0 {
		flat, plotted = nil, graphs
	}

	y := max(0, a.H()-len(flat))
	Grid(a.Sub(draw.Rect{W: a.W(), H: y}), th, plotted, 1)
	Grid(a.Sub(draw.Rect{Y: y, W: a.W(), H: len(flat)}), th, flat, 1)
}

// flatRemark follows the title in place of the plot.
func (g Graph) flatRemark() safe.Text {
	switch {
	case g.Note != "":
		return safe.String(g.Note)
	case slices.ContainsFunc(g.visible(), known):
		return safe.Lit("(flat)")
	default:
		return safe.Text{}
	}
}
