package table

import "slices"

// SetSource shows a new snapshot. The cursor stays on its row wherever that has moved, and the row stays on the same
// line of the screen if there are enough rows around it. If the row is gone, the cursor moves to the row that followed
// it, and [Table.Gone] reports that. The same happens if the row moves because its object is being deleted; see
// [Leaver]. Rows that are gone lose their mark; if that was the last mark, Gone reports it too. A nil source is empty.
func (t *Table) SetSource(s Source) {
	if s == nil {
		s = none{}
	}
	old := t.src
	t.src = s
	for id := range t.marks {
		if _, ok := s.Find(id); !ok {
			delete(t.marks, id)
			if len(t.marks) == 0 {
				t.lost = id
			}
		}
	}
	if t.anchor != "" {
		if _, ok := t.marks[t.anchor]; !ok {
			t.anchor = ""
		}
	}
	n := s.Len()
	if n == 0 {
		if t.cur != "" && t.gone == "" {
			t.gone = t.cur
		}
		return // keep the cursor's ID and position until there are rows again
	}
	line := t.idx - t.top
	staysAtTop := t.showsNew && t.top == 0
	switch i, found := t.locate(); {
	case t.first != nil && !t.moved:
		t.idx, t.gone = min(t.first(), n-1), ""
	case found && !t.left(old, i):
		if t.idx = i; t.gone == t.src.ID(i) { // it has come back
			t.gone = ""
		}
	case t.cur == "":
		t.idx = 0
	default:
		if t.gone == "" {
			t.gone = t.cur
		}
		t.idx = min(max(0, t.successor(old)), n-1)
	}
	t.cur = s.ID(t.idx)
	t.top = t.idx - line
	if !t.moved && t.wanted == "" && t.idx < max(1, t.visible) {
		t.top = 0 // the user has not moved yet: rows that arrive in pieces fill the screen from the top
	}
	if staysAtTop {
		t.top = 0
	}
	t.clampTop()
}

// locate finds the row that MoveTo is waiting for, or else the cursor's row.
func (t *Table) locate() (int, bool) {
	if t.wanted != "" {
		if i, ok := t.src.Find(t.wanted); ok {
			t.wanted, t.moved, t.gone = "", true, ""
			return i, true
		}
	}
	if t.cur == "" {
		return 0, false
	}
	return t.src.Find(t.cur)
}

// successor returns the cursor's new row if its old one is gone: the nearest row after it that still exists, or the one
// after the nearest row before it. It tries only as many rows as fit on a screen.
func (t *Table) successor(old Source) int {
	if i, ok := t.neighbour(old, 1); ok {
		return i
	}
	if i, ok := t.neighbour(old, -1); ok {
		return i + 1
	}
	return t.idx
}

// neighbour returns where the row is now that was next to the cursor's in old, or the first one beyond that still exists.
func (t *Table) neighbour(old Source, step int) (int, bool) {
	const enough = 64
	for i, tried := t.idx+step, 0; i >= 0 && i < old.Len() && tried < enough; i, tried = i+step, tried+1 {
		if j, ok := t.src.Find(old.ID(i)); ok {
			return j, true
		}
	}
	return 0, false
}

// left reports whether the cursor's row, now row i, has changed places with a neighbour because its object is being deleted.
func (t *Table) left(old Source, i int) bool {
	was, ok := old.(Leaver)
	if !ok || t.idx >= old.Len() || old.ID(t.idx) != t.src.ID(i) || was.Leaving(t.idx) {
		return false
	}
	if is, ok := t.src.(Leaver); !ok || !is.Leaving(i) {
		return false
	}
	next, below := t.neighbour(old, 1)
	prev, above := t.neighbour(old, -1)
	return below && next < i || above && prev > i
}

// Deleted tells the table that the user has deleted rows. They lose their marks, and the cursor moves on from them to
// the next row, or to the previous one from the last, so that the next key is not for what was deleted.
func (t *Table) Deleted(ids ...string) {
	for _, id := range ids {
		delete(t.marks, id)
	}
	if slices.Contains(ids, t.gone) {
		t.gone = ""
	}
	if slices.Contains(ids, t.lost) {
		t.lost = ""
	}
	for _, step := range []int{1, -1} {
		for i := t.idx; i >= 0 && i < t.src.Len(); i += step {
			if !slices.Contains(ids, t.src.ID(i)) {
				if i != t.idx {
					t.goTo(i)
				}
				return
			}
		}
	}
}

// ScrollBack scrolls up if rows that are over, which are sorted last, take the room of others above the screen. A cursor on
// such a row moves to the first row. It reports whether anything has changed.
func (t *Table) ScrollBack(isOver func(i int) bool) bool {
	top, last := t.top, min(t.top+t.visible, t.src.Len())-1
	if top == 0 || last < top || isOver(0) || !isOver(last) {
		return false
	}

	if isOver(t.idx) {
		t.goTo(0)
	}
	t.top = 0
	t.clampTop()

	return t.top != top
}

// clampTop keeps the cursor on screen, and the screen within the rows. Before the first Draw, and if there is no room
// at all, it does nothing.
func (t *Table) clampTop() {
	h := t.visible
	if h <= 0 {
		return
	}
	h = max(1, h-t.covered)
	t.top = min(t.top, t.idx)
	t.top = max(t.top, t.idx-h+1)
	t.top = min(t.top, t.src.Len()-h)
	t.top = max(t.top, 0)
}

// goTo moves the cursor to row i at the user's request.
func (t *Table) goTo(i int) {
	n := t.src.Len()
	t.wanted = ""
	if n == 0 {
		return
	}
	t.moved = true
	t.gone, t.lost = "", ""
	t.idx = min(max(0, i), n-1)
	t.cur = t.src.ID(t.idx)
	t.clampTop()
}

// Move moves the cursor n rows down, or up if n is negative, and stops at the first or last row.
func (t *Table) Move(n int) {
	total := t.src.Len()
	t.goTo(t.idx + min(max(n, -total), total))
}

// Top moves the cursor to the first row.
func (t *Table) Top() {
	t.goTo(0)
	if t.first != nil && t.first() == 0 {
		t.moved = false
	}
}

// Bottom moves the cursor to the last row.
func (t *Table) Bottom() { t.goTo(t.src.Len() - 1) }

// Page moves n screens down, or up if n is negative. The cursor stays on the same line of the screen if possible.
func (t *Table) Page(n int) {
	total := t.src.Len()
	n = min(max(n, -total), total) * max(1, t.visible-t.covered-1)
	t.top += n // keeps the cursor on its line
	t.goTo(t.idx + n)
}

// MoveTo moves the cursor to a row. If the row does not exist yet, the cursor moves there as soon as it does, unless it
// is moved before.
func (t *Table) MoveTo(id string) (ok bool) {
	i, ok := t.src.Find(id)
	if !ok {
		t.wanted = id
		return false
	}
	t.goTo(i)
	return true
}
