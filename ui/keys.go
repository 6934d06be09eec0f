package ui

import (
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/ui/split"
)

// overlay receives every key while it is open. Dialogs and the help are overlays.
type overlay interface {
	draw(m *Model, a draw.Area)
	key(m *Model, k tea.KeyPressMsg) tea.Cmd
}

// key passes a key to the overlay, the prompt, the focused pane's scopes, or the global scope, in this order.
func (m *Model) key(k tea.KeyPressMsg) tea.Cmd {
	from := m.active()
	return from.carry(m.dispatchKey(k))
}

func (m *Model) dispatchKey(k tea.KeyPressMsg) tea.Cmd {
	if m.passOn(k) {
		return nil
	}
	if rest, ok := m.unjoin(k); ok {
		m.input.queue = slices.Insert(m.input.queue, 0, keystroke{msg: rest, at: m.o.Now()})
		return m.key(tea.KeyPressMsg{Code: tea.KeyEscape})
	}
	name := k.String()
	if name == "ctrl+c" {
		if d, ok := m.overlay.(*dialog); ok && d.stage < running {
			return d.leave(m)
		}
		if _, all := m.o.Sessions.All(); m.o.Now().Before(m.leaving.until) || !slices.ContainsFunc(all, func(s pane.SessionStatus) bool { return s.Lost != "" }) ||
			m.mayLeave("quit", "ctrl+c again", "quits") {
			return m.quit()
		}
		return nil
	}
	if m.prompt == nil && name != m.leaving.key {
		m.leaving = leaving{}
	}
	m.lastKey = name
	switch {
	case m.small(): // do not answer a question that is not visible
		if name == "q" && m.mayLeave("quit", "q again", "quits") {
			return m.quit()
		}
		return nil
	case m.overlay != nil && m.logsIn(name): // the dialog keeps what was typed
		return m.refreshOrLogIn()
	case m.overlay != nil:
		return m.overlay.key(m, k)
	case m.prompt != nil:
		return m.prompt.key(m, k)
	case m.waits():
		m.whileWaiting(name)
		return nil
	}
	if e, ok := m.extra(name); ok {
		m.toast = toastState{}
		if !m.returnToSeenRow() {
			return nil
		}
		return m.expect(e.Do())
	}
	m.asker = nil
	b, ok := m.o.Keys.Lookup(m.scopes(), name)
	if !ok {
		m.unbound(name)
		return nil
	}
	said := m.toast
	m.toast = toastState{}
	// The user has read what went wrong, and stays. Not in a shell, which would run the keys that follow.
	if said.Bad && b.Intent == "global.back" && m.terminal() == nil {
		return nil
	}
	return m.runBinding(b)
}

// runBinding does what a key is bound to. Keys typed next are held back for the dialog or terminal that it may open.
func (m *Model) runBinding(b keymap.Binding) tea.Cmd {
	cmd := m.do(b)
	if (b.Writes || b.Connects) && cmd != nil && m.prompt == nil {
		m.input.last.ownsKeys, m.input.last.connects = true, b.Connects
		if b.Writes {
			m.asker = m.pane()
		}
	}
	return cmd
}

// unbound tells the user where a key works that does nothing here.
func (m *Model) unbound(key string) {
	text, all, here := key+" does nothing here", m.o.Keys.Elsewhere(key), m.selectedResource()
	switch {
	case len(all) > 0 && all[0].Noun && here != "":
		m.Say(pane.ToastMsg{Text: safe.Sprintf("No %s for %s.", all[0].Help, here)})
		return
	case len(all) > 0 && here != "": // a text has no use for the keys of any object
		var on []string
		for _, b := range all {
			if b.Help == all[0].Help {
				on = append(on, b.Group)
			}
		}
		text = fmt.Sprintf("%s (%s) works on %s, not here", key, all[0].Help, strings.Join(on, ", "))
	}
	m.Say(pane.ToastMsg{Text: safe.String(text + " (?: help)")})
}

// selectedResource returns the resource of the selected row, or "".
func (m *Model) selectedResource() string {
	for _, scope := range m.scopes() {
		if resource := scope.Resource(); resource != "" {
			return resource
		}
	}

	return ""
}

