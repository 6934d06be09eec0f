package kube

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"fathom/analysis/diagnosis"
	"fathom/internal/finding"
	"fathom/theme"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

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

// verdictWithCause also has the cause of a pod's fault, which costs too much to find for every row that is sorted or counted.
func verdictWithCause(r feed.Row, now time.Time) finding.Verdict {
	v := verdictOf(r, now)
	if pod, ok := r.(*kinds.PodRow); ok && v.Health.IsFault() {
		v.Cause = diagnosis.PodCause(pod, now)
	}

	return v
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

func workloadStateColumn() list.Column {
	word := func(r feed.Row) string { return VerdictWord(kinds.VerdictOf(r)) }

	c := statusColumn("STATUS", "state", word).WithWidth(15).Twice()
	c.Unready = list.Of(func(w *kinds.WorkloadRow) bool { return w.Ready < w.Desired })
	c.Drawn = func(r feed.Row) string {
		// A column keeps the width of its longest cell, so a passing word would decide which others fit. The frame has it.
		if text := word(r); text != watchers.Checking {
			return text
		}
		return "-"
	}

	return c
}

// verdictColumn is for kinds that have no status in a word.
func verdictColumn() list.Column {
	c := statusColumn("STATUS", "verdict", func(r feed.Row) string { return verdictWithFact(kinds.VerdictOf(r)) }).WithWidth(24).WithMin(13)
	c.Printed = func(r feed.Row) string {
		v := kinds.VerdictOf(r)
		return JoinWith(v.Health.String(), ", ", remarkOf(v))
	}

	return c.JSON(func(r feed.Row) any { return kinds.VerdictOf(r).Health.String() })
}

// remarkOf returns what the screen shows beside a verdict, or in its place.
func remarkOf(v finding.Verdict) string {
	if v.Health.IsFault() {
		return v.Fact
	}
	return cmp.Or(v.Cause, v.Fact)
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
	c := list.Word("REASON", "problem", func(r feed.Row) string { return Problem(kinds.VerdictOf(r)) })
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

// besideKubectl heads a column by its JSON field if the API server prints another with its heading, such as the STATUS of a PVC.
func besideKubectl(c list.Column, printed []list.Column) list.Column {
	if slices.ContainsFunc(printed, func(other list.Column) bool { return other.Title == c.Title }) {
		c.Title = strings.ToUpper(c.Key)
	}

	return c
}

func hasKey(columns []list.Column, key string) bool {
	return slices.ContainsFunc(columns, func(c list.Column) bool { return c.Key == key })
}

// Problem returns the reason for a verdict, and what could not be measured for it.
func Problem(v finding.Verdict) string { return JoinWith(v.Why, " ", v.Unread) }

// PodRank orders pods by their verdict and then by their class, the worst first.
func PodRank(p *kinds.PodRow, now time.Time) int {
	return ClassRank[p.ClassAt(now)] - len(ClassRank)*list.Severity(PodStyle(p, now))
}
