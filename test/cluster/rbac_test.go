package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"golang.org/x/sync/errgroup"
	authv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/analysis/rbac"
	"fathom/cluster"
	"fathom/test/kit/testcluster"
	"fathom/test/kit/testenv"
	"fathom/test/kit/testsandbox"
	"fathom/ui/pane"
	"fathom/views"
	rbacviews "fathom/views/kube/rbac"
)

// TestRBAC compares the answers of :can-i and :who-can with those of SubjectAccessReviews. All questions are typed. Most are answered
// from one reading of the roles and bindings, and some are printed by the views, which read everything again.
func TestRBAC(t *testing.T) {
	const questions, printEvery = 5000, 50
	s := useControlPlane(t, withPlants, testcluster.First)
	g := generator{rand.New(rand.NewPCG(25, 4))}
	g.policy(t, s)

	admin := newAsker(t, s, account{})
	policy, err := rbac.ReadPolicy(t.Context(), admin.Hub, "", true)
	must(t, err)
	var askers []*asker
	for _, a := range accounts {
		askers = append(askers, newAsker(t, s, a))
	}
	var yes, some, wrong atomic.Int32
	var all errgroup.Group
	all.SetLimit(8)
	for i, seen := 0, map[string]bool{}; i < questions && wrong.Load() < 20; {
		q, u := g.question(), pick(g, askers...)
		title := fmt.Sprintf("%s: %s in %q", u.name, q.typed, q.namespace)
		if seen[title] {
			continue
		}
		seen[title] = true
		i++
		printed := i%printEvery == 0
		all.Go(func() error {
			want, err := u.review(t.Context(), s, q)
			if err != nil {
				return err
			}
			if want {
				yes.Add(1)
			}
			can, subjects, err := u.answers(t.Context(), admin, policy, q, printed)
			if err != nil {
				return fmt.Errorf("%s: %w", title, err)
			}
			listed, only := u.among(subjects, q.namespace)
			if can != want || listed != want {
				wrong.Add(1)
				t.Errorf("%s: the API server says %v, can-i %v, who-can %v", title, want, can, listed)
			}
			if !want && len(only) > 0 {
				some.Add(1)
				q.Name = only[0]
				if ok, err := u.review(t.Context(), s, q); err != nil || !ok {
					t.Errorf("%s: who-can allows it with %s, but the API server does not: %v", title, q.Name, err)
				}
			}
			return nil
		})
	}
	must(t, all.Wait())
	t.Logf("%d questions: %d allowed, %d only with some objects", questions, yes.Load(), some.Load())
	if n := yes.Load(); n < questions/4 || n > questions*3/4 || some.Load() < questions/100 {
		t.Error("the questions do not meet enough of each answer")
	}
}

// account is a user, with all groups that the API server finds for it.
type account struct {
	name   string
	groups []string
}

func serviceAccount(namespace, name string) account {
	return account{"system:serviceaccount:" + namespace + ":" + name, []string{"system:authenticated", "system:serviceaccounts", "system:serviceaccounts:" + namespace}}
}

var (
	rbacNamespaces = []string{"red", "green", "blue"}
	accounts       = []account{
		{"ada", []string{"system:authenticated"}}, {"bob", []string{"system:authenticated", "devs"}}, {"cy", []string{"system:authenticated", "devs", "ops"}},
		{"devs", []string{"system:authenticated"}}, {"app", []string{"system:authenticated"}}, // named like a group and a service account
		{"root", []string{"system:authenticated", "system:masters"}},
		serviceAccount("red", "app"), serviceAccount("green", "app"), serviceAccount("green", "job"), serviceAccount("blue", "job"),
	}
)

// asker is fathom, started with --as.
type asker struct {
	account
	rbac.Cluster
	env *views.Env
}

func newAsker(t *testing.T, s *sandbox, a account) *asker {
	o := readOnly(testsandbox.Options(t, s.Kubeconfig()))
	o.Etcd.Disabled, o.Flags.Impersonate = true, &a.name
	if !strings.HasPrefix(a.name, "system:serviceaccount:") { // the API server knows the groups of these
		o.Flags.ImpersonateGroup = &a.groups
	}
	env := testenv.Of(t, testsandbox.Open(t, o))
	known, err := env.Hub.Resources(t.Context())
	must(t, err)
	env.Resources, env.Patience = func() *cluster.Resources { return known }, patience
	discovered := func(context.Context, string) (*cluster.Resources, error) { return known, nil }
	return &asker{a, rbac.Cluster{Hub: env.Hub, API: &sameRules{APIServer: env.Cluster.APIServer()}, Discovered: discovered}, env}
}

// sameRules asks only once for the rules in a namespace, which take the API server much longer than an answer.
type sameRules struct {
	cluster.APIServer
	rules sync.Map
}

