package ui

import (
	"fathom/ui/draw"
	"fathom/ui/text"
)

// detailRows keeps the rows of a dialog's diff, so that thousands of lines are not wrapped for every frame.
type detailRows struct {
	first *[]draw.Span // identifies the diff
	width int
	rows  []line
}

func (d *detailRows) layOut(diff [][]draw.Span, width int) []line {
	if len(diff) == 0 {
		return nil
	}
	if d.first == &diff[0] && d.width == width {
		return d.rows
	}

	*d = detailRows{first: &diff[0], width: width}
	for _, spans := range diff {
		for _, row := range text.DiffRows(spans, max(1, width)) {
			d.rows = append(d.rows, line{spans: row})
		}
	}

	return d.rows
}
