package ui

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/watchers/feed"
)

// drawFrame draws the whole screen to the canvas.
func (m *Model) drawFrame() {
	m.canvas.Resize(m.w, m.h) // this also clears it
	a := m.canvas.Area()
	if m.small() {
		m.tooSmall(a)
		return
	}
	m.drawHeader(a.Sub(draw.Rect{W: m.w, H: 1}))
	body := m.body()
	for i, r := range m.arrange(body) {
		m.drawSlot(a, r, m.slots[i], i == m.focus)
	}
	m.drawFooter(a.Sub(draw.Rect{Y: m.h - 1, W: m.w, H: 1}))
	news := 0
	switch {
	case m.prompt == nil && !m.toast.until.IsZero():
		news = m.drawNews(a)
	case m.prompt != nil && m.prompt.err != "":
		m.drawText(a.Sub(draw.Rect{W: m.w, H: m.h - 1}), wrap(m.prompt.err, m.w-2, theme.Default), m.o.Theme.Glyphs().Bad, theme.Bad)
	case m.prompt != nil:
		m.prompt.drawDescriptions(a.Sub(body), m.o.Theme)
	}
	if m.overlay != nil { // above the message, so that the question and the buttons stay visible
		a.Sub(draw.Rect{Y: body.Y, W: body.W, H: body.H - max(0, news-1)}).Dim()
		body.H -= max(0, news-1)
		m.overlay.draw(m, a.Sub(body))
	}
}

// drawSlot draws a slot's pane and its preview into a rectangle of the screen.
func (m *Model) drawSlot(screen draw.Area, r draw.Rect, s *slot, focused bool) {
	s.outer, s.inner, s.preview.room = r, draw.Rect{}, false

	p := s.top()
	if p == nil || r.H <= 0 {
		return
	}

	frame := paneFrame{source: s.binding().shown, label: m.label(s.binding()), focused: focused, pinned: m.isPinned(s)}
	if focused {
		frame.back = m.wayBack()
	}
	if r.H == 1 {
		m.drawSummary(screen.Sub(r), p, frame)
		return
	}

	rows, beside := place(r, p, m.preview)
	if m.currentLayout() != nil && !m.zoomed && (m.preview != wanted || !focused) { // the linked panes take its place
		rows, beside = r, draw.Rect{}
	}
	if s.preview.room = beside.W > 0; s.preview.none {
		rows, beside = r, draw.Rect{}
	}
	if b, ok := p.(pane.Besides); ok {
		b.Previewed(beside.W > 0 && s.preview.of != (pane.Ref{}) && !s.preview.failed())
	}

	s.inner = m.drawPane(screen.Sub(rows), rows, p, frame)
	if beside.W > 0 {
		m.drawPreview(screen.Sub(beside), beside, frame.source, &s.preview)
	}
}

// body returns the area between the header and the footer.
func (m *Model) body() draw.Rect { return draw.Rect{Y: 1, W: m.w, H: m.h - 2} }

// small reports whether the screen is too small to draw anything useful.
func (m *Model) small() bool { return m.w < MinWidth || m.h < MinHeight }

func (m *Model) tooSmall(a draw.Area) {
	a.Text(0, 0, theme.Warn, safe.Lit("too small"))
	a.Text(0, 1, theme.Default, safe.Sprintf("%dx%d, needs %dx%d", m.w, m.h, MinWidth, MinHeight))
	a.Text(0, 2, theme.Dim, safe.Lit("q quits"))
	if m.toast.Bad && !m.toast.until.IsZero() { // such as what q would discard
		for i, l := range wrap(m.toast.Text.String(), m.w, theme.Default) {
			a.Text(0, 3+i, theme.Bad, l.text)
		}
	}
}

// paneFrame is what a frame shows besides the pane's title and state.
type paneFrame struct {
	source  *pane.Source
	label   safe.Text
	focused bool
	pinned  bool // it would follow the selection
	back    wayBack
}

