package ui

import (
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/ui/draw"
	"fathom/ui/pane"
)

// slot is a place for a pane, with a stack of the panes to go back to.
type slot struct {
	stack  []pane.Pane
	hidden []time.Time // when the pane at the same index of the stack was covered; zero if it is visible or was trimmed
	inner  draw.Rect   // where the pane was last drawn, in screen coordinates

	preview previewSlot
}

// maxStack is how many panes Esc can go back through.
const maxStack = 20

// trimAfter is how long a covered pane keeps all of its data.
const trimAfter = 30 * time.Second

// trimBulkyAfter is shorter, because each row that changes meanwhile exists twice, and then leaves a hole in the heap.
const trimBulkyAfter = 3 * time.Second

// push puts a pane on top of the stack.
func (s *slot) push(p pane.Pane, now time.Time) {
	n := len(s.hidden)
	if n > 0 {
		s.hidden[n-1] = now
	}
	if n > 1 && s.hidden[n-2].IsZero() { // it was trimmed while Esc led to it
		s.hidden[n-2] = now
	}
	s.stack, s.hidden = append(s.stack, p), append(s.hidden, time.Time{})
	if n := len(s.stack) - maxStack; n > 0 {
		s.stack, s.hidden = slices.Delete(s.stack, 0, n), slices.Delete(s.hidden, 0, n)
	}
}

// pop removes the top pane.
func (s *slot) pop() {
	n := len(s.stack) - 1
	s.stack, s.hidden = slices.Delete(s.stack, n, n+1), slices.Delete(s.hidden, n, n+1)
	if n > 0 {
		s.hidden[n-1] = time.Time{}
	}
}

// trim trims the panes that have been covered for long enough.
func (s *slot) trim(now time.Time) {
	for i, at := range s.hidden {
		if b, ok := s.stack[i].(pane.Bulky); ok && !at.IsZero() && now.Sub(at) >= trimBulkyAfter && b.Bulky() {
			b.Trim(true)
		}
		if at.IsZero() || now.Sub(at) < trimAfter {
			continue
		}
		s.hidden[i] = time.Time{}
		if t, ok := s.stack[i].(pane.Trimmer); ok {
			t.Trim(i == len(s.stack)-2)
		}
	}
}

// trim lets panes that have not been visible for a while release memory. It checks at most once a second.
func (m *Model) trim() {
	now := m.o.Now()
	if now.Unix() == m.trimAt {
		return
	}
	m.trimAt = now.Unix()
	for _, s := range m.slots {
		s.trim(now)
	}
}

func (s *slot) top() pane.Pane {
	if len(s.stack) == 0 {
		return nil
	}
	return s.stack[len(s.stack)-1]
}

func (s *slot) close() {
	s.preview.close()
	if p := s.top(); p != nil {
		p.Close()
	}
}

// pane returns the focused pane, or nil before anything was opened.
func (m *Model) pane() pane.Pane {
	if m.focus >= len(m.slots) {
		return nil
	}
	return m.slots[m.focus].top()
}

// visible returns the panes that are drawn.
func (m *Model) visible() []pane.Pane {
	var ps []pane.Pane
	for i, s := range m.slots {
		if p := s.top(); p != nil && (!m.zoomed || i == m.focus) {
			ps = append(ps, p)
		}
	}
	return ps
}

// open opens a view in the focused slot, on top of the current one.
func (m *Model) open(r pane.Ref) tea.Cmd {
	if len(m.slots) == 0 {
		m.slots = append(m.slots, &slot{})
	}
	return m.openIn(m.focus, r, true)
}

func (m *Model) openIn(i int, r pane.Ref, remember bool) tea.Cmd {
	return m.retrying(func() (tea.Cmd, error) {
		p, err := m.o.Opener.Pane(r)
		if err != nil {
			return nil, err
		}
		return m.put(i, p, r, remember), nil
	}, m.failed)
}

// put shows a new pane in a slot: on top of the current one, or in its place if programs run in both.
func (m *Model) put(i int, p pane.Pane, r pane.Ref, remember bool) tea.Cmd {
	s := m.slots[min(i, len(m.slots)-1)] // the split may have been closed meanwhile
	s.close()
	_, from := s.top().(pane.Terminal)
	if _, to := p.(pane.Terminal); from && to { // who leaves a program must not find himself typing into another one
		s.stack[len(s.stack)-1] = p
	} else {
		s.push(p, m.o.Now())
	}
	cmd := m.show(p)
	if of := p.Ref(); of.Session != 0 { // it has just begun
		r = of
	}
	if remember {
		m.past = append(m.past[:min(m.pastAt+1, len(m.past))], r)
		if len(m.past) > maxStack {
			m.past = m.past[1:]
		}
		m.pastAt = len(m.past) - 1
	}
	return cmd
}

// show makes a pane visible.
func (m *Model) show(p pane.Pane) tea.Cmd {
	m.o.Opener.Shown(p.Ref())
	p.Open()
	p.Sync()
	if s, ok := p.(pane.Starter); ok {
		return s.Start()
	}
	return nil
}

// back closes the focused pane and shows the one below it. It does nothing on the last one.
func (m *Model) back() tea.Cmd {
	if len(m.slots) == 0 {
		return nil
	}
	s := m.slots[m.focus]
	if len(s.stack) < 2 {
		return nil
	}
	s.close()
	s.pop()
	m.returned(s.top().Ref())
	return m.show(s.top())
}

// returned finds the place in the history of a view that the user has gone back to, so that the keys for the history go on from there.
func (m *Model) returned(to pane.Ref) {
	for i, r := range slices.Backward(m.past) {
		if r.View == to.View && r.Namespace == to.Namespace && r.Object == to.Object {
			m.pastAt = i
			return
		}
	}
}

