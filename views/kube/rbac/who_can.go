package rbac

import (
	"context"
	"errors"
	"strings"

	"fathom/analysis/rbac"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers/feed"
)

const needsBoth = "type a verb and a resource: :who-can delete pods"

// WhoCanView is the view for ":who-can delete pods".
func WhoCanView() views.View {
	return views.View{
		Name: "who-can", Aliases: []string{"whocan"}, Help: "who may do something: who-can delete pods", On: []string{"who-can"}, Over: []keymap.Scope{keymap.Table}, Needs: views.Objects, Open: newWhoCan,
		Arg: func(env *views.Env, r *pane.Ref, typed string) error {
			words := strings.Fields(typed)
			if len(words) == 0 {
				return nil
			}
			if len(words) < 2 || words[0][0] == '-' || words[1][0] == '-' {
				return errors.New(needsBoth)
			}
			r.Object.Name = words[0] + " " + words[1]
			return views.ParseScope(env, r, strings.Join(words[2:], " "))
		},
		Expects: []views.Argument{views.AVerb, views.AResource},
	}
}

func newWhoCan(env *views.Env, r pane.Ref) (pane.Pane, error) {
	type S = *rbac.Subject
	scope, usage := rbac.Meaning(r.Object.Name), ""
	if scope == "" {
		usage = needsBoth
	} else if r.Namespace != pane.AllNamespaces {
		scope += " in " + r.Namespace
	}
	return list.New(env, r, list.Spec{
		One: "subject", Scope: scope, Sort: "name", Ages: true,
		Columns: []list.Column{
			list.Word("KIND", "kind", func(s S) string { return s.Kind }).WithWidth(14).WithPriority(2),
			list.Word("NAME", "name", S.Who).WithWidth(36).WithMax(64).WithPriority(0).Names(),
			list.Word("WHERE", "where", S.May).WithWidth(30).WithMin(16).WithMax(60).WithPriority(0).Long().
				JSON(func(r feed.Row) any { return r.(S).Where }),
			list.Word("BINDING", "binding", func(s S) string { _, name, _ := strings.Cut(s.Binding, " "); return name }).WithWidth(36).WithMin(24).WithMax(64).WithPriority(1).Names().
				JSON(func(r feed.Row) any { return r.(S).Binding + ", " + r.(S).Role }),
			list.Word("ROLE", "role", func(s S) string { return s.Role }).WithWidth(24).WithMax(64).WithPriority(5),
			list.Data("names", func(s S) any { return s.Names }),
		},
		Usage: usage,
		Read: func(ctx context.Context) ([]feed.Row, any, error) {
			q, err := rbac.Understand(ctx, env.Hub, env.Discovered, r.Object.Name)
			if err != nil {
				return nil, nil, final(err)
			}
			rows, err := rbac.WhoCan(ctx, env.Hub, q, r.Namespace)
			return rows, nil, err
		},
		None: "no role allows it. Members of system:masters may do everything.",
	})
}
