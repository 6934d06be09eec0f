package rbac

import (
	"cmp"
	"context"
	"reflect"
	"regexp"
	"slices"
	"strings"

	authv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// Answer is what is known besides the rows.
type Answer struct {
	Says    string // in words, if the API server has answered a Question
	Allowed bool
	Notes   []string // sentences
	Denied  string   // which rights are missing to read all roles and bindings
	Unread  string   // which of them could not be read for another reason
	Partial string   // why else these may not be all rows

	isOfNamespace bool // Says only holds for one namespace
}

// Missing says which roles and bindings the answer lacks and why, or returns "".
func (a Answer) Missing() string { return strings.Trim(a.Unread+"; "+a.Denied, "; ") }

// Asked returns the namespace whose rules [Cluster.CanI] lists, if these are selected.
func Asked(namespace string) string {
	return cmp.Or(watchers.OneOf(namespace), metav1.NamespaceDefault)
}

// noNamespace is the name of a namespace that cannot exist. The API server lists the rules of both kinds of bindings together, but there,
// only those of ClusterRoleBindings remain.
const noNamespace = "-"

// CanI asks the API server what the user may do. If a question was typed, it returns the answer and the rules that explain it.
func (c Cluster) CanI(ctx context.Context, typed, namespace string) (rows []feed.Row, a Answer, err error) {
	if typed == "" {
		return c.ownRules(ctx, namespace)
	}
	q, err := c.Understand(ctx, typed, namespace)
	if err != nil {
		return nil, a, err
	}
	one := watchers.OneOf(namespace)
	in, bound := q.boundIn(one)
	if !bound || in == "" {
		in = noNamespace
	}
	res, unlisted := c.API.Rules(ctx, in)
	a, rules, err := q.ask(ctx, c.API.CanNow, one, policyRules(res))
	if one != "" && one != namespace && a.isOfNamespace {
		a.Says += " Checked only namespace " + one + " (selected namespaces: " + namespace + ")."
	}
	if a.Notes = q.notes; unlisted != nil {
		a.Partial = "cannot list rules: " + cluster.Explain(unlisted)
	}
	return matrix(rules, ""), a, err
}

// missingRole matches what the API server says about a binding to a role that does not exist.
var missingRole = regexp.MustCompile(`\b(cluster)?role\.rbac\.authorization\.k8s\.io "([^"]*)" not found`)

// ownRules returns the rules of the user in a namespace.
func (c Cluster) ownRules(ctx context.Context, namespace string) (rows []feed.Row, a Answer, err error) {
	ns := Asked(namespace)
	res, err := c.API.Rules(ctx, ns)
	if err != nil {
		return nil, a, err
	}
	rules := policyRules(res)
	if res, err := c.API.Rules(ctx, noNamespace); err == nil { // if not, everything counts
		wide := policyRules(res)
		rules = slices.DeleteFunc(rules, func(r rbacv1.PolicyRule) bool {
			return slices.ContainsFunc(wide, func(w rbacv1.PolicyRule) bool { return reflect.DeepEqual(r, w) })
		})
		rules = append(wide, boundInNamespace(rules, ns, c.clusterScoped(ctx))...)
	} else {
		recordUnlessForbidden(ctx, "cluster-wide rules", err)
	}
	var gone []role
	for _, m := range missingRole.FindAllStringSubmatch(res.EvaluationError, -1) {
		r := role{kind: "Role", name: m[2]}
		if m[1] != "" {
			r.kind = "ClusterRole"
		}
		gone = append(gone, r)
	}
	if len(gone) > 0 {
		a.Notes = []string{noSuch(gone)}
	}
	switch {
	case res.Incomplete || res.EvaluationError != "" && len(gone) == 0: // webhooks and the Node authorizer cannot list what they allow
		a.Partial = "you may have more permissions: the API server cannot list all rules"
	case namespace != metav1.NamespaceAll && namespace != ns:
		a.Partial = "showing only namespace " + ns + " (selected: " + namespace + "); check one namespace at a time"
	}
	return matrix(rules, ""), a, nil
}

func policyRules(res authv1.SubjectRulesReviewStatus) (rules []rbacv1.PolicyRule) {
	for _, r := range res.ResourceRules {
		rules = append(rules, rbacv1.PolicyRule{Verbs: r.Verbs, APIGroups: r.APIGroups, Resources: r.Resources, ResourceNames: r.ResourceNames})
	}
	for _, r := range res.NonResourceRules {
		rules = append(rules, rbacv1.PolicyRule{Verbs: r.Verbs, NonResourceURLs: r.NonResourceURLs})
	}
	return rules
}

// reviewer asks the API server whether the user may do something.
type reviewer func(context.Context, cluster.Access) (cluster.Decision, error)

// decide returns the API server's decision in a namespace, or in all.
func (q Question) decide(ctx context.Context, can reviewer, namespace string) (d cluster.Decision, err error) {
	for _, a := range q.checks(namespace) {
		if d, err = can(ctx, a); err != nil || d.Allowed {
			break
		}
	}
	return d, err
}

// maxNames is how many objects that a rule names are asked about. For the others, the rule is believed.
const maxNames = 10

// ask asks the API server, and returns its answer in words and those of the rules that explain it. Without a namespace, the Question
// is about all of them.
func (q Question) ask(ctx context.Context, can reviewer, ns string, rules []rbacv1.PolicyRule) (a Answer, why []rbacv1.PolicyRule, err error) {
	d, err := q.decide(ctx, can, ns)
	where := ""
	switch {
	case err != nil || !q.namespaced:
	case ns == "":
		where = " in all namespaces"
	case !d.Allowed:
		where, a.isOfNamespace = " in namespace "+ns, true
	default:
		var all cluster.Decision
		where, a.isOfNamespace = " in namespace "+ns+", but not in all namespaces", true
		if all, err = q.decide(ctx, can, ""); all.Allowed {
			d, where, a.isOfNamespace = all, " in all namespaces", false
		}
	}
	if err != nil {
		return a, nil, err
	}
	var names []string // of the only objects with which it is allowed
	for _, rule := range rules {
		only, ok := q.allowedBy(&rule)
		if ok && only == nil && q.onNamespace() && q.Name == "" && ns != "" {
			only = []string{ns}
		}
		explains := ok && d.Allowed
		for i := 0; i < len(only) && !d.Allowed; i++ {
			one, may := q, cluster.Decision{Allowed: true}
			if one.Name = only[i]; i < maxNames {
				if may, err = one.decide(ctx, can, ns); err != nil {
					return a, nil, err
				}
			}
			if may.Allowed {
				names, explains = append(names, one.Name), true
			}
		}
		if explains {
			why = append(why, rule)
		}
	}
	if a.Allowed = d.Allowed; a.Allowed {
		a.Says = "Yes, you can " + q.words + where + "."
	} else {
		a.Says = "No, you cannot " + q.words + where + onlyNamed(joined(names)) + "."
	}
	if !a.Allowed && q.namespaced && ns == "" {
		a.Says += " Add -n to check a specific namespace."
	}
	if d.Reason != "" {
		a.Says += " " + d.Reason
	}
	return a, why, nil
}

// joined returns names in their order, each once.
func joined(names []string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ",")
}
