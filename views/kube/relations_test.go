package kube

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"

	"fathom/cluster"
	"fathom/internal/mask"
	"fathom/internal/testutil/testenv"
	"fathom/internal/testutil/testviews"
	"fathom/ui/pane"
	"fathom/watchers"
)

// Events of an object include those of its pods, but not those of a workload whose name begins in the same way.
func TestEventsOfAWorkload(t *testing.T) {
	is := aboutOrBelow(pane.Object{Kind: "Deployment", Name: "web"})
	for about, want := range map[string]bool{
		"Deployment/web": true, "ReplicaSet/web-5d9cd5fbd6": true, "Pod/web-5d9cd5fbd6-rkth7": true, "Pod/web-api-5d9cd5fbd6-rkth7": false, "Deployment/web-api": false, "Service/web": false,
		"Job/web-migrate": false, "Pod/web-agent-x7k2p": false, "Pod/web-x7k2p": false,
	} {
		kind, name, _ := strings.Cut(about, "/")
		if got := is(&watchers.EventRow{About: watchers.ObjectName{Kind: kind, Name: name}}); got != want {
			t.Errorf("%s: %v", about, got)
		}
	}
}

func TestRules(t *testing.T) {
	rules := []rbacv1.PolicyRule{
		{Verbs: []string{"get", "list"}, APIGroups: []string{"", "apps"}, Resources: []string{"pods", "deployments/scale"}},
		{Verbs: []string{"delete", "bind"}, APIGroups: []string{""}, Resources: []string{"pods"}},
		{Verbs: []string{"get"}, NonResourceURLs: []string{"/metrics"}},
	}
	rows := map[string]*ruleRow{}
	for _, r := range matrix(rules) {
		rows[r.GetName()] = r.(*ruleRow)
	}
	if r := rows["pods"]; r == nil || !r.may("get") || !r.may("delete") || r.may("create") || r.others() != "bind" || rows["deployments.apps/scale"] == nil || rows["/metrics"] == nil {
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
		if got := slices.ContainsFunc(rules, func(r rbacv1.PolicyRule) bool { return question{Access: c.ask}.allowedBy(&r) }); got != c.want {
			t.Errorf("%s: %v", c.ask, got)
		}
	}
}

// Values and manifests of a release can contain secrets.
func TestReleaseIsMasked(t *testing.T) {
	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	z.Write([]byte(`{"chart": {"metadata": {"name": "pg", "version": "1.2.3"}}, "config": {"auth": {"password": "hunter2hunter2"}, "size": 3, "v": "s3cr3ts3cr3t", "w": "h00kh00k"}, "hooks": [{"manifest": "kind: Secret\nstringData: {x: h00kh00k}"}],
		"manifest": "---\nkind: Secret\napiVersion: v1\nstringData:\n  key: s3cr3ts3cr3t\n---\nkind: Service\napiVersion: v1\nmetadata:\n  name: pg\n---\n# Source: pg/templates/job.yaml\nkind: Job\n  a: s3cr3ts3cr3t\n"}`))
	z.Close()
	b64 := base64.StdEncoding.EncodeToString
	rel, err := decodeRelease(b64([]byte(b64(zipped.Bytes()))))
	if err == nil {
		err = rel.parse(context.Background())
	}
	if err != nil {
		t.Fatal(err)
	}
	maskReleases(mask.Options{}, rel)
	text := rel.text()
	for _, secret := range []string{"hunter2", "s3cr3t", "h00k"} {
		if strings.Contains(text, secret) {
			t.Errorf("%s is shown:\n%s", secret, text)
		}
	}
	if !strings.Contains(text, "pg 1.2.3") || !strings.Contains(text, "size: 3") || !strings.Contains(text, "kind: Service") ||
		!strings.Contains(text, "---\n# This manifest is not valid YAML, so it is not shown: it comes from pg/templates/job.yaml.\n") {
		t.Errorf("text:\n%s", text)
	}
	if name, revision, ok := releaseName("sh.helm.release.v1.my.db.v12"); !ok || name != "my.db" || revision != 12 {
		t.Errorf("%s %d %v", name, revision, ok)
	}
}

// Enter on a service account opens what it may do and where, and on a binding what it allows.
func TestRulesOfAccountsAndBindings(t *testing.T) {
	const api, list = "/apis/rbac.authorization.k8s.io/v1/", `{"apiVersion":"rbac.authorization.k8s.io/v1","kind":"%sList","metadata":{},"items":[%s]}`
	role := func(kind, verb string) string {
		return `{"apiVersion":"rbac.authorization.k8s.io/v1","kind":"` + kind + `","metadata":{"name":"r"},"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["` + verb + `"]}]}`
	}
	binding := `{"apiVersion":"rbac.authorization.k8s.io/v1","kind":"RoleBinding","metadata":{"name":"b","namespace":"shop","uid":"u"},"roleRef":{"kind":"Role","name":"r"},
		"subjects":[{"kind":"ServiceAccount","namespace":"data","name":"robot"}]}`
	all := `{"metadata":{"name":"all"},"roleRef":{"kind":"ClusterRole","name":"r"},"subjects":[{"kind":"Group","name":"system:serviceaccounts"}]},
		{"metadata":{"name":"others"},"roleRef":{"kind":"ClusterRole","name":"admin"},"subjects":[{"kind":"ServiceAccount","namespace":"shop","name":"robot"}]}`
	env := testenv.OfObjects(t, true, map[string]string{
		api + "clusterrolebindings": fmt.Sprintf(list, "ClusterRoleBinding", all), api + "rolebindings": fmt.Sprintf(list, "RoleBinding", binding),
		api + "clusterroles/r": role("ClusterRole", "list"), api + "namespaces/shop/roles/r": role("Role", "get"), api + "namespaces/shop/rolebindings/b": binding,
	})
	for _, c := range []struct {
		of   watchers.Resource
		row  watchers.Row
		want string
	}{
		{watchers.Resource{GVR: gvr("", "v1", "serviceaccounts"), Kind: "ServiceAccount"}, &watchers.Meta{Namespace: "data", Name: "robot"}, "everywhere list, shop get"},
		{watchers.Resource{GVR: gvr("rbac.authorization.k8s.io", "v1", "rolebindings"), Kind: "RoleBinding"}, &watchers.Meta{Namespace: "shop", Name: "b", UID: "u"}, " get"},
	} {
		to, _ := rulesOf(c.of)(c.row)
		p, err := rulesView().Open(env, to)
		if err != nil {
			t.Fatal(err)
		}
		p.Open()
		testviews.CarryOut(p.(pane.Starter).Start())
		var got []string
		for _, r := range p.(rulesList).Shown.All() {
			got = append(got, r.(*ruleRow).where+" "+strings.Join(slices.Sorted(maps.Keys(r.(*ruleRow).verbs)), ","))
		}
		slices.Sort(got)
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: %q, want %q, %+v", c.of.Kind, got, c.want, p.State())
		}
		p.Close()
	}
}
