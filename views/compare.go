package views

import (
	"path"

	tea "charm.land/bubbletea/v2"

	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/watchers/feed"
)

// CompareObjectsIntent compares two objects of a list, which may be a merged one.
const CompareObjectsIntent keymap.Intent = "object.compare"

// pairer is a list in which two objects can be chosen.
type pairer interface {
	// Pair returns the two rows to compare, or why there are none.
	Pair() (rows [2]feed.Row, why string)
	// Single returns the selected row if no other is chosen with it, or nil.
	Single() feed.Row
	ObjectOf(feed.Row) (o pane.Object, why string)
}

func compareObjectsKey() Key {
	return Key{Key: keymap.Key{Keys: "=", Help: "compare two objects"}, ID: CompareObjectsIntent, Do: compareChosen}
}

// compareChosen compares the two objects that are chosen in a list. With only one, it looks for the other among the candidates.
func compareChosen(env *Env, p pane.Pane) tea.Cmd {
	list, ok := p.(pairer)
	if !ok || list.Single() == nil {
		return compareMarked(p)
	}

	second, why := list.ObjectOf(list.Single())
	if why != "" {
		return Toast(why, true)
	}

	first, ok := env.Candidates.takePartnerOf(second)
	if !ok {
		env.Candidates.Add(second)
		return Toast("press = on another "+second.Kind+" to compare it with "+path.Join(second.Namespace, second.Name), false)
	}
	return OpenComparison([2]pane.Side{{Object: first}, {Object: second}})
}

func compareMarked(p pane.Pane) tea.Cmd {
	list, ok := p.(pairer)
	if !ok {
		return Toast("to compare two objects, mark them in the list of their kind", true)
	}

	rows, why := list.Pair()
	if why != "" {
		return Toast(why, true)
	}

	var sides [2]pane.Side
	for i, row := range rows {
		if sides[i].Object, why = list.ObjectOf(row); why != "" {
			return Toast(why, true)
		}
	}
	return OpenComparison(sides)
}

// OpenComparison shows the difference between two objects, in the pane that shows that between two revisions.
func OpenComparison(sides [2]pane.Side) tea.Cmd {
	first := sides[0].Object
	return Open(pane.Ref{View: "revision", Namespace: first.Namespace, Object: first, Compared: &sides})
}
