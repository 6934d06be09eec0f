package e2e

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/actions"
	"fathom/internal/testutil/testcluster"
)

// openThrough opens the dashboard with a recorder in front of the servers.
func openThrough(t *testing.T, rec *testcluster.Recorder, c *testcluster.Cluster, args string) *testcluster.Terminal {
	t.Helper()
	term := testcluster.NewTerminal(t, 140, 45, append(rec.Env(t, c), "FATHOM_BACKUP_DIR="+t.TempDir()))
	term.Line(testcluster.Binary(t, "fathom") + " " + args + "; echo exit=$?")
	return term
}

// visit opens a view by its command, and waits until the texts are on the screen.
func visit(term *testcluster.Terminal, line string, see ...string) {
	command(term, line)
	term.WaitUntil(fmt.Sprintf("%q with %q", line, see), func(s string) bool {
		if strings.HasPrefix(lastLine(s), ":") {
			return false
		}
		for _, text := range see {
			if !strings.Contains(s, text) {
				return false
			}
		}
		return true
	})
}

// testReadOnlyWalk uses the program itself: it opens every view and presses the key of every action. All requests that
// reach the proxies have to be on the allow-list.
func testReadOnlyWalk(t *testing.T, c *testcluster.Cluster) {
	rec := testcluster.NewRecorder(t, c)
	term := openThrough(t, rec, c, "--read-only")
	term.WaitFor("READ-ONLY", "API up", "overview")

	for _, view := range []struct {
		command string
		see     []string
	}{
		{"members", []string{"members", "etcd-1", "etcd-2", "etcd-3", "leader", "follower"}},
		{"keys /registry", []string{"keys", "deployments"}},
		{"search /registry/namespaces/ KUBE-", []string{"search", "/registry/namespaces/kube-system", "keys in"}},
		{"space /registry/pods", []string{"space", "r scans them"}},
		{"etcd leases", []string{"leases", "etcd was asked about"}},
		{"etcd users", []string{"users", "raft proposal", "This fathom is read-only"}},
		{"findings", []string{"─ findings", "etcd 3.6.8"}},
		{"history /registry/namespaces/default", []string{"─ history"}},
		{"watch /registry/leases/", []string{"─ watch", "live"}},
		{"backups", []string{"─ backups"}},
		{"consistency", []string{"─ consistency", "Live checks"}},
		{"pods -A", []string{"pods", "all namespaces", "Running", "live"}},
		{"nodes", []string{"nodes", "NotReady", "Ready"}},
		{"placement", []string{"placement", "eu-central-1a"}},
		{"events -A", []string{"events", "Warning"}},
		{"contexts", []string{"contexts", "current"}},
		{"namespaces", []string{"namespaces", "Terminating"}},
		{"vm -A", []string{"virtualmachines", "legacy-erp"}},
		{"secrets -A", []string{"secrets", "live"}},
		{"deployments -A", []string{"deployments", "READY"}},
		{"statefulsets -A", []string{"statefulsets", "postgres"}},
		{"overview", []string{"overview", "3/3"}},
	} {
		visit(term, view.command, view.see...)
	}
	// Of one pod; and into a value of etcd.
	for _, doc := range []struct{ key, see, path string }{
		{"l", "logs ", "/api/v1/namespaces/data/pods/postgres-0/log"},
		{"y", "apiVersion", "/api/v1/namespaces/data/pods/postgres-0"},
		{"d", "Namespace:", "/api/v1/namespaces/data/pods/postgres-0"},
	} {
		visit(term, "pods data", "─ pods data", "▸ postgres-0")
		mark := rec.Count()
		term.Type(doc.key)
		term.WaitFor(doc.see)
		// The title is drawn before the request has left. Whoever goes on at once ends the pane, and its request with it.
		testcluster.Eventually(t, time.Minute, "a request to "+doc.path, func() error {
			if !slices.ContainsFunc(rec.Since(mark), func(r testcluster.Request) bool { return r.Path == doc.path }) {
				return fmt.Errorf("%s was not asked", doc.path)
			}
			return nil
		})
	}
	visit(term, "keys /registry/namespaces", "kube-system")
	term.Keys("Enter")
	term.WaitFor("kind: Namespace")

	visit(term, "consistency", "─ consistency", "the leases of the control plane")
	term.Type("H")
	term.WaitFor("all 3 voters hold the same data")

	pressEveryAction(t, term)
	command(term, "q")
	term.WaitFor("exit=0")

	rs := rec.Requests()
	refuseOthers(t, "the screen", rs)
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
		"snapshots":   {"backups", "─ backups", "no snapshot is in the backup folder"},
		"leases":      {"etcd leases", "─ leases", "▸ "},
		"keys":        {"keys /registry/namespaces", "─ keys", "▸   batch"},
		"cronjobs":    {"cronjobs batch", "─ cronjobs batch", "▸ "},
		"jobs":        {"jobs batch", "─ jobs batch", "▸ "},
		"revisions":   {"deployments shop /payments", "─ deployments shop", "▸ payments"},

		"persistentvolumeclaims":                         {"pvc data", "─ persistentvolumeclaims data", "▸ "},
		"certificatesigningrequests.certificates.k8s.io": {"csr", "─ certificatesigningrequests", "▸ "},
		actions.AnyObject:                                {"configmaps shop", "─ configmaps shop", "▸ "},
	}
	for _, a := range actions.All() {
		if a.Key.Keys == "" { // views offer it in ways of their own
			continue
		}
		on := cmp.Or(a.KeyOn, a.Resources[0])
		view, known := places[on]
		if !known {
			t.Errorf("%s applies to %s, for which this test has no view", a.ID, on)
			continue
		}
		visit(term, view.command, view.title, view.row)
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
		if strings.Contains(s, asksYes) {
			t.Errorf("%s: a confirmation is offered:\n%s", a.ID, s)
		}
		term.Type("y")
		term.Keys("Escape") // once: a letter that comes too late would be the view's
		term.WaitGone("read-only mode")
	}
}

