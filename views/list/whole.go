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

// WholeLines returns how many of h lines are reserved for text that was cut. It depends only on h, so that the rows do not move with the
// cursor.
func WholeLines(h int) int {
	switch {
	case h < 16: // the rows matter more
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

// whole returns what the table does not show of a row: the first long text that was cut, and the columns that were cut or dropped.
func (p *Pane) whole(r feed.Row) Whole {
	w, now := Whole{Title: cmp.Or(r.GetName(), p.name())}, p.Env.Now()
	for i := range p.decl.Columns {
		c := &p.decl.Columns[i]
		if c.Data || c.beside || p.Table.Whole(slices.IndexFunc(p.cols, func(o Column) bool { return o.Key == c.Key })) {
			continue
		}
		switch text, style := c.Cell(r, now); {
		case text == "" || text == "-":
		case c.long && w.Text == "":
			w.Title, w.Text, w.Style = c.Title, text, style
		case c.Key != "namespace":
			w.More = append(w.More, WholeFact{c.Title, text})
		}
	}
	return w
}
