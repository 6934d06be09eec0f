package list

import (
	"fmt"
	"slices"

	"fathom/ui/pane"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// Pair returns the two marked rows, or the marked and the selected one, or else why there is no such pair.
func (p *Pane) Pair() (pair [2]feed.Row, why string) {
	if n := p.Table.MarkCount(); n > len(pair) {
		return pair, fmt.Sprintf("%d rows are marked; mark only the two to compare", n)
	}

	rows := Marked[feed.Row](p)
	if len(rows) < p.Table.MarkCount() {
		return pair, "a marked row is not listed; clear the filter or the marks"
	}

	selected := p.Row()
	isMarked := func(r feed.Row) bool { return r.ID() == selected.ID() }
	if len(rows) == 1 && selected != nil && !slices.ContainsFunc(rows, isMarked) {
		if gone := p.Gone(); gone != "" {
			return pair, gone
		}
		rows = append(rows, selected)
	}

	if len(rows) < len(pair) {
		return pair, "mark two rows with Space to compare them; 0 lists all namespaces"
	}
	return [2]feed.Row(rows), ""
}

// Single returns the selected row if no other is chosen with it, or nil.
func (p *Pane) Single() feed.Row {
	_, isGone := p.Table.Gone()
	isCursorDisplaced := isGone && !p.Table.LostMarks() // a filter may hide the marked row on the way to the other
	if _, why := p.Pair(); why == "" || isCursorDisplaced || p.Table.MarkCount() > 1 {
		return nil
	}
	return p.Row()
}

// offerMarked makes the only marked object a candidate for a comparison in another list. Call it when the user has changed the marks.
func (p *Pane) offerMarked() {
	p.Env.Candidates.Remove(p.offered)
	p.offered = pane.Object{}
	if p.Table.MarkCount() != 1 {
		return
	}

	for _, row := range Marked[feed.Row](p) {
		if o, why := p.ObjectOf(row); why == "" {
			p.offered = o
			p.Env.Candidates.Add(o)
		}
	}
}

// ObjectOf returns the object of a row, or why it has none.
func (p *Pane) ObjectOf(r feed.Row) (pane.Object, string) {
	if p.decl.Target == nil {
		return pane.Object{}, "to compare two objects, mark them in the list of their kind"
	}

	t, why := p.decl.Target(r)
	return pane.Object{GVR: watchers.GVR(t.Group, t.Version, t.Resource), Kind: t.Kind, Namespace: t.Namespace, Name: t.Name, UID: t.UID}, why
}
