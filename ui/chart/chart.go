// Package chart draws small charts: bars, stacked bars, sparklines, graphs and grids of cells. Its functions depend only on
// their arguments. Charts always have the numbers next to them as text, because a bar cannot be read aloud or copied,
// and cannot be distinguished without colours.
package chart

import (
	"math"
	"strconv"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
)

// Level says how a value compares with its thresholds.
type Level uint8

// The levels.
const (
	Normal Level = iota
	Warn         // at or above WarnAt
	Bad          // at or above BadAt, or above the total
)

// Gauge is a value as part of a total.
type Gauge struct {
	Value, Total float64
	WarnAt       float64   // fraction of Total from which on it is a warning; 0 for never
	BadAt        float64   // fraction of Total from which on it is bad; 0 for only if Value exceeds Total
	Label        safe.Text // the numbers as text: "3.2/8 cores"; if empty, the percentage
	LabelW       int       // minimum width of the label, so that bars below each other have the same length
}

// Level compares the value with the thresholds. If the total is not positive, the level is that of a normal value.
func (g Gauge) Level() Level {
	part, ok := g.part()
	switch {
	case !ok:
		return Normal
	case part > 1, g.BadAt > 0 && part >= g.BadAt:
		return Bad
	case g.WarnAt > 0 && part >= g.WarnAt:
		return Warn
	}
	return Normal
}

// part returns the value as a fraction of the total. ok is false if that is not defined.
func (g Gauge) part() (float64, bool) {
	p := g.Value / g.Total
	if !(g.Total > 0) || math.IsNaN(p) || math.IsInf(p, 0) {
		return 0, false
	}
	return max(0, p), true
}

// text returns the text next to the bar.
func (g Gauge) text() safe.Text {
	if !g.Label.IsEmpty() {
		return g.Label
	}
	p, ok := g.part()
	if !ok {
		return safe.Lit("?")
	}
	return safe.String(percent(p))
}

// percent rounds so that nothing is hidden: a value that is not zero is never shown as 0%, and one that is not complete
// never as 100%.
func percent(p float64) string {
	n := math.Round(p * 100)
	switch {
	case n == 0 && p > 0:
		n = 1
	case n == 100 && p < 1:
		n = 99
	case n == 100 && p > 1:
		n = 101
	}
	return strconv.FormatFloat(min(n, 9999), 'f', 0, 64) + "%"
}

// least is the minimum width of a bar. With less room, only the text is drawn.
const least = 4

// Bar draws g in w cells starting at column x: the bar, a sign if a threshold is reached (its place is always
// reserved), and the numbers. Partial cells are drawn in eighths if the theme supports them. In ASCII, the bar is
// enclosed in brackets.
func Bar(a draw.Area, th *theme.Theme, x, y, w int, g Gauge) {
	w = min(w, a.W()-x)
	label := g.text()
	style, glyph := theme.BarFill, rune(0)
	switch g.Level() {
	case Warn:
		style, glyph = theme.Warn, th.Glyphs().Warn
	case Bad:
		style, glyph = theme.Bad, th.Glyphs().Bad
	}
	const sign = 2
	room := w - max(label.Width(), g.LabelW) - sign - 1
	if room >= least {
		p, _ := g.part()
		fill(a, th, x, y, room, p, style)
		x += room + 1
		w -= room + 1
	}
	if room >= least || glyph != 0 && w > sign {
		if glyph != 0 {
			a.Glyph(x, y, style, glyph)
		}
		x += sign
		w -= sign
	}
	if style == theme.BarFill {
		style = theme.Default
	}
	a.TextAligned(x, y, w, draw.Left, style, label)
}

// fill draws a bar that fills the fraction p of w cells.
func fill(a draw.Area, th *theme.Theme, x, y, w int, p float64, style theme.Style) {
	g := th.Glyphs()
	if th.ASCII() {
		a.Glyph(x, y, theme.Border, '[')
		a.Glyph(x+w-1, y, theme.Border, ']')
		x, w = x+1, w-2
	}
	for i, r := range []rune(Filled(th, p, w)) {
		if r == g.BarEmpty {
			style = theme.BarEmpty
		}
		a.Glyph(x+i, y, style, r)
	}
}

// Filled returns a bar that fills the fraction p of w cells as text, for the cell of a table.
func Filled(th *theme.Theme, p float64, w int) string {
	g := th.Glyphs()
	steps := len(g.Bar)
	n := int(math.Round(min(p, 1) * float64(w*steps)))
	switch {
	case n == 0 && p > 0:
		n = 1
	case n == w*steps && p < 1:
		n--
	}
	out := make([]rune, w)
	for i := range out {
		if out[i] = g.BarEmpty; n > i*steps {
			out[i] = g.Bar[min(n-i*steps, steps)-1]
		}
	}
	return string(out)
}

