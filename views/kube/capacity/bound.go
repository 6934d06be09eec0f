package capacity

import (
	"time"

	"fathom/analysis/capacity"
	"fathom/theme"
	"fathom/views/list"
	"fathom/watchers/feed"
)

// bound is what a figure becomes if a dump lacks pods.
type bound string

const (
	exact   bound = ""
	atLeast bound = ">="
	atMost  bound = "<="
)

func (b bound) of(row *capacity.Row, figure string) string {
	isExact := !row.IsPartial || figure == "-" || b == atMost && figure == "0"
	if isExact {
		return figure
	}

	return string(b) + figure
}

// mark shows a column's bounds as such. JSON and CSV cannot, and so have no value.
func (b bound) mark(column list.Column) list.Column {
	cell, value := column.Cell, column.Value

	column.Cell = func(row feed.Row, now time.Time) (string, theme.Style) {
		text, style := cell(row, now)
		return b.of(row.(*capacity.Row), text), style
	}
	column.Value = func(row feed.Row) any {
		if b != exact && row.(*capacity.Row).IsPartial {
			return nil
		}
		return value(row)
	}

	return column
}

func widenForBounds(columns []list.Column) {
	for i := range columns {
		columns[i].Width = max(columns[i].Width, len(">=3.7Gi"))
	}
}
