package overview

import (
	"slices"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
)

// overviewPainter draws one frame.
type overviewPainter struct {
	th      *theme.Theme
	focused bool
	cursor  string
}

func (p overviewPainter) draw(a draw.Area, lay *overviewLayout) {
	a.Spans(1, 0, a.W()-2, lay.verdict)
	y := a.H() - lay.h
	for i := range lay.cols {
		c := &lay.cols[i]
		p.column(a.Sub(draw.Rect{X: c.x, Y: y, W: c.w, H: lay.h}), c)
	}
}

// column draws a column. Its last cell is a margin, in which only signs and the colour of the cursor's row are.
func (p overviewPainter) column(whole draw.Area, c *overviewColumn) {
	a := whole.Sub(draw.Rect{W: whole.W() - 1, H: whole.H()})
	g := p.th.Glyphs()
	end := min(len(c.rows), c.top+a.H())
	names, labels := overviewName, 0
	if c.headings() {
		names = 0
	}
	nameOf := map[*overviewSection]int{}
	for _, r := range c.rows {
		if r.line == nil || r.list {
			continue
		}
		nameOf[r.sec] = max(nameOf[r.sec], names, min(safe.Bounded(r.line.name, 40).Width(), overviewName))
		if r.line.gauge != nil {
			labels = max(labels, r.line.gauge.Label.Width())
		}
	}
	for i := c.top; i < end; i++ {
		r, y := c.rows[i], i-c.top
		switch {
		case r.heading:
			x := a.Text(1, y, theme.Title, safe.String(r.sec.title)) + 1
			a.Line(x, a.W(), y, p.th)
			continue
		case r.more > 0:
			a.Text(overviewGutter+2, y, theme.Dim, safe.Sprintf("and %d more", r.more))
		case r.picture != nil:
			x := overviewGutter + nameOf[r.sec] + 1
			p.strip(a, x, y, r.picture)
			continue
		case r.line == nil:
			a.Text(overviewGutter+2, y, theme.Dim, r.text)
			continue
		case r.list:
			p.listLine(a, y, r)
		default:
			p.headLine(a, y, r, nameOf[r.sec], labels)
		}
		if r.id() == p.cursor {
			whole.Cursor(y, p.focused, p.th)
		}
	}
	if c.top > 0 {
		whole.Glyph(a.W(), 0, theme.Border, g.ScrollUp)
	}
	if end < len(c.rows) {
		whole.Glyph(a.W(), a.H()-1, theme.Border, g.ScrollDown)
	}
}

// levelGlyph returns the sign for a level, including unknown.
func (p overviewPainter) levelGlyph(s theme.Style) (rune, theme.Style) {
	if s.Role() == theme.Default {
		return p.th.Glyphs().Unknown, theme.Dim
	}
	return p.th.StateGlyph(s), s
}

func (p overviewPainter) headLine(a draw.Area, y int, r overviewRow, nameW, labelW int) {
	l := r.line
	glyph, style := p.levelGlyph(l.level)
	a.Glyph(2, y, style, glyph)
	a.TextAligned(overviewGutter, y, nameW, draw.Left, theme.Strong, safe.Bounded(l.name, 40))
	x := overviewGutter + nameW + 1
	if l.stale != "" {
		t := safe.Sprintf("%c %s", p.th.Glyphs().Warn, l.stale)
		a.Text(a.W()-t.Width(), y, theme.Warn, t)
		a = a.Sub(draw.Rect{W: a.W() - t.Width() - 1, H: a.H()})
	}
	room := a.W() - x
	switch {
	case l.gauge != nil:
		g := *l.gauge
		g.LabelW = labelW
		chart.Bar(a, p.th, x, y, min(room, labelW+60), g)
	case l.gauges != nil:
		n := len(l.gauges)
		free := room - 2*(n-1)
		for i, g := range l.gauges {
			w := (free + n - 1 - i) / n // the first ones get what is left over
			chart.Bar(a, p.th, x, y, w, g)
			x += w + 2
		}
	case l.stack != nil:
		x = a.Text(x, y, theme.Strong, safe.String(l.status))
		chart.StackBar(a, p.th, x+1, y, a.W()-x-1, 0, l.stack, 0)
	default:
		detail := safe.Bounded(l.detail, 300)
		if l.repeats && r.shown > 0 {
			detail = safe.Text{}
		}
		a.Spans(x, y, room, []draw.Span{{Text: safe.Bounded(l.status, 80), Style: style}, {Text: safe.Lit("  ")}, {Text: detail}})
	}
}

