package list

import (
	"fathom/ui/pane"
	"fathom/watchers/feed"
)

// mostSoughtByName limits the rows that the UI goroutine compares with a bookmark. IDs have an index.
const mostSoughtByName = 2000

// Bookmark implements pane.Bookmarker.
func (p *Pane) Bookmark() pane.Bookmark {
	row := p.Row()
	if row == nil || p.sought.ID != "" && p.moved.IsZero() { // the sought row may not have been read yet
		return p.sought
	}

	return pane.Bookmark{ID: row.ID(), Namespace: row.GetNamespace(), Name: row.GetName()}
}

// SeekBookmark implements pane.Bookmarker.
func (p *Pane) SeekBookmark(b pane.Bookmark) { p.sought = b }

// seek moves the cursor to the sought row. It gives up when the user has pressed a key, or the list is complete.
func (p *Pane) seek() {
	if p.sought.ID == "" || !p.moved.IsZero() {
		return
	}

	row := p.rowOf(p.sought.ID)
	complete := p.Shown.State.Phase == feed.Live && p.Shown.State.Doing == ""
	if row == nil && complete {
		row = p.rowNamed(p.sought.Namespace, p.sought.Name)
	}

	if row != nil {
		p.Table.MoveTo(row.ID())
		p.decl.First = nil
		p.resorted = false
		p.chosen = true
	}
	if row != nil || complete {
		p.sought = pane.Bookmark{}
	}
}

func (p *Pane) rowNamed(namespace, name string) feed.Row {
	for i := range min(p.Shown.Len(), mostSoughtByName) {
		if row := p.Shown.Row(i); row.GetName() == name && row.GetNamespace() == namespace {
			return row
		}
	}

	return nil
}
