package table

import (
	"slices"
	"strings"

	"fathom/internal/safe"
	"fathom/ui/draw"
)

// tall is the most lines that a text should take. If one needs more, all of them continue further to the left.
const tall = 3

// wrapping says how the long texts of the visible rows continue in the lines that the rows leave free. It does not depend on the
// cursor, so rows stay where they are while it moves.
type wrapping struct {
	place       // of the texts' first lines
	from  int   // where their other lines begin
	rest  int   // the width of those
	need  []int // lines that the text of each row needs
	lines []int // lines that each row has; empty if nothing wraps
}

// wrap shares the free lines among the n visible rows. right is where the last column may end.
func (t *Table) wrap(n, right int) {
	w := &t.wrapped
	w.lines = w.lines[:0]
	free := t.visible - n
	k := slices.IndexFunc(t.places, func(p place) bool { return t.cols[p.col].Wraps })
	if k < 0 || free <= 0 || n == 0 {
		return
	}
	// Texts continue in their own column if that makes them whole, and else below the cells at their left. The first column and the
	// lines of a tree stay clear, so that it is plain where a row begins.
	for w.place = t.places[k]; ; k-- {
		w.from, w.rest, w.need = t.places[k].x, right-t.places[k].x, w.need[:0]
		more := 0
		for r := range n {
			lines := w.count(t.cells[r*len(t.cols)+w.col].Text)
			w.need, more = append(w.need, lines), more+lines-1
		}
		askew := w.from < w.x && w.x-w.from < 16 // a small step looks like a mistake
		if more <= free && slices.Max(w.need) <= tall && !askew || k <= 1 || t.cols[t.places[k-1].col].Tree {
			break
		}
	}
	for range n {
		w.lines = append(w.lines, 1)
	}
	// No row gets a third line before all have their second. The last lines go to the first rows.
	for before := -1; free != before; {
		before = free
		for r := 0; r < n && free > 0; r++ {
			if w.lines[r] < w.need[r] {
				w.lines[r]++
				free--
			}
		}
	}
}

// count returns how many lines a text needs.
func (w *wrapping) count(text safe.Text) (lines int) {
	for s := text.String(); s != "" || lines == 0; lines++ {
		_, next := w.breakLine(s, lines)
		s = s[next:]
	}
	return lines
}

// breakLine is [breakAt] for a line of a text, counted from 0. The first one stays empty rather than split a word that fits into the next.
func (w *wrapping) breakLine(s string, line int) (end, next int) {
	splits := func(end, next int) bool { return end == next && next < len(s) }
	if line > 0 {
		return breakAt(s, w.rest)
	}
	if end, next = breakAt(s, w.w); splits(end, next) && !splits(breakAt(s, w.rest)) {
		return 0, 0
	}
	return end, next
}

// height returns how many lines row r of the screen has.
func (w *wrapping) height(r int) int {
	if r < 0 || r >= len(w.lines) {
		return 1
	}
	return w.lines[r]
}

// draw draws a text into some lines from y on. The last one is cut if there is more.
func (w *wrapping) draw(a draw.Area, y, lines int, cell Cell) {
	s, at := cell.Text.String(), 0
	for line, x, width := 0, w.x, w.w; line < lines; line, x, width = line+1, w.from, w.rest {
		end, next := w.breakLine(s[at:], line)
		if line == lines-1 && at+next < len(s) {
			end = len(s) - at
		}
		a.TextAligned(x, y+line, width, draw.Left, cell.Style, cell.Text.Part(at, at+end))
		at += next
	}
}

// breakAt returns where the first line of s ends and where the next begins, in bytes. It breaks at the last blank that fits, and
// within a word only if that is longer than the line.
func breakAt(s string, width int) (end, next int) {
	for i := 0; i < len(s); {
		n, cells, _, _ := draw.First(s[i:])
		if s[i] == ' ' && i > 0 {
			end = i
		}
		if width -= cells; width < 0 && i > 0 {
			if end == 0 {
				end = i
			}
			return end, len(s) - len(strings.TrimLeft(s[end:], " "))
		}
		i += n
	}
	return len(s), len(s)
}

// drawBranches draws, in line y, the lines of a tree that lead on to the name in the next row.
func drawBranches(a draw.Area, p place, y int, next Cell) {
	for i, r := range []rune(next.Text.String()) {
		switch {
		case i >= p.w || !strings.ContainsRune("│├└─ ", r):
			return
		case r != '─' && r != ' ':
			a.Text(p.x+i, y, next.Style, safe.Lit("│"))
		}
	}
}
