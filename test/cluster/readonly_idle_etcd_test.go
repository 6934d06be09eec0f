package cluster

import (
	"fmt"
	"slices"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// TestIdleEtcd looks at an etcd to which nobody writes. fathom must not move its Raft index, whether in read-only mode
// or not.
func TestIdleEtcd(t *testing.T) {
	c := ownEtcd(t)
	cli := c.Etcd(t)
	for _, o := range []struct{ directory, kind, name string }{
		{"namespaces", "Namespace", "default"},
		{"namespaces", "Namespace", "kube-system"},
		{"minions", "Node", "worker"},
	} {
		value := fmt.Sprintf(`{"apiVersion":"v1","kind":%q,"metadata":{"name":%q,"uid":%[2]q}}`, o.kind, o.name)
		if _, err := cli.Put(t.Context(), "/registry/"+o.directory+"/"+o.name, value); err != nil {
			t.Fatal(err)
		}
	}

	lookAtIdleEtcd(t, c, cli)
	// Check that the index would show it: requesting the alarms is a proposal, although it only reads.
	before := scenario.SteadyMembers(t, cli)
	if _, err := cli.AlarmList(t.Context()); err != nil {
		t.Fatal(err)
	}
	if after := scenario.SteadyMembers(t, cli); after[0].Index <= before[0].Index {
		t.Errorf("the Raft index is %d after a proposal and was %d before, so this test proves nothing", after[0].Index, before[0].Index)
	}
}

// lookAtIdleEtcd compares the Raft index before and after fathom was open. An election also adds an entry, so if there
// was one because the machine was busy, it tries again.
func lookAtIdleEtcd(t *testing.T, c *testcluster.Cluster, cli *clientv3.Client) {
	const attempts = 3
	for attempt := 1; ; attempt++ {
		before := scenario.SteadyMembers(t, cli)
		t.Run("modes", func(t *testing.T) {
			for _, args := range []string{"--read-only -c members", "-c members"} {
				t.Run(args, func(t *testing.T) {
					t.Parallel()
					watchIdleEtcd(t, c, args)
				})
			}
		})
		after := scenario.SteadyMembers(t, cli)
		if slices.Equal(before, after) {
			t.Logf("raft index %d, term %d, before and after", after[0].Index, after[0].Term)
			return
		}
		if before[0].Term == after[0].Term || attempt == attempts {
			t.Fatalf("before %+v, after %+v", before, after)
		}
		t.Logf("the term went from %d to %d by an election: again", before[0].Term, after[0].Term)
	}
}

// watchIdleEtcd opens the members and the keys until every member has been polled many times.
func watchIdleEtcd(t *testing.T, c *testcluster.Cluster, args string) {
	t.Helper()
	const refreshes = 12 // one a second
	rec := testcluster.NewRecorder(t, c)
	term := rec.Open(t, c, args)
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
	eventually(t, "the members were read again and again", func() error {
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
	term.Command("source etcd", "from etcd")
	term.Command("nodes", "─ nodes 1", "live")
	term.Command("deleted", "─ deleted", "History in etcd")
	term.Command("keys /registry", "keys", "namespaces")
	term.Command("keys /registry/namespaces", "kube-system")
	term.Keys("Enter")
	term.WaitFor("kind: Namespace")
	term.Command("q")
	term.WaitFor("exit=0")
	scenario.RefuseOthers(t, args, rec.Requests())
}