func (m *Model) scopes() []keymap.Scope {
	var s []keymap.Scope
	if p := m.pane(); p != nil {
		s = m.focused().shown.Scopes(p)
	}
	return append(s[:len(s):len(s)], keymap.Global)
}

func (m *Model) do(b keymap.Binding) tea.Cmd {
	if b.Scope != keymap.Global {
		if !m.returnToSeenRow() {
			return nil
		}
		m.takeLead()
		return m.expect(m.focused().shown.Do(m.pane(), b.Intent))
	}
	for _, k := range globalKeys() {
		if k.id == b.Intent {
			return k.do(m)
		}
	}
	return nil
}

// escape stops what the pane is doing, or clears the filter, or the marks, and goes back if there is none of these.
func (m *Model) escape() tea.Cmd {
	p := m.pane()
	if s, ok := p.(pane.Stopper); ok && s.Stop() {
		return nil
	}
	if f, ok := p.(pane.Filterer); ok && f.Filter() != "" {
		_ = f.SetFilter("") // the empty filter is always valid
		return nil
	}
	if a, ok := p.(pane.Actor); ok && p.Title().Marks > 0 {
		a.Unmark()
		return nil
	}
	if m.zoomed && m.currentLayout() != nil && len(m.focusedSlot().stack) < 2 {
		m.zoomed = false
		return nil
	}
	return m.back()
}

// lastView switches between the two most recent views of the history.
func (m *Model) lastView() tea.Cmd {
	if m.pastAt < 1 {
		return nil
	}
	return m.reopen(m.past[m.pastAt-1], true)
}

// mayLeave reports whether the panes can be closed: either nothing would be lost, or the user has been told what would
// be, and has repeated the request while the message was visible. press is how to repeat it, and does what that does.
func (m *Model) mayLeave(what, press, does string) bool {
	var kept []string
	for _, s := range m.sources {
		kept = append(kept, s.Kept()...)
	}

	sessions, statuses := m.o.Sessions.All()
	return m.mayLose(unfinished(sessions, statuses, kept), what, press, does)
}

func (m *Model) mayLose(lost loss, what, press, does string) bool {
	if len(lost.open) == 0 || m.leaving.what == what && m.o.Now().Before(m.leaving.until) {
		return true
	}
	if lost.ends == "" {
		does += " anyway"
	} else {
		does = lost.ends + " and " + does
	}
	m.Say(pane.ToastMsg{Text: safe.String(strings.Join(lost.open, " ") + " " + press + " " + does + "."), Bad: true})
	m.leaving = leaving{what: what, key: m.lastKey, until: m.toast.until}
	return false
}

// loss is what ends with a context, or with fathom.
type loss struct {
	open []string // a sentence for each kind
	ends string   // what happens to all of it, such as "closes them"; empty if that differs
}

// unfinished describes the loss of some sessions, and of kept texts.
func unfinished(all []pane.Session, now []pane.SessionStatus, kept []string) loss {
	var open []string
	var ends string

	kinds, verbs, n := map[string]int{}, []string{}, 0
	for i, s := range all {
		if now[i].Lost != "" {
			kinds[s.Kind]++
		}
	}
	for i, s := range all {
		state := map[string]string{pane.Closes: "open", pane.Stops: "still running", pane.Detaches: "still running"}[now[i].Lost]
		if state == "" {
			continue
		}
		n, verbs = n+1, append(verbs, now[i].Lost)
		switch same := kinds[s.Kind]; {
		case s.Kind == "" || same == 1:
			open = append(open, strings.ToUpper(s.What[:1])+s.What[1:]+" is "+state+".")
		case same > 1:
			open = append(open, figure.Count(same)+" "+s.Kind+" are "+state+".")
			kinds[s.Kind] = 0 // the others are said, too
		}
	}
	if len(kept) > 0 {
		open = append(open, describeDrafts(kept))
		n, verbs = n+len(kept), append(verbs, "discards")
	}
	switch verbs = slices.Compact(verbs); {
	case len(verbs) != 1:
	case n == 1:
		ends = verbs[0] + " it"
	default:
		ends = verbs[0] + " them"
	}
	return loss{open: open, ends: ends}
}

