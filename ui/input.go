package ui

import (
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/ui/pane"
)

// A key acts on the state that the keys before it asked for, however fast they come. A slow connection delivers "/web", Enter and
// "s" at once, and the shell must not open in the pod that was selected before.
//
// So all keys pass through one queue, and its first key is held while a [delay] affects it. Nothing is held for a confirmation: once
// it opens, the queue is emptied into it, and it ignores what was typed before it was displayed (see [attention]).

// longestHold keeps a server that does not answer from blocking the keyboard.
const longestHold = 2 * time.Second

// input is the queue of keys and pastes, with what they wait for.
type input struct {
	queue []keystroke
	// holdsUntil is zero for a delay that is not in effect. Later keys are not held: the user has seen that the screen is not ready.
	holdsUntil [delays]time.Time
	focused    pane.Pane // whose delays these are
	hasMoved   bool      // it is not the first view, which no key has asked for

	last request

	// ignoreUntil extends a drop to the next pause, because the rest of a line would mean something else.
	ignoreUntil time.Time
}

type keystroke struct {
	msg tea.Msg // a key or a paste
	at  time.Time
}

// request is what the last key has asked for.
type request struct {
	unanswered *int // commands that have not returned; nil if there were none
	ownsKeys   bool // the keys after it are meant for its dialog or program, and for nothing else
	connects   bool
}

func (k keystroke) name() string {
	if key, ok := k.msg.(tea.KeyPressMsg); ok {
		return key.String()
	}

	return ""
}

// escapes includes an Esc that a slow line has joined with the next key; see [Model.unjoin].
func (k keystroke) escapes() bool {
	key, ok := k.msg.(tea.KeyPressMsg)
	isJoined := ok && key.Mod.Contains(tea.ModAlt) && !wordKeys[key.String()]

	return k.name() == "esc" || isJoined
}

func (in *input) add(k keystroke) {
	switch {
	case k.name() == "ctrl+c":
		in.queue = nil
	case k.escapes():
		in.queue = slices.DeleteFunc(in.queue, func(held keystroke) bool { return held.name() != "esc" })
	case k.at.Before(in.ignoreUntil):
		in.ignoreUntil = k.at.Add(settle)
		return
	}

	in.ignoreUntil = time.Time{}
	in.queue = append(in.queue, k)
}

// drop discards the held keys, and those that follow them without a pause.
func (in *input) drop() {
	if len(in.queue) > 0 {
		in.ignoreUntil = in.queue[len(in.queue)-1].at.Add(settle)
		in.queue = nil
	}
}

// receive handles a message, and then the keys that no longer have to wait.
func (m *Model) receive(msg tea.Msg) tea.Cmd {
	var cmd tea.Cmd

	switch msg := msg.(type) {
	case tea.KeyPressMsg, tea.PasteMsg:
		if k := (keystroke{msg: msg, at: m.o.Now()}); k.name() == idleKey {
			m.idle.isAsked = true
		} else {
			m.input.add(k)
		}
	case tea.MouseClickMsg: // it refers to what is on screen, so it is never held
		m.input.drop()
		m.input.last = request{}
		cmd = m.deliver(msg)
	case answerMsg:
		cmd = m.takeAnswer(msg)
	default:
		cmd = m.deliver(msg)
	}

	return tea.Batch(cmd, m.deliverInput())
}

// deliverInput delivers keys, in order, until one has to wait.
func (m *Model) deliverInput() (cmd tea.Cmd) {
	for !m.ended {
		m.noteDelays()
		m.dropUnclaimedInput()
		if len(m.input.queue) == 0 {
			m.reportIdle()
			break
		}

		next := m.input.queue[0]
		m.drawForKey()
		if m.mustHold(next) {
			m.dropOverdueInput()
			break
		}

		m.input.queue = m.input.queue[1:]
		cmd = tea.Batch(cmd, m.deliverKey(next))
	}

	return cmd
}

// drawForKey draws the frame that a burst of keys would skip: panes learn their size, and scroll, when they are drawn.
func (m *Model) drawForKey() {
	_, inDialog := m.overlay.(*dialog)
	isText := inDialog || m.prompt != nil || m.terminal() != nil

	if m.dirty && !isText {
		m.redraw()
		m.partly = true
	}
}

// deliverKey also does what a tick does between two keys that are typed slowly.
func (m *Model) deliverKey(k keystroke) tea.Cmd {
	m.input.last = request{}
	m.input.holdsUntil[forAnswer] = time.Time{}
	m.idle.mark = ""

	cmd := m.deliver(k.msg)
	if m.ended {
		return cmd
	}

	m.pull()
	return tea.Batch(cmd, m.follow())
}

// dropUnclaimedInput discards what was typed for a dialog that has not opened, or for a program that has not begun.
func (m *Model) dropUnclaimedInput() {
	last := &m.input.last
	if !last.ownsKeys || last.isUnanswered() || m.waits() {
		return
	}
	last.ownsKeys = false

	_, inDialog := m.overlay.(*dialog)
	if inDialog || m.prompt != nil || len(m.input.queue) == 0 {
		return
	}

	if last.connects {
		m.typed, m.typedTo = m.o.Now(), nil
	}
	m.input.queue = nil
}

func (m *Model) dropOverdueInput() {
	if m.o.Now().Sub(m.input.queue[0].at) < longestHold {
		return
	}

	m.input.drop()
	if !m.waits() { // its own message says more
		m.Say(pane.ToastMsg{Text: safe.Lit("keys ignored: the view was not ready within 2s; press them again")})
	}
}

// answerMsg is the result of a command that the next keys wait for.
type answerMsg struct {
	unanswered *int
	msg        tea.Msg
}

func (r request) isUnanswered() bool { return r.unanswered != nil && *r.unanswered > 0 }

// expect holds the next keys until a view's command has returned. It is not for commands that wait for news.
func (m *Model) expect(cmd tea.Cmd) tea.Cmd {
	if cmd != nil && m.input.last.unanswered == nil {
		m.input.last.unanswered = new(int)
	}

	return countAnswer(m.input.last.unanswered, cmd)
}

func countAnswer(unanswered *int, cmd tea.Cmd) tea.Cmd {
	if cmd == nil {
		return nil
	}

	*unanswered++
	return func() tea.Msg { return answerMsg{unanswered: unanswered, msg: cmd()} }
}

func (m *Model) takeAnswer(answer answerMsg) tea.Cmd {
	*answer.unanswered--

	switch msg := answer.msg.(type) {
	case nil:
		return nil
	case tea.BatchMsg:
		cmds := make([]tea.Cmd, len(msg))
		for i, cmd := range msg {
			cmds[i] = countAnswer(answer.unanswered, cmd)
		}
		return tea.Batch(cmds...)
	case boundMsg, refusedMsg, pane.ToastMsg, pane.ContextMsg, pane.MergeMsg:
		return m.deliver(msg)
	default: // it may be meant for Bubble Tea or the terminal
		return func() tea.Msg { return msg }
	}
}
