package ui

import (
	"cmp"
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/ui/pane"
)

// link is the selection that the panes of a layout follow.
type link struct {
	// leader is the slot that was last worked in. Focus alone does not count, so that Tab can pass through other lists.
	leader   *slot
	selected pane.Selection
	since    time.Time
	pinned   bool
}

// follows reports whether the slot's pane follows the selection.
func (s *slot) follows() bool {
	_, isLinked := s.top().(pane.Linked)
	return len(s.stack) == 1 && (s.replaced != nil || isLinked && s.top().Ref().Linked)
}

func (s *slot) canLead() bool {
	_, ok := s.top().(pane.Leader)
	return ok && !s.follows()
}

// takeLead makes the layout follow the focused pane, if it can.
func (m *Model) takeLead() {
	if l := m.currentLayout(); l != nil && l.focusedSlot().canLead() {
		l.link.leader = l.focusedSlot()
	}
}

// followSelection passes the selection on, once the cursor has rested on it.
func (m *Model) followSelection() (cmd tea.Cmd) {
	l := m.currentLayout()
	if l == nil || m.overlay != nil || m.ended {
		return nil
	}

	l.updateSelection(m.o.Now())
	if l.link.leader == l.focusedSlot() && m.o.Now().Sub(l.link.since) < rest {
		return nil
	}

	for i, s := range l.slots {
		hidden := l.zoomed && i != l.focus
		if s.followed == l.link.selected.Object || hidden || !s.follows() {
			continue
		}

		s.followed, m.dirty = l.link.selected.Object, true
		cmd = tea.Batch(cmd, m.linkSlot(s, l.link.selected))
	}

	return cmd
}

func (m *Model) linkSlot(s *slot, selected pane.Selection) (cmd tea.Cmd) {
	linked := cmp.Or(s.replaced, s.top())
	substitute, isIdle := m.newSubstitute(s.binding(), linked, selected)
	shown := cmp.Or(substitute, linked)
	s.idle = isIdle

	if s.top() == linked { // even if it is about to be closed: it must not return with an old selection
		cmd = s.binding().carry(linked.(pane.Linked).Link(selected))
	}
	if s.top() == shown {
		return cmd
	}

	s.close()
	s.stack[0], s.replaced = shown, nil
	if cmd = m.showTop(s); shown == linked {
		return tea.Batch(cmd, m.linkSlot(s, selected))
	}

	s.replaced = linked
	return cmd
}

// newSubstitute returns nil if the linked pane is to stay. It stays idle if another cell already shows its substitute.
func (m *Model) newSubstitute(b binding, linked pane.Pane, selected pane.Selection) (p pane.Pane, isIdle bool) {
	substituter, ok := linked.(pane.Substituter)
	if !ok {
		return nil, false
	}

	r, ok := substituter.Substitute(selected)
	if !ok {
		return nil, false
	}

	showsIt := func(s *slot) bool { return s.follows() && s.replaced == nil && s.top().Ref().View == r.View }
	if slices.ContainsFunc(m.slots, showsIt) {
		return nil, true
	}

	if p, err := b.newPane(r); err == nil {
		return p, false
	}
	return nil, false
}

// updateSelection keeps the selection while another pane has the focus: what the user reads or acts on there must not change.
func (l *layoutPane) updateSelection(now time.Time) {
	link := &l.link
	if !slices.Contains(l.slots, link.leader) || !link.leader.canLead() {
		first := slices.IndexFunc(l.slots, (*slot).canLead)
		if first < 0 {
			return
		}
		link.leader = l.slots[first]
	}

	if link.selected.Row != nil && (link.pinned || link.leader != l.focusedSlot()) {
		return
	}

	leader := link.leader.top().(pane.Leader)
	if object, row, _ := leader.Object(); object != link.selected.Object {
		link.selected, link.since = pane.Selection{Object: object, Row: row}, now
	}
}

func (m *Model) isPinned(s *slot) bool {
	l := m.currentLayout()
	return l != nil && l.link.pinned && s.follows()
}

func (m *Model) togglePin() {
	switch l := m.currentLayout(); {
	case l == nil:
		m.Say(pane.ToastMsg{Text: safe.Lit("pinning works in :dashboard and other layouts")})
	case l.link.selected.Row == nil:
		m.Say(pane.ToastMsg{Text: safe.Lit("nothing to pin: select a fault, a workload or a pod first")})
	default:
		l.link.pinned = !l.link.pinned
	}
}
