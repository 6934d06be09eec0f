package chart

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
)

// Graph is a measure over time, drawn as a line, with the newest value on the right:
//
//	CPU 310m
//	500m│╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌ limit
//	250m│╌╌╌╌⡠⠤⠒⠒╌╌╌╌╌╌⠤⠤⠒⠒⠊⠉⠉⠉ request
//	   0│  ⠒⠊
//	     5m ago             now
//
// The scale begins at 0 and includes all values and marks. A column shows the highest value of its time. It is empty only
// if nothing was measured then: 0 is drawn as the lowest dot.
type Graph struct {
	Title  []draw.Span          // the first line: what is measured, and its newest value. Without it, there is no such line
	Name   string               // of the line, shown if it ends in a mark's row: "used"
	Values []float64            // oldest first; the last one ends now. NaN: nothing was measured
	Step   time.Duration        // how long each value lasts
	Span   time.Duration        // how far the graph looks back; 0: a round time that holds all values
	Marks  []Mark               // of those that fall on the same line, the first is drawn
	Format func(float64) string // writes a value for the scale
	Style  theme.Style          // of the line if no mark is hard; the zero value means that of bars
	Events []Event
	End    string // the time of the last value, if that is not now
	Note   string // why values are missing; untrusted

	// The least widths of the scale and of the marks' names, so that graphs below each other are aligned; see [Align].
	scaleW, namesW int
}

// Mark is a horizontal line in a graph, such as a limit. A mark whose value is not positive is left out.
type Mark struct {
	Name  string // fathom's own word: "request", "limit", "allocatable"
	Value float64
	Hard  bool // nothing can be used beyond it, so the line is coloured by its share of it
}

// Align gives graphs the same span and the same margins, so that a column is the same time in all that are equally wide.
func Align(graphs []Graph) {
	var span time.Duration
	scaleW, namesW := 0, 0
	for i := range graphs {
		s, n := graphs[i].margins()
		span, scaleW, namesW = max(span, graphs[i].span()), max(scaleW, s), max(namesW, n)
	}
	for i := range graphs {
		graphs[i].Span, graphs[i].scaleW, graphs[i].namesW = span, scaleW, namesW
	}
}

// Grid draws graphs of equal size into all of a, row by row. Where they are high enough, a blank line is between the rows.
func Grid(a draw.Area, th *theme.Theme, graphs []Graph, columns int) {
	const gap, airy = 3, 8
	if len(graphs) == 0 {
		return
	}
	rows, blank := (len(graphs)+columns-1)/columns, 0
	if a.H()/rows >= airy {
		blank = 1
	}
	w, h := (a.W()+gap)/columns, (a.H()+blank)/rows
	for i, g := range graphs {
		g.Draw(a.Sub(draw.Rect{X: i % columns * w, Y: i / columns * h, W: w - gap, H: h - blank}), th)
	}
}

// Draw draws the graph into all of a. Five lines are enough for everything. With fewer than four, the times are left out,
// and in fewer than about 40 columns the names of the marks. It takes time in proportion to the cells and the values.
func (g Graph) Draw(a draw.Area, th *theme.Theme) {
	top, h := 0, a.H()
	if len(g.Title) > 0 {
		end := a.Spans(0, 0, a.W(), g.Title)
		if h == 1 && g.Flat() {
			a.Text(end+1, 0, theme.Dim, g.flatRemark())
		}
		top, h = 1, h-1
	}
	times := h >= 3
	if times {
		h--
	}
	scaleW, namesW := g.margins()
	if a.W()-scaleW-namesW < leastPlot {
		namesW = 0
	}
	x, w := scaleW+1, a.W()-scaleW-1-namesW
	if h <= 0 || w < least {
		return
	}
	high, marks := g.high(), g.marks()
	scale := make([]string, h) // from the bottom
	scale[0] = "0"
	if high > 0 {
		scale[h-1] = g.Format(high)
	}
	ax := axis{high: high, marks: make([]float64, h)}
	for _, m := range marks {
		row := dotHeight(m.Value, high, h) / dotsHigh
		if ax.marks[row] == 0 && row == h-1 && m.Value < high*nearTop {
			if row--; row == 0 { // the scale keeps its top and its 0; the value beside the line says where it really is
				continue
			}
		}
		if row < 0 || ax.marks[row] > 0 {
			continue
		}
		ax.marks[row], scale[row] = m.Value, g.Format(m.Value)
		y := top + h - 1 - row
		for i := range w {
			a.Glyph(x+i, y, theme.Dim, th.Fold('╌'))
		}
		if namesW > 0 {
			a.Text(x+w+1, y, theme.Dim, safe.String(m.Name))
		}
	}
	for row, s := range scale {
		a.TextAligned(0, top+h-1-row, scaleW, draw.Right, theme.Dim, safe.String(s))
		a.Glyph(scaleW, top+h-1-row, theme.Border, th.Glyphs().Vertical)
	}
	g.drawPlot(a.Sub(draw.Rect{X: x, Y: top, W: w, H: h}), th, ax)
	if namesW > 0 {
		g.labelLine(a.Sub(draw.Rect{X: x + w + 1, Y: top, W: namesW - 1, H: a.H() - top}), ax)
	}
	start, end := safe.String(SpanText(g.span())+" ago"), safe.Lit("now")
	if g.End != "" {
		start, end = safe.String("-"+SpanText(g.span())), safe.String(g.End)
	}
	if times && w > start.Width()+end.Width() {
		a.Text(x, top+h, theme.Dim, start)
		a.Text(x+w-end.Width(), top+h, theme.Dim, end)
	}
}

