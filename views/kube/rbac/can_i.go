package rbac

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	authv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/cluster"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
)

// CanIView is the view for ":can-i", and for ":can-i delete pods".
func CanIView() views.View {
	return views.View{
		Name: "can-i", Aliases: []string{"can"}, Help: "what you may do here, or whether: can-i delete pods", Asks: true, On: []string{"can-i"}, Over: []keymap.Scope{keymap.Table}, Open: newCanI,
		Arg: func(env *views.Env, r *pane.Ref, typed string) error {
			words := strings.Fields(typed)
			asks := len(words) > 0 && (slices.Contains(knownVerbs, words[0]) || onPods[words[0]] != "")
			switch {
			case len(words) > 1 && !strings.ContainsAny(words[0][:1]+words[1][:1], "-/") && !strings.Contains(words[1], "="):
				r.Object.Name = words[0] + " " + words[1]
				return views.ParseScope(env, r, strings.Join(words[2:], " "))
			case asks:
				return fmt.Errorf("type a resource after the verb: :can-i %s pods", words[0])
			}
			return views.ParseNamespace(env, r, typed)
		},
		Expects: []views.Argument{views.AVerb, views.AResource},
	}
}

func newCanI(env *views.Env, r pane.Ref) (pane.Pane, error) {
	ns := cmp.Or(watchers.OneOf(r.Namespace), metav1.NamespaceDefault)
	scope := cmp.Or(meaning(r.Object.Name), "namespace "+ns)
	return newRules(env, r, scope, func(ctx context.Context) (grants []grant, a answer, err error) {
		k := env.Cluster.Kube()
		if k == nil {
			return nil, a, errors.New("there is no API server")
		}
		var q question
		if r.Object.Name != "" {
			if q, err = understand(ctx, env, r.Object.Name); err != nil {
				return nil, a, err
			}
		}
		res, err := k.Typed().AuthorizationV1().SelfSubjectRulesReviews().Create(ctx,
			&authv1.SelfSubjectRulesReview{Spec: authv1.SelfSubjectRulesReviewSpec{Namespace: ns}}, metav1.CreateOptions{})
		if err != nil {
			return nil, a, err
		}
		var rules []rbacv1.PolicyRule
		for _, r := range res.Status.ResourceRules {
			rules = append(rules, policyRule(r))
		}
		for _, r := range res.Status.NonResourceRules {
			if slices.Contains(r.NonResourceURLs, "*") && len(r.Verbs) > 0 && !mayAnyURL(ctx, k, r.Verbs) {
				continue
			}
			rules = append(rules, rbacv1.PolicyRule{Verbs: r.Verbs, NonResourceURLs: r.NonResourceURLs})
		}
		if r.Object.Name != "" {
			a, rules, err = q.ask(ctx, k.CanNow, watchers.OneOf(r.Namespace), rules)
			if one := watchers.OneOf(r.Namespace); one != "" && one != r.Namespace && strings.Contains(a.says, " in namespace ") {
				a.says += " Of " + r.Namespace + ", only " + one + " was asked about."
			}
		} else {
			rules = inEffect(ctx, env.Hub, rules, grantedEverywhere(ctx, k))
		}
		switch {
		case res.Status.Incomplete || res.Status.EvaluationError != "": // webhooks and some other authorizers cannot list what they allow
			a.partial = "you may be allowed more than this: the API server cannot list all rules"
		case r.Object.Name == "" && r.Namespace != pane.AllNamespaces && r.Namespace != ns:
			a.partial = "this is only namespace " + ns + " of " + r.Namespace + ": ask about one at a time"
		}
		return []grant{{rules: rules}}, a, err
	})
}

// noNamespace is the name of a namespace that cannot exist, and therefore has no RoleBindings.
const noNamespace = "-"

// grantedEverywhere returns a function that reports whether a ClusterRoleBinding allows something. The API server lists the rules of both
// kinds of bindings together, but for a namespace that does not exist, only these remain. If it does not answer, everything counts.
func grantedEverywhere(ctx context.Context, k *cluster.Kube) func(cluster.Access) bool {
	res, err := k.Typed().AuthorizationV1().SelfSubjectRulesReviews().Create(ctx,
		&authv1.SelfSubjectRulesReview{Spec: authv1.SelfSubjectRulesReviewSpec{Namespace: noNamespace}}, metav1.CreateOptions{})
	return func(a cluster.Access) bool {
		return err != nil || slices.ContainsFunc(res.Status.ResourceRules, func(r authv1.ResourceRule) bool {
			rule := policyRule(r)
			return question{Access: a}.allowedBy(&rule) && (len(r.ResourceNames) == 0 || slices.Contains(r.ResourceNames, a.Name))
		})
	}
}

func policyRule(r authv1.ResourceRule) rbacv1.PolicyRule {
	return rbacv1.PolicyRule{Verbs: r.Verbs, APIGroups: r.APIGroups, Resources: r.Resources, ResourceNames: r.ResourceNames}
}

// mayAnyURL reports whether a rule for all URLs is in effect. The API server also lists that of a RoleBinding to cluster-admin, which
// allows none. If it does not answer, the rule counts.
func mayAnyURL(ctx context.Context, k *cluster.Kube, verbs []string) bool {
	res, err := k.Typed().AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, &authv1.SelfSubjectAccessReview{Spec: authv1.SelfSubjectAccessReviewSpec{
		NonResourceAttributes: &authv1.NonResourceAttributes{Path: "/*", Verb: verbs[0]},
	}}, metav1.CreateOptions{})
	return err != nil || res.Status.Allowed
}

// maxNames is how many objects that a rule names are asked about.
const maxNames = 10

// ask asks the API server, and returns its answer in words and those of the rules that explain it. Without a namespace, the question
// is about all of them.
func (q question) ask(ctx context.Context, can func(context.Context, cluster.Access) (cluster.Decision, error), ns string, rules []rbacv1.PolicyRule) (a answer, why []rbacv1.PolicyRule, err error) {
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
	if a.allowed = d.Allowed; a.allowed {
		a.says = "Yes, you may " + q.words + where + "."
	} else {
		a.says = "No, you may not " + q.words + where + onlyNamed(strings.Join(names, ",")) + "."
	}
	if !a.allowed && q.namespaced && ns == "" {
		a.says += " Add -n to ask about one of them."
	}
	if d.Reason != "" {
		a.says += " " + d.Reason
	}
	return a, why, nil
}
