package timeline

import (
	"time"

	"fathom/analysis/history"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
)

const (
	labelWidth         = len("warnings 9,999 ")
	leastHistogramArea = 14 // lines of the pane
	tallHistogramArea  = 45
	day                = 24 * time.Hour
)

// spans are the periods that the histogram can show.
var spans = []time.Duration{15 * time.Minute, time.Hour, 6 * time.Hour, day, 7 * day, 30 * day, 365 * day}

// histogramStart goes back as far as --since, or else far enough to include the selected row.
func (p *timelinePane) histogramStart(now time.Time, selected *history.Change) time.Time {
	if !p.options.since.IsZero() {
		return p.options.since
	}

	for _, span := range spans {
		if selected == nil || now.Sub(selected.At) < span {
			return now.Add(-span)
		}
	}

	return selected.At
}

// drawHistogram draws changes, warnings and a time axis, and returns its height.
func (p *timelinePane) drawHistogram(a draw.Area, selected *history.Change) int {
	if a.H() < leastHistogramArea || a.W() < 3*labelWidth || p.Shown.Total == 0 {
		return 0
	}

	now := p.Env.AsOf()
	bins := chart.Bins{From: p.histogramStart(now, selected), To: now, Count: a.W() - labelWidth}

	height := 1
	if a.H() >= tallHistogramArea {
		height = 3
	}

	drawSeries := func(y int, label string, style theme.Style, times []time.Time, knownSince time.Time) {
		bars := a.Sub(draw.Rect{X: labelWidth, Y: y, W: bins.Count, H: height})
		total := chart.Histogram(bars, p.Env.Theme, style, bins, times, knownSince)

		count := figure.Count(total)
		if total == 0 && knownSince.After(now) {
			count = "?"
		}

		a.Text(0, y+height-1, theme.Dim, safe.String(label))
		a.TextAligned(len("warnings "), y+height-1, len("9,999"), draw.Right, style, safe.String(count))
	}

	warningsSince := p.shown.EventsSince
	if warningsSince.IsZero() {
		warningsSince = now.Add(day)
	}

	drawSeries(0, "changes", theme.Info, p.shown.Changes, time.Time{})
	drawSeries(height, "warnings", theme.Warn, p.shown.Warnings, warningsSince)
	p.drawAxis(a.Sub(draw.Rect{Y: 2 * height, W: a.W(), H: 1}), bins, selected)

	return 2*height + 1
}

// drawAxis labels both ends, and marks the fault and the selected row.
func (p *timelinePane) drawAxis(a draw.Area, bins chart.Bins, selected *history.Change) {
	glyphs := p.Env.Theme.Glyphs()
	start := safe.String(formatTime(bins.From, bins.To))
	end := safe.String(formatTime(bins.To, bins.To))

	a.TextAligned(0, 0, labelWidth-1, draw.Right, theme.Dim, start)
	axis := a.Sub(draw.Rect{X: labelWidth, W: bins.Count, H: 1})
	axis.Line(0, bins.Count, 0, p.Env.Theme)

	faultX, hasFault := bins.IndexOf(p.options.fault)
	if p.options.faultUnknown {
		faultX, hasFault = -1, false
	}

	cursorX, hasCursor := -1, false
	if selected != nil {
		cursorX, hasCursor = bins.IndexOf(selected.At)
	}

	if endX := bins.Count - end.Width(); max(faultX, cursorX) < endX-1 {
		axis.Text(endX-1, 0, theme.Dim, safe.Sprintf(" %s", end))
	}

	if hasFault {
		label := safe.String(" fault began " + formatTime(p.options.fault, bins.To) + " ")
		labelX := faultX + 1
		if labelX+label.Width() > bins.Count-end.Width()-1 {
			labelX = faultX - label.Width()
			if hasCursor && cursorX >= labelX && cursorX < faultX {
				labelX = cursorX - label.Width()
			}
		}

		axis.Text(max(0, labelX), 0, theme.Bad, label)
		axis.Glyph(faultX, 0, theme.Bad, glyphs.Bad)
	}

	if hasCursor && (!hasFault || cursorX != faultX) {
		axis.Glyph(cursorX, 0, theme.Strong, glyphs.ScrollUp)
	}
}
