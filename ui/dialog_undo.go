package ui

import (
	tea "charm.land/bubbletea/v2"

	"fathom/actions"
)

// askWithoutUndo opens a new confirmation if a run has stopped because its undo record could not be written. It returns
// nil otherwise, and also if the user has put the dialog aside: then only its outcome is reported.
func (m *Model) askWithoutUndo(d *dialog, outs []actions.Outcome) tea.Cmd {
	again := d.c.ActMsg
	again.Action, again.Targets = again.Action.WithoutUndo(outs)
	if len(again.Targets) == 0 || m.overlay != overlay(d) {
		return nil
	}

	m.close(d)
	if earlier := outs[:len(outs)-len(again.Targets)]; len(earlier) > 0 {
		m.Say(m.withContextName(outcomeToast(earlier), d.from))
	}

	again.Input = &d.c.Value
	if len(again.Targets) < len(outs) { // the notes were about all targets
		again.Notes = nil
	}
	return m.confirm(d.from, again)
}
