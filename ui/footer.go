package ui

import (
	"slices"
	"strings"

	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
)

const (
	hintGap    = 2
	wideFooter = 100 // columns from which more keys have a fixed place
)

// leadingHints are shared keys that matter most in one scope.
var leadingHints = map[keymap.Scope]keymap.Intent{
	keymap.On("services"):  "object.path",
	keymap.On("ingresses"): "object.path",
	"history":              "objects.restore",
}

// everydayPodHints come before a pod's other keys.
var everydayPodHints = []keymap.Intent{"pods.logs", "pods.shell", "object.describe", "object.yaml"}

var minorInMixedLists = []keymap.Intent{"ports.forward", "nodes.shell", "nodes.uncordon", "workloads.revisions"}

// drawHints draws the keys that work here, starting at column x.
func (m *Model) drawHints(a draw.Area, x int) {
	scopes := m.scopes()
	if t := m.terminalPane(); t != nil && (t.Typing() || t.Only() != nil) {
		if m.left {
			x = drawHint(a, x, "esc", "back (stays open)")
		} else {
			scopes = []keymap.Scope{keymap.Terminal}
		}
	}

	hints := m.usableHints(scopes)

	// Among rows of several kinds, r may restart one and drain the next. Name the kind, and make room for such keys.
	if mixed, ok := m.pane().(pane.Mixed); ok && mixed.On() != "" {
		resource, _, _ := strings.Cut(mixed.On(), ".")
		x = a.Text(x, 0, theme.Strong, safe.Sprintf("%s: ", safe.Bounded(resource, a.W()/3)))
		hints = slices.DeleteFunc(hints, func(b keymap.Binding) bool { return slices.Contains(minorInMixedLists, b.Intent) })
	}

	hints = append(hints, m.quitHint()...)
	hints = fitHints(hints, a.W()-x, a.W() >= wideFooter)
	slices.SortStableFunc(hints, func(a, b keymap.Binding) int { return hintGroup(a) - hintGroup(b) })
	if len(hints) > 0 && strings.ContainsAny(hints[0].Keys[0], ":/") { // the line would look like an open prompt
		moveToFront(hints, []keymap.Intent{paletteIntent, "global.help"})
	}

	for _, b := range hints {
		x = drawHint(a, x, b.Keys[0], b.Help)
	}
}

// quitHint is for the home screen, where people begin.
func (m *Model) quitHint() []keymap.Binding {
	if m.currentLayout() == nil || m.terminalPane() != nil {
		return nil
	}

	key := m.o.Keys.KeyOf(keymap.Global, quitIntent)
	if key == "" || m.backSlot() != nil { // that key would go back
		key = "ctrl+c"
	}

	b := keymap.Key{Keys: key, Help: "quit", Hint: true}.Bind(quitIntent)
	b.Scope = keymap.Global
	return []keymap.Binding{b}
}

// hintGroup puts the keys that only look before those that change something, and those of every screen last.
func hintGroup(b keymap.Binding) int {
	switch {
	case b.Scope == keymap.Global && b.Hint:
		return 2
	case b.Refused():
		return 1
	default:
		return 0
	}
}

// paneHints returns the keys for several panes. They are offered instead of less important ones.
func (m *Model) paneHints() []keymap.Intent {
	switch {
	case m.nextTab() != "":
		return []keymap.Intent{focusIntent, tabIntent, zoomIntent, pinIntent}
	case m.currentLayout() != nil:
		return []keymap.Intent{focusIntent, zoomIntent}
	case len(m.slots) > 1:
		return []keymap.Intent{focusIntent}
	default:
		return nil
	}
}

// shortHelp says what a key would do now.
func (m *Model) shortHelp(b keymap.Binding) string {
	switch l := m.currentLayout(); {
	case b.Intent == focusIntent:
		return "pane"
	case b.Intent == compareIntent:
		return "compare"
	case b.Intent == forwardIntent:
		return "etcd"
	case b.Intent == tabIntent:
		return m.nextTab()
	case b.Intent == zoomIntent && m.zoomed:
		return "unzoom"
	case b.Intent == zoomIntent:
		return "zoom"
	case b.Intent == pinIntent && l != nil && l.link.pinned:
		return "unpin"
	case b.Intent == pinIntent:
		return "pin"
	default:
		return b.Help
	}
}

