package ui

import (
	"context"
	"errors"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/moment"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/ui/pane"
)

const (
	earlierIntent keymap.Intent = "global.time-back"
	laterIntent   keymap.Intent = "global.time-forward"

	previousChangeIntent keymap.Intent = "global.change-back"
	nextChangeIntent     keymap.Intent = "global.change-forward"
)

func timeKeys() []globalKey {
	stepBy := func(step time.Duration) func(*Model) tea.Cmd {
		return func(m *Model) tea.Cmd { return m.step(step) }
	}

	return []globalKey{
		{earlierIntent, "<", "1m earlier", stepBy(-time.Minute)},
		{laterIntent, ">", "1m later", stepBy(time.Minute)},
		{earlierIntent + "-short", ",", "10s earlier", stepBy(-10 * time.Second)},
		{laterIntent + "-short", ".", "10s later", stepBy(10 * time.Second)},
		{previousChangeIntent, "{", "previous change", func(m *Model) tea.Cmd { return m.stepToChange(-1) }},
		{nextChangeIntent, "}", "next change", func(m *Model) tea.Cmd { return m.stepToChange(1) }},
	}
}

func isTimeStep(in keymap.Intent) bool {
	step := keymap.Intent(strings.TrimSuffix(string(in), "-short"))
	return step == earlierIntent || step == laterIntent
}

// step moves the focused pane's source in time. Steps that are typed while another moment opens are added up, and
// taken afterwards: starting over for each would never finish while a key is held down.
func (m *Model) step(by time.Duration) tea.Cmd {
	if m.going != nil && m.going.travels && m.going.slot == m.root.focus {
		m.going.nextStep += by
		return nil
	}

	return m.travel(m.focused(), pane.TravelMsg{To: moment.Target{Step: by}})
}

// stepToChange moves to the previous or the next change in the focused pane's namespaces.
func (m *Model) stepToChange(direction int) tea.Cmd {
	if m.pane() == nil || m.going != nil && m.going.travels {
		return nil
	}

	return m.travel(m.focused(), pane.TravelMsg{To: moment.Target{Change: direction, Namespace: m.pane().Ref().Namespace}})
}

// travel carries out :at, a step in time, or a key that opens a view in the past.
func (m *Model) travel(from binding, msg pane.TravelMsg) tea.Cmd {
	source := from.chosen
	if msg.Command != "" { // the moment is one of the rows on screen
		source = from.shown
	}

	traveler, ok := source.Lifecycle.(pane.Traveler)
	if !ok {
		m.failed(errors.New("this source has no history"))
		return nil
	}

	var message string
	request := &switching{travels: true}

	request.open = func(ctx context.Context) ([]*pane.Source, error) {
		to, text, err := traveler.Travel(ctx, msg.To)
		if err != nil {
			return nil, err
		}

		message = text
		return []*pane.Source{to}, nil
	}
	request.then = func(opened []*pane.Source) tea.Cmd {
		m.Say(pane.ToastMsg{Text: describeArrival(opened[0], msg.To.Step, message)})

		cmd := m.arrive(from, opened[0], msg.Command)
		if request.nextStep == 0 {
			return cmd
		}
		return tea.Batch(cmd, m.step(request.nextStep))
	}

	return m.beginSwitch(request)
}

// arrive shows another moment in a new pane, in the panes that share the source of their own, or in all followers.
func (m *Model) arrive(from binding, to *pane.Source, command string) tea.Cmd {
	switch {
	case command != "":
		return m.commandIn(bindTo(to, true), command, m.failed)
	case to == from.chosen:
		return nil
	case from.own:
		return m.moveSlot(from.chosen, bindTo(to, to != m.shared))
	}

	return m.share(to)
}

// moveSlot gives all panes of the focused slot that have one source of their own another binding.
func (m *Model) moveSlot(from *pane.Source, to binding) tea.Cmd {
	s := m.root.focusedSlot()
	top := s.top()

	for i, was := range s.bindings {
		ref := s.stack[i].Ref()
		if !was.own || was.chosen != from || ref.Session != 0 {
			continue
		}

		s.bindings[i] = to.forView(ref.View)
		if s.bindings[i].shown != was.shown {
			s.stack[i] = park(s.stack[i], ref)
		}
	}
	if s.top() == top {
		return nil
	}

	s.preview.close()
	top.Close()
	return m.showTop(s)
}

func describeArrival(to *pane.Source, step time.Duration, message string) safe.Text {
	switch {
	case !to.Past:
		return safe.String(message)
	case step < 0:
		return safe.Sprintf("%s earlier: %s", formatStep(-step), message)
	case step > 0:
		return safe.Sprintf("%s later: %s", formatStep(step), message)
	}

	return safe.Sprintf("%s; :at now returns to the present", message)
}

func formatStep(step time.Duration) string { return strings.Replace(step.String(), "m0s", "m", 1) }

// timeHints returns the keys that step in time, for the footer of a pane in the past.
func (m *Model) timeHints() []keymap.Intent {
	if !m.focused().shown.Past {
		return nil
	}

	return []keymap.Intent{earlierIntent, laterIntent, previousChangeIntent, nextChangeIntent}
}
