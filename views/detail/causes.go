package detail

import (
	"fathom/analysis/outage"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/views"
	"fathom/views/list"
)

// OfCause returns a cause on this node with its evidence and the next step. If that takes more than most lines,
// evidence gives way, and then the middle of the cause: a quoted error ends with its reason.
func OfCause(c outage.Cause, width, most int) *Facts {
	const step, shortest = 16, 48 // characters
	why := []rune(c.Why)
	for keep := len(why); ; {
		f := &Facts{Width: min(width-1, 140), Label: 7}
		f.Text("cause", views.FindingLevel(c.Severity)|theme.Bold, c.Why)
		f.Text("seen", theme.Default, c.Evidence...)
		f.Text("do", theme.Strong, c.Next)

		switch {
		case len(f.Lines) <= most:
			return f
		case len(c.Evidence) > 0:
			c.Evidence = c.Evidence[:len(c.Evidence)-1]
		case keep-step < shortest:
			return f
		default:
			keep -= step
			c.Why = string(why[:keep/2]) + " … " + string(why[len(why)-keep/2:])
		}
	}
}

// causeAboveList gives the cause and the next step up to half of the lines. Evidence only fills up a third.
func causeAboveList(c outage.Cause, width, height int) *Facts {
	withoutEvidence := c
	withoutEvidence.Evidence = nil
	needed := len(OfCause(withoutEvidence, width, height/2).Lines)

	return OfCause(c, width, max(needed, height/3))
}

// DrawCause draws the first cause on this node above a list, and returns how many lines that takes.
func DrawCause(a draw.Area, env *views.Env) int {
	causes := env.Causes()
	if len(causes) == 0 || a.H() < 6 {
		return 0
	}
	f := causeAboveList(causes[0], a.W(), a.H())
	h := min(len(f.Lines), a.H()/2)
	f.Draw(a.Sub(draw.Rect{W: a.W(), H: h}), env.Theme, 0)
	list.Rule(a, env.Theme, h, safe.Lit("objects"), safe.Lit("see :host for node details"))
	return h + 1
}
