package views

import (
	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/ui/table"
)

// Mover is implemented by tables, trees and texts.
type Mover interface {
	Move(int)
	Page(int)
	Top()
	Bottom()
}

// Move performs the intents that all of them support.
func Move(v Mover, in keymap.Intent) bool {
	switch in {
	case keymap.Down:
		v.Move(1)
	case keymap.Up:
		v.Move(-1)
	case keymap.PageDown:
		v.Page(1)
	case keymap.PageUp:
		v.Page(-1)
	case keymap.Top:
		v.Top()
	case keymap.Bottom:
		v.Bottom()
	default:
		return false
	}
	return true
}

// MoveTable performs the intents that every table supports.
func MoveTable(t *table.Table, in keymap.Intent) bool {
	switch in {
	case keymap.ScrollLeft:
		t.Left()
	case keymap.ScrollRight:
		t.Right()
	case keymap.Mark:
		t.ToggleMark()
	case keymap.MarkDown:
		t.ToggleMark()
		t.Move(1)
	case keymap.MarkRange:
		t.MarkRange()
	case keymap.MarkClear:
		t.ClearMarks()
	default:
		return Move(t, in)
	}
	return true
}

// act starts an action on the marked or selected rows, or says why that is not possible. A pane with a Write method handles it itself,
// for example by opening an editor first.
func act(p pane.Pane, a actions.Action) tea.Cmd {
	if w, ok := p.(interface{ Write(actions.Action) tea.Cmd }); ok {
		return w.Write(a)
	}
	ts, why := p.(pane.Actor).Targets(a)
	if len(ts) == 0 {
		return Toast(why, true)
	}
	return Send(pane.ActMsg{Action: a, Targets: ts})
}
