package rbac

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// RulesOfAccount returns what a service account may do, by itself and as a member of the groups that every service account belongs to.
func RulesOfAccount(ctx context.Context, h *watchers.Hub, namespace, name string) (out []feed.Row, err error) {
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
		role      rbacv1.RoleRef
		namespace string
	}
	var roles []bound
	for _, plural := range []string{"clusterrolebindings", "rolebindings"} {
		err = h.Each(ctx, watchers.GVR("rbac.authorization.k8s.io", "v1", plural), metav1.NamespaceAll, func(o *unstructured.Unstructured) {
			var b rbacv1.ClusterRoleBinding // a RoleBinding has the same fields
			if runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &b) != nil || !slices.ContainsFunc(b.Subjects, means) {
				return
			}
			to := bound{b.RoleRef, b.Namespace}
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
		rules, gone, err := boundRules(ctx, h, b.role, b.namespace)
		if err != nil && !gone { // a binding to a role that does not exist allows nothing
			return nil, err
		}
		places[b.namespace] = append(places[b.namespace], rules...)
	}
	for namespace, rules := range places {
		out = append(out, matrix(rules, cmp.Or(namespace, "everywhere"))...)
	}
	return out, nil
}

// RulesOf returns what a role or a binding allows.
func RulesOf(ctx context.Context, h *watchers.Hub, o *unstructured.Unstructured) ([]feed.Row, error) {
	if kind := watchers.TextAt(o.Object, "roleRef", "kind"); kind != "" {
		rules, _, err := boundRules(ctx, h, rbacv1.RoleRef{Kind: kind, Name: watchers.TextAt(o.Object, "roleRef", "name")}, o.GetNamespace())
		return matrix(rules, ""), err
	}
	rules, err := rulesIn(o)
	return matrix(rules, ""), err
}

// boundRules returns what a binding to a role allows. The namespace of a ClusterRoleBinding is empty.
func boundRules(ctx context.Context, h *watchers.Hub, role rbacv1.RoleRef, namespace string) (rules []rbacv1.PolicyRule, gone bool, err error) {
	plural, in := "roles", namespace
	if role.Kind == "ClusterRole" {
		plural, in = "clusterroles", ""
	}
	o, err := h.Object(ctx, rbacv1.SchemeGroupVersion.WithResource(plural), in, role.Name)
	if err != nil {
		name := strings.TrimPrefix(in+"/"+role.Name, "/")
		return nil, apierrors.IsNotFound(err), fmt.Errorf("reading %s %s: %s", role.Kind, name, cluster.Explain(err))
	}
	if rules, err = rulesIn(o); namespace != "" {
		rules = boundInNamespace(ctx, h, rules)
	}
	return rules, false, err
}

func rulesIn(role *unstructured.Unstructured) ([]rbacv1.PolicyRule, error) {
	var r rbacv1.ClusterRole // a Role has the same rules
	err := runtime.DefaultUnstructuredConverter.FromUnstructured(role.Object, &r)
	return r.Rules, err
}

// boundInNamespace returns what is left of the rules of a role if a RoleBinding grants them: nothing about URLs, or about resources that
// are outside of namespaces.
func boundInNamespace(ctx context.Context, h *watchers.Hub, rules []rbacv1.PolicyRule) []rbacv1.PolicyRule {
	rules = slices.DeleteFunc(slices.Clone(rules), func(r rbacv1.PolicyRule) bool { return len(r.NonResourceURLs) > 0 })
	return inEffect(ctx, h, rules, func(cluster.Access) bool { return false })
}

// inEffect removes from rules what a RoleBinding names but cannot allow. A verb on a cluster-scoped resource is only kept if
// everywhere reports that a ClusterRoleBinding allows it.
func inEffect(ctx context.Context, h *watchers.Hub, rules []rbacv1.PolicyRule, everywhere func(cluster.Access) bool) (out []rbacv1.PolicyRule) {
	known, err := h.Resources(ctx)
	if err != nil {
		return rules
	}
	outside := func(group, resource string) bool {
		return slices.ContainsFunc(known.List, func(r cluster.Resource) bool { return r.Group == group && r.Name == resource && !r.Namespaced })
	}
	for _, rule := range rules {
		if len(rule.NonResourceURLs) > 0 {
			out = append(out, rule)
		}
		for _, group := range rule.APIGroups {
			for _, resource := range rule.Resources {
				one := rbacv1.PolicyRule{APIGroups: []string{group}, Resources: []string{resource}, ResourceNames: rule.ResourceNames, Verbs: rule.Verbs}
				if plain, sub, _ := strings.Cut(resource, "/"); outside(group, plain) {
					one.Verbs = slices.DeleteFunc(slices.Clone(rule.Verbs), func(verb string) bool {
						q := Question{Access: cluster.Access{Verb: verb, Group: group, Resource: plain, Subresource: sub}}
						if len(rule.ResourceNames) > 0 {
							q.Name = rule.ResourceNames[0]
						}
						return !q.inNamespaces() && !everywhere(q.Access)
					})
				}
				if len(one.Verbs) > 0 {
					out = append(out, one)
				}
			}
		}
	}
	return out
}
