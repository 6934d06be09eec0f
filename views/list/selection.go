package list

import "fathom/ui/pane"

// HoldSelection implements pane.Selector.
func (p *Pane) HoldSelection() pane.Bookmark {
	if p.Row() == nil {
		return pane.Bookmark{}
	}

	p.moved = p.Env.Now()
	return p.Bookmark()
}

// HasSelectedRow implements pane.Rows.
func (p *Pane) HasSelectedRow() bool { return p.Row() != nil }

// isUntouched reports whether nobody has chosen a row.
func (p *Pane) isUntouched() bool {
	at, _ := p.Table.Position()
	return p.moved.IsZero() && !p.chosen && at <= 1
}

var _ pane.Resting = (*Pane)(nil)

// RestingRow implements pane.Resting.
func (p *Pane) RestingRow() string {
	if !p.decl.RestsOnFirst || !p.isUntouched() {
		return ""
	}

	id, _ := p.Table.Cursor()
	return id
}

// ReturnTo implements pane.Resting.
func (p *Pane) ReturnTo(id string) bool {
	_, isListed := p.Shown.Find(id)
	return isListed && p.Table.MoveTo(id)
}