// describeDrafts names the first of some drafts, and leaves room in the line for what to press.
func describeDrafts(names []string) string {
	const nameWidth = 40

	first := draw.Apart(safe.String(names[0]), nil, nameWidth).String()
	if len(names) == 1 {
		return "Unapplied draft: " + first + "."
	}

	return "Unapplied drafts: " + first + " and " + figure.Count(len(names)-1) + " more."
}

func (m *Model) quit() tea.Cmd {
	m.ended = true
	return tea.Quit
}

// ownCommands are the commands of the screen itself. Views cannot have these names.
var ownCommands = map[string]func(*Model) tea.Cmd{
	"q": (*Model).tryQuit, "qa": (*Model).tryQuit, "quit": (*Model).tryQuit, "exit": (*Model).tryQuit,
	"q!":   (*Model).quit,
	"help": (*Model).help, "?": (*Model).help,
	"split":  func(m *Model) tea.Cmd { return m.split(split.Stacked) },
	"vsplit": func(m *Model) tea.Cmd { return m.split(split.SideBySide) },
	"theme":  func(m *Model) tea.Cmd { return m.askCommand("theme ") },
}

// completeOwn returns the commands of the screen that begin with a line and take an argument.
func (m *Model) completeOwn(line string) (out []string) {
	for _, name := range m.o.Theme.Names() {
		if c := "theme " + name; strings.HasPrefix(c, line) && line != "" {
			out = append(out, c)
		}
	}
	slices.Sort(out)
	return out
}

// IsCommand reports whether a word is a command of the screen itself.
func IsCommand(word string) bool { return ownCommands[word] != nil || isPaletteCommand(word) }

func isPaletteCommand(line string) bool { return line == paletteCommand || line == "alias" }

// useTheme changes the colours until fathom ends.
func (m *Model) useTheme(name string) tea.Cmd {
	m.o.Theme.Use(name)
	m.Say(pane.ToastMsg{Text: safe.Sprintf("theme set to %s; to keep it, set \"theme: %s\" in the configuration file", name, name)})
	return nil
}

func (m *Model) tryQuit() tea.Cmd {
	if !m.mayLeave("", ":q!", "quits") {
		return nil
	}
	return m.quit()
}

func (m *Model) help() tea.Cmd {
	m.overlay = newHelpSummary(m)
	return nil
}

// command runs a command that was typed after ":". It calls failed with what is wrong with the command.
func (m *Model) command(line string, failed func(error)) tea.Cmd {
	return m.commandIn(m.focused(), line, failed)
}

// commandIn is like command, in a binding's source.
func (m *Model) commandIn(b binding, line string, failed func(error)) tea.Cmd {
	b.shown = b.chosen
	line = strings.TrimSpace(line)
	if line == "" {
		return nil
	}
	own := m.own(line)
	if do := ownCommands[own]; do != nil {
		return do(m)
	}
	if isPaletteCommand(own) {
		return m.openPalette()
	}
	if word, arg, _ := strings.Cut(own, " "); word == "theme" {
		if slices.Contains(m.o.Theme.Names(), arg) {
			return m.useTheme(arg)
		}
		failed(fmt.Errorf("unknown %s %q; available: :%s", word, arg, strings.Join(m.completeOwn("theme "), ", :")))
		return nil
	}
	if cmd := b.chosen.Carry(line, b.namespace()); cmd != nil {
		return b.carry(m.expect(cmd))
	}
	slot := m.root.focusedSlot() // discovery may take a while
	return m.retrying(func() (tea.Cmd, error) {
		r, err := b.chosen.Resolve(line, b.namespace())
		if err != nil {
			return nil, err
		}
		if !r.Named || r.Namespace == b.namespace() {
			return m.openIn(slot, b, r, true), nil
		}
		missing := b.carry(b.chosen.Missing(r.Namespace, b.namespace()))
		b.chooseNamespace(r.Namespace)
		return tea.Batch(m.openIn(slot, b, r, true), missing), nil
	}, failed)
}
