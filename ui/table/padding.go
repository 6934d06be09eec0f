package table

import (
	"slices"
	"strings"

	"fathom/internal/safe"
)

const (
	tightGap   = 1 // between columns, where names need the room
	briefWidth = 4 // of a column in its brief form

	// ampleName is the width from which few names are cut, too few to crowd every row for them.
	ampleName = 32
)

// reclaimPadding widens names that are cut, without dropping a column. It returns the gap between the columns.
func (t *Table) reclaimPadding() int {
	cutsNames := func(p place) bool { return t.cols[p.col].Names && p.w < min(t.natural(p.col), ampleName) }

	// A single blank would not set a sentence apart from its neighbours.
	hasSentences := slices.ContainsFunc(t.places, func(p place) bool { return t.cols[p.col].Flex })
	if !slices.ContainsFunc(t.places, cutsNames) || hasSentences {
		return gap
	}

	t.spread((len(t.places) - 1) * (gap - tightGap))

	for i := range t.places {
		p := &t.places[i]
		if freed := p.w - briefWidth; freed > 0 && t.cols[p.col].Brief != "" && slices.ContainsFunc(t.places, cutsNames) {
			p.w, p.brief = briefWidth, true
			t.grow(freed, t.ofNames(t.most))
		}
	}

	return tightGap
}

func firstWord(text safe.Text) safe.Text {
	word, _, _ := strings.Cut(text.String(), " ")
	return safe.String(word)
}
