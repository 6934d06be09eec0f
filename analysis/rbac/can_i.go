package rbac

import (
	"cmp"
	"context"
	"slices"
	"strings"

	authv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// Answer is what is known besides the rules.
type Answer struct {
	Says    string // in words, if there was a Question
	Allowed bool
	Partial string // why these may not be all rules
}

// Asked returns the namespace whose rules [CanI] lists, if these are selected.
func Asked(namespace string) string {
	return cmp.Or(watchers.OneOf(namespace), metav1.NamespaceDefault)
}

// CanI asks the API server what the user may do. If a question was typed, it returns the answer and the rules that explain it.
func CanI(ctx context.Context, h *watchers.Hub, k cluster.APIServer, discovered Discovery, typed, namespace string) (rows []feed.Row, a Answer, err error) {
	ns := Asked(namespace)
	var q Question
	if typed != "" {
		if q, err = Understand(ctx, h, discovered, typed); err != nil {
			return nil, a, err
		}
	}
	res, err := k.Rules(ctx, ns)
	if err != nil {
		return nil, a, err
	}
	var rules []rbacv1.PolicyRule
	for _, r := range res.ResourceRules {
		rules = append(rules, policyRule(r))
	}
	for _, r := range res.NonResourceRules {
		if slices.Contains(r.NonResourceURLs, "*") && len(r.Verbs) > 0 && !mayAnyURL(ctx, k, r.Verbs) {
			continue
		}
		rules = append(rules, rbacv1.PolicyRule{Verbs: r.Verbs, NonResourceURLs: r.NonResourceURLs})
	}
	if typed != "" {
		a, rules, err = q.ask(ctx, k.CanNow, watchers.OneOf(namespace), rules)
		if one := watchers.OneOf(namespace); one != "" && one != namespace && strings.Contains(a.Says, " in namespace ") {
			a.Says += " Of " + namespace + ", only " + one + " was asked about."
		}
	} else {
		rules = inEffect(ctx, h, rules, grantedEverywhere(ctx, k))
	}
	switch {
	case res.Incomplete || res.EvaluationError != "": // webhooks and some other authorizers cannot list what they allow
		a.Partial = "you may be allowed more than this: the API server cannot list all rules"
	case typed == "" && namespace != metav1.NamespaceAll && namespace != ns:
		a.Partial = "this is only namespace " + ns + " of " + namespace + ": ask about one at a time"
	}
	return matrix(rules, ""), a, err
}

// noNamespace is the name of a namespace that cannot exist, and therefore has no RoleBindings.
const noNamespace = "-"

// grantedEverywhere returns a function that reports whether a ClusterRoleBinding allows something. The API server lists the rules of both
// kinds of bindings together, but for a namespace that does not exist, only these remain. If it does not answer, everything counts.
func grantedEverywhere(ctx context.Context, k cluster.APIServer) func(cluster.Access) bool {
	res, err := k.Rules(ctx, noNamespace)
	return func(a cluster.Access) bool {
		return err != nil || slices.ContainsFunc(res.ResourceRules, func(r authv1.ResourceRule) bool {
			rule := policyRule(r)
			return Question{Access: a}.allowedBy(&rule) && (len(r.ResourceNames) == 0 || slices.Contains(r.ResourceNames, a.Name))
		})
	}
}

func policyRule(r authv1.ResourceRule) rbacv1.PolicyRule {
	return rbacv1.PolicyRule{Verbs: r.Verbs, APIGroups: r.APIGroups, Resources: r.Resources, ResourceNames: r.ResourceNames}
}

// mayAnyURL reports whether a rule for all URLs is in effect. The API server also lists that of a RoleBinding to cluster-admin, which
// allows none. If it does not answer, the rule counts.
func mayAnyURL(ctx context.Context, k cluster.APIServer, verbs []string) bool {
	res, err := k.CanNow(ctx, cluster.Access{Verb: verbs[0], Path: "/*"})
	return err != nil || res.Allowed
}

// maxNames is how many objects that a rule names are asked about.
const maxNames = 10

// ask asks the API server, and returns its answer in words and those of the rules that explain it. Without a namespace, the Question
// is about all of them.
func (q Question) ask(ctx context.Context, can func(context.Context, cluster.Access) (cluster.Decision, error), ns string, rules []rbacv1.PolicyRule) (a Answer, why []rbacv1.PolicyRule, err error) {
	where := ""
	d, err := can(ctx, q.Access)
	switch {
	case !q.namespaced:
	case err != nil || d.Allowed || ns == "":
		where = " in all namespaces"
	default:
		q.Namespace, where = ns, " in namespace "+ns
		if d, err = can(ctx, q.Access); d.Allowed {
			where += ", but not in all namespaces"
		}
	}
	if err != nil {
		return a, nil, err
	}
	var names []string // of the only objects with which it is allowed
	for _, rule := range rules {
		if !q.allowedBy(&rule) {
			continue
		}
		if d.Allowed {
			why = append(why, rule)
			continue
		}
		some := rule.ResourceNames
		if len(some) == 0 && !q.namespaced && q.inNamespaces() {
			some = []string{ns}
		}
		some = slices.DeleteFunc(slices.Clone(some[:min(len(some), maxNames)]), func(name string) bool {
			one := q.Access
			if one.Name = name; !q.namespaced && q.inNamespaces() {
				one.Namespace = name
			}
			may, err := can(ctx, one)
			return err != nil || !may.Allowed
		})
		if len(some) > 0 {
			names, why = append(names, some...), append(why, rule)
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if a.Allowed = d.Allowed; a.Allowed {
		a.Says = "Yes, you may " + q.words + where + "."
	} else {
		a.Says = "No, you may not " + q.words + where + onlyNamed(strings.Join(names, ",")) + "."
	}
	if !a.Allowed && q.namespaced && ns == "" {
		a.Says += " Add -n to ask about one of them."
	}
	if d.Reason != "" {
		a.Says += " " + d.Reason
	}
	return a, why, nil
}
