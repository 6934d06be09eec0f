package ui

import (
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/theme"
)

// After a target has changed under its confirmation, the user can type a word in place of the answer. That opens the
// confirmation for the choice, which still has to be answered.

// choices returns what the user can choose now.
func (d *dialog) choices() []actions.Choice {
	if d.stage != ready || d.list.changed() {
		return nil
	}

	return d.prepared.Busy.Offered()
}

// mayChoose reports whether typed is the beginning of a choice.
func (d *dialog) mayChoose(typed string) bool {
	return slices.ContainsFunc(d.choices(), func(c actions.Choice) bool { return strings.HasPrefix(c.String(), strings.TrimSpace(typed)) })
}

// choose reports whether the field has a choice. A target with the same name can be confirmed once that choice is made.
func (d *dialog) choose(m *Model) (cmd tea.Cmd, hasChosen bool) {
	for _, choice := range d.choices() {
		if choice.String() == strings.TrimSpace(d.input.Value()) {
			busy := d.prepared.Busy
			busy.Choice = choice

			again := d.c.ActMsg
			again.Action = again.Action.WithBusy(busy)
			again.Notes = withoutOutdated(again.Notes)

			return m.confirmAgain(d, again), true
		}
	}

	return nil, false
}

// busyLines name what has changed, and the choices. They stand right above the prompt.
func (d *dialog) busyLines(width int) []line {
	busy := d.prepared.Busy
	if d.prepared.BusyNames == "" || d.list.changed() {
		return nil
	}

	var ways []string
	for _, choice := range d.choices() {
		ways = append(ways, choice.String()+" to "+busy.Means(choice))
	}

	switch {
	case len(ways) == 0 && busy.Choice != actions.Undecided:
		return nil
	case busy.Choice != actions.Undecided:
		return wrap("Instead, you can type "+strings.Join(ways, ", or ")+".", width, theme.Info)
	}

	lines := clipped("Changed meanwhile: "+d.prepared.BusyNames+".", width, 2, theme.Warn)
	if len(ways) == 0 {
		return lines
	}
	return append(lines, wrap("If that goes on, type "+strings.Join(ways, ", or ")+".", width, theme.Info)...)
}
