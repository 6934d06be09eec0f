package table

import (
	"slices"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
)

// Draw draws the header and the visible rows. Without the focus, the cursor is less prominent.
func (t *Table) Draw(a draw.Area, focused bool) {
	w, h := a.W(), a.H()
	t.header = 0
	if h >= 2 {
		t.header = 1
	}
	t.fitRows(max(0, h-t.header))
	if w <= 0 || h <= 0 {
		return
	}
	t.measure()
	t.layout(w - gutter - margin)
	n := min(t.visible, t.src.Len()-t.top)
	if t.format(n) {
		t.layout(w - gutter - margin)
		t.format(n)
	}
	if t.header > 0 {
		t.drawHeader(a)
	}
	if t.src.Len() == 0 {
		for i, row := range draw.Wrap(t.empty.String(), w-gutter) {
			a.Text(gutter, t.header+i, theme.Dim, row)
		}
		return
	}
	for r, y := 0, t.header; r < n; r, y = r+1, y+1 {
		y += t.drawSeparator(a, r, y)
		t.drawRow(a, r, y, focused)
	}
	if t.src.Len() > t.visible-t.covered && t.hscroll == 0 {
		t.drawBar(a)
	}
}

// format fetches the cells of the n visible rows for the columns that are shown, once each. It reports whether a column needs more room than
// was known.
func (t *Table) format(n int) (wider bool) {
	t.cells = slices.Grow(t.cells[:0], n*len(t.cols))[:n*len(t.cols)]
	for r := range n {
		for _, p := range t.places {
			cell := t.src.Cell(t.top+r, p.col)
			t.cells[r*len(t.cols)+p.col] = cell
			if w := cell.Text.Width(); w > p.w && t.widen(p.col, w) {
				wider = true
			}
		}
	}
	return wider
}

func (t *Table) drawHeader(a draw.Area) {
	g := t.th.Glyphs()
	for _, p := range t.places {
		c := &t.cols[p.col]
		title := c.title
		if p.brief {
			title = safe.String(c.Brief)
		}
		if p.col != t.sortCol {
			a.TextAligned(p.x, 0, p.w, c.Align, theme.Header, title)
			continue
		}
		arrow := g.SortAsc
		if t.sortDesc != c.Judged {
			arrow = g.SortDesc
		}
		end := p.x + min(p.w, c.titleW)
		if c.Align == draw.Right {
			end = p.x + p.w
		}
		a.TextAligned(p.x, 0, p.w, c.Align, theme.Header|theme.Under, title)
		a.Glyph(end, 0, theme.Header, arrow) // in the gap between columns, so that sorting does not move them
	}
	if t.hscroll > 0 {
		a.Glyph(0, 0, theme.Header, g.ScrollLeft)
	}
	if t.more {
		x := a.W() - 1
		if n := len(t.places); n > 1 && t.places[n-1].x+t.places[n-1].w > x {
			x = t.places[n-1].x - gap // not over a title, and not where the cursor's sign is
		}
		a.Glyph(x, 0, theme.Header, g.ScrollRight)
	}
}

// drawRow draws row r of the screen in line y.
func (t *Table) drawRow(a draw.Area, r, y int, focused bool) {
	i := t.top + r
	g := t.th.Glyphs()
	_, marked := t.marks[t.src.ID(i)]
	if marked {
		a.Glyph(1, y, theme.Marked, g.Mark)
	}
	cells := t.cells[r*len(t.cols) : (r+1)*len(t.cols)]
	for k, p := range t.places {
		cell := cells[p.col]
		style := cell.Style
		if marked && k == 0 && style == theme.Default {
			style = theme.Marked
		}
		c, text := &t.cols[p.col], cell.Text
		switch {
		case p.brief:
			text = firstWord(text)
		case c.Kinds && text.Width() > p.w:
			text = shortenKindAndName(text, t.others(r, p.col), p.w)
		case c.Names && text.Width() > p.w:
			text = draw.Apart(text, t.others(r, p.col), p.w)
		case c.Ends && text.Width() > p.w:
			text = t.ending(text, p.w)
		case cell.Count.N > 0:
			text = cell.Count.Shorten(text, p.w)
		}
		a.TextAligned(p.x, y, p.w, c.Align, style, text)
	}
	if i == t.idx {
		a.Cursor(y, focused, t.th)
	}
}

// others returns the texts of a column in the other rows on the screen.
func (t *Table) others(r, col int) []safe.Text {
	var out []safe.Text
	own := t.cells[r*len(t.cols)+col].Text.String()
	for i := col; i < len(t.cells); i += len(t.cols) {
		if t.cells[i].Text.String() != own {
			out = append(out, t.cells[i].Text)
		}
	}
	return out
}

// drawBar draws the thumb of the scrollbar. Its track is blank.
func (t *Table) drawBar(a draw.Area) {
	total, track := t.src.Len(), t.visible-t.covered
	size := max(1, track*track/total)
	from := 0
	if rest := total - track; rest > 0 {
		from = int(int64(t.top) * int64(track-size) / int64(rest))
	}
	for k := range size {
		a.Glyph(a.W()-1, t.header+from+k, theme.Border, t.th.Glyphs().ScrollThumb)
	}
}
