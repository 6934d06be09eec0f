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
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// verbs are those that have a column. All others are listed by name.
var verbs = []string{"get", "list", "watch", "create", "update", "patch", "delete"}

// ruleRow is what may be done with a resource.
type ruleRow struct {
	where    string // a namespace, or "everywhere"; empty if there is only one place
	resource string // "deployments.apps", "pods/exec", "*" for the core group, "*.*" for everything, or the path of a URL, such as "/healthz"
	names    string // if only objects with these names are meant
	verbs    map[string]bool
}

func (r *ruleRow) ID() string           { return r.resource + " " + r.names + " " + r.where }
func (r *ruleRow) GetNamespace() string { return "" }
func (r *ruleRow) GetName() string      { return r.what() }

func (r *ruleRow) may(verb string) bool {
	if verb == "create" && r.names != "" && !strings.Contains(r.resource, "/") {
		return false // the request names no object
	}
	return r.verbs[verb] || r.verbs["*"]
}

func (r *ruleRow) isURL() bool { return strings.HasPrefix(r.resource, "/") }

// isWide reports whether the rule is for all resources of a group, or of all groups.
func (r *ruleRow) isWide() bool {
	return r.resource == "*" || strings.HasPrefix(r.resource, "*.") && !strings.Contains(r.resource, "/")
}

// what names the resource, and the objects if not all of them are meant.
func (r *ruleRow) what() string {
	what := r.resource
	switch {
	case what == "*.*":
		what = "all resources"
	case what == "*":
		what = "all core resources"
	case what == "/*":
		what = "all non-resource URLs"
	case r.isWide():
		what = "all resources in " + what[len("*."):]
	}
	return what + onlyNamed(r.names)
}

// order sorts rules for many resources first, and URLs last.
func (r *ruleRow) order() feed.SortKey {
	k := feed.SortKey{Number: 1, Text: r.what()}
	switch {
	case r.resource == "*.*":
		k.Number = -1
	case r.isWide():
		k.Number = 0
	case r.isURL():
		k.Number = 2
	}
	return k
}

// onlyNamed restricts what was said before to the objects with some names. Without names, it is empty.
func onlyNamed(names string) string {
	if names == "" {
		return ""
	}
	return ", only " + strings.ReplaceAll(names, ",", ", ")
}

// others are the verbs without a column.
func (r *ruleRow) others() string {
	var out []string
	for v := range r.verbs {
		if !slices.Contains(verbs, v) {
			out = append(out, v)
		}
	}
	slices.Sort(out)
	return strings.Join(out, ",")
}

// grant is what somebody may do in one place.
type grant struct {
	where string
	rules []rbacv1.PolicyRule
}

// answer is what is known besides the rules.
type answer struct {
	says    string // in words, if there was a question
	allowed bool
	partial string // why these may not be all rules
}

// matrix turns rules into one row for each resource.
func matrix(rules []rbacv1.PolicyRule) []feed.Row {
	rows := map[string]*ruleRow{}
	add := func(resource, names string, allowed []string) {
		r := &ruleRow{resource: resource, names: names, verbs: map[string]bool{}}
		if was := rows[r.ID()]; was != nil {
			r = was
		}
		for _, v := range allowed {
			r.verbs[v] = true
		}
		rows[r.ID()] = r
	}
	for _, rule := range rules {
		names := strings.Join(rule.ResourceNames, ",")
		for _, group := range rule.APIGroups {
			for _, resource := range rule.Resources {
				if group != "" {
					plain, sub, ok := strings.Cut(resource, "/")
					resource = plain + "." + group
					if ok {
						resource += "/" + sub
					}
				}
				add(resource, names, rule.Verbs)
			}
		}
		for _, url := range rule.NonResourceURLs {
			if url == "*" {
				url = "/*" // which means the same
			}
			add(url, names, rule.Verbs)
		}
	}
	out := make([]feed.Row, 0, len(rows))
	for _, r := range rows {
		out = append(out, r)
	}
	return out
}

// RulesView shows what a role or a binding allows, or what a service account may do.
func RulesView() views.View {
	return views.View{Name: "rules", Object: true, Title: "Rules of a role", On: []string{"rules"}, Over: []keymap.Scope{keymap.Table}, Open: func(env *views.Env, r pane.Ref) (pane.Pane, error) {
		return newRules(env, r, r.Object.Kind+" "+r.Object.Name, func(ctx context.Context) (grants []grant, none answer, err error) {
			if r.Object.Kind == "ServiceAccount" {
				grants, err = grantsOf(ctx, env.Hub, r.Object.Namespace, r.Object.Name)
				return grants, none, err
			}
			u, err := kube.FetchObject(ctx, env.Hub, r.Object)
			if err != nil {
				return nil, none, err
			}
			if kind, _, _ := unstructured.NestedString(u.Object, "roleRef", "kind"); kind != "" {
				name, _, _ := unstructured.NestedString(u.Object, "roleRef", "name")
				if u, err = kube.FetchObject(ctx, env.Hub, roleObject(kind, u.GetNamespace(), name)); err != nil {
					return nil, none, err
				}
			}
			var role rbacv1.ClusterRole // a Role has the same rules
			err = runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &role)
			if r.Object.Kind == "RoleBinding" {
				role.Rules = boundInNamespace(ctx, env.Hub, role.Rules)
			}
			return []grant{{rules: role.Rules}}, none, err
		})
	}}
}

