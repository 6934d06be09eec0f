package ui

import (
	"strings"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
)

// notices are what the lower line of a frame says about the rows.
type notices struct {
	why        safe.Text // the reason for a state, if the upper line has no room for it
	style      theme.Style
	isExpected bool   // the reason is a tenant's gap, which the help has too
	isDenial   bool   // the worst that the live rows lack is forbidden
	caveat     string // its mark
}

// whyWithin cuts the reason. A list of forbidden kinds ends with its cause, which must not be what is lost.
func (n notices) whyWithin(width int) safe.Text {
	if n.isDenial && n.why.Width() > width {
		return safe.Concat(safe.Lit("partly forbidden: "), n.why).Truncate(width)
	}

	return n.why.Truncate(width)
}

func (n notices) caveatText() safe.Text {
	if n.caveat == "" {
		return safe.Text{}
	}

	return safe.Sprintf(" %s (?) ", n.caveat)
}

// drawLowerLine gives a warning the room that it needs. What a tenant sees every day must not hide the way back, so it becomes a mark.
func drawLowerLine(a draw.Area, frame paneFrame, n notices) {
	const padding = 3 // around a reason

	labelled := drawLabel(a, frame)
	free := draw.Rect{X: 2 + labelled, Y: a.H() - 1, W: a.W() - 5 - labelled, H: 1}

	isCrowded := n.why.Width()+padding+n.caveatText().Width()+frame.back.width() > free.W
	if n.isExpected && !n.why.IsEmpty() && isCrowded {
		n.why, n.caveat = safe.Text{}, strings.TrimSuffix("partly forbidden, "+n.caveat, ", ")
	}

	if !n.why.IsEmpty() {
		why := safe.Concat(safe.Lit(" "), n.whyWithin(max(1, free.W-padding)), safe.Lit(" "))
		a.Text(a.W()-2-why.Width(), free.Y, n.style, why)
		free.W -= why.Width()
	}

	if n.caveat != "" {
		taken := a.Sub(free).Text(0, 0, theme.Dim, n.caveatText()) + 1
		free.X, free.W = free.X+taken, free.W-taken
	}

	frame.back.draw(a.Sub(free))
}

// drawLabel names a pane's source in the lower line of its frame, and returns how many cells that took.
func drawLabel(a draw.Area, frame paneFrame) int {
	if frame.label.IsEmpty() {
		return 0
	}

	style := theme.Strong
	if frame.source.Present != nil {
		style = theme.Warn
	}

	text := safe.Sprintf(" %s ", draw.Apart(frame.label, frame.source.Identity().Others, a.W()*2/3))
	a.Text(2, a.H()-1, style, text)
	return text.Width()
}
