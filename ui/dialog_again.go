package ui

import (
	"slices"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/internal/kube/impact"
	"fathom/ui/pane"
)

// outdatedID marks the note that says why a question is asked again.
const outdatedID = "outdated"

// askForTheRest opens a new confirmation if a run has stopped because its confirmation was out of date, or its undo record
// could not be written. It returns nil otherwise, and also if the user has put the dialog aside: then only its outcome is reported.
func (m *Model) askForTheRest(d *dialog, outs []actions.Outcome) tea.Cmd {
	again, why := d.c.ActMsg, ""
	again.Action, again.Targets = again.Action.WithoutUndo(outs)
	if len(again.Targets) == 0 {
		again.Targets, why = actions.AskAgain(outs)
		again.Action = again.Action.WithBusy(again.Action.Busy().Merge(actions.BusyAfter(outs)))
	}
	if len(again.Targets) == 0 || m.overlay != overlay(d) {
		return nil
	}

	if earlier := outs[:len(outs)-len(again.Targets)]; len(earlier) > 0 {
		m.Say(m.withContextName(outcomeToast(earlier), d.from))
	}

	again.Notes = withoutOutdated(again.Notes)
	if len(again.Targets) < len(outs) { // the notes were about all targets
		again.Notes = nil
	}
	if why != "" {
		again.Notes = append(again.Notes, impact.Note{Level: impact.Warning, Text: why, ID: outdatedID})
	}

	return m.confirmAgain(d, again)
}

func withoutOutdated(notes impact.Notes) impact.Notes {
	return slices.DeleteFunc(slices.Clone(notes), func(note impact.Note) bool { return note.ID == outdatedID })
}

// confirmAgain replaces a dialog by another confirmation with the same input.
func (m *Model) confirmAgain(d *dialog, again pane.ActMsg) tea.Cmd {
	m.close(d)
	d.stopForecast()
	again.Input = &d.c.Value

	return m.confirm(d.from, again)
}
