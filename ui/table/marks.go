package table

import "slices"

// ToggleMark marks or unmarks the row under the cursor. The cursor stays, as in k9s.
func (t *Table) ToggleMark() {
	id, ok := t.Cursor()
	if !ok {
		return
	}
	if _, marked := t.marks[id]; marked {
		delete(t.marks, id)
		t.anchor = ""
	} else {
		t.marks[id] = struct{}{}
		t.anchor = id
	}
	t.Move(0) // the user has selected this row
}

// MarkRange marks all rows from the last marked one to the cursor. If there is none, it marks the row under the cursor,
// where the next range begins.
func (t *Table) MarkRange() {
	id, ok := t.Cursor()
	if !ok {
		return
	}
	from := t.idx
	if i, ok := t.src.Find(t.anchor); ok && t.anchor != "" {
		from = i
	}
	for i := min(from, t.idx); i <= max(from, t.idx); i++ {
		t.marks[t.src.ID(i)] = struct{}{}
	}
	t.anchor = id
	t.gone, t.lost = "", "" // the user has selected this row
}

// ClearMarks removes all marks.
func (t *Table) ClearMarks() {
	clear(t.marks)
	t.anchor, t.lost = "", ""
}

// SetMarks replaces the marks, and returns how many of the rows exist.
func (t *Table) SetMarks(ids []string) int {
	t.ClearMarks()

	for _, id := range ids {
		if _, ok := t.src.Find(id); ok {
			t.marks[id] = struct{}{}
		}
	}
	return len(t.marks)
}

// LostMarks reports whether [Table.Gone] is about the last marked row.
func (t *Table) LostMarks() bool { return t.lost != "" }

// MarkCount returns the number of marked rows.
func (t *Table) MarkCount() int { return len(t.marks) }

// Marked returns the IDs of the marked rows in the order of the source, or nil if there are none.
func (t *Table) Marked() (ids []string) {
	var rows []int
	for id := range t.marks {
		if i, ok := t.src.Find(id); ok {
			rows = append(rows, i)
		}
	}
	slices.Sort(rows)
	for _, i := range rows {
		ids = append(ids, t.src.ID(i))
	}
	return ids
}
