package kube

import (
	"cmp"
	"slices"
	"time"

	"fathom/analysis/diagnosis"
	"fathom/internal/finding"
	"fathom/theme"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// VerdictField is the verdict in JSON, where every list calls it the same.
func VerdictField[R feed.Row](of func(R) finding.Verdict) list.Column {
	return list.Data("verdict", func(r R) any { return of(r).Health.String() })
}

// verdictOf returns the verdict on a row of a kind's own list.
func verdictOf(r feed.Row, now time.Time) finding.Verdict {
	switch r := r.(type) {
	case *kinds.PodRow:
		return diagnosis.PodHealth(r, now)
	case *kinds.NodeRow:
		return diagnosis.OfNode(r, now)
	}
	return kinds.VerdictOf(r)
}

// PodStyle is the colour of a pod's status.
func PodStyle(p *kinds.PodRow, now time.Time) theme.Style {
	v := diagnosis.PodHealth(p, now)
	if v.Health == finding.Progressing && p.Class == kinds.PodTerminating {
		return theme.Gone
	}
	return views.VerdictStyle(v)
}

// statusColumn shows a word in the colour of the row's verdict.
func statusColumn[R feed.Row](title, key string, word func(R) string) list.Column {
	c := list.Styled(title, key, func(r R) (string, theme.Style) { return word(r), views.VerdictStyle(verdictOf(r, time.Now())) })
	c.Cell = func(r feed.Row, now time.Time) (string, theme.Style) {
		return list.Of(word)(r), views.VerdictStyle(verdictOf(r, now))
	}
	return c.WithPriority(0).Rules()
}

// verdictColumn is for kinds that have no status in a word. Printed tables do not have it, so that they stay those of kubectl.
func verdictColumn() list.Column {
	c := statusColumn("VERDICT", "verdict", func(r feed.Row) string { return verdictWithFact(kinds.VerdictOf(r)) }).WithWidth(24).WithMin(13)
	return c.JSON(func(r feed.Row) any { return kinds.VerdictOf(r).Health.String() }).OnScreen()
}

// verdictWithFact leads with what was measured. A fault keeps its word, which needs no colour and which a filter finds.
func verdictWithFact(v finding.Verdict) string {
	if v.Health.IsFault() {
		return JoinWith(v.Fact, ", ", VerdictWord(v))
	}
	return VerdictWord(v)
}

// VerdictWord returns a verdict in a word or two.
func VerdictWord(v finding.Verdict) string {
	switch {
	case v.Health.IsFault():
		return v.Health.String()
	case v.Health == finding.Fine:
		return cmp.Or(v.Cause, v.Fact, "ok")
	case v.Health == finding.Unknown && v.Why == "":
		return cmp.Or(v.Cause, "-")
	}
	return cmp.Or(v.Cause, v.Health.String())
}

// problemColumn has the evidence for a verdict. A fault leads with its cause, which a narrow column still shows.
func problemColumn() list.Column {
	c := list.Word("PROBLEM", "problem", func(r feed.Row) string { return Problem(kinds.VerdictOf(r)) })
	c.Advice = func(r feed.Row) string { return kinds.VerdictOf(r).Next }
	c.Drawn = func(r feed.Row) string {
		v := kinds.VerdictOf(r)
		if !v.Health.IsFault() {
			return v.Why // the verdict says what was not measured
		}

		return JoinWith(v.Cause, ": ", JoinWith(Problem(v), " ", v.Next))
	}

	return c.Flex().WithMin(16).Long()
}

func hasReason(columns []list.Column) bool {
	return slices.ContainsFunc(columns, func(c list.Column) bool { return c.Key == "problem" })
}

// Problem returns the reason for a verdict, and what could not be measured for it.
func Problem(v finding.Verdict) string { return JoinWith(v.Why, " ", v.Unread) }

// WorkloadState returns the verdict on a workload in the words that scripts know.
func WorkloadState(w *kinds.WorkloadRow) string {
	switch v := kinds.VerdictOf(w); {
	case !v.Health.IsFault(), v.Severity == finding.Info:
		return VerdictWord(v)
	case v.Cause == diagnosis.MissingPods, v.Cause == diagnosis.MissingReference:
		return v.Cause
	case w.Ready >= w.Desired && !w.AtStrength():
		return "update failing"
	}
	return "failing"
}

// PodRank orders pods by their verdict and then by their class, the worst first.
func PodRank(p *kinds.PodRow, now time.Time) int {
	return ClassRank[p.ClassAt(now)] - len(ClassRank)*list.Severity(PodStyle(p, now))
}
