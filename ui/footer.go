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
		hints = slices.DeleteFunc(hints, func(b keymap.Binding) bool { return b.Intent == "ports.forward" })
	}

	hints = fitHints(hints, a.W()-x, a.W() >= wideFooter)
	if len(hints) > 0 && strings.ContainsAny(hints[0].Keys[0], ":/") { // the line would look like an open prompt
		moveToFront(hints, []keymap.Intent{paletteIntent, "global.help"})
	}

	for _, b := range hints {
		x = drawHint(a, x, b.Keys[0], b.Help)
	}
}

func drawHint(a draw.Area, x int, key, help string) (next int) {
	x = a.Text(x, 0, theme.Key, safe.String(key))
	return a.Text(x+1, 0, theme.Dim, safe.String(help)) + hintGap
}

// usableHints returns the keys for the footer, the most useful first.
func (m *Model) usableHints(scopes []keymap.Scope) []keymap.Binding {
	const restore = "objects.restore" // the only change that can be made from a saved state

	var suggested []keymap.Intent
	saved := m.focused().shown.Present != nil
	if saved {
		suggested = append(suggested, restore)
	} else if s, ok := m.pane().(pane.Suggester); ok {
		suggested = append(suggested, s.Suggests())
	}
	for _, scope := range scopes {
		if intent, ok := leadingHints[scope]; ok {
			suggested = append(suggested, intent)
		}
	}

	hints := without(m.extras(), m.o.Keys.Hints(scopes, slices.Concat(suggested, m.timeHints())...))
	if slices.Contains(scopes, keymap.On("pods")) {
		moveToFront(hints, append(suggested, everydayPodHints...))
	}
	moveToFront(hints, m.timeHints())
	if rows, ok := m.pane().(pane.Rows); ok && !rows.HasSelectedRow() {
		hints = slices.DeleteFunc(hints, needsRow)
	}

	previews, _ := m.previews()
	idler, _ := m.pane().(pane.Idler)
	readOnly := m.source().Identity().ReadOnly

	return slices.DeleteFunc(hints, func(b keymap.Binding) bool {
		refused := b.Refused() && (readOnly || saved && b.Intent != restore)
		return refused || b.Intent == previewIntent && !previews || idler != nil && idler.Idle(b.Intent)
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
		case intent == paletteIntent, intent == "global.help":
		case wide && (intent == "global.command" || intent == previewIntent):
		default:
			room += width(hints[i])
			hints = slices.Delete(hints, i, i+1)
		}
	}

	return hints
}