func (s *sameRules) Rules(ctx context.Context, namespace string) (authv1.SubjectRulesReviewStatus, error) {
	once, _ := s.rules.LoadOrStore(namespace, sync.OnceValues(func() (authv1.SubjectRulesReviewStatus, error) { return s.APIServer.Rules(ctx, namespace) }))
	return once.(func() (authv1.SubjectRulesReviewStatus, error))()
}

// listedSubject is a row of who-can, as in JSON.
type listedSubject struct{ Kind, Name, Where, Names string }

// answers asks can-i as the user, and who-can as the admin.
func (u *asker) answers(ctx context.Context, admin *asker, policy *rbac.Policy, q question, printed bool) (can bool, subjects []listedSubject, err error) {
	if printed {
		var answer []struct{ Allowed bool }
		if err := printJSON(ctx, u.env, rbacviews.CanIView(), q, &answer); err != nil {
			return false, nil, err
		}
		err = printJSON(ctx, admin.env, rbacviews.WhoCanView(), q, &subjects)
		return answer[0].Allowed, subjects, err
	}
	_, a, err := u.CanI(ctx, q.typed, q.namespace)
	if err != nil {
		return false, nil, err
	}
	understood, err := admin.Understand(ctx, q.typed, q.namespace)
	for _, s := range policy.Subjects(understood, q.namespace) {
		subjects = append(subjects, listedSubject{s.Kind, s.Who(), s.Where, s.Names})
	}
	return a.Allowed, subjects, err
}

func printJSON(ctx context.Context, env *views.Env, v views.View, q question, to any) error {
	r := pane.Ref{View: v.Name, Namespace: q.namespace}
	if err := v.Arg(env, &r, q.typed); err != nil {
		return err
	}
	p, err := v.Open(env, r)
	if err != nil {
		return err
	}
	var out strings.Builder
	if err := views.Print(ctx, p, views.JSONFormat, &out); err != nil {
		return err
	}
	return json.Unmarshal([]byte(out.String()), to)
}

// among reads who-can as a person would: whether it lists the user for all objects, and for which ones otherwise.
func (a account) among(subjects []listedSubject, namespace string) (listed bool, only []string) {
	for _, s := range subjects {
		me := s.Kind == "User" && s.Name == a.name || s.Kind == "Group" && slices.Contains(a.groups, s.Name) ||
			s.Kind == "ServiceAccount" && "system:serviceaccount:"+strings.Replace(s.Name, "/", ":", 1) == a.name
		switch {
		case !me || namespace == "" && s.Where != "everywhere":
		case s.Names == "":
			listed = true
		default:
			only = append(only, strings.Split(s.Names, ",")...)
		}
	}
	return listed, only
}

// question is what is typed, and what is meant by it.
type question struct {
	typed, namespace string
	authv1.ResourceAttributes
	path string
}

// review asks the API server what it checks for a real request.
func (a account) review(ctx context.Context, s *sandbox, q question) (bool, error) {
	attrs := q.ResourceAttributes
	if attrs.Resource == "namespaces" && !slices.Contains([]string{"list", "watch", "create", "deletecollection"}, attrs.Verb) {
		attrs.Namespace = attrs.Name
	}
	spec := authv1.SubjectAccessReviewSpec{User: a.name, Groups: a.groups, ResourceAttributes: &attrs}
	if q.path != "" {
		spec.ResourceAttributes, spec.NonResourceAttributes = nil, &authv1.NonResourceAttributes{Verb: attrs.Verb, Path: q.path}
	}
	res, err := s.kube.AuthorizationV1().SubjectAccessReviews().Create(ctx, &authv1.SubjectAccessReview{Spec: spec}, metav1.CreateOptions{})
	if err != nil {
		return false, err
	}
	if domain, signer, ok := strings.Cut(q.Name, "/"); ok && q.Resource == "signers" && signer != "*" && !res.Status.Allowed {
		q.Name = domain + "/*" // admission asks a second time
		return a.review(ctx, s, q)
	}
	return res.Status.Allowed, nil
}

// target is a resource that rules and questions are about.
type target struct {
	group, resource string
	namespaced      bool
	typed           []string
	verbs           []string // besides the usual ones
	subresources    []string
	names           []string
}

