package text

import (
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
)

// lines is the content of a pager. The result of line is valid until the next call, because its memory may be reused.
type lines interface {
	count() int
	line(i int) []draw.Span
}

// pager tracks which part of its lines is visible, either wrapped or scrolled sideways. It only looks at lines near the
// screen.
type pager struct {
	src    lines
	th     *theme.Theme
	empty  safe.Text // shown if there are no lines
	wrap   bool
	isDiff bool // see [View.SetDiff]
	top    int  // the first visible line
	sub    int  // if wrapped: the first visible row of that line
	x      int  // if not wrapped: number of cells scrolled out at the left
	w, h   int  // size of the last area
	last   int  // the last line that was drawn, even partially
	more   bool // there is more at the right
	starts []pos
	spans  []draw.Span
	beside func(line, y int) // see Beside
}

// Beside sets a function that is called with the number and the row of each line that is drawn, to draw something next to
// it, outside the area of the text.
func (p *pager) Beside(f func(line, y int)) { p.beside = f }

// SetEmpty sets the text to show if there are no lines.
func (p *pager) SetEmpty(msg safe.Text) { p.empty = msg }

// begin sets the size of the area and reports whether there are lines to draw. If not, it draws the text for that case,
// wrapped, because it may be an error message.
func (p *pager) begin(a draw.Area) bool {
	p.resize(a.W(), a.H())
	if a.W() <= 0 || a.H() <= 0 || p.src.count() > 0 {
		return a.W() > 0 && a.H() > 0
	}
	for y, row := range draw.Wrap(p.empty.String(), a.W()) {
		a.Text(0, y, theme.Dim, row)
	}
	return false
}

// rows returns the number of rows of line i.
func (p *pager) rows(i int) int {
	if !p.wrap {
		return 1
	}
	p.starts = wrap(p.starts[:0], p.src.line(i), p.w)
	return len(p.starts)
}

// end returns the lowest scroll position, at which the last row is at the bottom of the screen.
func (p *pager) end() (top, sub int) {
	n := p.src.count()
	h := max(p.h, 1)
	if !p.wrap {
		return max(0, n-h), 0
	}
	for i := n - 1; i >= 0; i-- {
		r := p.rows(i)
		if r >= h {
			return i, r - h
		}
		h -= r
	}
	return 0, 0
}

// clamp keeps the scroll position within the lines and reports whether it is the lowest one.
func (p *pager) clamp() (bottom bool) {
	if p.top < 0 {
		p.top, p.sub = 0, 0
	}
	if top, sub := p.end(); p.top > top || p.top == top && p.sub >= sub {
		p.top, p.sub = top, sub
		return true
	}
	if p.sub > 0 { // the line may have fewer rows than before
		p.sub = min(p.sub, p.rows(p.top)-1)
	}
	return false
}

// move scrolls n rows down, or up if n is negative.
func (p *pager) move(n int) {
	const far = 1 << 12
	count := p.src.count()
	n = min(max(n, -count-far), count+far)
	switch {
	case !p.wrap:
		p.top += n
		n = 0
	case n > far: // over this distance, move by lines instead of counting rows
		p.top, n = p.top+n-far, far
	case n < -far:
		p.top, n = p.top+n+far, -far
	}
	p.top = min(max(p.top, 0), max(count-1, 0))
	for ; n > 0; n-- {
		if p.sub+1 < p.rows2(p.top) {
			p.sub++
		} else if p.top+1 < count {
			p.top, p.sub = p.top+1, 0
		} else {
			break
		}
	}
	for ; n < 0; n++ {
		if p.sub > 0 {
			p.sub--
		} else if p.top > 0 {
			p.top--
			p.sub = p.rows2(p.top) - 1
		} else {
			break
		}
	}
}

// rows2 is like rows, but works for lines that do not exist.
func (p *pager) rows2(i int) int {
	if i < 0 || i >= p.src.count() {
		return 1
	}
	return p.rows(i)
}

// Left scrolls a third of the width to the left, unless wrapped.
func (p *pager) Left() { p.sideways(-max(1, p.w/3)) }

// Right scrolls a third of the width to the right, unless wrapped.
func (p *pager) Right() { p.sideways(max(1, p.w/3)) }

// sideways scrolls n cells to the right, or to the left if n is negative.
func (p *pager) sideways(n int) {
	if !p.wrap && (n < 0 || p.more) {
		p.x = max(0, p.x+n)
		p.more = false // until the next draw has determined it again
	}
}

