package table

import "testing"

func TestTheCursorStaysVisibleAmongSeparators(t *testing.T) {
	const rows, lines = 40, 9

	table := New(asciiTheme)
	table.SetSource(numbered(rows))
	table.SetGroups(func(row int) string { return string(rune('a' + row*row/90)) }, "a")

	for step := range 2 * rows {
		table.Move(1 - 2*(step/rows))
		table.fitRows(lines)
		cursor, _ := table.Cursor()

		visible := false
		for y := range lines {
			id, _ := table.RowAt(y)
			visible = visible || id == cursor
		}
		if !visible || table.Lines() > lines {
			t.Fatalf("%s: visible %v, in %d lines", cursor, visible, table.Lines())
		}
	}
}
