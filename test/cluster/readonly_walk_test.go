package cluster

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"fathom/actions"
	"fathom/actions/registry"
	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// TestReadOnlyWalk uses the program itself: it opens every view and presses the key of every action. All requests that
// reach the proxies have to be on the allow-list.
func TestReadOnlyWalk(t *testing.T) {
	c := sample(t)
	c.Apply(t, signingRequest(t))
	rec := testcluster.NewRecorder(t, c)
	term := rec.Open(t, c, "--read-only")
	term.WaitFor("READ-ONLY", "API up", "─ faults")

	for _, view := range []struct {
		command string
		see     []string
	}{
		{"members", []string{"members", "etcd-1", "etcd-2", "etcd-3", "leader", "follower"}},
		{"keys /registry", []string{"keys", "deployments"}},
		{"search /registry/namespaces/ KUBE-", []string{"search", "/registry/namespaces/kube-system", "keys in"}},
		{"space /registry/pods", []string{"space", "Press r to scan"}},
		{"etcd leases", []string{"leases", "details loaded for"}},
		{"etcd users", []string{"users", "Raft proposal", "These requests are blocked"}},
		{"findings", []string{"─ findings", "certificate expires"}}, // the recorder's
		{"history /registry/namespaces/default", []string{"─ history"}},
		{"watch /registry/leases/", []string{"─ watch", "live"}},
		{"backups", []string{"─ backups"}},
		{"consistency", []string{"─ consistency", "Live checks"}},
		{"pods -A", []string{"pods", "all namespaces", "Running", "live"}},
		{"nodes", []string{"nodes", "NotReady", "Ready"}},
		{"placement", []string{"placement", "eu-central-1a"}},
		{"events -A", []string{"events", "Warning"}},
		{"contexts", []string{"contexts", "current"}},
		{"fleet", []string{"─ fleet", "WORST FAULT", "v1."}},
		{"namespaces", []string{"namespaces", "Terminating"}},
		{"vm -A", []string{"virtualmachines", "legacy-erp"}},
		{"secrets -A", []string{"secrets", "live"}},
		{"deployments -A", []string{"deployments", "READY"}},
		{"statefulsets -A", []string{"statefulsets", "postgres"}},
		{"overview", []string{"overview", "3/3"}},
	} {
		term.Command(view.command, view.see...)
	}
	// Of one pod; and into a value of etcd.
	for _, doc := range []struct{ key, see, path string }{
		{"l", "logs ", "/api/v1/namespaces/data/pods/postgres-0/log"},
		{"y", "apiVersion", "/api/v1/namespaces/data/pods/postgres-0"},
		{"d", "Namespace:", "/api/v1/namespaces/data/pods/postgres-0"},
	} {
		term.Command("pods data", "─ pods data", "▸ postgres-0")
		mark := rec.Count()
		term.Type(doc.key)
		term.WaitFor(doc.see)
		// The title is drawn before the request has left. Whoever goes on at once ends the pane, and its request with it.
		eventually(t, "a request to "+doc.path, func() error {
			if !slices.ContainsFunc(rec.Since(mark), func(r testcluster.Request) bool { return r.Path == doc.path }) {
				return fmt.Errorf("%s was not asked", doc.path)
			}
			return nil
		})
	}
	term.Command("keys /registry/namespaces", "kube-system")
	term.Keys("Enter")
	term.WaitFor("kind: Namespace")

	term.Command("consistency", "─ consistency", "control plane Leases")
	term.Type("H")
	term.WaitFor("all 3 voters have the same data")

	pressEveryAction(t, term)
	term.Command("q")
	term.WaitFor("exit=0")

	rs := rec.Requests()
	scenario.RefuseOthers(t, "the screen", rs)
	seen := map[string]int{}
	for _, r := range rs {
		seen[r.Path]++
	}
	t.Logf("%d requests to %d paths", len(rs), len(seen))
	for _, path := range []string{
		"/livez", "/readyz", "/api/v1/pods", "/api/v1/nodes", "/api/v1/namespaces/data/pods/postgres-0", "/api/v1/namespaces/data/pods/postgres-0/log",
		"/apis/kubevirt.example.io/v1/virtualmachines", "/etcdserverpb.KV/Range", "/etcdserverpb.Maintenance/Status", "/etcdserverpb.Cluster/MemberList",
		"/etcdserverpb.Watch/Watch", "/etcdserverpb.Maintenance/HashKV",
	} {
		if seen[path] == 0 {
			t.Errorf("no request for %s: does fathom bypass the recorder? %v", path, seen)
		}
	}
}