// resize sets the size of the area. The first visible character stays visible.
func (p *pager) resize(w, h int) {
	if p.wrap && w != p.w && p.sub > 0 && p.top < p.src.count() {
		old := wrap(p.starts[:0], p.src.line(p.top), p.w)
		p.starts = old
		abs := old[min(p.sub, len(old)-1)].abs
		p.w = w
		p.sub = p.rowOf(p.top, abs)
	}
	p.w, p.h = w, h
}

// rowOf returns the row of line i that contains byte abs.
func (p *pager) rowOf(i, abs int) int {
	n := p.rows(i)
	if !p.wrap {
		return 0
	}
	for n > 1 && p.starts[n-1].abs > abs {
		n--
	}
	return n - 1
}

// SetWrap switches between wrapping and scrolling sideways. The first visible line stays.
func (p *pager) SetWrap(on bool) {
	if on != p.wrap {
		p.wrap, p.sub, p.x = on, 0, 0
	}
}

// Wrapped reports whether long lines are wrapped.
func (p *pager) Wrapped() bool { return p.wrap }

// draw draws the visible rows. matches returns the ranges to highlight in a line.
func (p *pager) draw(a draw.Area, matches func(i int, line []draw.Span) []match) {
	n := p.src.count()
	y := 0
	p.last, p.more = p.top, false
	p.x = min(p.x, p.farthest())
	for i := p.top; i < n && y < p.h; i++ {
		p.last = i
		if p.beside != nil && (i > p.top || p.sub == 0) {
			p.beside(i, y)
		}
		line := p.src.line(i)
		var ms []match
		if matches != nil {
			ms = matches(i, line)
		}
		end := pos{span: len(line)}
		if !p.wrap {
			from, blank := skip(line, p.x)
			p.more = p.more || draw.SpansWidth(line) > p.x+a.W()
			p.spans = cut(p.spans[:0], line, from, end, ms)
			a.Spans(blank, y, a.W()-blank, p.spans)
			if p.x > 0 && len(line) > 0 {
				a.Glyph(0, y, theme.Dim, p.th.Glyphs().ScrollLeft)
			}
			y++
			continue
		}
		p.starts = wrap(p.starts[:0], line, p.w)
		from := 0
		if i == p.top {
			from = min(p.sub, len(p.starts)-1)
		}
		for k := from; k < len(p.starts) && y < p.h; k++ {
			to, x := end, 0
			if k+1 < len(p.starts) {
				to = trimmed(line, p.starts[k], p.starts[k+1])
			}
			if k > 0 {
				x = indent(line, p.w)
			}
			if x > 0 && p.isDiff {
				a.Text(0, y, theme.Dim, safe.Lit(continuation))
			}
			p.spans = cut(p.spans[:0], line, p.starts[k], to, ms)
			a.Spans(x, y, a.W()-x, p.spans)
			y++
		}
	}
}

// farthest returns how far the visible lines can be scrolled sideways before nothing is left on screen.
func (p *pager) farthest() int {
	if p.x == 0 {
		return 0
	}
	widest := 0
	for i := p.top; i < min(p.src.count(), p.top+p.h); i++ {
		widest = max(widest, draw.SpansWidth(p.src.line(i)))
	}
	if widest > p.x+1 { // the first column shows that there is more at the left
		return p.x
	}
	return max(0, widest-p.w*2/3)
}

// scrollTo scrolls as little as possible so that line i is visible, or its beginning if it is higher than the screen.
func (p *pager) scrollTo(i int) {
	if i > p.top {
		below := -p.sub
		for k := p.top; k <= i && below <= p.h; k++ {
			below += p.rows(k)
		}
		if below <= p.h {
			return
		}
	}
	up := i > p.top
	p.top, p.sub = i, 0
	if up {
		p.move(min(0, p.rows(i)-p.h))
	}
}

// reveal scrolls so that bytes abs to end of line i are visible, a third of the way down the screen, unless they
// already are.
func (p *pager) reveal(i, abs, end int) {
	if !p.wrap {
		if i < p.top || i >= p.top+max(p.h, 1) {
			p.top = max(0, i-p.h/3)
		}
		line := p.src.line(i)
		switch x, to := cellOf(line, abs), cellOf(line, end); {
		case to <= p.w:
			p.x = 0
		case x <= p.x || to > p.x+p.w:
			p.x = max(0, x-1-max(0, min(p.w/3, p.w-1-(to-x)))) // if it is wider than the screen, show its beginning
		}
		p.clamp()
		return
	}
	row := p.rowOf(i, abs)
	if i > p.top || i == p.top && row >= p.sub {
		below := -p.sub
		for k := p.top; k < i && below < p.h; k++ {
			below += p.rows(k)
		}
		if below+row < p.h {
			return
		}
	}
	p.top, p.sub = i, row
	p.move(-(p.h / 3))
	p.clamp()
}