// Part is a part of a stacked bar; see [StackBar].
type Part struct {
	Value float64
	Label safe.Text // what it is, with its number: "12 running"
	Style theme.Style
	Glyph rune // character for its cells, so that parts can be distinguished without colours; 0 for the theme's full bar
}

// StackBar draws the parts of a total side by side in barW cells, followed by their labels, each with the part's glyph
// in front of it, all within w cells starting at column x. If there are enough cells, each part that is not 0 gets at
// least one. If total is less than the sum of the parts, the sum is used instead. It returns the column after the last
// label.
func StackBar(a draw.Area, th *theme.Theme, x, y, w, barW int, parts []Part, total float64) (next int) {
	w = min(w, a.W()-x)
	barW = min(barW, w)
	if w <= 0 || y < 0 || y >= a.H() {
		return x
	}
	full := th.Glyphs().Bar[len(th.Glyphs().Bar)-1]
	glyph := func(p Part) rune {
		if p.Glyph == 0 {
			return full
		}
		return p.Glyph
	}
	if barW > 0 {
		at := x
		for i, n := range share(parts, total, barW) {
			for range n {
				if i < len(parts) {
					a.Glyph(at, y, parts[i].Style, glyph(parts[i]))
				} else {
					a.Glyph(at, y, theme.BarEmpty, th.Glyphs().BarEmpty)
				}
				at++
			}
		}
	}
	at, end := x+barW, x+w
	for _, p := range parts {
		if p.Label.IsEmpty() || at+3 >= end {
			continue
		}
		if at > x {
			at++
		}
		a.Glyph(at, y, p.Style, glyph(p))
		at = a.Spans(at+2, y, end-at-2, []draw.Span{{Text: p.Label, Style: p.Style}})
	}
	return at
}

// share distributes w cells among the parts with the largest remainder method, giving at least one to each part that is
// not 0. The last element is what remains of the total.
func share(parts []Part, total float64, w int) []int {
	out := make([]int, len(parts)+1)
	values := make([]float64, len(parts)+1)
	sum := 0.0
	for i, p := range parts {
		if p.Value > 0 && !math.IsInf(p.Value, 0) {
			values[i] = p.Value
			sum += p.Value
		}
	}
	if total > sum && !math.IsInf(total, 0) {
		values[len(parts)] = total - sum
		sum = total
	}
	if !(sum > 0) || math.IsInf(sum, 0) {
		out[len(parts)] = w
		return out
	}
	left := w
	for i, v := range values {
		out[i] = int(v / sum * float64(w))
		left -= out[i]
	}
	for ; left > 0; left-- {
		best, most := 0, math.Inf(-1)
		for i, v := range values {
			if r := v/sum*float64(w) - float64(out[i]); r > most {
				best, most = i, r
			}
		}
		out[best]++
	}
	for i, v := range values[:len(parts)] {
		if v == 0 || out[i] > 0 {
			continue
		}
		rich := 0
		for j := range out {
			if out[j] > out[rich] {
				rich = j
			}
		}
		if out[rich] > 1 || rich == len(parts) && out[rich] > 0 {
			out[rich]--
			out[i]++
		}
	}
	return out
}

// Spark returns a sparkline of the last values, one per cell and at most w. The scale ranges from the smallest to the
// largest visible value. If all are equal, the line is flat, and differences that are small compared to the values stay
// small. NaN means that there is no measurement, and is drawn as a blank. Negative values count as 0.
func Spark(th *theme.Theme, values []float64, w int) safe.Text {
	if w <= 0 {
		return safe.Text{}
	}
	values = values[max(0, len(values)-w):]
	low, high := math.Inf(1), 0.0
	for _, v := range values {
		if !math.IsInf(v, 0) && !math.IsNaN(v) {
			low, high = min(low, max(v, 0)), max(high, v)
		}
	}
	span := max(high-low, high/2)
	steps := th.Glyphs().Spark
	out := make([]rune, len(values))
	for i, v := range values {
		switch {
		case math.IsNaN(v):
			out[i] = ' '
		case math.IsInf(v, 1):
			out[i] = steps[len(steps)-1]
		case high == 0 || v <= low:
			out[i] = steps[0]
		default:
			out[i] = steps[min(len(steps)-1, int((v-low)/span*float64(len(steps))))]
		}
	}
	return safe.String(string(out))
}