// replay opens the previous or next view of the history.
func (m *Model) replay(step int) tea.Cmd {
	at := m.pastAt + step
	if at < 0 || at >= len(m.past) || len(m.slots) == 0 {
		return nil
	}
	m.pastAt = at
	return m.openIn(m.focus, m.past[at], false)
}

// setNamespace makes a namespace the current one, and opens view in it, or the current view again.
func (m *Model) setNamespace(ns, view string) tea.Cmd {
	m.choose(ns)
	m.o.Memory.Favour(ns)
	r := pane.Ref{View: view, Namespace: ns}
	if view == "" {
		p := m.pane()
		if p == nil {
			return nil
		}
		r = m.o.Opener.In(p.Ref(), ns)
	}
	return m.open(r)
}

// choose makes a namespace the current one, and remembers it.
func (m *Model) choose(ns string) {
	m.namespace = ns
	m.o.Memory.SetNamespace(ns)
}

// gone shows another namespace if the remembered one no longer exists.
func (m *Model) gone(msg pane.GoneMsg) tea.Cmd {
	if m.namespace != msg.Namespace {
		return nil
	}
	m.namespace = msg.Instead
	m.Say(pane.ToastMsg{Text: safe.Sprintf("there is no namespace %s; / finds rows by their name", safe.String(msg.Namespace)), Bad: true})
	var cmds []tea.Cmd
	for _, s := range m.slots {
		if s.top() == nil {
			continue
		}
		r := s.top().Ref()
		if r.Namespace != msg.Namespace || r.Object != (pane.Object{}) || r.Where != nil {
			continue
		}
		r.Namespace = msg.Instead
		if n := len(s.stack); n > 1 && r.Filter == "" {
			if before := s.stack[n-2].Ref(); before.View == r.View && before.Namespace == r.Namespace { // with its filter
				s.close()
				s.pop()
				m.returned(before)
				cmds = append(cmds, m.show(s.top()))
				continue
			}
		}
		if p, err := m.o.Opener.Pane(r); err == nil {
			s.close()
			s.stack[len(s.stack)-1] = p
			cmds = append(cmds, m.show(p))
		}
	}
	return tea.Batch(cmds...)
}

// beneath puts a view below the first one of a slot, for going back to. It is only opened then.
func (m *Model) beneath(i int, r pane.Ref) {
	p, err := m.o.Opener.Pane(r)
	if err != nil {
		return
	}
	s := m.slots[i]
	s.stack, s.hidden = slices.Insert(s.stack, 0, p), slices.Insert(s.hidden, 0, time.Time{})
	if len(s.stack) == 1 { // the first view did not open
		m.show(p)
	}
}

// split adds or removes the second slot.
func (m *Model) split(stacked bool) tea.Cmd {
	switch {
	case len(m.slots) == 1:
		m.stacked = stacked
		r := pane.Ref{View: "overview", Namespace: m.namespace}
		if p := m.pane(); p != nil {
			r = p.Ref()
		}
		if below := m.slots[0].stack; r.Session != 0 && len(below) > 1 { // nobody needs to see a shell twice
			r = below[len(below)-2].Ref()
		}
		m.slots = append(m.slots, &slot{})
		m.focus = 1
		m.zoomed = false
		return m.openIn(1, r, false)
	case m.stacked != stacked:
		m.stacked = stacked
	default:
		return m.closeSlot()
	}
	m.zoomed = false
	return nil
}

// beside shows what two commands open side by side. The first one has the focus.
func (m *Model) beside(b pane.BesideMsg) tea.Cmd {
	return m.retrying(func() (tea.Cmd, error) {
		if _, err := m.o.Opener.Resolve(b.First, m.namespace); err != nil {
			return nil, err
		}
		second, err := m.o.Opener.Resolve(b.Second, m.namespace)
		if err != nil {
			return nil, err
		}
		if len(m.slots) > 1 {
			m.closeSlot()
		}
		m.stacked, m.zoomed = false, false
		first := m.command(b.First, m.failed)
		m.slots = append(m.slots, &slot{})
		return tea.Batch(first, m.openIn(len(m.slots)-1, second, false)), nil
	}, m.failed)
}

// closeSlot closes the focused slot if there are two.
func (m *Model) closeSlot() tea.Cmd {
	if len(m.slots) < 2 {
		return nil
	}
	m.slots[m.focus].close()
	m.slots = append(m.slots[:m.focus], m.slots[m.focus+1:]...)
	m.focus, m.zoomed = 0, false
	return nil
}

// layout returns the rectangle of each slot. If the screen is too small for two, only the focused one is drawn.
func (m *Model) layout(r draw.Rect) []draw.Rect {
	rs := make([]draw.Rect, len(m.slots))
	two := len(m.slots) == 2 && !m.zoomed
	switch {
	case two && m.stacked && r.H >= 12:
		h := r.H / 2
		rs[0] = draw.Rect{X: r.X, Y: r.Y, W: r.W, H: h}
		rs[1] = draw.Rect{X: r.X, Y: r.Y + h, W: r.W, H: r.H - h}
	case two && !m.stacked && r.W >= 76:
		w := r.W / 2
		rs[0] = draw.Rect{X: r.X, Y: r.Y, W: w, H: r.H}
		rs[1] = draw.Rect{X: r.X + w, Y: r.Y, W: r.W - w, H: r.H}
	default:
		if m.focus < len(rs) {
			rs[m.focus] = r
		}
	}
	return rs
}