func roleObject(kind, namespace, name string) pane.Object {
	if kind == "ClusterRole" {
		return pane.Object{GVR: watchers.GVR("rbac.authorization.k8s.io", "v1", "clusterroles"), Kind: kind, Name: name}
	}
	return pane.Object{GVR: watchers.GVR("rbac.authorization.k8s.io", "v1", "roles"), Kind: kind, Namespace: namespace, Name: name}
}

// grantsOf returns what a service account may do, by itself and as a member of the groups that every service account belongs to.
func grantsOf(ctx context.Context, h *watchers.Hub, namespace, name string) (out []grant, err error) {
	groups := []string{"system:authenticated", "system:serviceaccounts", "system:serviceaccounts:" + namespace}
	means := func(s rbacv1.Subject) bool {
		switch s.Kind {
		case "ServiceAccount":
			return s.Namespace == namespace && s.Name == name
		case "Group":
			return slices.Contains(groups, s.Name)
		}
		return s.Name == "system:serviceaccount:"+namespace+":"+name
	}
	type bound struct {
		role  pane.Object
		where string
	}
	var roles []bound
	for _, plural := range []string{"clusterrolebindings", "rolebindings"} {
		err = h.Each(ctx, watchers.GVR("rbac.authorization.k8s.io", "v1", plural), pane.AllNamespaces, func(o *unstructured.Unstructured) {
			var b rbacv1.ClusterRoleBinding // a RoleBinding has the same fields
			if runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &b) != nil || !slices.ContainsFunc(b.Subjects, means) {
				return
			}
			to := bound{roleObject(b.RoleRef.Kind, b.Namespace, b.RoleRef.Name), cmp.Or(b.Namespace, "everywhere")}
			if !slices.Contains(roles, to) {
				roles = append(roles, to)
			}
		})
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", plural, err)
		}
	}
	places := map[string][]rbacv1.PolicyRule{}
	for _, b := range roles {
		u, err := kube.FetchObject(ctx, h, b.role)
		if errors.Is(err, document.ErrDeleted) { // a binding to it allows nothing
			continue
		}
		if err != nil {
			return nil, err
		}
		var role rbacv1.ClusterRole
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &role); err != nil {
			return nil, err
		}
		if b.where != "everywhere" {
			role.Rules = boundInNamespace(ctx, h, role.Rules)
		}
		places[b.where] = append(places[b.where], role.Rules...)
	}
	for where, rules := range places {
		out = append(out, grant{where: where, rules: rules})
	}
	return out, nil
}

// rulesList shows what is allowed.
type rulesList struct{ *list.Pane }

// State implements Pane.
func (p rulesList) State() feed.State {
	st := p.Pane.State()
	if a, _ := p.Beside.(answer); a.partial != "" && st.Phase == feed.Live {
		st.Partial, st.Why = true, a.partial
	}
	return st
}

// Print implements Printer. Whoever asks a question wants only the answer.
func (p rulesList) Print(wide bool) (views.Printed, bool, error) {
	out, ready, err := p.Pane.Print(wide)
	if a, _ := p.Beside.(answer); ready && a.says != "" {
		out = views.Printed{Titles: []string{"ANSWER"}, Rows: [][]string{{a.says}}, Keys: []string{"allowed", "answer"}, Values: [][]any{{a.allowed, a.says}}}
	}
	return out, ready, err
}

func newRules(env *views.Env, r pane.Ref, scope string, read func(context.Context) ([]grant, answer, error)) (pane.Pane, error) {
	type R = *ruleRow
	what := list.Word("RESOURCE", "resource", R.what).WithPriority(0).WithWidth(34).WithMin(24).WithMax(60).Long().
		JSON(func(row feed.Row) any { return row.(R).resource })
	what.SortKey = list.Of(R.order)
	cols := []list.Column{what}
	if r.Object.Kind == "ServiceAccount" {
		cols = append(cols, list.Word("WHERE", "where", func(r R) string { return r.where }).WithPriority(0).WithMax(32))
	}
	yes := string(env.Theme.Glyphs().Good)
	for _, v := range verbs {
		cols = append(cols, list.Styled(strings.ToUpper(v), v, func(r R) (string, theme.Style) {
			switch {
			case !r.may(v):
				return "", theme.Default
			case r.names != "": // which may be cut off
				return "(" + yes + ")", theme.Default
			}
			return yes, theme.Good
		}).WithWidth(len(v)).WithPriority(1).JSON(func(row feed.Row) any { return row.(R).may(v) }))
	}
	cols = append(cols, list.Word("OTHER", "other", R.others).WithPriority(2).WithMax(40), list.Data("names", func(r R) any { return r.names }))
	var p *list.Pane
	p, err := list.New(env, r, list.Spec{
		One: "rule", Scope: scope, Columns: cols, Sort: "resource", Ages: true,
		Read: func(ctx context.Context) ([]feed.Row, any, error) {
			grants, answer, err := read(ctx)
			var rows []feed.Row
			for _, g := range grants {
				for _, row := range matrix(g.rules) {
					row.(*ruleRow).where = g.where
					rows = append(rows, row)
				}
			}
			return rows, answer, err
		},
		Always: func(row feed.Row) bool { return row.(R).isWide() }, // it may be for what the filter names
		Above: func(a draw.Area) int {
			answer, _ := p.Beside.(answer)
			if answer.says == "" {
				return 0
			}
			return 1 + list.Sentence(document.Padded(a), 0, 4, theme.Default, answer.says)
		},
		None: "No rule allows this.",
	})
	return rulesList{p}, err
}
