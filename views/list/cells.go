package list

import (
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/table"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// listSource gives the table the visible cells of a snapshot.
type listSource struct {
	p *Pane
	s *feed.Snapshot
}

func (s listSource) Len() int                   { return s.s.Len() }
func (s listSource) ID(i int) string            { return s.s.Row(i).ID() }
func (s listSource) Find(id string) (int, bool) { return s.s.Find(id) }
func (s listSource) Leaving(i int) bool {
	p, ok := s.s.Row(i).(*kinds.PodRow) // other objects are deleted at once, as a rule
	return ok && p.Class == kinds.PodTerminating
}
func (s listSource) Cell(i, col int) table.Cell {
	row, now := s.s.Row(i), s.p.Env.Now()
	text, style := s.p.cols[col].Cell(row, now)
	if s.p.rules >= 0 && s.p.rules != col {
		switch _, of := s.p.cols[s.p.rules].Cell(row, now); of {
		case theme.Dim, theme.Gone:
			style = of
		case theme.Bad:
			if style == theme.Default || style == theme.Strong {
				style = of
			}
		}
	}
	return table.Cell{Text: safe.Bounded(text, MaxCell), Style: style}
}

// MaxCell limits the text of a cell before its width is computed.
const MaxCell = 512
