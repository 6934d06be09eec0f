package overview

import (
	"strings"

	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/detail"
)

// hostPanel has the first cause that this control-plane node shows, or is nil.
func (f *frame) hostPanel() *panel {
	causes := f.env.Causes()
	if len(causes) == 0 {
		return nil
	}
	level, open := views.FindingLevel(causes[0].Severity), opens(pane.Ref{View: "host"})
	return &panel{title: "This node", note: f.noted("", f.host.Name),
		rows: func(w, most int) int { return min(most, len(detail.OfCause(causes[0], w, most).Lines)) },
		paint: func(s surface) *link {
			detail.OfCause(causes[0], s.W(), s.H()).Draw(s.Area, f.th, 0)
			s.spot("host", draw.Rect{W: s.W(), H: s.H()}, level, open)
			if len(causes) == 1 {
				return nil
			}
			return &link{"more: :host", theme.Info, open}
		}}
}

// hostLines are the same for print.
func (p *overview) hostLines() (lines []line) {
	for _, c := range p.env.Causes() {
		lines = append(lines, line{name: c.Part, level: views.FindingLevel(c.Severity), status: c.Cause, detail: strings.TrimSpace(c.Why + " " + c.Next), at: c.Since})
	}
	return lines
}
