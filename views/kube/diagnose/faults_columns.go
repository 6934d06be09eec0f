package diagnose

import (
	"strings"
	"time"

	"fathom/analysis/diagnosis"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/feed"
)

// faultColumns has a [kube.FaultRow] on screen. The object's parts and the sentences are for the wide layout and for print.
func faultColumns(env *views.Env, r pane.Ref, isTree func() bool) []list.Column {
	type E = *diagnosis.Entry

	selection := r.Namespace

	cause := kube.CauseColumn().WithWidth(17).WithMin(15).WithMax(17)
	cause.Drawn = list.Of(func(e E) string { return kube.FaultRowOf(e, selection).Cause })

	return []list.Column{
		signColumn(env),
		cause,
		faultObjectColumn(selection, isTree),
		summaryColumn(env),
		kube.NamespaceColumn().Beside(),
		kindColumn(func(e E) string { return e.Of.Kind }).Beside(),
		objectColumn().Beside(),
		affectedColumn(),
		sinceColumn(env.AsOf),
		whyColumn(),
		list.When("READ", "readAt", func(e E) time.Time { return e.ReadAt }).OnlyWide(),
		textField("severity", func(e E) string { return e.Severity.String() }),
		list.VerdictColumn(func(e E) finding.Verdict { return e.Verdict }),
		textField("pod", func(e E) string { return e.Pod }),
		textField("evidence", E.Evidence),
		textField("causedBy", func(e E) string { return diagnosis.Describe(e.CausedBy) }),
		textField("suspect", func(e E) string { return e.Suspect }),
		involvedColumn(),
	}
}

func textField(key string, text func(*diagnosis.Entry) string) list.Column {
	return list.Data(key, func(e *diagnosis.Entry) any { return text(e) })
}

// styleOf is dim for what needs no attention.
func styleOf(env *views.Env, e *diagnosis.Entry) theme.Style {
	if isMuted(env, e) {
		return theme.Dim
	}

	return views.VerdictStyle(e.Impact())
}

func isMuted(env *views.Env, e *diagnosis.Entry) bool {
	return e.IsOpen() && env.Diagnosis().Muted().Has(e)
}

// signOf tells the severities apart without colour.
func signOf(th *theme.Theme, e *diagnosis.Entry) string {
	switch e.Ending.State {
	case diagnosis.Resolved:
		return string(th.Glyphs().Good)
	case diagnosis.Recovering, diagnosis.Starting:
		return string(th.Glyphs().Info)
	case diagnosis.Unread:
		return string(th.Glyphs().Unknown)
	default:
		return string(th.StateGlyph(views.VerdictStyle(e.Impact())))
	}
}

func signColumn(env *views.Env) list.Column {
	column := list.Styled("", "sign", func(e *diagnosis.Entry) (string, theme.Style) { return signOf(env.Theme, e), styleOf(env, e) })
	column.Unsearched = true

	return column.WithWidth(1).WithPriority(0).Rules().OnScreen().Twice()
}

func faultObjectColumn(selection string, isTree func() bool) list.Column {
	const deepest = 4

	column := list.Styled("OBJECT", "object", func(e *diagnosis.Entry) (string, theme.Style) {
		row := kube.FaultRowOf(e, selection)
		if isTree() {
			row.Kind = strings.Repeat(" ", min(e.Depth, deepest)) + row.Kind
		}
		return row.Kind + " " + row.Name, theme.Strong
	})
	column.Unsearched = true

	return column.WithWidth(38).WithMin(30).WithMax(56).WithPriority(0).KindsAndNames().OnScreen().Twice()
}

func summaryColumn(env *views.Env) list.Column {
	column := list.Word("REASON", "summary", func(e *diagnosis.Entry) string {
		text := kube.FaultRowOf(e, e.Namespace).Text
		if isMuted(env, e) {
			return "(muted) " + text
		}
		return text
	})
	column.Printed = list.Of(func(e *diagnosis.Entry) string { return e.Summary })
	column.SortKey, column.Count = kube.CauseColumn().SortKey, list.Of(kube.Victims)

	return column.Flex().WithWidth(diagnosis.SummaryWidth).WithMin(14).WithPriority(0).Judged().OnScreen().ExceptWide()
}

// involvedColumn is only searched.
func involvedColumn() list.Column {
	column := list.Word("", "involves", (*diagnosis.Entry).InvolvedNames).Twice()
	column.Data = true

	return column
}

func affectedColumn() list.Column {
	column := list.Number("AFFECTS", "affected", func(e *diagnosis.Entry) int64 { return int64(e.Affected) })
	column.Drawn = list.Of(func(e *diagnosis.Entry) string {
		if e.Depth > 0 || e.Affected == 0 {
			return ""
		}
		return figure.Count(e.Affected)
	})

	return column.OnlyWide()
}

// whyColumn shows all sentences. In JSON, the evidence and the suspect are fields of their own.
func whyColumn() list.Column {
	column := list.Word("REASON", "why", (*diagnosis.Entry).Sentences).WithPriority(0).Flex().WithMin(32).Long().Beside()
	column.Value = textField("why", (*diagnosis.Entry).Reason).Value

	return column
}

// describeEntry is for the lines below the list.
func describeEntry(row feed.Row) list.Whole {
	e := row.(*diagnosis.Entry)
	whole := list.Whole{Title: diagnosis.Describe(e.ObjectName()) + ": " + kube.FaultRowOf(e, "").Cause + kube.Victims(e).Suffix(), Text: e.Sentences()}

	if age := time.Since(e.Examined); e.Log != "" && age > 2*time.Minute { // it could not be refreshed
		whole.Title += " (log read " + figure.Age(age) + " ago)"
	}

	return whole
}

// newFaultAge is how long a fault is marked as new.
const newFaultAge = 5 * time.Minute

// sinceColumn marks new faults on screen with a star. Filters and printed tables have the plain age.
func sinceColumn(asOf func() time.Time) list.Column {
	column := list.SinceColumn().WithPriority(0).Leading()
	age := column.Cell

	isNew := func(e *diagnosis.Entry, now time.Time) bool { return e.IsOpen() && now.Sub(e.Since) < newFaultAge }
	column.Cell = func(r feed.Row, now time.Time) (string, theme.Style) {
		text, style := age(r, now)
		if isNew(r.(*diagnosis.Entry), now) {
			style = theme.Warn | theme.Bold
		}
		return text, style
	}
	column.Drawn = list.Of(func(e *diagnosis.Entry) string {
		now := asOf()
		if elapsed := now.Sub(e.Since); elapsed >= time.Minute && elapsed < time.Hour { // in whole minutes, so that the list stands still
			now = e.Since.Add(elapsed.Truncate(time.Minute))
		}

		text, _ := age(e, now)
		if isNew(e, now) {
			return "* " + text
		}
		return text
	})

	return column
}
