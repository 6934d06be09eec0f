package ui

import (
	"slices"

	"fathom/internal/safe"
	"fathom/ui/pane"
)

// jump is a move of a resting cursor that the terminal has not displayed yet. A key that arrives until then was pressed on the
// row before it.
type jump struct {
	question uint64 // see [term.ShownMsg]
	in       pane.Resting
	from     string
}

// syncPane also notes a jump of the focused pane's cursor.
func (m *Model) syncPane(p pane.Pane) (changed bool) {
	resting, ok := p.(pane.Resting)
	if !ok || p != m.pane() {
		return p.Sync()
	}

	from := resting.RestingRow()
	changed = p.Sync()

	if to := resting.RestingRow(); from != "" && to != "" && to != from {
		m.asked++
		m.jumps = append(m.jumps, jump{question: m.asked, in: resting, from: from})
	}
	return changed
}

func (m *Model) forgetJumpsUpTo(question uint64) {
	m.jumps = slices.DeleteFunc(m.jumps, func(j jump) bool { return j.question <= question })
}

// returnToSeenRow undoes the jumps that the user cannot have seen. It says so, and returns false, if their row is gone.
func (m *Model) returnToSeenRow() bool {
	resting, _ := m.pane().(pane.Resting)
	unseen := m.jumps
	m.jumps = nil

	first := slices.IndexFunc(unseen, func(j jump) bool { return j.in == resting })
	if first < 0 || resting.ReturnTo(unseen[first].from) {
		return true
	}

	m.Say(pane.ToastMsg{Text: safe.Lit("that row is no longer listed; press the key again for the new one"), Bad: true})
	return false
}
