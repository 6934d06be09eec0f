package rbac

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
)

const needsBoth = "type a verb and a resource: :who-can delete pods"

// WhoCanView is the view for ":who-can delete pods".
func WhoCanView() views.View {
	return views.View{
		Name: "who-can", Aliases: []string{"whocan"}, Help: "who may do something: who-can delete pods", On: []string{"who-can"}, Over: []keymap.Scope{keymap.Table}, Open: newWhoCan,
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

// subjectRow is somebody who may do it, and the binding that allows it.
type subjectRow struct {
	rbacv1.Subject
	where   string // a namespace, or "everywhere"
	binding string // its kind and its name
	role    string // the same of the role
	names   string // if only objects with these names are meant
}

func (r *subjectRow) ID() string {
	return r.Kind + r.Subject.Namespace + "/" + r.Name + " " + r.where + " " + r.binding
}
func (r *subjectRow) GetNamespace() string { return "" }
func (r *subjectRow) GetName() string      { return r.Name }

func (r *subjectRow) who() string {
	if r.Subject.Namespace != "" {
		return r.Subject.Namespace + "/" + r.Name
	}
	return r.Name
}

// may says where it may be done, and with which objects. What restricts it comes first, because the end may be cut off.
func (r *subjectRow) may() string {
	if r.names == "" {
		return r.where
	}
	return "only " + strings.ReplaceAll(r.names, ",", ", ") + ", " + r.where
}

func newWhoCan(env *views.Env, r pane.Ref) (pane.Pane, error) {
	type S = *subjectRow
	scope, usage := meaning(r.Object.Name), ""
	if scope == "" {
		usage = needsBoth
	} else if r.Namespace != pane.AllNamespaces {
		scope += " in " + r.Namespace
	}
	return list.New(env, r, list.Spec{
		One: "subject", Scope: scope, Sort: "name", Ages: true,
		Columns: []list.Column{
			list.Word("KIND", "kind", func(s S) string { return s.Kind }).WithWidth(14).WithPriority(2),
			list.Word("NAME", "name", S.who).WithWidth(36).WithMax(64).WithPriority(0).Names(),
			list.Word("WHERE", "where", S.may).WithWidth(30).WithMin(16).WithMax(60).WithPriority(0).Long().
				JSON(func(r feed.Row) any { return r.(S).where }),
			list.Word("BINDING", "binding", func(s S) string { _, name, _ := strings.Cut(s.binding, " "); return name }).WithWidth(36).WithMin(24).WithMax(64).WithPriority(1).Names().
				JSON(func(r feed.Row) any { return r.(S).binding + ", " + r.(S).role }),
			list.Word("ROLE", "role", func(s S) string { return s.role }).WithWidth(24).WithMax(64).WithPriority(5),
			list.Data("names", func(s S) any { return s.names }),
		},
		Usage:   usage,
		Missing: env.NoAPI,
		Read: func(ctx context.Context) ([]feed.Row, any, error) {
			q, err := understand(ctx, env, r.Object.Name)
			if err != nil {
				return nil, nil, err
			}
			rows, err := whoCan(ctx, env.Hub, q, r.Namespace)
			return rows, nil, err
		},
		None: "no role allows it. Members of system:masters may do everything.",
	})
}

// whoCan evaluates all roles and bindings.
func whoCan(ctx context.Context, h *watchers.Hub, q question, namespace string) (rows []feed.Row, err error) {
	roles := map[string]string{} // that allow it, by kind/namespace/name; the value has the only names
	each := func(plural, ns string, do func(o *unstructured.Unstructured) error) {
		if err != nil {
			return
		}
		var unclear error
		err = h.Each(ctx, watchers.GVR("rbac.authorization.k8s.io", "v1", plural), ns, func(o *unstructured.Unstructured) { unclear = cmp.Or(unclear, do(o)) })
		if err = cmp.Or(err, unclear); err != nil {
			err = fmt.Errorf("reading %s: %w", plural, err)
		}
	}
	role := func(o *unstructured.Unstructured) error {
		var r rbacv1.ClusterRole
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &r); err != nil {
			return err
		}
		for i := range r.Rules {
			if q.allowedBy(&r.Rules[i]) {
				key, names := o.GetKind()+"/"+o.GetNamespace()+"/"+o.GetName(), strings.Join(r.Rules[i].ResourceNames, ",")
				if was, ok := roles[key]; !ok || names == "" {
					roles[key] = names
				} else if was != "" {
					roles[key] = was + "," + names
				}
			}
		}
		return nil
	}
	binding := func(o *unstructured.Unstructured) error {
		var b rbacv1.ClusterRoleBinding
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &b); err != nil {
			return err
		}
		ns, where := "", "everywhere"
		if o.GetKind() == "RoleBinding" {
			where = o.GetNamespace()
			if b.RoleRef.Kind == "Role" {
				ns = o.GetNamespace()
			}
		}
		if names, ok := roles[b.RoleRef.Kind+"/"+ns+"/"+b.RoleRef.Name]; ok {
			for _, s := range b.Subjects {
				rows = append(rows, &subjectRow{Subject: s, where: where, binding: o.GetKind() + " " + o.GetName(), role: b.RoleRef.Kind + " " + b.RoleRef.Name, names: names})
			}
		}
		return nil
	}
	each("clusterroles", "", role)
	each("clusterrolebindings", "", binding)
	if q.inNamespaces() {
		each("roles", namespace, role)
		each("rolebindings", namespace, binding)
	}
	return rows, err
}