// drawPane draws a pane in its frame, and returns the area inside the frame in screen coordinates.
func (m *Model) drawPane(a draw.Area, r draw.Rect, p pane.Pane, frame paneFrame) draw.Rect {
	focused := frame.focused
	// Draw the pane first: its title (which lines, how many match) is only known afterwards.
	inner := a.Sub(draw.Rect{X: 1, Y: 1, W: a.W() - 2, H: a.H() - 2})
	p.Draw(inner, focused && m.overlay == nil)
	t := pane.TitleOf(p)
	style := theme.Dim
	if focused {
		style = theme.Title
	}
	name := []draw.Span{{Text: safe.Lit(" ")}, {Text: t.Name, Style: style}}
	var title []draw.Span // after the scope
	if t.Count != "" {
		title = append(title, draw.Span{Text: safe.String(" " + t.Count)})
	}
	if t.Order != "" && a.W() >= 60 && t.Marks == 0 && !frame.pinned { // the scope matters more
		title = append(title, draw.Span{Text: safe.String(", " + t.Order), Style: theme.Dim})
	}
	if !t.Filter.IsEmpty() {
		title = append(title, draw.Span{Text: safe.Lit(" /"), Style: theme.Match}, draw.Span{Text: t.Filter, Style: theme.Match})
	}
	if t.Marks > 0 {
		title = append(title, draw.Span{Text: safe.Sprintf(" %d marked", t.Marks), Style: theme.Marked})
	}
	if frame.pinned {
		title = append(title, draw.Span{Text: safe.Lit(" pinned"), Style: theme.Marked})
	}
	title = append(title, draw.Span{Text: safe.Lit(" ")})
	// The count and the filter are always readable. Anything else that is long, such as the scope or the reason for a
	// state, gets the remaining room.
	const least = 18 // minimum width of a state, in cells
	room := a.W() - 5 - draw.SpansWidth(name) - draw.SpansWidth(title)
	st := p.State()
	if st.Phase == feed.Live && frame.source.Past {
		st.Doing = cmp.Or(st.Doing, "past")
	} else if st.Phase == feed.Live && frame.source.Present != nil {
		st.Doing = cmp.Or(st.Doing, "saved state")
	}
	state, why := stateSpans(st, m.o.Theme, m.o.Now(), max(least, room-t.Scope.Width()-1))
	if aged, ok := p.(pane.Aged); ok && st.Phase == feed.Live && frame.source.Present == nil && !aged.ReadAt().IsZero() {
		state, why = readSpans(m.o.Now().Sub(aged.ReadAt())), safe.Text{}
		if st.Partial {
			state[0].Style, why = theme.Warn, safe.String(st.Why)
		}
	}
	isExpected := hasTenantsGap(p, frame.source)
	if isExpected {
		calm(state, p.State(), m.o.Theme)
	}
	if reach := safe.String("(" + t.Reach + ") "); t.Reach != "" && t.Scope.Width()+reach.Width()+draw.SpansWidth(state) < room {
		title = append(title, draw.Span{Text: reach, Style: theme.Dim})
		room -= reach.Width()
	}
	if !t.Scope.IsEmpty() {
		const least = 8
		name = append(name, draw.Span{Text: safe.Lit(" ")}, draw.Span{Text: fitScope(t.Scope, max(least, room-draw.SpansWidth(state)-1)), Style: theme.Strong})
	}
	if frame.source.Past {
		a.PastBox(append(name, title...), state, focused, m.o.Theme)
	} else {
		a.Box(append(name, title...), state, focused, m.o.Theme)
	}
	isDenial := st.Phase == feed.Live && st.Lacks == coverage.Forbidden
	drawLowerLine(a, frame, notices{why: why, style: state[len(state)/2].Style, isExpected: isExpected, isDenial: isDenial, caveat: t.Caveat.Mark})
	return draw.Rect{X: r.X + 1, Y: r.Y + 1, W: inner.W(), H: inner.H()}
}

// fitScope shortens a scope as a name, but uses kubectl's short name where that would leave "all…ces".
func fitScope(scope safe.Text, width int) safe.Text {
	if before, isAll := strings.CutSuffix(scope.String(), "all namespaces"); isAll && scope.Width() > width {
		scope = safe.String(before + "all ns")
	}

	return draw.Apart(scope, nil, width)
}

// stateSpans describes the state of a source for the corner of its pane: a glyph, a word, a colour, and the age of the
// data. A reason that does not fit there is returned separately, for the lower line of the frame.
func stateSpans(s feed.State, th *theme.Theme, now time.Time, room int) (spans []draw.Span, why safe.Text) {
	g := th.Glyphs()
	var glyph rune
	var style theme.Style
	var word string
	switch s.Phase {
	case feed.Live:
		glyph, style, word = g.Good, theme.Good, "live"
		if s.Doing != "" { // the data is correct, but no new data is coming
			glyph, style, word = g.Pending, theme.Dim, s.Doing
		}
		if s.Partial {
			glyph, style = g.Warn, theme.Warn
		}
	case feed.Connecting:
		glyph, style, word = g.Pending, theme.Info, cmp.Or(s.Doing, "connecting")
		if s.Loaded > 0 {
			word = "loading " + figure.Count(s.Loaded)
		}
	case feed.Stale:
		glyph, style, word = g.Warn, theme.Warn, "stale"
		if !s.Since.IsZero() {
			word += " " + figure.Age(now.Sub(s.Since))
		}
	case feed.Denied:
		glyph, style, word = g.Bad, theme.Bad, fmt.Sprintf("forbidden: cannot %s %s", s.Verb, s.Resource)
	default:
		glyph, style, word = g.Unknown, theme.Dim, "not available"
		if s.Lacks == coverage.NotServed {
			word = "not served"
		}
		if s.Collected.Extent == coverage.NoObjects {
			word = s.Collected.Summary
		}
	}
	// If live, the data is correct but incomplete, such as some namespaces only. Why there cannot be any stands in the pane.
	if s.Why != "" && s.Phase != feed.Denied && s.Phase != feed.Unsupported {
		if all := word + ": " + s.Why; safe.String(all).Width() <= room-4 {
			word = all
		} else {
			why = safe.String(s.Why)
		}
	}
	text := safe.Bounded(word, max(4, room-4))
	return []draw.Span{{Text: safe.Lit(" ")}, {Text: safe.String(string(glyph) + " "), Style: style}, {Text: text, Style: style}, {Text: safe.Lit(" ")}}, why
}

