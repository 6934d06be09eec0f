package ui

import (
	"cmp"
	"slices"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
)

// cellsPerBadge is the width of the screen that each badge needs beside the rest of the header.
const cellsPerBadge = 60

// badgeOrder has the styles of badges, the most urgent last.
var badgeOrder = []theme.Style{theme.Good, theme.Info, theme.Warn, theme.Bad}

type badged struct {
	pane.Badge
	glance func()
}

// shownBadges returns the most urgent ones that fit, and the number of the others.
func (m *Model) shownBadges() (shown []badged, more int) {
	sessions, statuses := m.o.Sessions.All()
	for i, status := range slices.Backward(statuses) {
		if status.Badge.Name != "" {
			shown = append(shown, badged{status.Badge, sessions[i].Glance})
		}
	}

	slices.SortStableFunc(shown, func(a, b badged) int {
		return cmp.Compare(slices.Index(badgeOrder, b.Style), slices.Index(badgeOrder, a.Style))
	})

	fitting := min(len(shown), max(1, m.w/cellsPerBadge))
	return shown[:fitting], len(shown) - fitting
}

func (m *Model) badges() (spans []draw.Span) {
	const nameWidth = 14

	shown, more := m.shownBadges()
	for _, b := range shown {
		spans = append(spans, draw.Span{Text: safe.Sprintf("%s %s  ", draw.Apart(safe.String(b.Name), nil, nameWidth), b.Text), Style: b.Style})
	}
	if more > 0 {
		spans = append(spans, draw.Span{Text: safe.Sprintf("+%d  ", more), Style: theme.Dim})
	}

	return spans
}

func (m *Model) glanceAtBadges() {
	shown, _ := m.shownBadges()
	for _, b := range shown {
		if b.glance != nil {
			b.glance()
		}
	}
}
