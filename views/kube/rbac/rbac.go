// Package rbac shows the rules of roles and service accounts, what the user may do, and who may do something.
package rbac

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"fathom/analysis/rbac"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/feed"
)

// RulesView shows what a role or a binding allows, or what a service account may do.
func RulesView() views.View {
	return views.View{Name: "rules", Object: true, Needs: views.Objects, Title: "Rules of a role", On: []string{"rules"}, Over: []keymap.Scope{keymap.Table}, Open: func(env *views.Env, r pane.Ref) (pane.Pane, error) {
		return newRules(env, r, r.Object.Kind+" "+r.Object.Name, func(ctx context.Context) (rules []feed.Row, none rbac.Answer, err error) {
			if r.Object.Kind == "ServiceAccount" {
				rules, err = rbac.RulesOfAccount(ctx, env.Hub, r.Object.Namespace, r.Object.Name)
				return rules, none, err
			}
			u, err := kube.FetchObject(ctx, env.Hub, r.Object)
			if err == nil {
				rules, err = rbac.RulesOf(ctx, env.Hub, u)
			}
			return rules, none, err
		})
	}}
}

// rulesList shows what is allowed.
type rulesList struct{ *list.Pane }

// State implements Pane.
func (p rulesList) State() feed.State {
	st := p.Pane.State()
	if a, _ := p.Beside.(rbac.Answer); a.Partial != "" && st.Phase == feed.Live {
		st.Partial, st.Why = true, a.Partial
	}
	return st
}

// Print implements Printer. Whoever asks a question wants only the answer.
func (p rulesList) Print(wide bool) (views.Printed, bool, error) {
	out, ready, err := p.Pane.Print(wide)
	if a, _ := p.Beside.(rbac.Answer); ready && a.Says != "" {
		out = views.Printed{Titles: []string{"ANSWER"}, Rows: [][]string{{a.Says}}, Keys: []string{"allowed", "answer"}, Values: [][]any{{a.Allowed, a.Says}}}
	}
	return out, ready, err
}

func newRules(env *views.Env, r pane.Ref, scope string, read func(context.Context) ([]feed.Row, rbac.Answer, error)) (pane.Pane, error) {
	type R = *rbac.Rule
	what := list.Word("RESOURCE", "resource", R.What).WithPriority(0).WithWidth(34).WithMin(24).WithMax(60).Long().
		JSON(func(row feed.Row) any { return row.(R).Resource })
	what.SortKey = list.Of(R.Order)
	cols := []list.Column{what}
	if r.Object.Kind == "ServiceAccount" {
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
	var p *list.Pane
	p, err := list.New(env, r, list.Spec{
		One: "rule", Scope: scope, Columns: cols, Sort: "resource", Ages: true,
		Read:   func(ctx context.Context) ([]feed.Row, any, error) { return read(ctx) },
		Always: func(row feed.Row) bool { return row.(R).IsWide() }, // it may be for what the filter names
		Above: func(a draw.Area) int {
			answer, _ := p.Beside.(rbac.Answer)
			if answer.Says == "" {
				return 0
			}
			return 1 + list.Sentence(document.Padded(a), 0, 4, theme.Default, answer.Says)
		},
		None: "No rule allows this.",
	})
	return rulesList{p}, err
}

// final makes an invalid question the answer, so that it is not asked again.
func final(err error) error {
	if invalid, ok := errors.AsType[rbac.Invalid](err); ok {
		return views.Final(invalid)
	}
	return err
}

// CanIView is the view for ":can-i", and for ":can-i delete pods".
func CanIView() views.View {
	return views.View{
		Name: "can-i", Aliases: []string{"can"}, Help: "what you may do here, or whether: can-i delete pods", Asks: true, On: []string{"can-i"}, Over: []keymap.Scope{keymap.Table}, Needs: views.Objects | views.APIServer, Open: newCanI,
		Arg: func(env *views.Env, r *pane.Ref, typed string) error {
			words := strings.Fields(typed)
			switch {
			case len(words) > 1 && !strings.ContainsAny(words[0][:1]+words[1][:1], "-/") && !strings.Contains(words[1], "="):
				r.Object.Name = words[0] + " " + words[1]
				return views.ParseScope(env, r, strings.Join(words[2:], " "))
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
		rules, a, err := rbac.CanI(ctx, env.Hub, env.Cluster.APIServer(), env.Discovered, r.Object.Name, r.Namespace)
		return rules, a, final(err)
	})
}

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