// testIdleEtcd looks at an etcd to which nobody writes. fathom must not move its Raft index, whether in read-only mode
// or not.
func testIdleEtcd(t *testing.T) {
	c := testcluster.Start(t, "--seed", "none", "--nodes", "1")
	for _, name := range []string{"kwok", "scheduler", "controller-manager", "apiserver"} {
		c.Run(t, "kill", name)
	}
	cli := etcdClient(t, c)
	leases, err := cli.Leases(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range leases.Leases { // each would expire by a raft proposal
		if _, err := cli.Revoke(t.Context(), l.ID); err != nil {
			t.Fatal(err)
		}
	}
	for _, args := range []string{"--read-only -c members", "-c members"} {
		t.Run(args, func(t *testing.T) { lookAtIdleEtcd(t, c, cli, args) })
	}
	// Check that the index would show it: requesting the alarms is a proposal, although it only reads.
	before := steadyMembers(t, cli)
	if _, err := cli.AlarmList(t.Context()); err != nil {
		t.Fatal(err)
	}
	if after := steadyMembers(t, cli); after[0].index <= before[0].index {
		t.Errorf("the Raft index is %d after a proposal and was %d before, so this test proves nothing", after[0].index, before[0].index)
	}
}

// lookAtIdleEtcd compares the Raft index before and after fathom was open. An election also adds an entry, so if there
// was one because the machine was busy, it tries again.
func lookAtIdleEtcd(t *testing.T, c *testcluster.Cluster, cli *clientv3.Client, args string) {
	const attempts = 3
	for attempt := 1; ; attempt++ {
		before := steadyMembers(t, cli)
		watchIdleEtcd(t, c, args)
		after := steadyMembers(t, cli)
		if slices.Equal(before, after) {
			t.Logf("raft index %d, term %d, before and after", after[0].index, after[0].term)
			return
		}
		if before[0].term == after[0].term || attempt == attempts {
			t.Fatalf("before %+v, after %+v", before, after)
		}
		t.Logf("the term went from %d to %d by an election: again", before[0].term, after[0].term)
	}
}

// steadyMembers returns the members once they agree on an index that has not moved for two seconds.
func steadyMembers(t *testing.T, cli *clientv3.Client) []memberState {
	t.Helper()
	var last []memberState
	var since time.Time
	testcluster.Eventually(t, time.Minute, "the raft index stands still", func() error {
		now := membersOf(t, cli)
		for _, m := range now {
			if m.index != now[0].index || m.term != now[0].term {
				return fmt.Errorf("the members are apart: %+v", now)
			}
		}
		if !slices.Equal(now, last) {
			last, since = now, time.Now()
		}
		if time.Since(since) < 2*time.Second {
			return fmt.Errorf("still for %v: %+v", time.Since(since), now)
		}
		return nil
	})
	return last
}

// watchIdleEtcd opens the members and the keys until every member has been polled many times.
func watchIdleEtcd(t *testing.T, c *testcluster.Cluster, args string) {
	t.Helper()
	const refreshes = 12 // one a second
	rec := testcluster.NewRecorder(t, c)
	term := openThrough(t, rec, c, args)
	term.WaitFor("members", "etcd-1", "etcd-2", "etcd-3", "leader", "follower")
	calls := func(path string) map[string]int {
		n := map[string]int{}
		for _, r := range rec.Requests() {
			if r.Path == path {
				n[r.Server]++
			}
		}
		return n
	}
	testcluster.Eventually(t, time.Minute, "the members were read again and again", func() error {
		for _, path := range []string{"/etcdserverpb.Maintenance/Status", "/etcdserverpb.KV/Range"} {
			n := calls(path)
			if len(n) != 3 {
				return fmt.Errorf("%s: %v", path, n)
			}
			for server, n := range n {
				if path == "/etcdserverpb.Maintenance/Status" && n < refreshes || n == 0 {
					return fmt.Errorf("%s of %s: %d", path, server, n)
				}
			}
		}
		return nil
	})
	visit(term, "keys /registry", "keys", "namespaces")
	visit(term, "keys /registry/namespaces", "kube-system")
	term.Keys("Enter")
	term.WaitFor("kind: Namespace")
	command(term, "q")
	term.WaitFor("exit=0")
	refuseOthers(t, args, rec.Requests())
}
