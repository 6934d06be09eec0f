package ui

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/actions/registry"
	"fathom/internal/kube/impact"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/ui/pane"
)

// dialogMsg is run in the UI goroutine after a command of a dialog has ended.
type dialogMsg func(*Model) tea.Cmd

type stage uint8

const (
	asking    stage = iota // for the action's input
	preparing              // reading permissions and preview
	ready                  // waiting for confirmation
	running
	ended // its outcome stays until the user dismisses it
)

type dialog struct {
	from       binding // of the pane that has asked
	c          pane.Question
	stage      stage
	input      field
	err        string
	offered    string                // the note of the question's alternative
	words      func(string) []string // completes a word of the input; may be nil
	complete   []string              // completions of the text in the field
	prepared   pane.Prepared
	forecast   *forecastState // may be nil
	late       impact.Notes   // came after the answer
	list       checklist
	layout     questionLayout
	news       int  // counts the reports, each of which needs a new layout
	isExpanded bool // the details are shown
	heed       attention
	reads      bool // its present value is being read
	cursorX    int
	cursorY    int
	scroller
	follow bool // scroll with the steps, until the user scrolls

	examined int // how many targets have been previewed
	progress actions.Progress
	stopping bool
	outs     []actions.Outcome
	closed   bool // the outcome was dismissed, or fitted into one line
}

// session returns the dialog's run for the list of sessions.
func (d *dialog) session(now time.Time) pane.Session {
	s := pane.Session{What: d.c.Action.Title, Began: now, Status: d.status, Show: func() tea.Msg {
		return dialogMsg(func(m *Model) tea.Cmd {
			if !d.closed {
				m.restore(d)
			}
			return nil
		})
	}}
	s.Context = d.from.shown.Name.Context
	if t := d.c.Targets[0]; len(d.c.Targets) == 1 && t.Kind != "Etcd" {
		s.What += " " + t.Name
	}
	if d.canStop() {
		s.End = d.stop
	}
	return s
}

// status must be called from the UI goroutine, like all methods of a dialog.
func (d *dialog) status() pane.SessionStatus {
	switch {
	case d.closed:
		return pane.SessionStatus{Over: true}
	case d.stage == ended:
		return pane.SessionStatus{Text: "finished: " + outcomeToast(d.outs).Text.String()}
	}
	text := d.far() + " done"
	for _, p := range d.progress.Steps {
		if p.Phase == actions.Running && p.Doing != "" {
			text += "; " + p.Doing
			break
		}
	}
	if d.c.Action.MustFinish {
		return pane.SessionStatus{Text: text, Lost: pane.Detaches}
	}
	return pane.SessionStatus{Text: text, Lost: pane.Stops}
}

// confirm opens the dialog for an action. That may be some time after its key was pressed, because the pane may have to
// read something first. If another dialog has opened meanwhile, it is not lost: one with a running action is put aside,
// and one that waits for an answer keeps waiting.
func (m *Model) confirm(from binding, a pane.ActMsg) tea.Cmd {
	if len(a.Targets) == 0 {
		return nil
	}
	if d, ok := m.overlay.(*dialog); ok {
		if d.stage < running {
			m.Say(pane.ToastMsg{Text: safe.Sprintf("%s cancelled: another confirmation was open; press the key again", a.Action.Title), Bad: true})
			return nil
		}
		m.aside = append(m.aside, d)
	}
	d := &dialog{from: from, c: from.shown.Confirm(a)}
	m.overlay = d
	switch in := a.Action.Input; {
	case a.Input != nil: // it has already been given
		d.c.Value = *a.Input
		return d.prepare(d.c.Value)
	case in == nil:
		return d.prepare("")
	case in.Optional:
		return tea.Batch(d.prepare(""), d.readWords(m))
	}
	return tea.Batch(d.askValue(m), d.readWords(m), d.readOffer(m))
}

