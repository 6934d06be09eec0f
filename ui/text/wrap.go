package text

import (
	"strings"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
)

// pos is a position in a line: a span, a byte in its text, and that byte counted from the start of the line.
type pos struct{ span, off, abs int }

// match is a range of bytes to highlight in a line.
type match struct {
	from, to int
	current  bool
}

// plain reports whether every byte of t is a character that is one cell wide. Only then does a text have as many cells
// as bytes.
func plain(t safe.Text) bool { return t.Width() == len(t.String()) }

// indent returns how many cells the further rows of a line are indented when it is wrapped at w cells. They begin where
// the text does, behind columns such as time and level, or else a little further right than the line.
func indent(line []draw.Span, w int) int {
	const least, more = 20, 2
	if w < least || len(line) == 0 {
		return 0
	}
	column, cells := 0, 0
	for i := range line {
		if cells += line[i].Text.Width(); cells > w/2 {
			break
		}
		if strings.HasSuffix(line[i].Text.String(), " ") {
			column = cells
		}
	}
	if column > 0 {
		return column
	}
	s := line[0].Text.String()
	return min(len(s)-len(strings.TrimLeft(s, " "))+more, w/2)
}

// wrap appends to starts the positions where rows begin when the line is wrapped at w cells, and all rows but the first
// are indented. Rows end behind spaces, except in words that are longer than a row. There is always a first row.
func wrap(starts []pos, line []draw.Span, w int) []pos {
	starts = append(starts, pos{})
	w = max(w, 1)
	in := -1           // indent, once it is needed
	room, used := w, 0 // cells of the current row
	var word pos       // behind the last space of the row
	before := 0        // cells before word; 0 if there is no space yet
	full := false      // only spaces can follow in this row
	abs := 0
	for i := range line {
		s := line[i].Text.String()
		flat := plain(line[i].Text)
		for off := 0; off < len(s); {
			if full && s[off] == ' ' {
				off++
				continue
			}
			n := min(len(s)-off, max(0, room-used)) // a wide character overfills a row of one cell
			width := n
			if !flat {
				n, width, _, _ = draw.First(s[off:])
			}
			if full || n == 0 || used+width > room && used > 0 {
				if in < 0 {
					in = indent(line, w)
				}
				switch at := (pos{i, off, abs + off}); {
				case !full && s[off] == ' ':
					full = true
					continue
				case !full && before > 0 && (len(starts) > 1 || before > in) && fits(line, word, w-in):
					starts, used = append(starts, word), used-before
				default:
					starts, used = append(starts, at), 0
				}
				room, before, full = w-in, 0, false
				continue
			}
			if k := strings.LastIndexByte(s[off:off+n], ' '); k >= 0 {
				word, before = pos{i, off + k + 1, abs + off + k + 1}, used+k+1
			}
			used += width
			off += n
		}
		abs += len(s)
	}
	return starts
}

// fits reports whether the word at a position has at most so many bytes.
func fits(line []draw.Span, at pos, most int) bool {
	for i := at.span; i < len(line); i++ {
		s := line[i].Text.String()[at.off:]
		if k := strings.IndexByte(s[:min(len(s), most+1)], ' '); k >= 0 {
			return true
		}
		if most -= len(s); most < 0 {
			return false
		}
		at.off = 0
	}
	return true
}

// trimmed returns the end of a row without the spaces before it.
func trimmed(line []draw.Span, from, to pos) pos {
	for to.abs > from.abs {
		if to.off == 0 {
			to.span--
			to.off = len(line[to.span].Text.String())
			continue
		}
		if line[to.span].Text.String()[to.off-1] != ' ' {
			break
		}
		to.off--
		to.abs--
	}
	return to
}

// skip returns the position of the first character that begins at or after cell x, and how many cells after x it
// begins.
func skip(line []draw.Span, x int) (p pos, blank int) {
	cells := 0
	for i := range line {
		s := line[i].Text.String()
		if plain(line[i].Text) {
			if cells >= x {
				return pos{i, 0, p.abs}, cells - x
			}
			if cells+len(s) > x {
				p.off = x - cells
				p.abs += p.off
				return p, 0
			}
			cells += len(s)
		} else {
			for off := 0; off < len(s); {
				if cells >= x {
					return pos{i, off, p.abs + off}, cells - x
				}
				n, width, _, _ := draw.First(s[off:])
				cells += width
				off += n
			}
		}
		p.span, p.abs = i+1, p.abs+len(s)
	}
	return p, max(0, cells-x)
}

// cellOf returns the cell in which byte abs of a line is drawn if the line is not wrapped.
func cellOf(line []draw.Span, abs int) int {
	cells := 0
	for i := range line {
		s := line[i].Text.String()
		if abs >= len(s) {
			abs -= len(s)
			cells += line[i].Text.Width()
			continue
		}
		for off := 0; off < abs; {
			n, width, _, _ := draw.First(s[off:])
			cells += width
			off += n
		}
		break
	}
	return cells
}

// cut appends to dst the part of a line between two positions, with matches highlighted. A position with a span beyond
// the last means the end of the line.
func cut(dst []draw.Span, line []draw.Span, from, to pos, matches []match) []draw.Span {
	abs := from.abs - from.off
	for i := from.span; i < len(line) && i <= to.span; i++ {
		t := line[i].Text
		s := t.String()
		a, b := 0, len(s)
		if i == from.span {
			a = from.off
		}
		if i == to.span {
			b = to.off
		}
		for a < b {
			end, style := b, line[i].Style
			for len(matches) > 0 && matches[0].to <= abs+a {
				matches = matches[1:]
			}
			if len(matches) > 0 {
				m := matches[0]
				switch {
				case m.from > abs+a:
					end = min(end, m.from-abs)
				default:
					end = min(end, m.to-abs)
					style = theme.Match
					if m.current {
						style |= theme.Reverse
					}
				}
			}
			part := t
			if a > 0 || end < len(s) {
				part = t.Part(a, end)
			}
			dst = append(dst, draw.Span{Text: part, Style: style})
			a = end
		}
		abs += len(s)
	}
	return dst
}

// joined returns the text of a line.
func joined(buf []byte, line []draw.Span) (string, []byte) {
	switch len(line) {
	case 0:
		return "", buf
	case 1:
		return line[0].Text.String(), buf
	}
	buf = buf[:0]
	for i := range line {
		buf = append(buf, line[i].Text.String()...)
	}
	return string(buf), buf
}

// checked appends those ranges of found that are within n bytes, in order and without overlap.
func checked(dst []match, found [][2]int, n int) []match {
	last := 0
	for _, f := range found {
		if f[0] < last || f[1] <= f[0] || f[1] > n {
			continue
		}
		dst = append(dst, match{from: f[0], to: f[1]})
		last = f[1]
	}
	return dst
}
