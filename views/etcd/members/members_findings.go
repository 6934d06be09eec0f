package members

import (
	"slices"
	"time"

	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers/etcd"
)

// findingKind is the findings with one cause, the worst first.
type findingKind []*etcd.Finding

// groupFindings puts a lost quorum and dead members first: they explain most of the others.
func groupFindings(all []etcd.Finding) (kinds []findingKind) {
	for i := range all {
		f := &all[i]
		if at := slices.IndexFunc(kinds, func(k findingKind) bool { return k[0].Cause == f.Cause && k[0].Meaning == f.Meaning }); at >= 0 {
			kinds[at] = append(kinds[at], f)
		} else {
			kinds = append(kinds, findingKind{f})
		}
	}

	urgency := func(k findingKind) int {
		return slices.Index([]string{etcd.FoundUnreachable, etcd.FoundNoQuorum}, k[0].Cause)
	}
	slices.SortStableFunc(kinds, func(a, b findingKind) int { return urgency(b) - urgency(a) })

	return kinds
}

// about returns the finding on a member, or nil.
func (k findingKind) about(m *etcd.MemberRow) *etcd.Finding {
	if i := slices.IndexFunc(k, func(f *etcd.Finding) bool { return m != nil && f.Member == m.ID() }); i >= 0 {
		return k[i]
	}

	return nil
}

// drawFindings draws a line for each kind of finding, and one fix: for the selected member, or else for the first line.
// It returns how many lines it used.
func (p *members) drawFindings(a draw.Area, selected *etcd.MemberRow, now time.Time) int {
	kinds := groupFindings(p.etcd.Findings)
	if a.H() <= 0 || len(kinds) == 0 {
		p.drawNoFindings(a)
		return min(1, a.H())
	}

	shown := kinds
	if len(kinds) > a.H() {
		shown = kinds[:max(1, a.H()-1)]
		a.Text(2, len(shown), theme.Dim, safe.Sprintf("and %d more: press w for all findings", len(kinds)-len(shown)))
	}

	advised := max(0, slices.IndexFunc(shown, func(k findingKind) bool { return k.about(selected) != nil }))
	if shown[0][0].Cause == etcd.FoundNoQuorum { // the other fixes assume a quorum
		advised = 0
	}
	y, spare := 0, min(3, a.H()-len(kinds))

	for i, kind := range shown {
		f := kind[0]
		if own := kind.about(selected); own != nil {
			f = own
		}

		p.drawFinding(a.Sub(draw.Rect{Y: y, W: a.W(), H: 1}), f, len(kind)-1, now)
		if y++; i == advised && spare > 0 && f.Next != "" {
			a.Text(2, y, theme.Key, safe.Lit("fix:"))
			y = list.Sentence(a.Sub(draw.Rect{X: 7, W: a.W() - 8, H: a.H()}), y, spare, theme.Default, f.Next)
		}
	}

	if len(shown) < len(kinds) {
		return a.H()
	}
	return y
}

func (p *members) drawFinding(a draw.Area, f *etcd.Finding, others int, now time.Time) {
	style := views.FindingLevel(f.Severity)
	if f.Cause == etcd.FoundUnreachable && style == theme.Warn { // as in the member's row
		style = theme.Bad
	}

	note := safe.String(figure.Age(max(0, now.Sub(f.Since))))
	if others > 0 {
		note = safe.Sprintf("+%d more, %s", others, note)
	}

	a.Glyph(0, 0, style, p.Env.Theme.StateGlyph(style))
	a.TextAligned(2, 0, a.W()-note.Width()-3, draw.Left, style, safe.String(f.Why))
	a.Text(a.W()-note.Width(), 0, theme.Dim, note)
}

func (p *members) drawNoFindings(a draw.Area) {
	if !p.etcd.Polled || !p.etcd.Quorum.Has {
		return
	}

	text := safe.Lit("no problems found")
	if n := len(p.advice.Advice); n > 0 {
		text = safe.Sprintf("no problems found; version advisories: %d (w)", n)
	}

	if p.etcd.FromPods {
		text = safe.Lit("no problems in the metrics; alarms are unknown")
	}

	a.Glyph(0, 0, theme.Good, p.Env.Theme.Glyphs().Good)
	a.Text(2, 0, theme.Dim, text)
}
