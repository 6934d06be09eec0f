package list

import (
	"cmp"
	"slices"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/watchers/feed"
)

// Whole is text of the selected row that the table had to cut.
type Whole struct {
	Title string      // what the text is about; untrusted
	Text  string      // wrapped at words; untrusted
	Style theme.Style // of the text
	More  []WholeFact // other facts, as far as there is room
}

// WholeFact is a short text and its name. Both are untrusted.
type WholeFact struct{ Name, Text string }

// leastForWhole is the height from which a pane has lines for text that was cut.
const leastForWhole = 16

// WholeLines returns how many of h lines are reserved for text that was cut. It depends only on h, so that the rows do not move with the
// cursor.
func WholeLines(h int) int {
	switch {
	case h < leastForWhole: // the rows matter more
		return 0
	case h < 30:
		return 3
	}
	return 4
}

// DrawWhole draws text that was cut in the table above, below a rule.
func DrawWhole(a draw.Area, th *theme.Theme, w Whole) {
	Rule(a, th, 0, safe.Bounded(w.Title, MaxCell), safe.Text{})
	a = a.Sub(draw.Rect{X: 2, Y: 1, W: a.W() - 3, H: a.H() - 1})
	y := 0
	if w.Text != "" {
		y = Sentence(a, 0, a.H(), w.Style, w.Text)
	}
	x := 0
	for _, f := range w.More {
		name, text := safe.Bounded(f.Name, MaxCell), safe.Bounded(f.Text, MaxCell)
		if x > 0 && x+name.Width()+1+text.Width() > a.W() {
			x, y = 0, y+1
		}
		x = a.Text(x, y, theme.Dim, name)
		x = a.Text(x+1, y, theme.Default, text) + 3
	}
}

// Sentence draws untrusted text from line y on, wrapped at words, and returns the next line. It uses at most most lines.
func Sentence(a draw.Area, y, most int, style theme.Style, text string) int {
	for _, l := range Broken(text, a.W(), most) {
		a.Text(0, y, style, l)
		y++
	}
	return y
}

// Broken wraps untrusted text at words into at most most rows of w cells. The last row shows if there is more.
func Broken(text string, w, most int) []safe.Text {
	rows := draw.Wrap(text, w)
	if len(rows) > most && most > 0 {
		rows[most-1] = safe.Concat(rows[most-1], safe.Lit(" "), rows[most]).Truncate(w)
	}
	return rows[:min(len(rows), most)]
}

// Rule draws a line that contains a title and, at its right end, more text.
func Rule(a draw.Area, th *theme.Theme, y int, title, right safe.Text) {
	a.Line(0, a.W(), y, th)
	row := a.Sub(draw.Rect{X: 2, Y: y, W: a.W() - 4, H: 1})
	row.Text(0, 0, theme.Title, safe.Sprintf(" %s ", title))
	if w := right.Width() + 2; !right.IsEmpty() && title.Width()+4+w < row.W() {
		row.TextAligned(row.W()-w, 0, w, draw.Right, theme.Dim, safe.Sprintf(" %s ", right))
	}
}

// drawBelow uses the last h lines of a, which the table has left free, for what the selected row had to cut. If the rows would
// be whole, or nearly, with these lines, they get them. That does not depend on the cursor, so no row moves with it.
func (p *Pane) drawBelow(a draw.Area, h int, focused bool) {
	const nearly = 2 // lines
	r, missing := p.Row(), p.Table.Missing()
	if r == nil {
		return
	}
	strip := draw.Rect{Y: a.H() - h, W: a.W(), H: h}
	if p.decl.Whole != nil {
		DrawWhole(a.Sub(strip), p.Env.Theme, p.decl.Whole(r))
		return
	}
	if missing == 0 || missing > h+nearly || p.oftenMore() {
		DrawWhole(a.Sub(strip), p.Env.Theme, p.whole(r))
		return
	}
	a.Clear()
	p.Table.Draw(a, focused)
	w := p.whole(r)
	if w.Text == "" {
		if !p.hasMore(r) {
			return
		}
		strip.Y, strip.H = a.H()-2, 2
	}
	// One of the few rows with more to say. That covers other rows while it is selected.
	for y := strip.Y; y < a.H(); y++ {
		if id, _ := p.Table.RowAt(y); id == r.ID() {
			strip.Y = 1
		}
	}
	a.Sub(strip).Clear()
	DrawWhole(a.Sub(strip), p.Env.Theme, w)
}

// hasMore reports whether a column that the table does not have says something about a row.
func (p *Pane) hasMore(r feed.Row) bool {
	return slices.ContainsFunc(p.decl.Columns, func(c Column) bool {
		if c.Data || c.beside || slices.ContainsFunc(p.cols, func(o Column) bool { return o.Key == c.Key }) {
			return false
		}
		text, _ := c.Cell(r, p.now())
		return text != "" && text != "-"
	})
}

// oftenMore reports whether more than a third of the visible rows have more to say than the table has columns for.
func (p *Pane) oftenMore() bool {
	rows := p.Visible()
	all := len(rows)
	return 3*len(slices.DeleteFunc(rows, p.hasMore)) < 2*all
}

// whole returns what the table does not show of a row: the first long text that was cut, and the columns that were cut or dropped.
func (p *Pane) whole(r feed.Row) Whole {
	w, now := Whole{Title: cmp.Or(r.GetName(), p.name())}, p.now()
	for i := range p.decl.Columns {
		c := &p.decl.Columns[i]
		if c.Data || c.beside || p.Table.Whole(slices.IndexFunc(p.cols, func(o Column) bool { return o.Key == c.Key })) {
			continue
		}
		switch text, style := c.Cell(r, now); {
		case text == "" || text == "-":
		case c.long && w.Text == "":
			w.Title, w.Text, w.Style = c.heading(), text, style
		case c.Key != "namespace":
			w.More = append(w.More, WholeFact{c.heading(), text})
		}
	}
	return w
}
