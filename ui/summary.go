package ui

import (
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/watchers/feed"
)

// summaryIndent is where the summaries begin, after the names of the usual panes.
const summaryIndent = len("> placement ")

// drawSummary draws a pane that has shrunk to one line. Its state is shown unless it is live and complete.
func (m *Model) drawSummary(a draw.Area, p pane.Pane, frame paneFrame) {
	title, end := pane.TitleOf(p), a.W()

	if state := p.State(); state.Phase != feed.Live || state.Partial {
		spans, _ := stateSpans(state, m.o.Theme, m.o.Now(), a.W()/3)
		if hasTenantsGap(p, frame.source) {
			calm(spans, p.State(), m.o.Theme)
		}
		end -= draw.SpansWidth(spans)
		a.Spans(end, 0, a.W()-end, spans)
	}

	a = a.Sub(draw.Rect{W: end, H: 1})
	a.Glyph(0, 0, theme.Border, m.o.Theme.Glyphs().Closed)
	x := max(summaryIndent, a.Text(2, 0, theme.Title, title.Name)+1)

	if frame.pinned {
		x = a.Text(x, 0, theme.Marked, safe.Lit("pinned")) + 1
	}
	if !frame.label.IsEmpty() {
		x = a.Text(x, 0, theme.Strong, frame.label.Truncate(a.W()/4)) + 1
	}

	if summarizer, ok := p.(pane.Summarizer); ok {
		a.Spans(x, 0, end-x, summarizer.Summary())
	} else {
		a.Text(x, 0, theme.Default, safe.Sprintf("%s %s", title.Scope, title.Count))
	}
}
