package ui

import (
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/ui/pane"
)

// filterHold keeps the input that follows an accepted filter until the pane has applied it. A slow connection delivers
// "/web", Enter and "s" at once, and the shell must not open in the pod that was selected before.
type filterHold struct {
	until time.Time // zero unless input is being held
	input []tea.Msg
}

// longestFilterHold keeps a pane that never answers from blocking the keyboard.
const longestFilterHold = 2 * time.Second

func (h *filterHold) begin(now time.Time) { h.until = now.Add(longestFilterHold) }

// take reports whether a message was kept for later. A click is not: it refers to what is on screen.
func (h *filterHold) take(msg tea.Msg) bool {
	key, isKey := msg.(tea.KeyPressMsg)
	_, isPaste := msg.(tea.PasteMsg)
	if h.until.IsZero() || !isKey && !isPaste {
		return false
	}

	if isKey && key.String() == "ctrl+c" {
		*h = filterHold{}
		return false
	}

	h.input = append(h.input, msg)
	return true
}

// receive delivers a message, unless it has to wait for a filter.
func (m *Model) receive(msg tea.Msg) tea.Cmd {
	if m.hold.take(msg) {
		return m.releaseHeldInput()
	}

	return tea.Batch(m.deliver(msg), m.releaseHeldInput())
}

// releaseHeldInput delivers the held input, in order, if the filter has been applied.
func (m *Model) releaseHeldInput() tea.Cmd {
	if m.hold.until.IsZero() {
		return nil
	}

	isPending := m.awaitsFilter()
	if isPending && m.o.Now().Before(m.hold.until) {
		return nil
	}

	input := m.hold.input
	m.hold = filterHold{}

	if isPending && len(input) > 0 {
		m.Say(pane.ToastMsg{Text: safe.Lit("keys ignored: the filter has not been applied yet; press them again"), Bad: true})
		return nil
	}

	m.pull()

	var cmds []tea.Cmd
	for _, msg := range input {
		if !m.ended {
			cmds = append(cmds, m.receive(msg)) // it may accept another filter
		}
	}

	return tea.Batch(cmds...)
}

// awaitsFilter is false once a dialog has opened: released later, held keys would look like an answer to it.
func (m *Model) awaitsFilter() bool {
	p, ok := m.pane().(pane.BackgroundFilterer)
	return ok && m.overlay == nil && p.IsFilterPending()
}
