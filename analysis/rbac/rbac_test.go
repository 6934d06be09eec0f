package rbac

import (
	"context"
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/internal/testutil/testorigin"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Rules for everything, for the core group and for URLs are told apart, as are those for some objects only. URLs come last.
func TestWhatRulesAreFor(t *testing.T) {
	rule := func(group, resource string, names ...string) rbacv1.PolicyRule {
		return rbacv1.PolicyRule{Verbs: []string{"get"}, APIGroups: []string{group}, Resources: []string{resource}, ResourceNames: names}
	}
	rows := matrix([]rbacv1.PolicyRule{
		{Verbs: []string{"get"}, NonResourceURLs: []string{"/healthz", "*"}}, rule("", "secrets", "alpha"), rule("apps", "*"), rule("", "*"), rule("*", "*"), rule("apps", "deployments/scale"),
	}, "")
	slices.SortFunc(rows, func(a, b feed.Row) int { return a.(*Rule).Order().Compare(b.(*Rule).Order()) })
	var got []string
	for _, r := range rows {
		got = append(got, r.(*Rule).What())
	}
	want := []string{"all resources", "all core resources", "all resources in apps", "deployments.apps/scale", "secrets, only alpha", "/healthz", "all non-resource URLs"}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// The API server's answer comes first, in words, and then the rules that explain it. A binding in a namespace allows nothing outside of
// namespaces, except with the namespace itself.
func TestCanIAnswers(t *testing.T) {
	all := rbacv1.PolicyRule{Verbs: []string{"*"}, APIGroups: []string{"*"}, Resources: []string{"*"}}
	named := rbacv1.PolicyRule{Verbs: []string{"get"}, APIGroups: []string{""}, Resources: []string{"secrets"}, ResourceNames: []string{"alpha"}}
	other := rbacv1.PolicyRule{Verbs: []string{"get"}, APIGroups: []string{""}, Resources: []string{"services"}}
	ask := func(verb, resource string, namespaced bool) Question {
		return Question{cluster.Access{Verb: verb, Resource: resource}, namespaced, verb + " " + resource}
	}
	for _, c := range []struct {
		q       Question
		ns      string
		rule    rbacv1.PolicyRule
		allowed func(cluster.Access) bool
		want    string
		rules   int
	}{
		{ask("delete", "pods", true), "shop", all, func(cluster.Access) bool { return true }, "Yes, you may delete pods in all namespaces.", 1},
		{ask("delete", "pods", true), "shop", all, func(a cluster.Access) bool { return a.Namespace == "shop" }, "Yes, you may delete pods in namespace shop, but not in all namespaces.", 1},
		{ask("delete", "pods", true), "", all, func(a cluster.Access) bool { return a.Namespace == "shop" }, "No, you may not delete pods in all namespaces. Add -n to ask about one of them.", 0},
		{ask("delete", "nodes", false), "shop", all, func(a cluster.Access) bool { return a.Namespace == "shop" }, "No, you may not delete nodes.", 0},
		{ask("delete", "namespaces", false), "shop", all, func(a cluster.Access) bool { return a.Namespace == "shop" }, "No, you may not delete namespaces, only shop.", 1},
		{ask("get", "secrets", true), "shop", named, func(a cluster.Access) bool { return a.Name == "alpha" }, "No, you may not get secrets in namespace shop, only alpha.", 1},
	} {
		a, why, err := c.q.ask(t.Context(), func(_ context.Context, a cluster.Access) (cluster.Decision, error) {
			return cluster.Decision{Allowed: c.allowed(a)}, nil
		}, c.ns, []rbacv1.PolicyRule{other, c.rule})
		if err != nil || a.Says != c.want || len(why) != c.rules || a.Allowed != strings.HasPrefix(c.want, "Yes") {
			t.Errorf("%+v with %d rules, %v, want %q with %d", a, len(why), err, c.want, c.rules)
		}
	}
}

// A RoleBinding to cluster-admin does not allow anybody to delete nodes.
func TestWhoCanOutsideOfNamespaces(t *testing.T) {
	h := testorigin.RBAC(map[string][]string{
		"ClusterRole": {`{"metadata":{"name":"admin"},"rules":[{"apiGroups":["*"],"resources":["*"],"verbs":["*"]}]}`},
		"RoleBinding": {`{"metadata":{"name":"b","namespace":"shop"},"roleRef":{"kind":"ClusterRole","name":"admin"},"subjects":[{"kind":"User","name":"ada"}]}`},
	}).Hub(t)
	for what, want := range map[string]int{"delete nodes": 0, "list namespaces": 0, "delete namespaces": 1, "delete pods": 1} {
		verb, resource, _ := strings.Cut(what, " ")
		rows, err := WhoCan(t.Context(), h, Question{Access: cluster.Access{Verb: verb, Resource: resource}, namespaced: resource == "pods"}, "")
		if err != nil || len(rows) != want {
			t.Errorf("%s: %v, %v", what, rows, err)
		}
	}
	if err := checkVerb(t.Context(), h, "fly"); err == nil || !strings.Contains(err.Error(), `"fly"`) {
		t.Errorf("an invented verb: %v", err)
	}
}

// A RoleBinding allows nothing outside of namespaces, and a rule with names does not allow creating.
func TestRulesWithoutEffect(t *testing.T) {
	o := testorigin.New()
	for _, gvr := range []schema.GroupVersionResource{kinds.Pods(), kinds.Nodes(), kinds.Namespaces()} {
		o.Put(kinds.ResourceOf(gvr))
	}
	rules := []rbacv1.PolicyRule{{Verbs: []string{"get", "list"}, APIGroups: []string{""}, Resources: []string{"pods", "nodes", "nodes/status", "namespaces"}}}
	left := func(rules []rbacv1.PolicyRule) string {
		var all []string
		for _, r := range rules {
			all = append(all, r.Resources[0]+" "+strings.Join(r.Verbs, ","))
		}
		return strings.Join(all, "; ")
	}
	h := o.Hub(t)
	if got := left(boundInNamespace(t.Context(), h, rules)); got != "pods get,list; namespaces get" {
		t.Errorf("in a namespace: %s", got)
	}
	listNodes := func(a cluster.Access) bool { return a == cluster.Access{Verb: "list", Resource: "nodes"} }
	if got := left(inEffect(t.Context(), h, rules, listNodes)); got != "pods get,list; nodes list; namespaces get" {
		t.Errorf("with a ClusterRoleBinding: %s", got)
	}
	named := rbacv1.PolicyRule{Verbs: []string{"*"}, APIGroups: []string{""}, Resources: []string{"pods", "pods/exec"}, ResourceNames: []string{"web"}}
	for sub, want := range map[string]bool{"": false, "exec": true} {
		if got := (Question{Access: cluster.Access{Verb: "create", Resource: "pods", Subresource: sub}}).allowedBy(&named); got != want {
			t.Errorf("create pods/%s: %v", sub, got)
		}
	}
}

func TestRules(t *testing.T) {
	rules := []rbacv1.PolicyRule{
		{Verbs: []string{"get", "list"}, APIGroups: []string{"", "apps"}, Resources: []string{"pods", "deployments/scale"}},
		{Verbs: []string{"delete", "bind"}, APIGroups: []string{""}, Resources: []string{"pods"}},
		{Verbs: []string{"get"}, NonResourceURLs: []string{"/metrics"}},
	}
	rows := map[string]*Rule{}
	for _, r := range matrix(rules, "") {
		rows[r.GetName()] = r.(*Rule)
	}
	if r := rows["pods"]; r == nil || !r.May("get") || !r.May("delete") || r.May("create") || r.Others() != "bind" || rows["deployments.apps/scale"] == nil || rows["/metrics"] == nil {
		t.Errorf("rows %v", rows)
	}
	for _, c := range []struct {
		ask  cluster.Access
		want bool
	}{
		{cluster.Access{Verb: "get", Resource: "pods"}, true},
		{cluster.Access{Verb: "create", Resource: "pods"}, false},
		{cluster.Access{Verb: "get", Group: "apps", Resource: "deployments", Subresource: "scale"}, true},
		{cluster.Access{Verb: "get", Group: "apps", Resource: "deployments"}, false},
	} {
		if got := slices.ContainsFunc(rules, func(r rbacv1.PolicyRule) bool { return Question{Access: c.ask}.allowedBy(&r) }); got != c.want {
			t.Errorf("%s: %v", c.ask, got)
		}
	}
}

// Several rules of a role that allow the same for different names add up.
func TestWhoCan(t *testing.T) {
	o := testorigin.RBAC(map[string][]string{
		"Role": {`{"metadata":{"name":"two","namespace":"shop"},"rules":[
			{"apiGroups":[""],"resources":["secrets"],"verbs":["get"],"resourceNames":["alpha"]},
			{"apiGroups":[""],"resources":["secrets"],"verbs":["get"],"resourceNames":["omega"]}]}`},
		"RoleBinding": {`{"metadata":{"name":"b","namespace":"shop"},"roleRef":{"kind":"Role","name":"two"},"subjects":[{"kind":"User","name":"ada"}]}`},
	})
	rows, err := WhoCan(t.Context(), o.Hub(t), Question{Access: cluster.Access{Verb: "get", Resource: "secrets"}, namespaced: true}, "shop")
	if err != nil || len(rows) != 1 || rows[0].(*Subject).Names != "alpha,omega" {
		t.Errorf("%v, %+v", err, rows)
	}
}
