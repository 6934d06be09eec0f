// Package text shows lines of text: YAML, descriptions, help and hex dumps ([View]), and logs ([Ring], [LogView]). It
// only wraps lines that are about to be drawn, so the number of lines does not matter.
package text

import (
	"fathom/theme"
	"fathom/ui/draw"
)

// View is a pager with search. It is not safe for concurrent use. Create one with [NewView].
type View struct {
	pager
	lines [][]draw.Span
	texts []string // instead of lines: texts that paint turns into spans
	paint func(string) []draw.Span
	fresh [64]painted // cache of painted lines, by line number

	s     search
	began *place // where a search began; nil if there is none, or if the user has scrolled since
	buf   []byte
	marks []match
}

// painted is a line of texts with its spans.
type painted struct {
	text  string
	spans []draw.Span
}

// place is a scroll position.
type place struct{ top, sub, x int }

// NewView returns an empty view that does not wrap.
func NewView(th *theme.Theme) *View {
	v := &View{}
	v.pager = pager{src: v, th: th}
	return v
}

func (v *View) count() int { return max(len(v.lines), len(v.texts)) }

func (v *View) line(i int) []draw.Span {
	if v.isDiff && v.wrap && v.w > 0 && v.s.find == nil {
		return fitDiffLine(v.lines[i], v.w)
	}
	if v.paint == nil {
		return v.lines[i]
	}
	c := &v.fresh[i%len(v.fresh)]
	if t := v.texts[i]; c.spans == nil || c.text != t {
		*c = painted{t, v.paint(t)}
	}
	return c.spans
}

// SetLines sets the lines, which are not copied and must not change. The scroll position and the current match stay on
// the same line numbers if possible.
func (v *View) SetLines(lines [][]draw.Span) {
	v.lines, v.texts, v.paint = lines, nil, nil
	v.changed()
}

// SetText is like [View.SetLines] for long texts: paint turns a line into spans when it is drawn or searched.
func (v *View) SetText(lines []string, paint func(string) []draw.Span) {
	v.lines, v.texts, v.paint, v.fresh = nil, lines, paint, [64]painted{}
	v.changed()
}

func (v *View) changed() {
	if v.s.find != nil {
		v.again()
	}
	v.clamp()
}

// SetWrap switches between wrapping and scrolling sideways.
func (v *View) SetWrap(on bool) { v.moved(); v.pager.SetWrap(on) }

// moved records that the user has scrolled, so that a running search no longer changes the scroll position.
func (v *View) moved() { v.began, v.s.owed, v.s.unseen = nil, 0, false }

// Move moves n rows down, or up if n is negative.
func (v *View) Move(n int) { v.moved(); v.move(n); v.clamp() }

// Page moves n screens down, or up if n is negative. One row of the previous screen stays visible.
func (v *View) Page(n int) { v.Move(n * max(1, v.h-1)) }

// Top goes to the first line.
func (v *View) Top() { v.moved(); v.top, v.sub = 0, 0 }

// Bottom goes to the end, with the last line at the bottom of the screen.
func (v *View) Bottom() { v.moved(); v.top, v.sub = v.end() }

// Left scrolls a third of the width to the left, unless wrapped. At the left edge, a diff is wrapped again.
func (v *View) Left() {
	v.moved()
	if v.isDiff && v.x == 0 {
		v.pager.SetWrap(true)
	}
	v.pager.Left()
}

// Right scrolls a third of the width to the right, unless wrapped. A diff first shows its whole lines.
func (v *View) Right() {
	v.moved()
	v.pager.Right()
	if v.isDiff {
		v.pager.SetWrap(false)
	}
}

// Position returns the numbers of the first and the last visible line, from 1, and the number of lines, at the time of
// the last Draw.
func (v *View) Position() (first, last, total int) {
	if v.count() == 0 {
		return 0, 0, 0
	}
	return v.top + 1, min(v.last+1, v.count()), v.count()
}

// Show scrolls so that byte from of a line is visible.
func (v *View) Show(line, from int) {
	v.moved()
	if line >= 0 && line < v.count() {
		v.reveal(line, from, from)
	}
}

// Draw draws the visible rows.
func (v *View) Draw(a draw.Area, _ bool) {
	if !v.begin(a) {
		return
	}
	if _, on := v.Searching(); v.s.unseen && (v.s.chosen || !on) {
		v.show()
	}
	v.clamp()
	if v.s.find == nil {
		v.draw(a, nil)
		return
	}
	v.draw(a, v.matches)
}

// Line returns the line of the current match or, if there is none, the first visible one.
func (v *View) Line() (i int, match bool) {
	if v.s.find != nil && v.s.chosen && v.s.hit < len(v.s.hits) {
		return v.s.hits[v.s.hit].line, true
	}
	return v.top, false
}
