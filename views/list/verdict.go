package list

import (
	"fathom/internal/finding"
	"fathom/theme"
	"fathom/views"
	"fathom/watchers/feed"
)

// VerdictColumn has a row's verdict in the wide layout. Every list of judged rows has it, and a [CauseColumn].
func VerdictColumn[R feed.Row](of func(R) finding.Verdict) Column {
	column := Styled("VERDICT", "verdict", func(r R) (string, theme.Style) {
		verdict := of(r)
		return verdict.Health.String(), views.VerdictStyle(verdict)
	})
	column.Unsearched = true // a search for a name must not find every row that is "fine"

	return column.WithWidth(len("progressing")).WithPriority(8).OnlyWide()
}

// CauseColumn has the cause of a row's verdict in the wide layout, such as "crash loop".
func CauseColumn[R feed.Row](of func(R) finding.Verdict) Column {
	column := Word("CAUSE", "cause", func(r R) string { return of(r).Cause })
	column.Unsearched = true

	return column.WithMax(24).WithPriority(8).OnlyWide()
}
