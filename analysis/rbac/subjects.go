package rbac

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"path"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/internal/coverage"
	"fathom/watchers/feed"
)

// BoundSubject is a user, a group or a ServiceAccount, with the bindings that name it.
type BoundSubject struct {
	rbacv1.Subject
	Grants []*Grant // the ClusterRoleBindings first; they have no rules
}

// ID implements feed.Row.
func (s *BoundSubject) ID() string { return s.Kind + "/" + s.Namespace + "/" + s.Name }

// GetNamespace implements feed.Row. Only a ServiceAccount has one.
func (s *BoundSubject) GetNamespace() string { return s.Namespace }

// GetName implements feed.Row.
func (s *BoundSubject) GetName() string { return s.Name }

// Roles returns each role once: "view" if it is bound cluster-wide, "edit in shop", or "Role/deployer in shop".
func (s *BoundSubject) Roles() []string {
	var roles []string
	seen := map[string]bool{}

	for _, g := range s.Grants {
		kind, role, _ := strings.Cut(g.Role, " ")
		if kind == "Role" { // it may have the name of a ClusterRole
			role = "Role/" + role
		}
		if g.Namespace != "" {
			role += " in " + g.Namespace
		}

		if !seen[role] {
			seen[role] = true
			roles = append(roles, role)
		}
	}

	return roles
}

// BoundSubjects returns whom the ClusterRoleBindings and the RoleBindings of some namespaces name. It reads no roles.
func (c Cluster) BoundSubjects(ctx context.Context, selection string) ([]feed.Row, Answer, error) {
	p := &Policy{}
	p.readBindings(ctx, c.Hub, "ClusterRoleBinding", "")
	p.readBindings(ctx, c.Hub, "RoleBinding", selection)

	var rows []feed.Row
	for _, h := range holders(p.Grants()) {
		// A binding may name a ServiceAccount twice: as such, and as a user.
		rows = append(rows, &BoundSubject{Subject: h.Subject, Grants: slices.Compact(h.own)})
	}

	return rows, p.answer(), p.failureIfEmpty(rows)
}

// RulesOfSubject returns what a subject may do, by itself and as a member of the groups that it is known to be in. If the RoleBindings
// of all namespaces are forbidden, it reads those of fallback.
func (c Cluster) RulesOfSubject(ctx context.Context, subject rbacv1.Subject, fallback string) (rows []feed.Row, a Answer, err error) {
	groups := GroupsOf(subject)
	means := func(s rbacv1.Subject) bool {
		s.APIGroup = ""
		isItsGroup := s.Kind == rbacv1.GroupKind && slices.Contains(groups, s.Name)
		return isItsGroup || asAccount(s) == subject
	}

	p := &Policy{rules: map[role][]rbacv1.PolicyRule{}}
	p.readBindings(ctx, c.Hub, "ClusterRoleBinding", "")
	if p.readBindings(ctx, c.Hub, "RoleBinding", metav1.NamespaceAll).Level() == coverage.Forbidden && fallback != "" {
		p.readBindings(ctx, c.Hub, "RoleBinding", fallback)
	}

	p.bindings = slices.DeleteFunc(p.bindings, func(b binding) bool { return !slices.ContainsFunc(b.subjects, means) })
	rows = mergeGrants(c.granted(ctx, p))

	a = p.answer()
	if subject.Kind == rbacv1.UserKind {
		a.Notes = append(a.Notes, "The groups in the user's certificate or token may grant more.")
	}

	return rows, a, p.failureIfEmpty(rows)
}

// mergeGrants returns one row for each resource and place, with the verbs and the names of all bindings that grant it.
func mergeGrants(grants iter.Seq2[binding, []rbacv1.PolicyRule]) (rows []feed.Row) {
	byID := map[string]*Rule{}

	for b, rules := range grants {
		for _, row := range matrix(rules, cmp.Or(b.namespace, everywhere)) {
			rule := row.(*Rule)
			if byID[rule.ID()] == nil {
				byID[rule.ID()] = rule
				rows = append(rows, rule)
			}

			merged := byID[rule.ID()]
			maps.Copy(merged.Verbs, rule.Verbs)
			merged.Bindings = append(merged.Bindings, path.Join(b.namespace, b.name))
		}
	}

	for _, rule := range byID {
		slices.Sort(rule.Bindings)
	}

	return rows
}
