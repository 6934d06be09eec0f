package draw

import (
	"math"
	"unicode"
	"unicode/utf8"

	"github.com/charmbracelet/x/ansi"

	"fathom/internal/safe"
	"fathom/theme"
)

// Area is a rectangle of a canvas. Coordinates are relative to it, and everything drawn is clipped to it. Copying an
// Area does not copy cells. The zero Area is empty and can be drawn to. An Area is valid until its canvas is resized.
type Area struct {
	c *Canvas
	r Rect // always within the canvas
}

// W returns the width in cells.
func (a Area) W() int { return a.r.W }

// H returns the height in cells.
func (a Area) H() int { return a.r.H }

// Sub returns the part of the area that is inside r. If r begins to the left of or above the area, the result begins at
// the area's edge, so nothing is ever drawn at negative coordinates.
func (a Area) Sub(r Rect) Area {
	v := a.clip(r)
	return Area{c: a.c, r: Rect{X: a.r.X + v.X, Y: a.r.Y + v.Y, W: v.W, H: v.H}}
}

// clip returns the part of r that is inside the area, relative to the area.
func (a Area) clip(r Rect) Rect {
	x, w := clipSide(r.X, r.W, a.r.W)
	y, h := clipSide(r.Y, r.H, a.r.H)
	if w == 0 || h == 0 {
		return Rect{}
	}
	return Rect{X: x, Y: y, W: w, H: h}
}

func clipSide(start, length, size int) (from, n int) {
	if length <= 0 || start >= size {
		return 0, 0
	}
	if start < 0 {
		length, start = length+start, 0 // cannot overflow, because the signs differ
	}
	return start, max(0, min(length, size-start))
}

// Text draws t starting at column x, cut with … at the end of the area, and returns the column after it, which is at
// most W.
func (a Area) Text(x, y int, style theme.Style, t safe.Text) (next int) {
	next, _ = a.text(x, y, a.r.W, style, t)
	return next
}

// text draws up to column end, and reports whether the text was cut.
func (a Area) text(x, y, end int, style theme.Style, t safe.Text) (next int, cut bool) {
	s := t.String()
	end = min(end, a.r.W)
	if a.c == nil || y < 0 || y >= a.r.H || x >= end {
		return x, x >= end && s != ""
	}
	for len(s) > 0 {
		n, width, r, marked := First(s)
		if x > math.MaxInt-2 || x+width > end {
			a.cut(x, y, end, style)
			return end, true
		}
		v := cell{r: r, style: style}
		if marked {
			v.marked = s[:n]
		}
		switch {
		case x >= 0:
			a.c.put(a.r.X+x, a.r.Y+y, width, v)
		case x == -1 && width == 2: // its first half is outside
			a.c.put(a.r.X, a.r.Y+y, 1, cell{style: style})
		}
		x += width
		s = s[n:]
	}
	return x, false
}

// cut puts … into the last cell before end. A wide character that would have begun at x leaves a blank.
func (a Area) cut(x, y, end int, style theme.Style) {
	for ; x < end; x++ {
		if x >= 0 {
			a.c.put(a.r.X+x, a.r.Y+y, 1, cell{style: style})
		}
	}
	if end > 0 {
		a.c.put(a.r.X+end-1, a.r.Y+y, 1, cell{r: '…', style: style})
	}
}

// First returns the first character of s, which has to come from a safe.Text: its length in bytes, its width in cells,
// its base character, and whether combining marks follow.
func First(s string) (n, width int, r rune, marked bool) {
	if s[0] < utf8.RuneSelf && (len(s) == 1 || s[1] < utf8.RuneSelf) {
		if s[0] == ' ' {
			return 1, 1, 0, false
		}
		return 1, 1, rune(s[0]), false
	}
	r, n = utf8.DecodeRuneInString(s)
	width = 1
	if r >= 0x1100 { // no character below is wide
		width = max(1, ansi.StringWidthWc(s[:n]))
	}
	base := n
	for n < len(s) && s[n] >= utf8.RuneSelf {
		m, size := utf8.DecodeRuneInString(s[n:])
		if !unicode.Is(unicode.Mn, m) {
			break
		}
		n += size
	}
	return n, width, r, n > base
}

// TextAligned draws t into w cells starting at column x. It cuts longer texts with …, and aligns shorter ones. The
// remaining cells are not changed.
func (a Area) TextAligned(x, y, w int, align Align, style theme.Style, t safe.Text) {
	if w <= 0 || x > a.r.W {
		return
	}
	end := x + min(w, math.MaxInt-max(x, 0))
	if align == Right {
		x += max(0, w-t.Width())
	}
	a.text(x, y, end, style, t)
}

// Spans draws spans one after the other into w cells starting at column x, cut with …, and returns the column after
// them.
func (a Area) Spans(x, y, w int, spans []Span) (next int) {
	if w <= 0 || x > a.r.W {
		return x
	}
	end := min(a.r.W, x+min(w, math.MaxInt-max(x, 0)))
	for i, from := 0, x; i < len(spans); i++ {
		at := x
		var cut bool
		if x, cut = a.text(x, y, end, spans[i].Style, spans[i].Text); cut {
			if at > from && at >= end && end > 0 && y >= 0 && y < a.r.H { // the cut is between two spans
				a.cut(end, y, end, spans[i-1].Style)
			}
			return max(x, end)
		}
	}
	return x
}

// SpansWidth returns the width of spans in cells.
func SpansWidth(spans []Span) int {
	n := 0
	for i := range spans {
		n += spans[i].Text.Width()
	}
	return n
}