func drawHint(a draw.Area, x int, key, help string) (next int) {
	x = a.Text(x, 0, theme.Key, safe.String(key))
	return a.Text(x+1, 0, theme.Dim, safe.String(help)) + hintGap
}

// restoreIntent is the only change that can be made from a saved state.
const restoreIntent = "objects.restore"

// compareIntent is offered while one or two rows are marked.
const compareIntent = "object.compare"

// usableHints returns the keys for the footer, the most useful first.
func (m *Model) usableHints(scopes []keymap.Scope) []keymap.Binding {
	var suggested []keymap.Intent
	saved := m.focused().shown.Present != nil
	if saved {
		suggested = append(suggested, restoreIntent)
	} else if s, ok := m.pane().(pane.Suggester); ok {
		suggested = append(suggested, s.Suggests())
	}
	if p := m.pane(); p != nil && p.Title().Marks > 0 && p.Title().Marks <= 2 {
		suggested = append(suggested, compareIntent)
	}
	for _, scope := range scopes {
		if intent, ok := leadingHints[scope]; ok {
			suggested = append(suggested, intent)
		}
	}

	hints := without(m.extras(), m.o.Keys.Hints(scopes, slices.Concat(suggested, m.timeHints(), m.paneHints(), m.forwardHints())...))
	for i, b := range hints {
		hints[i].Help = m.shortHelp(b)
	}

	everyday := []keymap.Intent{keymap.Enter}
	if slices.Contains(scopes, keymap.On("pods")) {
		everyday = everydayPodHints
	}
	panes := m.paneHints()
	toNextPane := panes[:min(1, len(panes))]
	moveToFront(hints, slices.Concat(m.timeHints(), toNextPane, suggested, everyday, panes))

	return m.usableKeys(hints)
}

// usableKeys removes the keys that would do nothing now.
func (m *Model) usableKeys(hints []keymap.Binding) []keymap.Binding {
	saved := m.focused().shown.Present != nil
	if rows, ok := m.pane().(pane.Rows); ok && !rows.HasSelectedRow() {
		hints = slices.DeleteFunc(hints, needsRow)
	}

	previews, _ := m.previews()
	idler, _ := m.pane().(pane.Idler)
	readOnly := m.source().Identity().ReadOnly
	source, _ := m.focused().shown.Opener.(pane.KeyChecker)

	return slices.DeleteFunc(hints, func(b keymap.Binding) bool {
		refused := b.Refused() && (readOnly || saved && b.Intent != restoreIntent)
		unusable := source != nil && !source.CanDo(b.Intent)
		return refused || unusable || b.Intent == previewIntent && !previews || idler != nil && idler.Idle(b.Intent)
	})
}

func moveToFront(hints []keymap.Binding, first []keymap.Intent) {
	rank := func(b keymap.Binding) int {
		if i := slices.Index(first, b.Intent); i >= 0 {
			return i
		}
		return len(first)
	}

	slices.SortStableFunc(hints, func(a, b keymap.Binding) int { return rank(a) - rank(b) })
}

func needsRow(b keymap.Binding) bool {
	if b.Intent == "members.snapshot" { // it adds the first row to an empty list of backups
		return false
	}

	onObject := b.Scope == keymap.Objects || b.Scope == keymap.Changes || b.Scope.Resource() != ""
	return onObject || b.NeedsRow || b.Intent == keymap.Enter
}

// fitHints drops hints from the end until the rest fits, but keeps those that lead to all other keys.
func fitHints(hints []keymap.Binding, room int, wide bool) []keymap.Binding {
	width := func(b keymap.Binding) int {
		return safe.String(b.Keys[0]).Width() + 1 + safe.String(b.Help).Width() + hintGap
	}

	room += hintGap
	for _, b := range hints {
		room -= width(b)
	}

	for i := len(hints) - 1; i >= 0 && room < 0; i-- {
		switch intent := hints[i].Intent; {
		case intent == paletteIntent, intent == "global.help", intent == quitIntent:
		case wide && (intent == "global.command" || intent == previewIntent):
		default:
			room += width(hints[i])
			hints = slices.Delete(hints, i, i+1)
		}
	}

	return hints
}
