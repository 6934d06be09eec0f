package ui

import (
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"
	uv "github.com/charmbracelet/ultraviolet"

	"fathom/keymap"
	"fathom/ui/pane"
)

// terminal returns the focused pane if a program in it receives what is typed, and nil otherwise.
func (m *Model) terminal() pane.Terminal {
	if t := m.terminalPane(); t != nil && t.Typing() {
		return t
	}
	return nil
}

// terminalPane returns the focused pane if programs run in it and nothing is in front of it, and nil otherwise.
func (m *Model) terminalPane() pane.Terminal {
	if m.small() || m.overlay != nil || m.prompt != nil || m.waiting != nil {
		return nil
	}
	t, _ := m.pane().(pane.Terminal)
	return t
}

// passOn passes a key to the program in the focused terminal. It returns false for a key that is fathom's: if there is no
// such program, or after Ctrl-].
//
// What is typed for a program never does anything else, even if the program ends at that moment, or has not begun. The
// keys after it do not count until there is a pause, and then only those that such a terminal names.
func (m *Model) passOn(k tea.KeyPressMsg) bool {
	p, t, left, now := m.terminalPane(), m.terminal(), m.left, m.o.Now()
	m.left = false
	only := p != nil && t == nil && p.Only() != nil
	_, leave := m.o.Keys.Lookup([]keymap.Scope{keymap.Terminal}, k.String())
	switch {
	case (t != nil || only) && leave != left:
		m.left = leave
		m.typed = time.Time{}
		return leave
	case (t == nil || t != m.typedTo) && now.Sub(m.typed) < settle:
		t = nil
	case t != nil:
		t.Key(k)
	case !only:
		return false
	default:
		b, ok := m.o.Keys.Lookup(m.scopes(), k.String())
		if ok && slices.Contains(p.Only(), b.Intent) {
			if b.Intent != "global.back" { // this key may begin a line, whose rest does not belong to what it starts
				m.typed, m.typedTo = now, nil
			}
			return false
		}
	}
	m.typed, m.typedTo = now, t
	return true
}

// mouse passes an event of the mouse to the pane under the pointer. A program in a terminal comes first, if it handles the mouse.
func (m *Model) mouse(msg tea.MouseMsg) tea.Cmd {
	e := uv.Mouse(msg.Mouse())
	_, click := msg.(tea.MouseClickMsg)
	if click {
		m.typed = time.Time{}
	}
	i := slices.IndexFunc(m.slots, func(s *slot) bool { return s.outer.Contains(e.X, e.Y) })
	if i < 0 || m.slots[i].top() == nil || m.overlay != nil || m.prompt != nil || m.small() {
		return nil
	}
	p, inner := m.slots[i].top(), m.slots[i].inner
	if !inner.Contains(e.X, e.Y) { // its frame, its preview or its summary
		if click && e.Button == tea.MouseLeft {
			m.focus, m.left = i, false
		}
		return nil
	}
	e.X, e.Y = e.X-inner.X, e.Y-inner.Y
	if t, ok := p.(pane.Terminal); ok && t.Typing() {
		var event uv.MouseEvent = uv.MouseWheelEvent(e)
		switch msg.(type) {
		case tea.MouseClickMsg:
			m.focus, m.left = i, false
			event = uv.MouseClickEvent(e)
		case tea.MouseReleaseMsg:
			event = uv.MouseReleaseEvent(e)
		case tea.MouseMotionMsg:
			event = uv.MouseMotionEvent(e)
		}
		if t.Mouse(event) {
			return nil
		}
	}
	if _, ok := msg.(tea.MouseWheelMsg); ok {
		return m.slots[i].binding().carry(wheel(p, e.Button))
	}
	if click && e.Button == tea.MouseLeft {
		m.focus, m.left = i, false
		m.takeLead()
		if c, ok := p.(pane.Clicker); ok {
			return m.focused().carry(m.expect(c.Click(e.X, e.Y)))
		}
	}
	return nil
}

// wheel scrolls a pane by three rows.
func wheel(p pane.Pane, button tea.MouseButton) tea.Cmd {
	lines, in := 3, keymap.Down
	if button == tea.MouseWheelUp {
		lines, in = -3, keymap.Up
	}
	if w, ok := p.(pane.Wheeler); ok {
		return w.Wheel(lines)
	}
	return tea.Batch(p.Do(in), p.Do(in), p.Do(in))
}

// over goes back from a pane that has nothing more to show, wherever it is visible.
func (m *Model) over(p pane.Pane) tea.Cmd {
	for _, s := range m.slots {
		if s.top() == p && len(s.stack) > 1 {
			s.close()
			s.pop()
			return m.showTop(s)
		}
	}
	return nil
}
