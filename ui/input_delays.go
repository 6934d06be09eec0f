package ui

import (
	"slices"
	"strconv"
	"time"

	"fathom/keymap"
	"fathom/ui/pane"
)

// delay is a reason why the screen does not show yet what keys have asked for.
type delay int

const (
	forAnswer     delay = iota // a command of the last key; see [Model.expect]
	forQuery                   // the focused pane's filter, order or search
	forRows                    // the focused pane's first read
	forJob                     // a read that the footer announces; see [pane.WaitMsg]
	forSource                  // another context, source or moment
	forDiscovery               // the resource that a command names
	forCompletion              // what Tab completes
	forValue                   // the present value of a dialog's input

	delays
)

func (m *Model) currentDelays() (active [delays]bool) {
	d, inDialog := m.overlay.(*dialog)

	switch {
	case inDialog:
		active[forValue] = d.stage == preparing && d.reads
	case m.prompt != nil:
		active[forCompletion] = m.prompt.owed
	case m.overlay != nil || m.terminal() != nil:
	case m.waits():
		active[forJob] = true
	default:
		querier, ok := m.pane().(pane.Querier)
		active[forQuery] = ok && querier.IsQueryPending()
		active[forRows] = isLoading(m.pane())
		active[forAnswer] = m.input.last.isUnanswered()
		active[forSource] = m.going != nil
		active[forDiscovery] = m.retries > 0
	}

	return active
}

// isLoading is false for a terminal: what is typed before its program has begun must not reach it later.
func isLoading(p pane.Pane) bool {
	if _, isTerminal := p.(pane.Terminal); isTerminal || p == nil {
		return false
	}

	if judging, ok := p.(pane.Judging); ok && judging.AwaitsMatch() {
		return true
	}

	state := p.State()
	return state.Loading() && state.Why == ""
}

// noteDelays records which delays are in effect, and for which keys.
func (m *Model) noteDelays() {
	in, now := &m.input, m.o.Now()
	if in.focused != m.pane() {
		in.hasMoved = in.focused != nil
		in.focused = m.pane()
		in.holdsUntil[forQuery], in.holdsUntil[forRows] = time.Time{}, time.Time{}
	}

	for d, isActive := range m.currentDelays() {
		switch {
		case !isActive:
			in.holdsUntil[d] = time.Time{}
		case in.holdsUntil[d].IsZero() || delay(d) == forValue: // such a dialog has no other use for keys
			in.holdsUntil[d] = now.Add(longestHold)
		}
	}

	// A long list is in use while it fills.
	if rows, ok := m.pane().(pane.Rows); ok && now.Before(in.holdsUntil[forRows]) && rows.HasSelectedRow() {
		in.holdsUntil[forRows] = now
	}
}

// mustHold looks for news first, so that no key waits for the next tick.
func (m *Model) mustHold(k keystroke) bool {
	m.noteDelays()
	if !m.isDelayed(k) {
		return false
	}

	m.pull()
	m.drawForKey()
	m.noteDelays()
	return m.isDelayed(k)
}

func (m *Model) isDelayed(k keystroke) bool {
	for d, until := range m.input.holdsUntil {
		if k.at.Before(until) && m.affects(delay(d), k) {
			return true
		}
	}

	return false
}

// keysOnSelection are the global keys that depend on the focused pane's rows.
var keysOnSelection = []keymap.Intent{paletteIntent, helpIntent, pluginsIntent, pinIntent, focusIntent, focusBackIntent}

// affects lets the user leave whatever waits for a server.
func (m *Model) affects(d delay, k keystroke) bool {
	switch {
	case k.name() == "ctrl+c":
		return false
	case d == forAnswer || d == forQuery:
		return true
	case k.escapes():
		return false
	}

	b, _ := m.o.Keys.Lookup(m.scopes(), k.name())

	switch d {
	case forRows:
		needsSelection := m.input.hasMoved && slices.Contains(keysOnSelection, b.Intent)
		return b.Scope != keymap.Global || needsSelection
	case forDiscovery:
		return b.Intent != commandIntent
	case forSource:
		return !m.going.travels || !isTimeStep(b.Intent) // steps add up; see [Model.step]
	default:
		return true
	}
}

// idleKey is how tests of the binary ask whether their keys have taken effect. The window title answers, until the next key.
const idleKey = "ctrl+alt+shift+f12"

type idleReport struct {
	isAsked bool
	count   int    // tells an answer from the one before
	mark    string // ends the title
}

// IsIdle reports whether the screen shows everything that keys have asked for.
func (m *Model) IsIdle() bool {
	return len(m.input.queue) == 0 && m.currentDelays() == [delays]bool{}
}

func (m *Model) reportIdle() {
	if !m.idle.isAsked || !m.IsIdle() {
		return
	}

	m.idle.isAsked = false
	m.idle.count++
	m.idle.mark = " [idle " + strconv.Itoa(m.idle.count) + "]"
	m.dirty = true
}