// Fill fills r with blanks in a style.
func (a Area) Fill(r Rect, style theme.Style) {
	v := a.clip(r)
	for y := range v.H {
		for x := range v.W {
			a.c.put(a.r.X+v.X+x, a.r.Y+v.Y+y, 1, cell{style: style})
		}
	}
}

// Clear fills the whole area with blanks in the default style.
func (a Area) Clear() { a.Fill(Rect{W: a.r.W, H: a.r.H}, theme.Default) }

// Line draws a horizontal line in row y, from one column up to another.
func (a Area) Line(from, to, y int, t *theme.Theme) {
	for x := from; x < to; x++ {
		a.Glyph(x, y, theme.Border, t.Glyphs().Horizontal)
	}
}

// Dim removes the colours of what is drawn, so that what is drawn over it stands out.
func (a Area) Dim() {
	for y := range a.r.H {
		row := a.c.cells[(a.r.Y+y)*a.c.w+a.r.X:][:a.r.W]
		for x := range row {
			if row[x].r != 0 || row[x].kind != single {
				row[x].style = theme.Dim
			} else {
				row[x].style = theme.Default
			}
		}
	}
}

// Glyph draws one character that fathom itself uses, such as a border, a bar or a sign. Anything that is not a
// printable character of one cell is drawn as '?'.
func (a Area) Glyph(x, y int, style theme.Style, r rune) {
	if a.c == nil || x < 0 || y < 0 || x >= a.r.W || y >= a.r.H {
		return
	}
	switch {
	case r == ' ':
		r = 0
	case r >= 0x21 && r < 0x7f:
	case r < 0xa0 || !chrome(r):
		r = '?'
	}
	a.c.put(a.r.X+x, a.r.Y+y, 1, cell{r: r, style: style})
}

// chrome reports whether Glyph may draw r. It decides without the Unicode tables for nearly all of them: arrows,
// operators, box drawing, blocks, geometric shapes, check marks and Braille.
func chrome(r rune) bool {
	if r >= 0x2190 && r <= 0x2310 || r >= 0x2500 && r <= 0x25fc || r >= 0x2713 && r <= 0x271d || r > 0x2800 && r <= 0x28ff {
		return true
	}
	return unicode.IsPrint(r) && !unicode.Is(unicode.Mn, r) && safe.String(string(r)).Width() == 1
}

// Mark adds attribute flags to the cells in r.
func (a Area) Mark(r Rect, flags theme.Style) {
	flags &= theme.Cursor | theme.Reverse | theme.Bold | theme.Under
	v := a.clip(r)
	for y := range v.H {
		start := (a.r.Y+v.Y+y)*a.c.w + a.r.X + v.X
		for i := range a.c.cells[start : start+v.W] {
			a.c.cells[start+i].style |= flags
		}
	}
}

// Fade dims everything in the area, whatever colours it has.
func (a Area) Fade() {
	for y := range a.r.H {
		start := (a.r.Y+y)*a.c.w + a.r.X
		for i := range a.c.cells[start : start+a.r.W] {
			a.c.cells[start+i].style = theme.Dim
		}
	}
}

// Cursor makes row y the cursor row. In a pane without the focus, it is only bold.
func (a Area) Cursor(y int, focused bool, t *theme.Theme) {
	a.Glyph(0, y, theme.Strong, t.Glyphs().Cursor)
	a.Mark(Rect{Y: y, W: a.r.W, H: 1}, CursorFlags(focused))
}

// CursorFlags returns the flags of the cursor row, for its further lines.
func CursorFlags(focused bool) theme.Style {
	if focused {
		return theme.Cursor
	}
	return theme.Bold
}

// Box draws a border around the area, with title at the top left and right at the top right, and returns the area
// inside. right takes precedence, because it shows the state. What does not fit is cut. An area smaller than 2x2 has no
// inside.
func (a Area) Box(title, right []Span, focus bool, t *theme.Theme) Area {
	style := theme.Border
	if focus {
		style = theme.BorderFocus
	}

	return a.drawBox(title, right, style, t.Glyphs().Horizontal, t)
}

// PastBox is like [Area.Box], with a border that marks the past, also without colours.
func (a Area) PastBox(title, right []Span, focus bool, t *theme.Theme) Area {
	style := theme.Border
	if focus {
		style = theme.Warn
	}

	return a.drawBox(title, right, style, t.Glyphs().Past, t)
}

func (a Area) drawBox(title, right []Span, style theme.Style, horizontal rune, t *theme.Theme) Area {
	w, h := a.r.W, a.r.H
	if w < 2 || h < 2 {
		return Area{c: a.c, r: Rect{X: a.r.X, Y: a.r.Y}}
	}
	g := t.Glyphs()
	for x := 1; x < w-1; x++ {
		a.Glyph(x, 0, style, horizontal)
		a.Glyph(x, h-1, style, horizontal)
	}
	for y := 1; y < h-1; y++ {
		a.Glyph(0, y, style, g.Vertical)
		a.Glyph(w-1, y, style, g.Vertical)
	}
	a.Glyph(0, 0, style, g.TopLeft)
	a.Glyph(w-1, 0, style, g.TopRight)
	a.Glyph(0, h-1, style, g.BottomLeft)
	a.Glyph(w-1, h-1, style, g.BottomRight)

	room := w - 4 // without a corner and one border character on each side
	rw := min(SpansWidth(right), room)
	a.Spans(w-2-rw, 0, rw, right)
	if rw > 0 {
		rw++ // without the border character between the two
	}
	a.Spans(2, 0, room-rw, title)
	return a.Sub(Rect{X: 1, Y: 1, W: w - 2, H: h - 2})
}