const (
	leastPlot = 24   // columns for the values, below which the names of the marks give way
	nearTop   = 0.98 // part of the highest value from which on a mark may stand for the top of the scale
)

// known reports whether v can be drawn.
func known(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }

// high returns the top of the scale.
func (g Graph) high() float64 {
	high := 0.0
	for _, v := range g.visible() {
		if known(v) {
			high = max(high, v)
		}
	}
	for _, m := range g.marks() {
		high = max(high, m.Value)
	}
	return high
}

// marks returns those that are drawn. Equal ones become one, with both names.
func (g Graph) marks() []Mark {
	var out []Mark
	for _, m := range g.Marks {
		if i := slices.IndexFunc(out, func(o Mark) bool { return o.Value == m.Value }); i >= 0 {
			out[i].Name += "=" + m.Name
		} else if known(m.Value) && m.Value > 0 {
			out = append(out, m)
		}
	}
	return out
}

// margins returns the widths of the scale, and of the marks' names with the blank before them.
func (g Graph) margins() (scaleW, namesW int) {
	const usual = 5 // so that the graph does not move whenever the scale gains a digit
	scaleW, namesW = max(g.scaleW, usual, safe.String(g.Format(g.high())).Width()), g.namesW
	for _, m := range g.marks() {
		scaleW, namesW = max(scaleW, safe.String(g.Format(m.Value)).Width()), max(namesW, 1+len(m.Name))
	}
	return scaleW, namesW
}

// visible returns the values within the span.
func (g Graph) visible() []float64 {
	if g.Step <= 0 {
		return nil
	}
	return g.Values[max(0, len(g.Values)-int((g.span()+g.Step-1)/g.Step)):]
}

// columns returns the highest value in the time of each of w columns, or NaN.
func (g Graph) columns(w int) []float64 {
	out := slices.Repeat([]float64{math.NaN()}, w)
	values, each := g.visible(), float64(w)*float64(g.Step)/float64(g.span())
	for back := range values {
		v := values[len(values)-1-back]
		if !known(v) {
			continue
		}
		from := min(w-1, int(math.Round(float64(back)*each)))
		for c := from; c < min(w, max(from+1, int(math.Round(float64(back+1)*each)))); c++ {
			if at := &out[w-1-c]; !(*at >= v) {
				*at = max(0, v)
			}
		}
	}
	return out
}

const day = 24 * time.Hour

var roundSpans = []time.Duration{2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 20 * time.Minute, 30 * time.Minute,
	time.Hour, 2 * time.Hour, 4 * time.Hour, 8 * time.Hour, 12 * time.Hour}

func (g Graph) span() time.Duration {
	if g.Span > 0 {
		return g.Span
	}
	all := time.Duration(len(g.Values)) * g.Step
	if i, _ := slices.BinarySearch(roundSpans, all); i < len(roundSpans) {
		return roundSpans[i]
	}
	return (all + day - 1).Truncate(day)
}

// SpanText writes a duration without its empty units: 2m, 1h, 1m30s.
func SpanText(d time.Duration) string {
	if d > 2*day && d%day == 0 {
		return strconv.Itoa(int(d/day)) + "d"
	}
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(d.Round(time.Second).String())
}
