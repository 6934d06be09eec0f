package logs

import (
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/ui/text"
	"fathom/views"
	"fathom/views/document"
)

// reveal shows the lines as they were written for a while, or masks them again. Filters, files and the clipboard still
// get the masked text.
func (p *logsPane) reveal() tea.Cmd {
	switch {
	case p.env.Cluster.ReadOnly():
		return views.Toast(document.NoRevealInReadOnly, true)
	case p.isRevealed():
		p.revealUntil(time.Time{})
	default:
		p.revealUntil(p.env.Now().Add(document.RevealFor))
	}

	return nil
}

func (p *logsPane) isRevealed() bool { return !p.revealEnds.IsZero() }

func (p *logsPane) revealUntil(end time.Time) {
	p.revealEnds, p.chosen.line = end, nil

	if p.view.Repaint(); p.search != nil {
		p.search.live.view.Repaint()
	}
}

// syncReveal masks the lines again when the time is up, and reports whether it has.
func (p *logsPane) syncReveal() bool {
	isOver := p.isRevealed() && !p.env.Now().Before(p.revealEnds)
	if isOver {
		p.revealUntil(time.Time{})
	}

	return isOver
}

// revealed returns a line as it was written, or nil if it is to be drawn as usual.
func (p *logsPane) revealed(l *text.Line) *text.Line {
	if !p.isRevealed() || l.Unmasked == "" {
		return nil
	}

	return &text.Line{Text: l.Unmasked}
}