var (
	objectNames = []string{"web", "db", "token"}
	targets     = []target{
		{"", "pods", true, []string{"pods", "po", "Pod"}, nil, []string{"exec", "log", "portforward", "status"}, objectNames},
		{"", "secrets", true, []string{"secrets", "secret"}, nil, nil, objectNames},
		{"", "serviceaccounts", true, []string{"sa"}, []string{"impersonate"}, []string{"token"}, []string{"app", "job"}},
		{"", "nodes", false, []string{"nodes", "no"}, nil, []string{"proxy", "metrics", "status"}, objectNames},
		{"", "namespaces", false, []string{"namespaces", "ns"}, nil, nil, rbacNamespaces},
		{"", "users", false, []string{"users"}, []string{"impersonate"}, nil, []string{"ada", "arn:aws:iam::1:role/x"}},
		{"", "groups", false, []string{"groups"}, []string{"impersonate"}, nil, []string{"devs", "system:masters"}},
		{"apps", "deployments", true, []string{"deploy", "deployments.apps", "deployments.v1.apps"}, nil, []string{"scale", "status"}, objectNames},
		{rbacv1.GroupName, "roles", true, []string{"roles"}, []string{"bind", "escalate"}, nil, objectNames},
		{rbacv1.GroupName, "clusterroles", false, []string{"clusterroles"}, []string{"bind", "escalate"}, nil, []string{"admin", "view"}},
		{"authentication.k8s.io", "tokenreviews", false, []string{"tokenreviews"}, nil, nil, objectNames},
		{"certificates.k8s.io", "signers", false, []string{"signers"}, []string{"approve", "sign"}, nil, []string{"example.com/a", "example.com/*", "example.org/a"}},
		{"example.com", "widgets", true, []string{"widgets.example.com"}, []string{"use"}, []string{"scale"}, objectNames}, // not in discovery
		{"*", "*", true, []string{"*"}, nil, []string{"scale", "status"}, nil},
	}
	usualVerbs = []string{"get", "list", "create", "patch", "delete", "deletecollection", "*"}
)

type generator struct{ *rand.Rand }

func pick[T any](g generator, from ...T) T { return from[g.IntN(len(from))] }

