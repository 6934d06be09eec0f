package list

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers/feed"
)

// scope says what the rows are limited to.
func (p *Pane) scope() string {
	where, in := p.decl.Scope, p.Opened.Namespace
	if p.Opened.Where != nil {
		where = p.Opened.Where.Label
	}
	switch {
	case !slices.ContainsFunc(p.decl.Columns, func(c Column) bool { return c.Key == "namespace" }):
		return where
	case where == "" && in == pane.AllNamespaces:
		return "all namespaces"
	case where == "":
		return in
	case in == pane.AllNamespaces && p.Opened.Where != nil:
		return where
	case in == pane.AllNamespaces:
		return where + " in all namespaces"
	}
	return where + " in " + in
}

func (p *Pane) emptyText() safe.Text {
	st := p.State()
	final, answered := errors.AsType[views.Final](p.err)
	switch {
	case answered:
		return safe.Sprintf("%s.", string(final))
	case st.Phase == feed.Denied:
		return safe.Sprintf("forbidden: cannot %s", p.denied(st, ":"+p.Opened.View+" NAMESPACE"))
	case st.Phase == feed.Unsupported:
		return safe.String(views.WhyUnavailable(st))
	case p.decl.Usage != "":
		return safe.String(p.decl.Usage)
	case p.conditioned != nil && p.conditioned.err != nil && p.Shown.Total > 0:
		return safe.Sprintf("%s. Esc clears the filter (%d hidden).", p.conditioned.err.Error(), p.Shown.Total)
	case p.lacking != "" && p.Shown.Total > 0:
		return safe.Sprintf("No %s. Columns: %s. Esc clears the filter (%d hidden).", p.lacking, strings.Join(p.columnNames(), ", "), p.Shown.Total)
	case p.AwaitsMatch() && p.Shown.Total > 0:
		return safe.Sprintf("no match for /%s yet; still checking…", p.Expr.String())
	case p.hint() != "" && p.Shown.Total > 0:
		return safe.Sprintf("no %s matches /%s; %s", cmp.Or(p.decl.One, "row"), p.Expr.String(), p.hint())
	case !p.Expr.IsEmpty() && p.Shown.Total > 0:
		return safe.Sprintf("no %s matches /%s; Esc clears the filter (%d hidden)", cmp.Or(p.decl.One, "row"), p.Expr.String(), p.Shown.Total)
	case st.Phase == feed.Live && st.Doing == "" && st.Lacks == coverage.NotCollected && p.Env.Dump() != nil && !p.decl.ExplainsGaps:
		return safe.Sprintf("Nothing found in the collected data (%s). See :source for coverage.", st.Why)
	case p.decl.Empty != nil:
		return safe.String(p.decl.Empty(st))
	case st.Phase == feed.Connecting && st.Why != "": // the frame says why
		return safe.Lit("no data yet; press Ctrl-R to retry")
	case st.Phase == feed.Connecting:
		return safe.Lit("waiting for the first rows…")
	}
	return safe.String(cmp.Or(p.decl.None, "none found"))
}

// denied says what is not allowed and, if the rows are namespaced, how to choose another namespace with the command or flag with.
func (p *Pane) denied(st feed.State, with string) string {
	what := st.Verb + " " + st.Resource
	switch {
	case !slices.ContainsFunc(p.decl.Columns, func(c Column) bool { return c.Key == "namespace" }):
		return what + "; " + cluster.Forbidden.NextStep()
	case p.Opened.Namespace == pane.AllNamespaces:
		return what + " in all namespaces; specify a namespace: " + with
	}
	return what + " in namespace " + p.Opened.Namespace + "; try another: " + with
}

// State implements Pane.
func (p *Pane) State() feed.State {
	if p.decl.Usage != "" {
		return feed.State{Phase: feed.Live, Doing: "no query yet"}
	}
	return p.Shown.State
}

// Title implements Pane.
func (p *Pane) Title() pane.Title {
	t := pane.Title{Name: safe.String(p.name()), Scope: safe.String(p.scope()), Filter: safe.String(p.Expr.String()), Marks: p.Table.MarkCount()}
	if p.lacking != "" && p.Shown.Len() > 0 {
		t.Filter = safe.Sprintf("%s (no %s)", p.Expr.String(), p.lacking)
	}
	switch n := p.Shown.Len(); {
	case views.IsUncollected(p.Shown.State): // not 0
	case p.Shown.Gen == 0 || p.Shown.State.Phase == feed.Connecting && p.Shown.Total == 0:
	case n != p.Shown.Total && p.Opened.Where == nil:
		t.Count = figure.Count(n) + " of " + figure.Count(p.Shown.Total)
	default:
		t.Count = figure.Count(n)
	}
	if c := p.column(p.sort); c != nil && c.judged && p.Shown.Len() > 1 {
		if t.Order = "worst first"; p.desc {
			t.Order = "worst last"
		}
	}
	return t
}
