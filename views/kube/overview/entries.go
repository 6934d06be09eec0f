package overview

import (
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/views/list"
)

// entry is something that has a state and a sentence, such as a fault.
type entry struct {
	id    string
	level theme.Style
	cells [][]draw.Span // what it is, in columns
	text  string        // untrusted; it is wrapped
	open  opener
}

// entries is a list that shows fewer entries rather than cut ones.
type entries struct {
	f      *frame
	n      int
	at     func(i int) entry
	widths []int // of the columns; a longer cell pushes the next one
}

const (
	indent    = 3  // the cursor, the sign and a blank
	leastText = 44 // cells from which on a text is wrapped beside the columns, not below them
)

// wraps remembers wrapped texts, which seldom change between two frames.
type wraps map[wrapped][]safe.Text

type wrapped struct {
	text string
	w    int
}

func (c wraps) of(text string, w int) []safe.Text {
	k := wrapped{text, max(1, w)}
	if c[k] == nil {
		if len(c) > 500 {
			clear(c)
		}
		c[k] = draw.Wrap(text, k.w)
	}
	return c[k]
}

// laid is an entry at one width.
type laid struct {
	entry
	starts []int // of the cells
	x, y   int   // of the text
	lines  []safe.Text
}

func (e laid) rows() int { return max(1, e.y+len(e.lines)) }

func (l entries) lay(i, w int) laid {
	e := laid{entry: l.at(i)}
	column, end := indent, indent
	for j, c := range e.cells {
		e.starts = append(e.starts, max(column, end))
		end = e.starts[j] + draw.SpansWidth(c) + 2
		column += l.widths[j] + 2
	}
	if e.text == "" {
		return e
	}
	e.x = max(column, end)
	if w-e.x < leastText {
		one := l.f.wraps.of(e.text, w-indent)
		if len(one) > 1 || one[0].Width() > w-end {
			e.x, e.y, e.lines = indent, 1, one
			return e
		}
		e.x = min(e.x, w-one[0].Width())
	}
	e.lines = l.f.wraps.of(e.text, w-e.x)
	return e
}

// fit returns the first entries that fit into most rows, and how many rows they take. Only the very first one is cut if it must be.
func (l entries) fit(w, most int) (shown []laid, rows int) {
	for i := 0; i < l.n && rows < most; i++ {
		e := l.lay(i, w)
		if rows+e.rows() > most {
			if i > 0 {
				break
			}
			e.lines = list.Broken(e.text, w-e.x, most-e.y)
		}
		shown, rows = append(shown, e), rows+e.rows()
	}
	return shown, rows
}

func (l entries) rows(w, most int) int {
	_, rows := l.fit(w, most)
	return rows
}

// paint draws the entries that fit, and returns how many these are and how many rows they take.
func (l entries) paint(s surface) (n, rows int) {
	shown, _ := l.fit(s.W(), s.H())
	for _, e := range shown {
		s.Spans(1, rows, 1, []draw.Span{l.f.sign(e.level)})
		for j, c := range e.cells {
			s.Spans(e.starts[j], rows, s.W()-e.starts[j], c)
		}
		for j, line := range e.lines {
			s.Text(e.x, rows+e.y+j, theme.Default, line)
		}
		s.spot(e.id, draw.Rect{Y: rows, W: s.W(), H: e.rows()}, e.level, e.open)
		rows += e.rows()
	}
	return len(shown), rows
}
