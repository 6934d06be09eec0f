package ui

import (
	"strings"

	"fathom/ui/draw"
	"fathom/ui/text"
)

// longDiff is the length from which the last line of a diff is worth its row.
const longDiff = 100

// changedLines leaves out the unchanged lines of a diff, except for the one above a change, which says where that is.
func changedLines(diff [][]draw.Span) (kept [][]draw.Span) {
	begins := func(i int, prefix string) bool {
		return i < len(diff) && len(diff[i]) > 0 && strings.HasPrefix(diff[i][0].Text.String(), prefix)
	}

	for i, spans := range diff {
		isAboveChange := begins(i+1, "-") || begins(i+1, "+")
		isContext := begins(i, " ") && !isAboveChange
		mayMarkCut := i == len(diff)-1 && len(diff) > longDiff
		isGap := begins(i, "@@") && !mayMarkCut

		if !isContext && !isGap {
			kept = append(kept, spans)
		}
	}

	return kept
}

func diffRows(diff [][]draw.Span, width int) (rows []line) {
	for _, spans := range diff {
		for _, row := range text.DiffRows(spans, max(1, width)) {
			rows = append(rows, line{spans: row})
		}
	}

	return rows
}
