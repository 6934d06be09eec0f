package rbac

import (
	"context"
	"fmt"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/watchers"
)

// Policy is bindings with the rules of their roles, as far as the user may read them.
type Policy struct {
	bindings []binding
	rules    map[role][]rbacv1.PolicyRule // a role that does not exist has none
	unknown  []role                       // may not be read
	gone     []role
	denied   []string // the rights that were missing
}

// role names a Role or a ClusterRole.
type role struct{ kind, namespace, name string }

func (r role) String() string { return r.kind + " " + strings.TrimPrefix(r.namespace+"/"+r.name, "/") }

// binding is a RoleBinding or, without a namespace, a ClusterRoleBinding.
type binding struct {
	namespace, name string
	role            role
	subjects        []rbacv1.Subject
}

// newBinding reads the subjects as the authorizer does: only a service account has a namespace, by default that of the binding.
func newBinding(namespace, name string, to rbacv1.RoleRef, subjects []rbacv1.Subject) binding {
	b := binding{namespace: namespace, name: name, role: role{kind: to.Kind, name: to.Name}}
	if to.Kind == "Role" {
		b.role.namespace = namespace
	}
	for _, s := range subjects {
		if s.Kind != rbacv1.ServiceAccountKind {
			s.Namespace = ""
		} else if s.Namespace == "" {
			s.Namespace = namespace
		}
		if !slices.Contains(b.subjects, s) {
			b.subjects = append(b.subjects, s)
		}
	}
	return b
}

// ReadPolicy reads the ClusterRoleBindings and, if bound is set, the RoleBindings of some namespaces. An aggregated role counts with the
// rules that its controller has written into it, as it does for the authorizer.
func ReadPolicy(ctx context.Context, h *watchers.Hub, selection string, bound bool) (*Policy, error) {
	p := &Policy{rules: map[role][]rbacv1.PolicyRule{}}
	levels := [][2]string{{"ClusterRole", ""}}
	if bound {
		levels = append(levels, [2]string{"Role", selection})
	}
	var listed []string
	for _, level := range levels {
		kind, in := level[0], level[1]
		if _, err := p.readBindings(ctx, h, kind+"Binding", in); err != nil {
			return nil, err
		}
		switch err := eachRole(ctx, h, kind, in, func(r role, rules []rbacv1.PolicyRule) { p.rules[r] = rules }); {
		case err == nil:
			listed = append(listed, kind)
		case !apierrors.IsForbidden(err):
			return nil, fmt.Errorf("reading %s: %w", plural(kind), err)
		}
	}
	return p, p.readRoles(ctx, h, listed...)
}

// readBindings adds the bindings of a kind. ok is false if they may not be listed.
func (p *Policy) readBindings(ctx context.Context, h *watchers.Hub, kind, selection string) (ok bool, err error) {
	err = h.EachOfKind(ctx, rbacv1.SchemeGroupVersion.WithKind(kind), selection, func(o runtime.Object) {
		switch b := o.(type) {
		case *rbacv1.RoleBinding:
			p.bindings = append(p.bindings, newBinding(b.Namespace, b.Name, b.RoleRef, b.Subjects))
		case *rbacv1.ClusterRoleBinding:
			p.bindings = append(p.bindings, newBinding("", b.Name, b.RoleRef, b.Subjects))
		}
	})
	if apierrors.IsForbidden(err) {
		p.deny("list", kind, selection)
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("reading %s: %w", plural(kind), err)
	}
	return true, nil
}

// readRoles reads the roles of the bindings one by one, except those of the kinds that were listed.
func (p *Policy) readRoles(ctx context.Context, h *watchers.Hub, listed ...string) error {
	for _, b := range p.bindings {
		r := b.role
		if _, ok := p.rules[r]; ok || slices.Contains(listed, r.kind) {
			continue
		}
		o, err := h.Object(ctx, rbacv1.SchemeGroupVersion.WithResource(plural(r.kind)), r.namespace, r.name)
		switch p.rules[r] = nil; {
		case apierrors.IsNotFound(err):
			p.gone = append(p.gone, r)
			continue
		case apierrors.IsForbidden(err):
			p.unknown = append(p.unknown, r)
			p.deny("get", r.kind, r.namespace)
			continue
		case err == nil:
			var read rbacv1.ClusterRole
			read, err = roleIn(o)
			p.rules[r] = read.Rules
		}
		if err != nil {
			return fmt.Errorf("reading %s: %w", r, err)
		}
	}
	return nil
}

// deny records a right that is missing.
func (p *Policy) deny(verb, kind, selection string) {
	right := verb + " " + plural(kind)
	switch {
	case selection != "":
		right += " in " + selection
	case !strings.HasPrefix(kind, "Cluster"):
		right += " in all namespaces"
	}
	if !slices.Contains(p.denied, right) {
		p.denied = append(p.denied, right)
	}
}

// answer says what could not be read, and which roles do not exist.
func (p *Policy) answer() (a Answer) {
	if len(p.denied) > 0 {
		a.Denied = "you may not " + few(p.denied, "or")
	}
	if len(p.unknown) > 0 {
		a.Notes = append(a.Notes, "It is unknown what the bindings to "+few(p.unknown, "and")+" allow.")
	}
	if len(p.gone) > 0 {
		a.Notes = append(a.Notes, noSuch(p.gone))
	}
	return a
}

// noSuch says that bindings name roles that do not exist.
func noSuch(roles []role) string {
	return "There is no " + few(roles, "or") + ", and a binding to a missing role allows nothing."
}

// few names the first things of a list: "a, b and c", "a, b, c and 2 more".
func few[T string | role](all []T, and string) string {
	const most = 3
	var words []string
	for _, one := range all[:min(len(all), most)] {
		words = append(words, fmt.Sprint(one))
	}
	if len(all) > most {
		words = append(words, fmt.Sprint(len(all)-most, " more"))
	}
	last := len(words) - 1
	if last == 0 {
		return words[0]
	}
	return strings.Join(words[:last], ", ") + " " + and + " " + words[last]
}

func plural(kind string) string { return strings.ToLower(kind) + "s" }

func eachRole(ctx context.Context, h *watchers.Hub, kind, selection string, do func(role, []rbacv1.PolicyRule)) error {
	return h.EachOfKind(ctx, rbacv1.SchemeGroupVersion.WithKind(kind), selection, func(o runtime.Object) {
		switch r := o.(type) {
		case *rbacv1.Role:
			do(role{kind, r.Namespace, r.Name}, r.Rules)
		case *rbacv1.ClusterRole:
			do(role{kind, "", r.Name}, r.Rules)
		}
	})
}

// roleIn decodes a ClusterRole, or a Role, which has the same rules.
func roleIn(o *unstructured.Unstructured) (r rbacv1.ClusterRole, err error) {
	err = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &r)
	return r, err
}
