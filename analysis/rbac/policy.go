package rbac

import (
	"context"
	"fmt"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// Policy is bindings with the rules of their roles, as far as they could be read.
type Policy struct {
	bindings []binding
	rules    map[role][]rbacv1.PolicyRule // a role that does not exist has none
	unknown  []role                       // could not be read
	gone     []role
	unread   []Unread
}

// Unread is a request for roles or bindings that has not succeeded.
type Unread struct {
	coverage.Read
	Request string // "list roles in shop"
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
//
// After a server error or a timeout, it returns that error and what it could read.
func ReadPolicy(ctx context.Context, reader watchers.Reader, selection string, bound bool) (*Policy, error) {
	p := &Policy{rules: map[role][]rbacv1.PolicyRule{}}
	levels := [][2]string{{"ClusterRole", ""}}
	if bound {
		levels = append(levels, [2]string{"Role", selection})
	}

	var listed []string
	for _, level := range levels {
		kind, in := level[0], level[1]
		p.readBindings(ctx, reader, kind+"Binding", in)

		read := listRoles(ctx, reader, kind, in, func(r role, rules []rbacv1.PolicyRule) { p.rules[r] = rules })
		if read.Level() != coverage.Forbidden {
			p.noteUnread("list", kind, in, read.Err)
			listed = append(listed, kind)
		}
	}

	p.readRoles(ctx, reader, listed...)
	return p, p.failure()
}

// readBindings adds the bindings of a kind.
func (p *Policy) readBindings(ctx context.Context, reader watchers.Reader, kind, selection string) coverage.Read {
	query := watchers.Query{GVR: resourceOf(kind), Namespace: selection}
	read := reader.List(ctx, query, watchers.AsTyped(kind, nil, func(o watchers.Object) {
		switch b := o.(type) {
		case *rbacv1.RoleBinding:
			p.bindings = append(p.bindings, newBinding(b.Namespace, b.Name, b.RoleRef, b.Subjects))
		case *rbacv1.ClusterRoleBinding:
			p.bindings = append(p.bindings, newBinding("", b.Name, b.RoleRef, b.Subjects))
		}
	}))

	p.noteUnread("list", kind, selection, read.Err)
	return read
}

// readRoles reads the roles of the bindings with a request for each, except those of the kinds that were listed.
func (p *Policy) readRoles(ctx context.Context, reader watchers.Reader, listed ...string) {
	var unread []role
	for _, b := range p.bindings {
		if _, ok := p.rules[b.role]; !ok && !slices.Contains(listed, b.role.kind) {
			p.rules[b.role] = nil
			unread = append(unread, b.role)
		}
	}

	lookups := make([]watchers.Lookup, len(unread))
	run.Each(context.Background(), run.MostAtOnce, unread, func(i int, r role) { lookups[i] = reader.Get(ctx, resourceOf(r.kind), r.namespace, r.name) })

	for i, r := range unread {
		lookup := lookups[i]
		if lookup.Absent() {
			p.gone = append(p.gone, r)
			continue
		}

		err := lookup.Err
		if lookup.Found() {
			var decoded rbacv1.ClusterRole
			decoded, err = roleIn(lookup.Object)
			p.rules[r] = decoded.Rules
			recordUnlessForbidden(ctx, resourceOf(r.kind).GroupResource().String(), err)
		}
		if err != nil {
			p.unknown = append(p.unknown, r)
			p.noteUnread("get", r.kind, r.namespace, err)
		}
	}
}

func (p *Policy) noteUnread(verb, kind, selection string, err error) {
	if err == nil {
		return
	}

	request := verb + " " + resourceOf(kind).Resource
	switch {
	case selection != "":
		request += " in " + selection
	case !strings.HasPrefix(kind, "Cluster"):
		request += " in all namespaces"
	}

	read := coverage.Read{Resource: resourceOf(kind).GroupResource().String(), Err: err}
	if !slices.ContainsFunc(p.unread, func(u Unread) bool { return u.Request == request && u.Level() == read.Level() }) {
		p.unread = append(p.unread, Unread{Read: read, Request: request})
	}
}

// Unread returns what the policy lacks.
func (p *Policy) Unread() []Unread { return p.unread }

// failure returns the first server error or timeout.
func (p *Policy) failure() error {
	for _, u := range p.unread {
		if u.Level() == coverage.Failed {
			return fmt.Errorf("reading %s: %w", u.Resource, u.Err)
		}
	}

	return nil
}

// failureIfEmpty lets a view keep its earlier rows and try again, if a failure has left nothing to show.
func (p *Policy) failureIfEmpty(rows []feed.Row) error {
	if len(rows) > 0 {
		return nil
	}

	return p.failure()
}

// answer says what could not be read, and which roles do not exist.
func (p *Policy) answer() (a Answer) {
	var denied []string
	var gaps []coverage.Gap

	for _, u := range p.unread {
		if u.Level() == coverage.Forbidden {
			denied = append(denied, u.Request)
		} else {
			gaps = append(gaps, watchers.GapOf(u.Resource, u.Err))
		}
	}

	if len(denied) > 0 {
		a.Denied = "not permitted to " + few(denied, "or")
	}
	if len(gaps) > 0 {
		a.Unread = coverage.Describe(gaps)
	}
	if len(p.unknown) > 0 {
		a.Notes = append(a.Notes, "The permissions granted by "+few(p.unknown, "and")+" are unknown.")
	}
	if len(p.gone) > 0 {
		a.Notes = append(a.Notes, noSuch(p.gone))
	}
	return a
}

// noSuch says that bindings name roles that do not exist.
func noSuch(roles []role) string {
	return "There is no " + few(roles, "or") + "; a binding to a missing role grants nothing."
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

func resourceOf(kind string) schema.GroupVersionResource {
	return watchers.BuiltInGVR(rbacv1.GroupName, kind)
}

// recordUnlessForbidden is for reads that have a fallback for users without the permission.
func recordUnlessForbidden(ctx context.Context, resource string, err error) {
	if gap := watchers.GapOf(resource, err); gap.Level != coverage.Forbidden {
		coverage.Record(ctx, gap)
	}
}

// listRoles records no gap if the list is forbidden: the caller needs a fallback for that.
func listRoles(ctx context.Context, reader watchers.Reader, kind, selection string, do func(role, []rbacv1.PolicyRule)) coverage.Read {
	query := watchers.Query{GVR: resourceOf(kind), Namespace: selection}
	read := reader.List(coverage.Untracked(ctx), query, watchers.AsTyped(kind, nil, func(o watchers.Object) {
		switch r := o.(type) {
		case *rbacv1.Role:
			do(role{kind, r.Namespace, r.Name}, r.Rules)
		case *rbacv1.ClusterRole:
			do(role{kind, "", r.Name}, r.Rules)
		}
	}))

	recordUnlessForbidden(ctx, read.Resource, read.Err)
	return read
}

// roleIn decodes a ClusterRole, or a Role, which has the same rules.
func roleIn(o *unstructured.Unstructured) (r rbacv1.ClusterRole, err error) {
	err = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &r)
	return r, err
}
