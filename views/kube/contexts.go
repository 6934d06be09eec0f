package kube

import (
	"context"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/cluster"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers/feed"
)

// rereadKubeconfig is how often the list of contexts looks for changes.
const rereadKubeconfig = 2 * time.Second

// contextRow is a context of the kubeconfig.
type contextRow struct{ cluster.ContextInfo }

func (r *contextRow) ID() string           { return r.Name }
func (r *contextRow) GetNamespace() string { return "" } // contexts are not namespaced
func (r *contextRow) GetName() string      { return r.Name }

func ContextsView() views.View {
	return views.View{
		Name: "contexts", Aliases: []string{"ctx", "context"}, Help: "list and switch kubeconfig contexts",
		Arg: func(_ *views.Env, r *pane.Ref, typed string) error {
			r.Filter = strings.TrimPrefix(typed, "/")
			return nil
		},
		Go: goToContext, Over: []keymap.Scope{keymap.Table}, Open: newContexts, OpenMerged: newMergedContexts,
	}
}

func newContexts(env *views.Env, r pane.Ref) (pane.Pane, error) {
	if env.IsDemo() {
		return views.Unavailable(env, r, "the demo has no contexts: start fathom without --demo"), nil
	}

	connected := env.Cluster.Identity().Context
	return listContexts(env, r, env.Cluster.Options(), func(c cluster.ContextInfo) bool {
		if connected == "" {
			return c.Current
		}
		return c.Name == connected // whatever kubectl has made the current context since
	})
}

func newMergedContexts(env *views.Env, r pane.Ref) (pane.Pane, error) {
	return listContexts(env, r, env.FirstOpenMember().Env.Cluster.Options(), func(c cluster.ContextInfo) bool {
		return slices.ContainsFunc(env.Members, func(m *views.Member) bool { return m.Name == c.Name })
	})
}

// listContexts lists the contexts of the kubeconfig. Enter switches to one, or merges the marked ones.
func listContexts(env *views.Env, r pane.Ref, options cluster.Options, isCurrent func(cluster.ContextInfo) bool) (p *list.Pane, err error) {
	type R = *contextRow
	p, err = list.New(env, r, list.Spec{
		Name: "contexts", One: "context", Every: rereadKubeconfig,
		Columns: []list.Column{
			list.Styled("", "current", func(c R) (string, theme.Style) {
				if c.Current {
					return "current", theme.Good
				}
				return "", theme.Default
			}).WithWidth(7).WithPriority(0).JSON(func(r feed.Row) any { return r.(R).Current }),
			list.Styled("CONTEXT", "name", func(c R) (string, theme.Style) { return c.Name, theme.Strong }).WithWidth(24).WithPriority(0).Flex().Names(),
			list.Word("CLUSTER", "cluster", func(c R) string { return c.Cluster }).WithWidth(16).WithPriority(0).WithMax(40),
			list.Word("USER", "user", func(c R) string { return c.User }).WithWidth(16).WithPriority(1).WithMax(40),
			lastSeen(),
			list.Word("NAMESPACE", "contextNamespace", func(c R) string { return c.Namespace }).WithPriority(2).WithMax(30),
			list.Word("SERVER", "server", func(c R) string { return c.Server }).WithWidth(24).WithPriority(3).WithMax(60),
		},
		Read: func(context.Context) (rows []feed.Row, _ any, err error) {
			all, err := options.Contexts()
			for _, c := range all {
				c.Current = isCurrent(c)
				rows = append(rows, &contextRow{c})
			}
			return rows, nil, err
		},
		Empty: func(st feed.State) string {
			switch {
			case st.Why != "":
				return st.Why
			case st.Phase == feed.Connecting:
				return "reading…"
			}
			return "the kubeconfig has no contexts"
		},
		Enter: func(r feed.Row) tea.Cmd {
			var marked []string
			for _, c := range list.Marked[R](p) {
				marked = append(marked, c.Name)
			}
			if len(marked) < 2 {
				return views.Send(pane.ContextMsg{Context: r.GetName()})
			}

			slices.Sort(marked)
			return views.Send(pane.MergeMsg{Contexts: marked})
		},
	})

	return p, err
}

// lastSeen returns when the cluster of a context last answered.
func lastSeen() list.Column {
	c := list.When("LAST SEEN", "lastSeen", func(r *contextRow) (at time.Time) {
		if r.Seen != nil {
			at = r.Seen.At
		}
		return at
	}).WithPriority(1)
	c.Align = draw.Left
	age := c.Cell
	c.Cell = func(r feed.Row, now time.Time) (string, theme.Style) {
		if r.(*contextRow).Seen == nil {
			return "never", theme.Dim
		}
		text, _ := age(r, now)
		return text + " ago", theme.Dim
	}
	return c
}

// goToContext switches to the context with a name, or to the only one whose name contains it.
func goToContext(env *views.Env, name string) tea.Cmd {
	return env.Go(views.Job{What: "looking for context " + name}, func(context.Context) tea.Msg {
		if merge := env.Merge(name, ""); merge != nil {
			return merge
		}

		all, err := env.Cluster.Options().Contexts()
		if err != nil {
			return views.Failed(err)
		}
		switch found := named(all, name); len(found) {
		case 0:
			return pane.ToastMsg{Text: safe.Sprintf("context %s not found; :ctx lists contexts", name), Bad: true}
		case 1:
			return pane.ContextMsg{Context: found[0], Typed: true}
		}
		return pane.OpenMsg{Ref: pane.Ref{View: "contexts", Filter: name}}
	})
}

// named returns the context with a name or, if there is none, those whose names contain it.
func named(all []cluster.ContextInfo, name string) []string {
	var found []string
	for _, c := range all {
		if c.Name == name {
			return []string{name}
		}
		if strings.Contains(strings.ToLower(c.Name), strings.ToLower(name)) {
			found = append(found, c.Name)
		}
	}
	return found
}