// prepare finds out what the action would do with this input.
func (d *dialog) prepare(value string) tea.Cmd {
	d.stopForecast()
	d.stage = preparing
	ask := d.c.Prepare
	list := d.c.Checklist
	return func() tea.Msg {
		p := ask(value)
		if list != nil {
			p.Items = list.Items()
		}
		return dialogMsg(func(m *Model) tea.Cmd {
			d.ask(m, p)
			return d.startForecast()
		})
	}
}

// ask asks for confirmation, after showing what will happen. If the action is not possible with the input, the user can
// correct it.
func (d *dialog) ask(m *Model, p pane.Prepared) {
	d.prepared, d.top, d.heed = p, 0, attention{}
	d.list = newChecklist(p.Items)
	d.news, d.isExpanded = d.news+1, false
	if p.Where != nil {
		d.c.Where = *p.Where
	}
	in := d.c.Action.Input
	if in != nil && !in.Exact && !in.Optional && d.c.Input == nil && p.Denied != "" && p.Override == "" && !m.source().Identity().ReadOnly {
		d.stage, d.err = asking, p.Denied
		return
	}
	d.stage, d.input = ready, newInput("")
	d.offer()
}

// phrase returns what the user must type to continue, or "" if there is no question or the action is not possible.
func (d *dialog) phrase() string {
	switch {
	case d.stage != ready || d.list.changed():
		return ""
	case d.prepared.Denied != "":
		return d.prepared.Override
	case d.c.Action.Risk == actions.Critical || d.prepared.ByName:
		return d.c.Name
	}
	return yes
}

// typing reports whether letters go into the text field.
func (d *dialog) typing() bool { return d.stage == asking || d.phrase() != "" || len(d.choices()) > 0 }

// sync updates the progress of the previews or the run, and reports whether it has changed.
func (d *dialog) sync() bool {
	if d.stage == preparing && d.c.Examined != nil {
		was := d.examined
		d.examined = d.c.Examined()
		return d.examined != was
	}
	if d.stage != running || d.c.Progress == nil {
		return false
	}
	p := d.c.Progress()
	if p.Gen == d.progress.Gen {
		return false
	}
	d.progress = p
	return true
}

// outcome ends a run. An outcome of more than one line stays on screen until the user dismisses it.
func (m *Model) outcome(d *dialog, outs []actions.Outcome) {
	d.sync()
	d.outs, d.stage, d.top, d.heed = outs, ended, 0, attention{}
	d.follow = d.paper() == "" // show its beginning first
	hidden := m.overlay != overlay(d)
	if !d.stays() {
		m.close(d)
		toast := outcomeToast(outs)
		if d.c.Afterwards != "" && !toast.Bad {
			toast.Text = safe.Sprintf("%s (%s)", toast.Text, safe.String(d.c.Afterwards))
		}
		m.Say(m.withContextName(toast, d.from))
		return
	}
	if hidden && m.overlay == nil && m.prompt == nil {
		m.restore(d)
		return
	}
	if hidden {
		t := m.withContextName(outcomeToast(outs), d.from)
		t.Text = safe.Sprintf("%s  (! shows details)", t.Text)
		m.Say(t)
	}
}

// stays reports whether the outcome is too long for a one-line message.
func (d *dialog) stays() bool {
	return d.c.Action.Steps != nil || d.kept() != "" || d.paper() != "" || d.restart() != nil
}

// hide puts a dialog aside while its run continues.
func (m *Model) hide(d *dialog) {
	m.overlay = nil
	m.aside = append(m.aside, d)
	m.Say(pane.ToastMsg{Text: safe.Sprintf("%s is running in the background; ! shows progress", d.c.Action.Title)})
}

// restore shows a dialog that was put aside.
func (m *Model) restore(d *dialog) {
	m.forget(d)
	d.heed, d.top = attention{}, 0 // keys that were meant for the view below are not for it
	m.overlay = d
}

