// Package detail draws what a list says besides its rows: labelled [Facts], a headline of [Clauses], and a [Text] about the
// selected row that is read in the background.
package detail

import (
	"fmt"

	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
	"fathom/views/document"
)

// fact is a line with a name and a text.
type fact struct {
	name  string // empty if the line continues the previous one
	spans []draw.Span
	gauge *chart.Gauge // instead of spans
}

// Facts are lines for an area of a given width, in which long texts are wrapped.
type Facts struct {
	Lines []fact
	Width int
	Label int // width of the names
}

// margin aligns the names with those of the rows above.
const margin = 2

// Room returns the width next to the names.
func (f *Facts) Room() int { return max(1, f.Width-margin-f.Label) }

// Text adds untrusted texts, each on its own line. It skips empty ones.
func (f *Facts) Text(name string, style theme.Style, texts ...string) {
	for _, t := range texts {
		if t == "" {
			continue
		}
		for _, l := range draw.Wrap(t, f.Room()) {
			f.Spans(name, draw.Span{Text: l, Style: style})
			name = ""
		}
	}
}

// Spans adds a single line, which is cut if it is too long.
func (f *Facts) Spans(name string, s ...draw.Span) {
	f.Lines = append(f.Lines, fact{name: name, spans: s})
}

// Gauge adds a bar.
func (f *Facts) Gauge(name string, g chart.Gauge) {
	f.Lines = append(f.Lines, fact{name: name, gauge: &g})
}

// Draw draws the lines, beginning with number from.
func (f *Facts) Draw(a draw.Area, th *theme.Theme, from int) {
	from = f.Clamp(from, a.H())
	a = a.Sub(draw.Rect{X: margin, W: a.W() - margin, H: a.H()})
	for y := 0; y < a.H() && from+y < len(f.Lines); y++ {
		l := &f.Lines[from+y]
		if l.name != "" {
			a.Sub(draw.Rect{Y: y, W: max(0, f.Label-1), H: 1}).Text(0, 0, theme.Key, safe.String(l.name))
		}
		if l.gauge != nil {
			chart.Bar(a, th, f.Label, y, f.Room(), *l.gauge)
			continue
		}
		a.Spans(f.Label, y, f.Room(), l.spans)
	}
}

// Clamp limits the scroll position, so that the last line stays at the bottom of h rows.
func (f *Facts) Clamp(from, h int) int { return max(0, min(from, len(f.Lines)-h)) }

// Span returns untrusted text with a style.
func Span(style theme.Style, format string, args ...any) draw.Span {
	return draw.Span{Text: safe.Bounded(fmt.Sprintf(format, args...), document.MaxLineCells), Style: style}
}

// Clauses are parts of a line, with the same separator between them.
type Clauses struct {
	Between string
	Spans   []draw.Span
}

// Headline returns clauses for the lines above the rows.
func Headline(th *theme.Theme) Clauses {
	return Clauses{Between: " " + string(th.Glyphs().Separator) + " "}
}

// Say adds untrusted text.
func (c *Clauses) Say(style theme.Style, format string, args ...any) {
	if len(c.Spans) > 0 {
		c.Spans = append(c.Spans, Span(theme.Dim, "%s", c.Between))
	}
	c.Spans = append(c.Spans, Span(style, format, args...))
}

// ScrollBy scrolls the zoomed part. Drawing it limits the position.
func ScrollBy(from *int, in keymap.Intent) bool {
	const page = 8
	switch in {
	case keymap.PageDown:
		*from += page
	case keymap.PageUp:
		*from = max(0, *from-page)
	case keymap.Top:
		*from = 0
	case keymap.Bottom:
		*from = 1 << 20
	default:
		return false
	}
	return true
}
