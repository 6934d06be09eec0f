package kube

import (
	"time"

	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/faults"
)

// faultsView shows everything that does not work, and why.
func faultsView() views.View {
	return mixedView(views.View{Name: "faults", Aliases: []string{"fault", "problems", "unhealthy"}, Help: "what does not work, and why", Whole: true, Open: newFaults})
}

func newFaults(env *views.Env, r pane.Ref) (pane.Pane, error) {
	type F = *faults.Fault
	p := newMixed(func() search { return faults.Open(env.Group, env.Hub, r.Namespace, !env.Cluster.ReadOnly()) },
		func(f F) (watchers.Resource, watchers.Row) { return f.Of, f.Row })
	return p, p.list(env, r, views.List{
		One: "fault", Sort: "cause",
		Columns: []views.Column{
			views.Styled("CAUSE", "cause", func(f F) (string, theme.Style) { return f.Cause, faultStyle(f.Level) }).WithWidth(15).WithMax(24).WithPriority(0).Rules(),
			namespaceColumn(), p.kindColumn(), objectColumn(),
			views.When("SINCE", "since", func(f F) time.Time { return f.Since }).WithPriority(1),
			views.Word("WHY", "why", func(f F) string { return f.Why }).WithPriority(0).Flex().WithMin(32).Long(),
			views.When("READ", "readAt", func(f F) time.Time { return f.ReadAt }).OnlyWide(),
			views.Data("level", func(f F) any { return f.Level.String() }),
			views.Data("pod", func(f F) any { return f.Pod }),
		},
		Empty: nothingFound("No faults: everything that fathom can judge works."),
	})
}

func faultStyle(l faults.Level) theme.Style {
	return [...]theme.Style{faults.Minor: theme.Info, faults.Partial: theme.Warn, faults.Down: theme.Bad}[l]
}