// signingRequest returns one for the keys that need it; the sample has none.
func signingRequest(t *testing.T) string {
	t.Helper()
	each, err := os.ReadFile("testdata/one-of-each.yaml")
	if err != nil {
		t.Fatal(err)
	}
	_, request, _ := strings.Cut(string(each), "apiVersion: certificates.k8s.io")
	return "apiVersion: certificates.k8s.io" + strings.Replace(request, "zz-any", "walk", 1)
}

// pressEveryAction presses the key of every action in a view that offers it, and confirms. The dialog has to say that
// it is not possible.
func pressEveryAction(t *testing.T, term *testcluster.Terminal) {
	t.Helper()
	places := map[string]struct{ command, title, row string }{
		"pods":        {"pods shop /frontend", "─ pods shop", "▸ frontend-"},
		"deployments": {"deployments shop /frontend", "─ deployments shop", "▸ frontend"},
		"nodes":       {"nodes -A", "─ nodes", "▸ "},
		"members":     {"members /follower", "─ members", "▸ etcd-"},
		"etcd":        {"members /follower", "─ members", "▸ etcd-"},
		"snapshots":   {"backups", "─ backups", "no snapshots in the backup directory"},
		"leases":      {"etcd leases", "─ leases", "▸ "},
		"keys":        {"keys /registry/namespaces", "─ keys", "▸   batch"},
		"cronjobs":    {"cronjobs batch", "─ cronjobs batch", "▸ "},
		"jobs":        {"jobs batch", "─ jobs batch", "▸ "},
		"revisions":   {"deployments shop /payments", "─ deployments shop", "▸ payments"},

		"horizontalpodautoscalers.autoscaling":           {"hpa shop", "─ horizontalpodautoscalers", "▸ "},
		"persistentvolumeclaims":                         {"pvc data", "─ persistentvolumeclaims data", "▸ "},
		"certificatesigningrequests.certificates.k8s.io": {"csr", "─ certificatesigningrequests", "▸ "},
		actions.AnyObject:                                {"configmaps shop", "─ configmaps shop", "▸ "},
	}
	for _, a := range registry.All() {
		if a.Key.Keys == "" { // views offer it in ways of their own
			continue
		}
		on := cmp.Or(a.KeyOn, a.Resources[0])
		view, known := places[on]
		if !known {
			t.Errorf("%s applies to %s, for which this test has no view", a.ID, on)
			continue
		}
		term.Command(view.command, view.title, view.row)
		if on != "keys" && on != "leases" { // they are read, not watched
			term.WaitFor("live")
		}
		if on == "revisions" {
			term.Type("R")
			term.WaitFor("─ revisions", "▸ ")
		}
		key, _, _ := strings.Cut(a.Key.Keys, " ")
		term.Keys(strings.Replace(key, "ctrl+", "C-", 1))
		s := term.WaitFor(a.Title, "read-only mode")
		if strings.Contains(s, testcluster.AsksYes) {
			t.Errorf("%s: a confirmation is offered:\n%s", a.ID, s)
		}
		term.Type("y")
		term.Keys("Escape") // once: a letter that comes too late would be the view's
		term.WaitGone("read-only mode")
	}
}