// close ends a dialog for good.
func (m *Model) close(d *dialog) {
	d.closed = true
	m.forget(d)
	if d.c.Abandon != nil {
		d.c.Abandon()
	}
}

// forget removes a dialog from the screen, or from those that were put aside.
func (m *Model) forget(d *dialog) {
	if m.overlay == overlay(d) {
		m.overlay = nil
	}
	m.aside = slices.DeleteFunc(m.aside, func(o *dialog) bool { return o == d })
}

// acted tells the context's panes that implement [pane.Acted] that an action has ended.
func (m *Model) acted(from binding, outs []actions.Outcome) tea.Cmd {
	var cmds []tea.Cmd
	for p, b := range m.visible {
		if a, ok := p.(pane.Acted); ok && presentOf(b.shown) == presentOf(from.shown) {
			cmds = append(cmds, b.carry(a.Acted(outs)))
		}
		if merged, ok := p.(pane.MemberActed); ok {
			cmds = append(cmds, b.carry(merged.ActedIn(presentOf(from.shown), outs)))
		}
	}
	return tea.Batch(cmds...)
}

// showAside shows the dialog that was put aside last.
func (m *Model) showAside() {
	if n := len(m.aside); n > 0 {
		m.restore(m.aside[n-1])
		return
	}
	m.Say(pane.ToastMsg{Text: safe.Lit("no operation is running")})
}

func (d *dialog) key(m *Model, k tea.KeyPressMsg) tea.Cmd {
	if k.String() == "esc" { // never too early, because it does no harm
		if d.stage == running {
			m.hide(d)
			return nil
		}
		if d.showsDetails() && !d.isHolding() {
			d.isExpanded, d.top = false, 0
			return nil
		}
		return d.leave(m)
	}
	if d.stage == ended && k.String() == ":" {
		m.close(d)
		return m.askCommand("")
	}
	switch now := m.o.Now(); {
	case d.heed.counts(now):
	case d.stage == asking && d.err == "":
		return d.keyAsking(k)
	default:
		d.heed.tooEarly(now, k)
		return nil
	}
	d.heed.strays, d.heed.early = false, false
	if len(d.complete) > 0 && k.String() == "tab" {
		d.input.take(d.complete)
		return nil
	}
	b, _ := m.o.Keys.Lookup([]keymap.Scope{keymap.Dialog}, k.String())
	letter := len([]rune(k.String())) == 1 || k.String() == "space"
	selects := b.Intent == keymap.DialogSelect && d.canSelect() && d.input.Value() == "" // a name may contain a space
	if d.typing() && letter && !selects {
		b = keymap.Binding{}
	}
	if cmd, handled := d.keyForecast(m, b.Intent); handled {
		return cmd
	}
	if cmd, handled := d.keyChecklist(b.Intent); handled {
		return cmd
	}
	if d.scroll(b.Intent) {
		d.follow = false
		return nil
	}
	switch d.stage {
	case asking:
		return d.keyAsking(k)
	case ready:
		return d.keyReady(m, k, b.Intent)
	case running:
		d.keyRunning(m, b.Intent)
	case ended:
		return d.keyEnded(m, b.Intent)
	}
	return nil
}

func (d *dialog) keyAsking(k tea.KeyPressMsg) tea.Cmd {
	if k.String() == "enter" {
		value := d.input.Value()
		if !d.c.Action.Input.Exact {
			value = strings.TrimSpace(value)
		}
		if other := d.c.Alternative; other != nil && other.Takes(value) {
			return d.takeOffer(value)
		}
		if err := d.c.Action.Input.Check(d.c.Targets[0], value); err != nil {
			d.err = err.Error()
			return nil
		}
		d.c.Value = value
		return d.prepare(value)
	}
	d.err = ""
	d.input.key(k)
	d.offer()
	return nil
}

