package list

import (
	"time"

	"fathom/theme"
	"fathom/ui/draw"
	"fathom/watchers/feed"
)

// EstimateMark precedes a time that is not exact.
const EstimateMark = "~"

// Dated says when the event of a row happened. The time is zero if it is unknown.
type Dated func(feed.Row) (at time.Time, estimated bool)

// AsClock makes a column of ages show the time of day on screen, for a list with [Pane.SeparateDays]. Printed tables
// have no such lines, so their cells have the date too.
func (c Column) AsClock(dated Dated) Column {
	const width = len(EstimateMark + time.TimeOnly)

	format := func(r feed.Row, layout string) (string, theme.Style) {
		switch at, estimated := dated(r); {
		case at.IsZero():
			return "-", theme.Dim
		case estimated:
			return EstimateMark + at.Local().Format(layout), theme.Default
		default:
			return at.Local().Format(layout), theme.Default
		}
	}

	c.Printed = func(r feed.Row) string {
		text, _ := format(r, time.DateTime+" MST")
		return text
	}
	c.Cell = func(r feed.Row, _ time.Time) (string, theme.Style) { return format(r, time.TimeOnly) }

	c.Min, c.Width, c.Max = width, width, width
	c.Align, c.Priority = draw.Right, 0

	return c
}

// SeparateDays draws a line with the date wherever the day changes from one row to the next.
func (p *Pane) SeparateDays(dated Dated) {
	const today = "Today"

	p.Table.SetGroups(func(row int) string {
		at, _ := dated(p.Shown.Row(row))
		day := at.Local().Format(time.DateOnly)

		if at.IsZero() || day == p.Env.Now().Local().Format(time.DateOnly) {
			return today
		}
		return at.Local().Format("Mon ") + day
	}, today)
}

// LinesNeeded returns how many lines the header, the rows and their separators take, as far as they fit a height.
func (p *Pane) LinesNeeded(height int) int { return 1 + p.Shown.Len() + p.Table.Separators(height) }
