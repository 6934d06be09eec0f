package rbac

import (
	"context"
	"iter"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// RulesOf returns what a role or a binding allows.
func (c Cluster) RulesOf(ctx context.Context, o *unstructured.Unstructured) (rows []feed.Row, a Answer, err error) {
	if kind := watchers.TextAt(o.Object, "roleRef", "kind"); kind != "" {
		b := newBinding(o.GetNamespace(), o.GetName(), rbacv1.RoleRef{Kind: kind, Name: watchers.TextAt(o.Object, "roleRef", "name")}, nil)
		p := &Policy{bindings: []binding{b}, rules: map[role][]rbacv1.PolicyRule{}}
		for _, rules := range c.granted(ctx, p) {
			rows = matrix(rules, "")
		}
		return rows, p.answer(), p.failureIfEmpty(rows)
	}
	r, err := roleIn(o)
	if r.AggregationRule != nil && len(r.AggregationRule.ClusterRoleSelectors) > 0 {
		var labels []string
		for _, s := range r.AggregationRule.ClusterRoleSelectors {
			labels = append(labels, metav1.FormatLabelSelector(&s))
		}
		a.Notes = []string{"These rules are aggregated from ClusterRoles matching " + few(labels, "or") + "."}
	}
	return matrix(r.Rules, ""), a, err
}

// granted reads the roles of the bindings, and yields each binding with the rules that it puts into effect.
func (c Cluster) granted(ctx context.Context, p *Policy) iter.Seq2[binding, []rbacv1.PolicyRule] {
	p.readRoles(ctx, c.Hub)
	outside := c.clusterScoped(ctx)

	return func(yield func(binding, []rbacv1.PolicyRule) bool) {
		for _, b := range p.bindings {
			rules := p.rules[b.role]
			if b.namespace != "" {
				rules = boundInNamespace(rules, b.namespace, outside)
			}
			if !yield(b, rules) {
				return
			}
		}
	}
}

// boundInNamespace returns what is left of rules if a RoleBinding grants them: nothing about URLs, and about resources that are outside
// of namespaces only what the API server checks in one.
func boundInNamespace(rules []rbacv1.PolicyRule, namespace string, outside func(group, resource string) bool) (out []rbacv1.PolicyRule) {
	for _, rule := range rules {
		for _, group := range rule.APIGroups {
			for _, resource := range rule.Resources {
				one := rbacv1.PolicyRule{APIGroups: []string{group}, Resources: []string{resource}, ResourceNames: rule.ResourceNames, Verbs: rule.Verbs}
				switch plain, sub, _ := strings.Cut(resource, "/"); {
				case !outside(group, plain):
				case plain == "namespaces" && has(one.APIGroups, "") && (len(rule.ResourceNames) == 0 || slices.Contains(rule.ResourceNames, namespace)):
					one.ResourceNames = []string{namespace}
					one.Verbs = slices.DeleteFunc(slices.Clone(Verbs), func(verb string) bool {
						return !has(rule.Verbs, verb) || !Question{Access: cluster.Access{Verb: verb, Resource: plain, Subresource: sub}}.onNamespace()
					})
				default:
					one.Verbs = nil
					for full, verb := range checkedInNamespace {
						if name, of, _ := strings.Cut(full, "."); name == resource && has(one.APIGroups, of) && has(rule.Verbs, verb) {
							one.Verbs = []string{verb}
						}
					}
				}
				if len(one.Verbs) > 0 {
					out = append(out, one)
				}
			}
		}
	}
	return out
}