func (d *dialog) keyReady(m *Model, k tea.KeyPressMsg, in keymap.Intent) tea.Cmd {
	if in == keymap.DialogAnswer {
		if cmd, hasChosen := d.choose(m); hasChosen {
			return cmd
		}
	}

	phrase := d.phrase()
	switch typed := d.input.Value(); {
	case phrase == "" && d.typing() && in != keymap.DialogAnswer: // only a choice can be typed
		d.input.key(k)
	case phrase == "" && typed != "":
		d.input = newInput("")
	case phrase == "": // it is not possible
		if in == keymap.DialogAnswer && d.again() {
			m.close(d)
			return d.c.Again()
		}
		if in == keymap.DialogCancel || in == keymap.DialogAnswer {
			return d.leave(m)
		}
	case in != keymap.DialogAnswer:
		d.input.key(k)
		d.err = ""
		d.offer()
		d.heed.strays = !mayAnswer(d.input.Value(), phrase, m.o.Theme) && len(d.complete) == 0 && !d.mayChoose(d.input.Value())
	case phrase == yes && refuses(typed):
		return d.leave(m)
	case !answers(typed, phrase, m.o.Theme) && d.optional() && strings.TrimSpace(typed) != "":
		if err := d.c.Action.Input.Check(d.c.Targets[0], strings.TrimSpace(typed)); err != nil {
			d.err = err.Error()
			d.heed.stray(m.o.Now())
			return nil
		}
		d.c.Value = strings.TrimSpace(typed)
		return d.prepare(d.c.Value)
	case !answers(typed, phrase, m.o.Theme):
		d.heed.stray(m.o.Now())
	case d.prepared.Denied != "":
		return d.answer(m, phrase)
	default:
		return d.answer(m, "")
	}
	return nil
}

// optional reports whether a value for the action can be typed in place of the answer.
func (d *dialog) optional() bool {
	in := d.c.Action.Input
	return in != nil && in.Optional && d.c.Input == nil && d.words != nil && len(d.words("")) > 0
}

// leave closes the dialog. If nothing was sent, it says what happens to the user's input.
func (d *dialog) leave(m *Model) tea.Cmd {
	if m.close(d); d.stage != ended {
		d.stopForecast()
	}
	if d.stage == ended || d.c.Left == nil {
		return nil
	}
	return d.c.Left(d.stage == asking)
}

// kept says how to get back to the text that was given for the action, if it is kept.
func (d *dialog) kept() string {
	if d.c.Kept == nil {
		return ""
	}
	return d.c.Kept()
}

func (d *dialog) keyRunning(m *Model, in keymap.Intent) {
	switch in {
	case keymap.DialogCancel, keymap.DialogAnswer:
		m.hide(d)
	case keymap.DialogStop:
		if d.canStop() {
			d.stop()
		}
	}
}

// stop ends the run after the current request.
func (d *dialog) stop() {
	if !d.stopping {
		d.stopping = true
		d.c.Stop()
	}
}

// canStop reports whether there are more requests after the current one.
func (d *dialog) canStop() bool {
	return d.c.Stop != nil && (d.c.Action.Steps != nil || d.c.Action.WritesInParts || len(d.c.Targets) > 1)
}

// again reports whether the user can change the text that was refused.
func (d *dialog) again() bool {
	return d.c.Again != nil && d.kept() != "" && (d.stage == ended || d.stage == ready && d.phrase() == "")
}

func (d *dialog) keyEnded(m *Model, in keymap.Intent) tea.Cmd {
	if in == keymap.DialogAnswer && d.again() {
		m.close(d)
		return d.c.Again()
	}
	switch in {
	case keymap.DialogCancel, keymap.DialogAnswer:
		m.close(d)
	case keymap.DialogCopy:
		if text := d.paper(); text != "" && d.c.Copy != nil {
			return d.c.Copy(text)
		}
	case keymap.DialogBack:
		if a, ok := d.back(); ok {
			m.close(d)
			return m.confirm(d.from, pane.ActMsg{Action: a, Targets: d.c.Targets})
		}
	}
	return nil
}

