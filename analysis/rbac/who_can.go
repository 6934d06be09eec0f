package rbac

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/watchers"
	"fathom/watchers/feed"
)

// Subject is somebody who may do it, and the binding that allows it.
type Subject struct {
	rbacv1.Subject
	Where   string // a namespace, or "everywhere"
	Binding string // its kind and its name
	Role    string // the same of the role
	Names   string // if only objects with these names are meant
}

func (r *Subject) ID() string {
	return r.Kind + r.Subject.Namespace + "/" + r.Name + " " + r.Where + " " + r.Binding
}

func (r *Subject) GetNamespace() string { return "" }

func (r *Subject) GetName() string { return r.Name }

// Who returns the name, for a service account with its namespace.
func (r *Subject) Who() string {
	if r.Subject.Namespace != "" {
		return r.Subject.Namespace + "/" + r.Name
	}
	return r.Name
}

// May says where it may be done, and with which objects. What restricts it comes first, because the end may be cut off.
func (r *Subject) May() string {
	if r.Names == "" {
		return r.Where
	}
	return "only " + strings.ReplaceAll(r.Names, ",", ", ") + ", " + r.Where
}

// WhoCan evaluates all roles and bindings.
func WhoCan(ctx context.Context, h *watchers.Hub, q Question, namespace string) (rows []feed.Row, err error) {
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
		rules, err := rulesIn(o)
		for _, rule := range rules {
			if q.allowedBy(&rule) {
				key, names := o.GetKind()+"/"+o.GetNamespace()+"/"+o.GetName(), strings.Join(rule.ResourceNames, ",")
				if was, ok := roles[key]; !ok || names == "" {
					roles[key] = names
				} else if was != "" {
					roles[key] = was + "," + names
				}
			}
		}
		return err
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
				rows = append(rows, &Subject{Subject: s, Where: where, Binding: o.GetKind() + " " + o.GetName(), Role: b.RoleRef.Kind + " " + b.RoleRef.Name, Names: names})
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
