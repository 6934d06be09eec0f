package ui

import (
	"slices"
	"strconv"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/ui/split"
	"fathom/ui/term"
)

// globalKey is a key that works in every view, with its function.
type globalKey struct {
	id         keymap.Intent
	keys, help string
	do         func(*Model) tea.Cmd
}

const (
	commandIntent   keymap.Intent = "global.command"
	helpIntent      keymap.Intent = "global.help"
	quitIntent      keymap.Intent = "global.quit"
	pluginsIntent   keymap.Intent = "global.plugins"
	focusBackIntent keymap.Intent = "global.focus-prev"
)

// The intents that the footer offers for several panes.
const (
	focusIntent keymap.Intent = "global.focus-next"
	zoomIntent  keymap.Intent = "global.zoom"
	pinIntent   keymap.Intent = "global.pin"
	tabIntent   keymap.Intent = "global.next-tab"
)

// globalKeys are the same as in k9s. Where tmux or screen take a control key for themselves (ctrl+b, ctrl+a), there is
// an alternative. The first five are shown in the footer.
func globalKeys() []globalKey {
	only := func(do func(*Model)) func(*Model) tea.Cmd { return func(m *Model) tea.Cmd { do(m); return nil } }
	keys := []globalKey{
		{commandIntent, ":", "command", func(m *Model) tea.Cmd { return m.askCommand("") }},
		{"global.filter", "/", "filter", (*Model).filter},
		{paletteIntent, "ctrl+a", "palette", (*Model).openPalette},
		{helpIntent, "?", "help", (*Model).help},
		{previewIntent, "P", "preview", only((*Model).turnPreview)},
		{"global.back", "esc", "clear the filter or marks, or go back", (*Model).escape},
		{quitIntent, "q ctrl+c", "go back, or quit; ctrl+c always quits", (*Model).leave},
		{"global.history-back", "[", "back in view history", func(m *Model) tea.Cmd { return m.replay(-1) }},
		{"global.history-forward", "]", "forward in view history", func(m *Model) tea.Cmd { return m.replay(+1) }},
		{"global.last-view", "-", "switch to the last view", (*Model).lastView},
		{focusIntent, "tab", "next pane", only(func(m *Model) { m.moveFocus(1) })},
		{focusBackIntent, "shift+tab", "previous pane", only(func(m *Model) { m.moveFocus(-1) })},
		{"global.split-right", "|", "split side by side", func(m *Model) tea.Cmd { return m.split(split.SideBySide) }},
		{"global.split-down", "_", "split top and bottom", func(m *Model) tea.Cmd { return m.split(split.Stacked) }},
		{"global.close-split", "X", "close the pane", (*Model).closeSlot},
		{zoomIntent, "z", "maximise or restore the pane", only(func(m *Model) { m.zoomed = !m.zoomed && len(m.slots) > 1 })},
		{"global.wider", ")", "make the pane wider", func(m *Model) tea.Cmd { return m.resize(split.SideBySide, 1) }},
		{"global.narrower", "(", "make the pane narrower", func(m *Model) tea.Cmd { return m.resize(split.SideBySide, -1) }},
		{"global.taller", "shift+down", "make the pane taller", func(m *Model) tea.Cmd { return m.resize(split.Stacked, 1) }},
		{"global.shorter", "shift+up", "make the pane shorter", func(m *Model) tea.Cmd { return m.resize(split.Stacked, -1) }},
		{pinIntent, "#", "pin or unpin the linked panes", only((*Model).togglePin)},
		{tabIntent, `\`, "dashboard: faults, apps or pods", (*Model).cycleTab},
		{nextViewIntent, "ctrl+right alt+right", "next view of the same question", func(m *Model) tea.Cmd { return m.moveToTab(+1) }},
		{previousViewIntent, "ctrl+left alt+left", "previous view of the same question", func(m *Model) tea.Cmd { return m.moveToTab(-1) }},
		{refreshIntent, "ctrl+r", "reconnect and refresh, or log in", (*Model).refreshOrLogIn},
		{"global.source", "ctrl+o", "switch source: etcd or API server", func(m *Model) tea.Cmd {
			return m.command("source.fathom other", m.failed)
		}},
		{forwardIntent, "ctrl+e", "reach etcd through port-forwards", (*Model).forwardEtcd},
		{pluginsIntent, ";", "list plugins and hotkeys", (*Model).openMenu},
		{"global.under-way", "!", "show the running operation", only((*Model).showAside)},
		{"global.redraw", "ctrl+l", "redraw the screen", func(*Model) tea.Cmd { return term.Redraw }},
		{"global.suspend", "ctrl+z", "suspend fathom", (*Model).suspend},
		{"global.all-namespaces", "0", "all namespaces", func(m *Model) tea.Cmd { return m.setNamespace(pane.AllNamespaces, "") }},
	}
	keys = append(keys, timeKeys()...)
	for i := range 9 {
		n := strconv.Itoa(i + 1)
		id := keymap.Intent(favourite + n)
		keys = append(keys, globalKey{id, n, "favourite namespace " + n, func(m *Model) tea.Cmd {
			if ns := m.favourite(id); ns != "" {
				return m.setNamespace(ns, "")
			}
			m.Say(pane.ToastMsg{Text: safe.Sprintf("no namespace is assigned to key %s; :ns lists the assigned keys", n)})
			return nil
		}})
	}
	return keys
}

// favourite is the prefix of the intents for the keys 1 to 9.
const favourite = "global.namespace."

// favourite returns the namespace that a key selects, or "" if it is not such a key or has no namespace yet.
func (m *Model) favourite(in keymap.Intent) string {
	n, ok := strings.CutPrefix(string(in), favourite)
	i, err := strconv.Atoi(n)
	if all := m.source().Memory.Favourites(); ok && err == nil && i <= len(all) {
		return all[i-1]
	}
	return ""
}

const namespacesGroup = "Namespaces"

// keyGroups returns the keys that help and the palette list here.
func (m *Model) keyGroups() []keymap.Group {
	groups := m.o.Keys.Help(m.scopes())
	if !m.source().Identity().WithoutKubernetes {
		return groups
	}

	for i, g := range groups {
		groups[i].Bindings = slices.DeleteFunc(slices.Clone(g.Bindings), m.isUselessWithoutKubernetes)
	}

	return slices.DeleteFunc(groups, func(g keymap.Group) bool { return g.Title == namespacesGroup || len(g.Bindings) == 0 })
}

// isUselessWithoutKubernetes reports whether the source has only etcd keys, and a binding cannot work on it.
func (m *Model) isUselessWithoutKubernetes(b keymap.Binding) bool {
	source, ok := m.focused().shown.Opener.(pane.KeyChecker)
	return ok && m.source().Identity().WithoutKubernetes && !source.CanDo(b.Intent)
}

// Keys returns the keys that work in every view.
func Keys() []keymap.Binding {
	var out []keymap.Binding
	for i, k := range globalKeys() {
		b := keymap.Key{Keys: k.keys, Help: k.help, Hint: i < 5}.Bind(k.id)
		if b.Scope, b.Group = keymap.Global, "Everywhere"; strings.Contains(string(k.id), "namespace") {
			b.Group = namespacesGroup
		}
		out = append(out, b)
	}
	return out
}

// filter opens the prompt for a filter of the focused pane, or of the view that has its rows.
func (m *Model) filter() tea.Cmd {
	if f, ok := m.pane().(pane.Filterer); ok {
		m.takeLead()
		m.prompt = newFilter(f)
		return nil
	}
	before := m.pane()
	if f, ok := before.(pane.Finder); ok && f.Find().View != "" {
		cmd := m.open(f.Find())
		if f, ok := m.pane().(pane.Filterer); ok && m.pane() != before {
			m.prompt = newFilter(f)
			m.prompt.opened = true
		}
		return cmd
	}
	m.Say(pane.ToastMsg{Text: safe.Lit("this view has nothing to filter")})
	return nil
}

// suspend stops fathom until the shell continues it.
func (m *Model) suspend() tea.Cmd {
	return func() tea.Msg {
		if err := m.o.Suspend(); err != nil { // who knows k9s may have meant something else
			return pane.ToastMsg{Text: safe.Sprintf("%s; to show only unhealthy rows, press Z", err.Error()), Bad: true}
		}
		return nil
	}
}

// refresh makes every source retry, and the focused pane read its data again.
func (m *Model) refresh() tea.Cmd {
	m.source().Refresh()
	if cmd := m.refreshPane(); cmd != nil {
		return cmd
	}
	m.Say(pane.ToastMsg{Text: safe.Lit("reconnecting")})
	return nil
}

func (m *Model) refreshPane() tea.Cmd {
	m.focusedSlot().preview.version = "" // reload the preview too
	if r, ok := m.pane().(pane.Refresher); ok {
		return r.Refresh()
	}

	return nil
}

// leave goes back, and quits if there is nothing to go back to. Ctrl+C always quits.
func (m *Model) leave() tea.Cmd {
	if m.backSlot() != nil {
		return m.back()
	}
	if !m.mayLeave("quit", "q again", "quits") {
		return nil
	}
	return m.quit()
}