// readSpans describes data that was read once and is not watched.
func readSpans(age time.Duration) []draw.Span {
	return []draw.Span{{Text: safe.Sprintf(" read %s ago ", figure.Age(age)), Style: theme.Dim}}
}

// drawNews draws the current message in the last row, and in as many rows above it as the full text needs, up to half
// of the screen. It returns the number of rows.
func (m *Model) drawNews(a draw.Area) int {
	glyphs := m.o.Theme.Glyphs()

	style, glyph := theme.Info, glyphs.Note
	switch {
	case m.toast.Bad:
		style, glyph = theme.Bad, glyphs.Bad
	case m.toast.Style == theme.Warn:
		style, glyph = theme.Warn, glyphs.Warn
	case m.toast.Style == theme.Good:
		style, glyph = theme.Good, glyphs.Good
	}

	text, warning := m.toast.rows(m.w)
	warning = warning[:min(len(warning), max(0, m.h/2-len(text)))]
	if len(warning) > 0 {
		m.drawText(a, warning, glyphs.Warn, theme.Warn)
	}

	above := a.Sub(draw.Rect{W: a.W(), H: a.H() - len(warning)})
	return m.drawText(above, text, glyph, style) + len(warning)
}

// drawText draws rows at the bottom of an area, up to half of the screen, and returns how many.
func (m *Model) drawText(a draw.Area, rows []line, glyph rune, style theme.Style) int {
	rows = rows[:min(len(rows), m.h/2)]
	a = a.Sub(draw.Rect{Y: a.H() - len(rows), W: a.W(), H: len(rows)})
	a.Clear()
	a.Glyph(0, 0, style, glyph)
	for y, l := range rows {
		a.Text(2, y, style, l.text)
	}
	return len(rows)
}

// rows wraps the message to a width.
func (t *toastState) rows(width int) (text, warning []line) {
	if t.Warning.Width() > 0 {
		warning = wrap(t.Warning.String(), width-2, theme.Default)
	}
	return wrap(t.Text.String(), width-2, theme.Default), warning
}

// drawFooter draws the prompt, or hints for the keys that work here.
func (m *Model) drawFooter(a draw.Area) {
	palette, _ := m.overlay.(*palette)

	switch {
	case m.prompt != nil:
		m.prompt.draw(m, a)
	case !m.toast.until.IsZero(): // the message is drawn over it
	case palette != nil:
		palette.drawFooter(a)
	case m.asks(): // the keys of the view do not work, and the dialog names its own
	default:
		m.drawHints(a, m.drawAside(a))
	}
}

// asks reports whether a dialog is open.
func (m *Model) asks() bool {
	_, ok := m.overlay.(*dialog)
	return ok
}

// far describes the progress of a run in one word.
func (d *dialog) far() string {
	steps, done := d.progress.Steps, 0
	if len(steps) == 1 && steps[0].Total > 0 {
		return percent(steps[0])
	}
	for _, s := range steps {
		if s.Phase == actions.Ended {
			done++
		}
	}
	return fmt.Sprintf("%d/%d", done, len(steps))
}

// drawAside shows in the footer which actions are running in the background, and returns the column where the hints
// begin.
func (m *Model) drawAside(a draw.Area) int {
	if len(m.aside) == 0 {
		return 0
	}
	d := m.aside[len(m.aside)-1]
	text := safe.Sprintf("%s %s", d.c.Action.Title, d.far())
	if d.stage == ended {
		text = safe.Sprintf("%s finished", d.c.Action.Title)
	}
	x := a.Text(0, 0, theme.Key, safe.Lit("!"))
	return a.Text(x+1, 0, theme.Info, text) + 2
}

// cursor returns the position of the terminal's cursor, which is only visible in a prompt.
func (m *Model) cursor() *tea.Cursor {
	if m.small() {
		return nil
	}
	if m.prompt != nil && m.overlay == nil {
		return tea.NewCursor(min(m.prompt.x, m.w-1), m.h-1)
	}
	if d, ok := m.overlay.(*dialog); ok && d.cursorX > 0 {
		return tea.NewCursor(d.cursorX, d.cursorY)
	}
	if p, ok := m.overlay.(*palette); ok {
		return tea.NewCursor(p.cursorX, m.body().Y+1)
	}
	if t := m.terminal(); t != nil {
		in := m.slots[m.focus].inner
		if x, y, ok := t.Cursor(); ok && x < in.W && y < in.H {
			return tea.NewCursor(in.X+x, in.Y+y)
		}
	}
	return nil
}