func (g generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func (g generator) verb(of target) string {
	if of.verbs != nil && !g.oneIn(3) {
		return pick(g, of.verbs...)
	}
	return pick(g, usualVerbs...)
}

func (g generator) question() (q question) {
	q.namespace = pick(g, "", "red", "green", "blue", "red", "green", "blue")
	if g.oneIn(15) {
		q.Verb, q.path = pick(g, "get", "post"), pick(g, "/metrics", "/metrics/slis", "/logs", "/logs/", "/logs/a", "/healthz", "/debug/pprof")
		q.typed = q.Verb + " " + q.path
		return q
	}
	of := pick(g, targets...)
	q.Verb, q.Group, q.Resource = g.verb(of), of.group, of.resource
	if of.namespaced || q.Verb == "bind" { // in the namespace of the RoleBinding
		q.Namespace = q.namespace
	}
	if of.subresources != nil && g.oneIn(2) {
		q.Subresource = pick(g, of.subresources...)
	}
	what := pick(g, of.typed...)
	if of.names != nil && g.oneIn(2) {
		q.Name = pick(g, of.names...)
		what += "/" + q.Name
	}
	if q.Resource == "namespaces" && q.Name != "" && q.namespace == "" { // its own bindings count, whichever namespace is selected
		q.namespace = "red"
	}
	switch command := map[string]string{"create exec": "exec", "create portforward": "port-forward", "get log": "logs"}[q.Verb+" "+q.Subresource]; {
	case command != "" && g.oneIn(2):
		q.typed = command + " " + what
	case q.Subresource == "":
		q.typed = q.Verb + " " + what
	case q.Name == "" && g.oneIn(2):
		q.typed = q.Verb + " " + what + "/" + q.Subresource
	default:
		q.typed = q.Verb + " " + what + " --subresource=" + q.Subresource
	}
	return q
}

func (g generator) rules(withURLs bool) (rules []rbacv1.PolicyRule) {
	for range 2 + g.IntN(4) {
		if withURLs && g.oneIn(8) {
			rules = append(rules, rbacv1.PolicyRule{Verbs: []string{pick(g, "get", "post", "*")}, NonResourceURLs: []string{pick(g, "/metrics", "/metrics*", "/logs/*", "/debug", "*")}})
			continue
		}
		var r rbacv1.PolicyRule
		for range 1 + g.IntN(2) {
			of := pick(g, targets[:len(targets)-1]...)
			group, resource := of.group, of.resource
			switch {
			case of.subresources != nil && g.oneIn(2):
				resource = pick(g, resource, resource, "*") + "/" + pick(g, of.subresources...)
			case g.oneIn(25):
				resource = pick(g, "*", resource+"/*") // the second is no wildcard
			}
			if g.oneIn(8) {
				group = "*"
			}
			r.APIGroups, r.Resources, r.Verbs = append(r.APIGroups, group), append(r.Resources, resource), append(r.Verbs, g.verb(of))
			if g.oneIn(4) {
				r.ResourceNames = append(r.ResourceNames, pick(g, of.names...), pick(g, pick(g, of.names...), "*", "")) // "*" is no wildcard here
			}
		}
		rules = append(rules, r)
	}
	return rules
}

func (g generator) subjects(namespaced bool) (subjects []rbacv1.Subject) {
	for range 1 + g.IntN(2) {
		s := rbacv1.Subject{Kind: "User", Name: pick(g, accounts...).name}
		switch g.IntN(4) {
		case 0:
			s = rbacv1.Subject{Kind: "Group", Name: pick(g, "devs", "ops", "ada", "system:serviceaccounts", "system:serviceaccounts:green", "system:authenticated")}
		case 1:
			s = rbacv1.Subject{Kind: "ServiceAccount", Name: pick(g, "app", "job")}
		}
		if s.Kind == "ServiceAccount" && !namespaced || g.oneIn(3) {
			s.Namespace = pick(g, rbacNamespaces...)
		}
		subjects = append(subjects, s)
	}
	return subjects
}

// policy creates roles and bindings, and waits until the authorizer has them. Some bindings name a role that does not exist.
func (g generator) policy(t *testing.T, s *sandbox) {
	ctx, api, create := t.Context(), s.kube.RbacV1(), metav1.CreateOptions{}
	created := func(_ metav1.Object, err error) { t.Helper(); must(t, err) }
	named := func(format string, i int) metav1.ObjectMeta { return metav1.ObjectMeta{Name: fmt.Sprintf(format, i)} }
	const clusterRoles, roles = 24, 6
	part := map[string]string{"part-of": "aggregated"}
	for i := range clusterRoles {
		r := &rbacv1.ClusterRole{ObjectMeta: named("r%d", i), Rules: g.rules(true)}
		if i < 3 {
			r.Labels = part
		}
		created(api.ClusterRoles().Create(ctx, r, create))
	}
	clusterRole := func() rbacv1.RoleRef {
		if g.oneIn(8) {
			return rbacv1.RoleRef{Kind: "ClusterRole", Name: "aggregated"}
		}
		return rbacv1.RoleRef{Kind: "ClusterRole", Name: named("r%d", g.IntN(clusterRoles+2)).Name}
	}
	for i := range 24 {
		created(api.ClusterRoleBindings().Create(ctx, &rbacv1.ClusterRoleBinding{ObjectMeta: named("b%d", i), RoleRef: clusterRole(), Subjects: g.subjects(false)}, create))
	}
	for _, ns := range rbacNamespaces {
		created(s.kube.CoreV1().Namespaces().Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: ns}}, create))
		for i := range roles {
			created(api.Roles(ns).Create(ctx, &rbacv1.Role{ObjectMeta: named("r%d", i), Rules: g.rules(false)}, create))
		}
		for i := range 16 {
			to := pick(g, clusterRole(), rbacv1.RoleRef{Kind: "Role", Name: named("r%d", g.IntN(roles+1)).Name})
			if i == 0 {
				to = rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"}
			}
			created(api.RoleBindings(ns).Create(ctx, &rbacv1.RoleBinding{ObjectMeta: named("b%d", i), RoleRef: to, Subjects: g.subjects(true)}, create))
		}
	}

	// The authorizer learns of each kind in order, so it has everything once it has the last of each.
	last, user := metav1.ObjectMeta{Name: "last"}, []rbacv1.Subject{{Kind: "User", Name: "last"}}
	get := func(resource string) []rbacv1.PolicyRule {
		return []rbacv1.PolicyRule{{Verbs: []string{"get"}, APIGroups: []string{""}, Resources: []string{resource}}}
	}
	created(api.ClusterRoles().Create(ctx, &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: "last", Labels: part}, Rules: get("bycluster")}, create))
	created(api.ClusterRoles().Create(ctx, &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: "aggregated"},
		AggregationRule: &rbacv1.AggregationRule{ClusterRoleSelectors: []metav1.LabelSelector{{MatchLabels: part}}}}, create))
	created(api.ClusterRoleBindings().Create(ctx, &rbacv1.ClusterRoleBinding{ObjectMeta: last, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "aggregated"}, Subjects: user}, create))
	created(api.Roles("red").Create(ctx, &rbacv1.Role{ObjectMeta: last, Rules: get("byrole")}, create))
	created(api.RoleBindings("red").Create(ctx, &rbacv1.RoleBinding{ObjectMeta: last, RoleRef: rbacv1.RoleRef{Kind: "Role", Name: "last"}, Subjects: user}, create))
	for _, resource := range []string{"bycluster", "byrole"} {
		waitUntil(t, "the rule for "+resource, func(ctx context.Context) bool {
			ok, _ := account{name: "last"}.review(ctx, s, question{ResourceAttributes: authv1.ResourceAttributes{Verb: "get", Resource: resource, Namespace: "red"}})
			return ok
		})
	}
}