// strip draws a sign for each item that a line counts. If there is no room for that, it draws a bar with the parts in proportion.
func (p overviewPainter) strip(a draw.Area, x, y int, l *overviewLine) {
	w, n := a.W()-x, 0
	parts := slices.Clone(l.stack)
	for i := range parts {
		parts[i].Label = safe.Text{}
		n += int(parts[i].Value)
	}
	if n > w && p.th.Colors() { // without colours, the signs tell the parts apart
		for i := range parts {
			parts[i].Glyph = 0
		}
	}
	chart.StackBar(a, p.th, x, y, w, min(n, w), parts, 0)
}

// headings reports whether the sections of the column have headings.
func (c *overviewColumn) headings() bool { return len(c.rows) > 0 && c.rows[0].heading }

func (p overviewPainter) listLine(a draw.Area, y int, r overviewRow) {
	l, w := r.line, r.cells
	glyph, style := p.levelGlyph(l.level)
	if r.rest > 0 {
		t := safe.Sprintf("+%d more", r.rest)
		a.Text(a.W()-t.Width(), y, theme.Dim, t)
		a = a.Sub(draw.Rect{W: a.W() - t.Width() - 2, H: a.H()})
	}
	x := overviewGutter
	a.Glyph(x, y, style, glyph)
	x += 2
	if w[0] > 0 {
		a.TextAligned(x, y, w[0], draw.Right, theme.Dim, safe.Bounded(l.lead, 8))
		x += w[0] + 1
	}
	name, status := draw.Span{Text: safe.Bounded(l.name, 80), Style: theme.Strong}, draw.Span{Text: safe.Bounded(l.status, 80), Style: style}
	if r.sec.swap {
		name, status = status, name
		status.Style = theme.Default
	}
	detail := safe.Bounded(l.detail, 300)
	if left := room(w, a.W()); r.below || left < min(detail.Width(), leastDetail) { // the whole text is below the sections
		detail = safe.Text{}
	}
	second, third := slid(a.W(), x, w, name.Text.Width(), status.Text.Width(), detail.Width())
	if status.Text.IsEmpty() {
		second = third
	}
	a.TextAligned(x, y, second-x-2, draw.Left, name.Style, name.Text)
	a.TextAligned(second, y, third-second-2, draw.Left, status.Style, status.Text)
	a.TextAligned(third, y, a.W()-third, draw.Left, theme.Dim, detail)
}

// slid returns where the second and the third text of a line begin in w cells, if the first one begins at x. They are in columns,
// but leave these where a text would be cut although there is room beside it.
func slid(w, x int, columns [3]int, first, text, detail int) (second, third int) {
	second = x
	if columns[1] > 0 {
		second += columns[1] + 2
	}
	third = second
	if columns[2] > 0 {
		third += columns[2] + 2
	}
	end := w + 2 // of the second text, with the blanks after it
	if detail > 0 {
		end = max(third, w-detail)
	}
	if second+text+2 > end {
		second = min(second, max(x+min(first, columns[1])+2, end-text-2))
	}
	if detail == 0 {
		return second, end
	}
	const much = 8 // blanks that are worth leaving the column for
	if after := second + text + 2; third-after >= much && third+detail > w {
		return second, max(after, w-detail)
	}
	return second, max(third, min(end, second+text+2))
}
