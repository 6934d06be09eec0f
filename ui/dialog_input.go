package ui

import (
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/ui/pane"
)

// askValue lets the user type the action's input, after reading its present value if need be.
func (d *dialog) askValue(m *Model) tea.Cmd {
	value := ""
	if initial := d.c.Action.Input.Initial; initial != nil {
		value = initial(d.c.Targets[0])
	}
	if m.source().Identity().ReadOnly { // nothing can be changed anyway
		return d.prepare(value)
	}
	if d.c.Current == nil {
		d.begin(value)
		return d.refusedEarly()
	}
	d.stage, d.reads = preparing, true
	return func() tea.Msg {
		value, note, denied := d.c.Current()
		return dialogMsg(func(m *Model) tea.Cmd {
			if denied != "" {
				d.refuse(denied)
				return nil
			}
			d.c.Note, d.reads = note, false
			d.begin(value)
			return nil
		})
	}
}

// refusedEarly finds out, while the user may already be typing, whether the action is impossible anyway.
func (d *dialog) refusedEarly() tea.Cmd {
	refused := d.c.Refused
	if refused == nil {
		return nil
	}
	return func() tea.Msg {
		why := refused()
		return dialogMsg(func(*Model) tea.Cmd {
			if why != "" && d.stage == asking {
				d.refuse(why)
			}
			return nil
		})
	}
}

// refuse says why the action is not possible, whatever is typed.
func (d *dialog) refuse(why string) {
	d.prepared, d.stage, d.heed = pane.Prepared{Denied: why}, ready, attention{}
	d.input, d.complete, d.err = newInput(""), nil, ""
}

// readWords finds out what can be typed for the input, so that Tab can complete it.
func (d *dialog) readWords(m *Model) tea.Cmd {
	read := d.c.Complete
	if read == nil || m.source().Identity().ReadOnly {
		return nil
	}
	return func() tea.Msg {
		words := read()
		return dialogMsg(func(*Model) tea.Cmd {
			d.words = words
			d.offer()
			return nil
		})
	}
}

// maxOffered limits the number of completions.
const maxOffered = 12

// offer finds the completions of the text in the field. They complete its last word.
func (d *dialog) offer() {
	d.complete = nil
	if d.words == nil || d.stage != asking && (d.phrase() == "" || !d.c.Action.Input.Optional) {
		return
	}
	line := d.input.Value()
	at := strings.LastIndexByte(line, ' ') + 1
	for _, w := range d.words(line[at:]) {
		if len(d.complete) < maxOffered {
			d.complete = append(d.complete, line[:at]+w)
		}
	}
}

// begin lets the user type the action's input.
func (d *dialog) begin(value string) {
	in := d.c.Action.Input
	d.stage, d.input = asking, newInput(value)
	// Existing text is edited. A value that is not valid yet ("etcd-4=https://") has to be completed.
	d.input.selected = value != "" && !in.Exact && (in.Current == nil || in.Whole) && in.Check(d.c.Targets[0], value) == nil
	d.offer()
}
