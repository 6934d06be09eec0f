// Package rbac shows the rules of roles and service accounts, what the user may do, and who may do something.
package rbac

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"

	"fathom/analysis/rbac"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/feed"
)

// RulesView shows what a role or a binding allows, or what a subject may do.
func RulesView() views.View {
	return views.View{Name: "rules", Object: true, Needs: views.Objects, Title: "Role rules", On: []string{"rules"}, Over: []keymap.Scope{keymap.Table}, Open: func(env *views.Env, r pane.Ref) (pane.Pane, error) {
		return newRules(env, r, r.Object.Kind+" "+r.Object.Name, func(ctx context.Context) ([]feed.Row, rbac.Answer, error) {
			if o := r.Object; isSubject(o) {
				subject := rbacv1.Subject{Kind: o.Kind, Namespace: o.Namespace, Name: o.Name}
				return clusterOf(env).RulesOfSubject(ctx, subject, cmp.Or(r.Namespace, o.Namespace))
			}
			u, err := kube.FetchObject(ctx, env.Hub, r.Object)
			if err != nil {
				return nil, rbac.Answer{}, err
			}
			return clusterOf(env).RulesOf(ctx, u)
		})
	}}
}

func isSubject(o pane.Object) bool { return slices.Contains(subjectKinds, o.Kind) }

func clusterOf(env *views.Env) rbac.Cluster {
	return rbac.Cluster{Hub: env.Hub, API: env.Cluster.APIServer(), Discovered: env.Discovered}
}

func newRules(env *views.Env, r pane.Ref, scope string, read reader) (pane.Pane, error) {
	type R = *rbac.Rule
	what := list.Word("RESOURCE", "resource", R.What).WithPriority(0).WithWidth(34).WithMin(24).WithMax(60).Long().
		JSON(func(row feed.Row) any { return row.(R).Resource })
	what.SortKey = list.Of(R.Order)
	cols := []list.Column{what}
	if isSubject(r.Object) {
		cols = append(cols, list.Word("WHERE", "where", func(r R) string { return r.Where }).WithPriority(0).WithMax(32))
	}
	yes := string(env.Theme.Glyphs().Good)
	for _, v := range rbac.Verbs {
		cols = append(cols, list.Styled(strings.ToUpper(v), v, func(r R) (string, theme.Style) {
			switch {
			case !r.May(v):
				return "", theme.Default
			case r.Names != "": // which may be cut off
				return "(" + yes + ")", theme.Default
			}
			return yes, theme.Good
		}).WithWidth(len(v)).WithPriority(1).JSON(func(row feed.Row) any { return row.(R).May(v) }))
	}
	cols = append(cols, list.Word("OTHER", "other", R.Others).WithPriority(2).WithMax(40), list.Data("names", func(r R) any { return r.Names }))
	if isSubject(r.Object) {
		bindings := list.Word("BINDINGS", "bindings", func(r R) string { return strings.Join(r.Bindings, ", ") })
		cols = append(cols, bindings.Long().WithWidth(24).WithMax(64).WithPriority(3).JSON(list.Of(func(r R) any { return r.Bindings })))
	}
	return newAnswered(env, r, read, list.Spec{
		One: "rule", Scope: scope, Columns: cols, Sort: "resource", None: "No rule allows this.",
		Always: func(row feed.Row) bool { return row.(R).IsWide() }, // it may be for what the filter names
	})
}

// parseQuestion takes a verb, what it is about and kubectl's flag for a subresource from the words. The rest is the scope.
func parseQuestion(env *views.Env, r *pane.Ref, words []string) error {
	r.Object.Name, words = words[0]+" "+words[1], words[2:]
	for i, w := range words {
		flag, sub, joined := strings.Cut(w, "=")
		if flag != rbac.SubresourceFlag {
			continue
		}
		end := i + 1
		if !joined && end < len(words) {
			sub, end = words[end], end+1
		}
		if err := addSubresource(r, sub); err != nil {
			return err
		}
		words = slices.Delete(words, i, end)
		break
	}
	return views.ParseScope(env, r, strings.Join(words, " "))
}

// SetSubresource applies the flag --subresource to a view.
func SetSubresource(r *pane.Ref, name string) error {
	takesQuestion := r.View == "can-i" || r.View == "who-can"
	if !takesQuestion || r.Object.Name == "" {
		return errors.New(rbac.SubresourceFlag + " applies to can-i and who-can with a verb and a resource, such as can-i get pods")
	}

	return addSubresource(r, strings.TrimSpace(name))
}

func addSubresource(r *pane.Ref, name string) error {
	switch {
	case name == "" || name[0] == '-':
		return errors.New(rbac.SubresourceFlag + " requires a subresource, such as log")
	case len(strings.Fields(name)) > 1 || strings.Contains(r.Object.Name, rbac.SubresourceFlag):
		return errors.New(rbac.SubresourceFlag + " takes only one subresource, such as log")
	}

	r.Object.Name += " " + rbac.SubresourceFlag + "=" + name
	return nil
}

// CanIView is the view for ":can-i", and for ":can-i delete pods".
func CanIView() views.View {
	return views.View{
		Name: "can-i", Aliases: []string{"can"}, Help: "your RBAC permissions: can-i, can-i delete pods", Asks: true, On: []string{"can-i"}, Over: []keymap.Scope{keymap.Table}, Needs: views.Objects | views.APIServer, Open: newCanI,
		Arg: func(env *views.Env, r *pane.Ref, typed string) error {
			words := strings.Fields(typed)
			switch {
			case len(words) > 1 && words[1][0] == '/' && (rbac.IsMethod(words[0]) || rbac.IsVerb(words[0])), // after a namespace, it is a filter
				len(words) > 1 && !strings.ContainsAny(words[0][:1]+words[1][:1], "-/") && !strings.Contains(words[1], "="):
				return parseQuestion(env, r, words)
			case len(words) > 0 && rbac.IsVerb(words[0]):
				return fmt.Errorf("type a resource after the verb: :can-i %s pods", words[0])
			}
			return views.ParseNamespace(env, r, typed)
		},
		Expects: []views.Argument{views.AVerb, views.AResource},
	}
}

func newCanI(env *views.Env, r pane.Ref) (pane.Pane, error) {
	scope := cmp.Or(rbac.Meaning(r.Object.Name), "namespace "+rbac.Asked(r.Namespace))
	return newRules(env, r, scope, func(ctx context.Context) ([]feed.Row, rbac.Answer, error) {
		return clusterOf(env).CanI(ctx, r.Object.Name, r.Namespace)
	})
}

const needsBoth = "type a verb and a resource: :who-can delete pods"

// WhoCanView is the view for ":who-can delete pods".
func WhoCanView() views.View {
	return views.View{
		Name: "who-can", Aliases: []string{"whocan"}, Help: "RBAC subjects with a permission: who-can delete pods", On: []string{"who-can"}, Over: []keymap.Scope{keymap.Table}, Needs: views.Objects, Open: newWhoCan,
		Arg: func(env *views.Env, r *pane.Ref, typed string) error {
			words := strings.Fields(typed)
			if len(words) == 0 {
				return nil
			}
			if len(words) < 2 || words[0][0] == '-' || words[1][0] == '-' {
				return errors.New(needsBoth)
			}
			return parseQuestion(env, r, words)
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
	read := func(ctx context.Context) ([]feed.Row, rbac.Answer, error) {
		return clusterOf(env).WhoCan(ctx, r.Object.Name, r.Namespace)
	}
	return newAnswered(env, r, read, list.Spec{
		One: "subject", Scope: scope, Sort: "name", Usage: usage, None: "No role grants this permission.",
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
	})
}
