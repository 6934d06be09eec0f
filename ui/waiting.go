package ui

import (
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/ui/pane"
)

// wait tells the user that the answer to a key takes a while.
func (m *Model) wait(w pane.WaitMsg) tea.Cmd {
	m.waiting = &w
	m.Say(pane.ToastMsg{Text: w.Text})
	return m.expect(w.Then)
}

// waits reports whether the user is still waiting for an answer. The message about it stays until then.
func (m *Model) waits() bool {
	w := m.waiting
	if w == nil {
		return false
	}
	said := m.toast.Text == w.Text
	if !w.Over() {
		if said {
			m.toast.until = m.o.Now().Add(time.Minute)
		}
		return true
	}
	if m.waiting = nil; said {
		m.toast, m.dirty = toastState{}, true
	}
	return false
}

// whileWaiting handles a key that was meant for an answer that has not arrived yet.
func (m *Model) whileWaiting(name string) {
	if name != "esc" {
		m.Say(pane.ToastMsg{Text: m.waiting.Text})
		return
	}
	m.waiting.GiveUp()
	m.waiting = nil
	m.Say(pane.ToastMsg{Text: safe.Lit("cancelled: nothing was changed")})
}
