package list

import (
	"slices"
	"time"

	"fathom/theme"
	"fathom/ui/draw"
	"fathom/watchers/feed"
)

func (p *Constituent) hasNewColumns() bool {
	if p.list == nil {
		return false
	}

	columns := p.list.decl.Columns
	return len(columns) != len(p.columns) || len(columns) > 0 && &columns[0] != &p.columns[0]
}

func (m *Merged) partColumn() Column {
	parts := m.parts
	column := Word("CONTEXT", "context", func(r *MergedRow) string { return parts[r.Part].Name })

	column.Cell = func(r feed.Row, _ time.Time) (string, theme.Style) {
		part := parts[r.(*MergedRow).Part]
		return part.Label, part.Style()
	}
	column.Printed = func(r feed.Row) string { return parts[r.(*MergedRow).Part].Name }
	column.keepsStyle = true

	return column.WithPriority(0).WithWidth(7).WithMax(64)
}

// mergeColumns matches the parts' columns by name, since clusters may have different versions of a CRD.
func (m *Merged) mergeColumns() []Column {
	var merged []partColumns

	for i, part := range m.parts {
		if part.list == nil {
			continue
		}
		part.columns = part.list.decl.Columns

		next := 0 // a column that is new goes behind its neighbour
		for c := range part.columns {
			column := &part.columns[c]
			at := slices.IndexFunc(merged, func(p partColumns) bool { return p.first.Key == column.Key && p.of[i] == nil })
			if at < 0 {
				at = next
				merged = slices.Insert(merged, at, partColumns{first: column, of: make([]*Column, len(m.parts)), told: part.list.decl.Told != nil})
			}

			merged[at].of[i] = column
			next = at + 1
		}
	}

	columns := []Column{m.partColumn()}
	for _, p := range merged {
		column := p.column()
		if column.Key == "context" { // a CRD's own
			column.Key, column.Title = "context2", "CONTEXT2"
		}
		if column.compared {
			column = m.highlightDifferences(column)
		}
		columns = append(columns, column)
	}

	return columns
}

// partColumns is one column as each part has it.
type partColumns struct {
	first *Column
	of    []*Column // by part; nil where a part lacks it
	told  bool      // a server has declared it, so that it may be at another place in each part's rows
}

func (p partColumns) resolve(r feed.Row) (*Column, feed.Row) {
	row := r.(*MergedRow)
	return p.of[row.Part], row.Row
}

// forRows returns a function that calls that of a row's part, or nil if the first part has none.
func forRows[V any](p partColumns, pick func(*Column) func(feed.Row) V) func(feed.Row) V {
	if pick(p.first) == nil {
		return nil
	}

	return func(r feed.Row) (value V) {
		if column, row := p.resolve(r); column != nil && pick(column) != nil {
			value = pick(column)(row)
		}
		return value
	}
}

func (p partColumns) column() Column {
	merged := *p.first
	merged.ofTemplate = false

	merged.Cell = func(r feed.Row, now time.Time) (string, theme.Style) {
		if column, row := p.resolve(r); column != nil {
			return column.Cell(row, now)
		}
		return "", theme.Default
	}
	merged.Text = func(b []byte, r feed.Row) []byte {
		if column, row := p.resolve(r); column != nil && column.Text != nil {
			return column.Text(b, row)
		}
		return b
	}
	if p.first.Text == nil {
		merged.Text = nil
	}

	merged.Drawn = forRows(p, func(c *Column) func(feed.Row) string { return c.Drawn })
	merged.Advice = forRows(p, func(c *Column) func(feed.Row) string { return c.Advice })
	merged.Count = forRows(p, func(c *Column) func(feed.Row) draw.Count { return c.Count })
	merged.Printed = forRows(p, func(c *Column) func(feed.Row) string { return c.Printed })
	merged.Value = forRows(p, func(c *Column) func(feed.Row) any { return c.Value })
	merged.Hidden = func() bool {
		return !slices.ContainsFunc(p.of, func(c *Column) bool { return c != nil && !c.isHidden() })
	}

	p.setOrder(&merged)
	if p.first.Now != nil {
		merged.Now = p.now
	}
	return merged
}

func (p partColumns) setOrder(merged *Column) {
	merged.SortKey = forRows(p, func(c *Column) func(feed.Row) feed.SortKey { return c.SortKey })

	if rank := p.first.Rank; rank != nil {
		merged.Rank = func(r feed.Row, now time.Time) int { return rank(r.(*MergedRow).Row, now) }
	}

	switch compare := p.first.Compare; {
	case compare == nil:
	case p.told:
		cell, order := merged.Cell, TextOrder(merged.Title)
		merged.Compare = nil
		merged.SortKey = func(r feed.Row) feed.SortKey {
			text, _ := cell(r, time.Time{})
			return order(text)
		}
	default:
		merged.Compare = func(a, b feed.Row) int { return compare(a.(*MergedRow).Row, b.(*MergedRow).Row) }
	}
}

// now implements [Column.Now].
func (p partColumns) now() (Column, uint64) {
	fixed := partColumns{of: make([]*Column, len(p.of)), told: p.told}
	var changes uint64

	for i, column := range p.of {
		if column == nil || column.Now == nil {
			continue
		}

		current, generation := column.Now()
		fixed.of[i], fixed.first = &current, &current
		changes += generation
	}

	return fixed.column(), changes
}
