package rbac

import (
	"context"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"

	"fathom/cluster"
	"fathom/watchers"
)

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