// back returns the action that takes back what was done, if the run has begun but did not get to its end.
func (d *dialog) back() (a actions.Action, ok bool) {
	if d.stage != ended || d.c.Action.Back == "" || d.outs[0].Status == actions.Done || len(d.outs[0].Steps) == 0 || d.outs[0].Steps[0].Status != actions.Done {
		return a, false
	}
	return registry.Lookup(d.c.Action.Back)
}

// paper returns the text for the user to copy: everything in the messages after the first line.
func (d *dialog) paper() string {
	var parts []string
	for _, o := range d.outs {
		if _, rest, ok := strings.Cut(o.Message, "\n"); ok {
			parts = append(parts, rest)
		}
	}
	return strings.Join(parts, "\n")
}

func (d *dialog) run(m *Model, override string) tea.Cmd {
	if detach := d.c.Detach; detach != nil {
		m.close(d)
		return detach(func() []actions.Outcome { return d.c.Run(d.c.Value, override) })
	}
	d.stage, d.follow, d.heed = running, true, attention{}
	m.o.Sessions.Begin(d.session(m.o.Now()))
	value, run := d.c.Value, d.c.Run
	return func() tea.Msg {
		outs := run(value, override)
		return dialogMsg(func(m *Model) tea.Cmd {
			var follow tea.Cmd
			if d.c.Ran != nil {
				follow = d.c.Ran(outs)
			}
			if ask := m.askForTheRest(d, outs); ask != nil {
				return tea.Batch(m.acted(d.from, outs), ask, follow)
			}
			m.outcome(d, outs)
			m.sayLateFindings(d)
			if then := d.c.Then; then != nil && outs[0].Status == actions.Done {
				return tea.Batch(m.acted(d.from, outs), then(value, outs[0]), follow)
			}
			return tea.Batch(m.acted(d.from, outs), follow)
		})
	}
}

func (d *dialog) paste(m *Model, s string) {
	if now := m.o.Now(); !d.heed.counts(now) {
		d.heed.stray(now)
		return
	}
	if !d.typing() {
		return
	}
	if d.phrase() == yes { // typing it is easier than pasting
		d.heed.stray(m.o.Now())
		return
	}
	defer d.offer()
	d.err = ""
	if in := d.c.Action.Input; d.stage != asking || !in.Exact {
		s = strings.TrimSpace(s)
	} else if strings.ContainsFunc(s, unicode.IsControl) {
		d.err = "Paste rejected: this field does not accept line breaks or tabs."
		return
	}
	d.input.paste(s)
}

// outcomeToast describes the outcome of an action in one line.
func outcomeToast(outs []actions.Outcome) pane.ToastMsg {
	if len(outs) == 1 {
		o := outs[0]
		first, _, _ := strings.Cut(o.Message, "\n")
		return pane.ToastMsg{Text: safe.String(first), Bad: o.Status != actions.Done}
	}
	n := map[actions.Status]int{}
	first := ""
	for _, o := range outs {
		n[o.Status]++
		if o.Status != actions.Done && first == "" {
			first = o.Message
		}
	}
	s := fmt.Sprintf("%d done", n[actions.Done])
	if a, ok := registry.Lookup(outs[0].Action); ok && a.Verb == "delete" && n[actions.Done] == len(outs) {
		s = fmt.Sprintf("%d %s deleted", len(outs), outs[0].Target.Resource)
	}
	for _, st := range []actions.Status{actions.Failed, actions.Denied, actions.Conflict, actions.Unknown, actions.Refused, actions.Stopped} {
		if n[st] > 0 {
			s += fmt.Sprintf(", %d %s", n[st], st)
		}
	}
	if first != "" {
		s += ": " + first
	}
	return pane.ToastMsg{Text: safe.String(s), Bad: first != ""}
}
