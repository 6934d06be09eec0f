package list

import (
	"slices"
	"strings"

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
const leastForWhole = 10

// WholeLines returns how many of h lines the text that was cut may cover.
func WholeLines(h int) int {
	switch {
	case h < leastForWhole: // the rows matter more
		return 0
	case h < 30:
		return 3
	}
	return 4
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

// drawWhole draws what the selected row had to cut, if anything, and returns its height. It covers the last lines of a, and
// takes more if the rows leave them free.
func (p *Pane) drawWhole(a draw.Area, covered int) int {
	row := p.Row()
	if row == nil {
		return 0
	}

	whole := p.whole(row)
	if whole.Text == "" && len(whole.More) == 0 {
		return 0
	}

	room := max(covered, a.H()-p.Table.Lines()) - 1
	lines := whole.wrap(a.W()-3, room)
	height := max(covered, 1+len(lines))

	a = a.Sub(draw.Rect{Y: a.H() - height, W: a.W(), H: height})
	a.Clear()
	Rule(a, p.Env.Theme, 0, safe.Bounded(whole.Title, MaxCell), safe.Text{})
	for y, line := range lines {
		a.Spans(2, 1+y, a.W()-3, line)
	}

	return height
}

// wrap returns at most most lines.
func (w Whole) wrap(width, most int) (lines [][]draw.Span) {
	if w.Text != "" {
		for _, text := range Broken(w.Text, width, most) {
			lines = append(lines, []draw.Span{{Text: text, Style: w.Style}})
		}
	}

	for _, fact := range w.More {
		name := safe.Bounded(fact.Name+" ", MaxCell)
		for _, text := range Broken(fact.Text, max(1, width-name.Width()), most-len(lines)) {
			lines = append(lines, []draw.Span{{Text: name, Style: theme.Dim}, {Text: text}})
			name = safe.Unmasked(strings.Repeat(" ", name.Width()))
		}
	}

	return lines
}

// whole returns a row's long texts that are cut or hidden, and its other cells that are cut. The first long text leads.
func (p *Pane) whole(r feed.Row) Whole {
	if p.decl.Whole != nil {
		return p.decl.Whole(r)
	}

	var w Whole
	for i := range p.decl.Columns {
		c := &p.decl.Columns[i]

		shown, whole := p.Table.Shows(slices.IndexFunc(p.cols, func(o Column) bool { return o.Key == c.Key }))
		if isLeftOut := c.long && c.Drawn != nil && c.Drawn(r) == ""; isLeftOut {
			whole = false
		}
		if c.Data || c.beside || whole || !shown && !c.long {
			continue
		}

		text, style := c.Cell(r, p.now())
		if c.Advice != nil {
			text = strings.TrimSpace(text + " " + c.Advice(r))
		}

		switch {
		case text == "" || text == "-":
		case c.long && w.Text == "":
			w.Title, w.Text, w.Style = c.Title, text, style
		default:
			w.More = append(w.More, WholeFact{c.Title, text})
		}
	}

	if w.Text == "" && len(w.More) > 0 {
		w.Title, w.Text, w.More = w.More[0].Name, w.More[0].Text, w.More[1:]
	}

	return w
}
