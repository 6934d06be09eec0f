package list

import (
	"slices"
	"time"

	"fathom/theme"
	"fathom/watchers/feed"
)

// Compared makes a merged list highlight the cells that differ between namesakes. The rows' IDs must be made of their names.
func (c Column) Compared() Column { c.compared = true; return c }

// differsMark shows a difference without colour.
const differsMark = "* "

// Namesakes returns the rows of other parts that have the ID of a row.
func (m *Merged) Namesakes(row *MergedRow) (namesakes []*MergedRow) {
	for i, part := range m.parts {
		if rows := part.offered.Load(); i != row.Part && rows != nil {
			if at, ok := rows.Find(row.Row.ID()); ok {
				namesakes = append(namesakes, &MergedRow{Row: rows.Row(at), Part: i})
			}
		}
	}

	return namesakes
}

// Differ reports whether two rows differ in a column that is [Column.Compared].
func (m *Merged) Differ(a, b *MergedRow) bool {
	for _, column := range m.parts[a.Part].columns {
		if column.compared && cellsDiffer(column, a.Row, b.Row) {
			return true
		}
	}

	return false
}

// DiffersElsewhere reports whether a row differs from one of its namesakes.
func (m *Merged) DiffersElsewhere(row *MergedRow) bool {
	return slices.ContainsFunc(m.Namesakes(row), func(namesake *MergedRow) bool { return m.Differ(row, namesake) })
}

func cellsDiffer(column Column, a, b feed.Row) bool {
	x, _ := column.Cell(a, time.Time{})
	y, _ := column.Cell(b, time.Time{})
	return x != y
}

func (m *Merged) highlightDifferences(plain Column) Column {
	column := plain.WithPriority(0)

	column.Printed = func(r feed.Row) string {
		text, _ := plain.Cell(r, time.Time{})
		return text
	}
	column.Cell = func(r feed.Row, now time.Time) (string, theme.Style) {
		text, style := plain.Cell(r, now)

		for _, namesake := range m.Namesakes(r.(*MergedRow)) {
			if cellsDiffer(plain, r, namesake) {
				return differsMark + text, theme.Warn
			}
		}
		return text, style
	}

	return column
}
