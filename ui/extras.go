package ui

import (
	"slices"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
)

// extras returns what the user has configured for the focused pane. A key that keeps another meaning there is removed.
func (m *Model) extras() []pane.Extra {
	o, ok := m.focused().shown.Opener.(pane.Extended)
	if !ok || m.pane() == nil {
		return nil
	}
	all, scopes := o.Extras(m.pane()), m.scopes()
	for i := range all {
		e := &all[i]
		b, taken := m.o.Keys.Lookup(scopes, e.Key)
		isKept := taken && m.o.Keys.Keeps(b, e.Key)
		if isKept || slices.ContainsFunc(all[:i], func(o pane.Extra) bool { return o.Key == e.Key }) {
			e.Key = ""
		}
	}
	return all
}

// without removes the keys that extras have taken, and the bindings that have none left.
func without(extras []pane.Extra, bindings []keymap.Binding) []keymap.Binding {
	taken := func(key string) bool {
		return slices.ContainsFunc(extras, func(e pane.Extra) bool { return e.Key == key })
	}
	for i, b := range bindings {
		if slices.ContainsFunc(b.Keys, taken) && b.Scope != keymap.Terminal {
			bindings[i].Keys = slices.DeleteFunc(slices.Clone(b.Keys), taken)
		}
	}
	return slices.DeleteFunc(bindings, func(b keymap.Binding) bool { return len(b.Keys) == 0 })
}

// own returns a line as a command of fathom's own, or "" if it begins with an alias or the name of a resource.
func (m *Model) own(line string) string {
	if o, ok := m.focused().shown.Opener.(interface{ Own(string) string }); ok {
		return o.Own(line)
	}
	return line
}

// extra returns what the user has configured for a key. ok is false if that is nothing.
func (m *Model) extra(key string) (e pane.Extra, ok bool) {
	all := m.extras()
	i := slices.IndexFunc(all, func(e pane.Extra) bool { return e.Key == key })
	if i < 0 {
		return e, false
	}
	return all[i], true
}

// menu lists the extras for the selected object, also those without a key.
type menu struct {
	from binding
	all  []pane.Extra
	at   int
	scroller
}

func (m *Model) openMenu() tea.Cmd {
	all := m.extras()
	if len(all) == 0 {
		m.Say(pane.ToastMsg{Text: safe.Lit("no plugin or hotkey is configured for this selection")})
		return nil
	}
	m.overlay = &menu{from: m.focused(), all: all}
	return nil
}

func (o *menu) key(m *Model, k tea.KeyPressMsg) tea.Cmd {
	b, _ := m.o.Keys.Lookup([]keymap.Scope{keymap.Scroll}, k.String())
	switch {
	case k.String() == "enter":
		m.overlay = nil
		return m.expect(o.all[o.at].Do())
	case k.String() == "esc" || k.String() == "q":
		m.overlay = nil
	case b.Intent == keymap.Down:
		o.at = min(o.at+1, len(o.all)-1)
	case b.Intent == keymap.Up:
		o.at = max(o.at-1, 0)
	default:
		if i := slices.IndexFunc(o.all, func(e pane.Extra) bool { return e.Key == k.String() }); i >= 0 {
			m.overlay = nil
			return m.expect(o.all[i].Do())
		}
	}
	return nil
}

func (o *menu) draw(m *Model, a draw.Area) {
	const edge = 9 // the borders, the cursor, and the blanks between the columns
	keys, names, helps := 0, 0, 0
	for _, e := range o.all {
		keys, names, helps = max(keys, safe.String(e.Key).Width()), max(names, safe.String(e.Name).Width()), max(helps, safe.String(e.Help).Width())
	}
	w, h := min(a.W()-2, max(50, keys+names+helps+edge)), min(a.H(), len(o.all)+2)
	box := a.Sub(draw.Rect{X: (a.W() - w) / 2, Y: (a.H() - h) / 2, W: w, H: h})
	box.Clear()
	in := box.Box([]draw.Span{{Text: safe.Lit(" plugins and hotkeys "), Style: theme.Title}}, []draw.Span{{Text: safe.Lit(" Enter runs, Esc closes "), Style: theme.Dim}}, true, m.o.Theme)
	o.lines, o.page = len(o.all), in.H()
	o.top = min(max(o.top, o.at-o.page+1), o.at)
	o.clamp()
	for y, e := range o.all[o.top:min(len(o.all), o.top+o.page)] {
		in.Text(2, y, theme.Key, safe.String(e.Key))
		in.Text(keys+4, y, theme.Strong, safe.String(e.Name))
		in.Text(keys+names+6, y, theme.Default, safe.String(e.Help))
		if o.top+y == o.at {
			in.Cursor(y, true, m.o.Theme)
		}
	}
}
