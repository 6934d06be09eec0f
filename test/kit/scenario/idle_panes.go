package scenario

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/test/kit/testcluster"
)

// SteadyMembers returns the members once they agree on an index that has not moved for two seconds.
func SteadyMembers(t *testing.T, cli *clientv3.Client) []memberState {
	t.Helper()
	var last []memberState
	var since time.Time
	testcluster.Eventually(t, testcluster.Patience, "the raft index stands still", func() error {
		now := MembersOf(t, cli)
		for _, m := range now {
			if m.Index != now[0].Index || m.Term != now[0].Term {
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

// memberState is the status of a member according to an independent client.
type memberState struct {
	ID, Index, Term uint64
	Name, Endpoint  string
	Leader          bool
}

func MembersOf(t *testing.T, cli *clientv3.Client) []memberState {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testcluster.Patience)
	defer cancel()
	list, err := cli.MemberList(ctx)
	if err != nil {
		t.Fatal(err)
	}
	var out []memberState
	for _, m := range list.Members {
		s, err := cli.Status(ctx, m.ClientURLs[0])
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, memberState{ID: m.ID, Index: s.RaftIndex, Term: s.RaftTerm, Name: m.Name, Endpoint: m.ClientURLs[0], Leader: s.Leader == m.ID})
	}
	return out
}

// IdlePanes opens all panes of an idle etcd in read-only mode, while somebody else types randomly. All requests have to be on the
// allow-list, and the Raft index of the members must not move.
func IdlePanes(t *testing.T, c *testcluster.Cluster, mash Mash) {
	cli := c.Etcd(t)
	for _, k := range []string{"/config/a", "/config/b", "/config/a"} {
		if _, err := cli.Put(t.Context(), k, "value"); err != nil {
			t.Fatal(err)
		}
	}
	rec := testcluster.NewRecorder(t, c)
	const attempts = 3
	for attempt := 1; ; attempt++ { // an election, on a machine that is too busy, is an entry of its own
		before := SteadyMembers(t, cli)
		mark, began := rec.Count(), time.Now()
		var walk sync.WaitGroup
		walk.Go(func() { t.Run("walk", func(t *testing.T) { walkIdlePanes(t, rec, c) }) })
		t.Run("random keys", func(t *testing.T) {
			newMasher(t, mash, append(rec.Env(t, c), "FATHOM_BACKUP_DIR="+t.TempDir()), "--read-only", "-c", "members").run()
		})
		walk.Wait()
		after := SteadyMembers(t, cli)
		RefuseOthers(t, "the panes", rec.Since(mark))
		seen := map[string]int{}
		for _, r := range rec.Since(mark) {
			seen[r.Path]++
		}
		if slices.Equal(before, after) {
			t.Logf("raft index %d, term %d, before and after %v on all panes; asked: %v", after[0].Index, after[0].Term,
				time.Since(began).Round(time.Second), seen)
			for _, path := range []string{"/etcdserverpb.Maintenance/Status", "/etcdserverpb.KV/Range", "/etcdserverpb.Watch/Watch", "/etcdserverpb.Maintenance/HashKV",
				"/etcdserverpb.Cluster/MemberList", "/etcdserverpb.Lease/LeaseLeases"} {
				if seen[path] == 0 {
					t.Errorf("nothing was asked of %s: %v", path, seen)
				}
			}
			break
		}
		if before[0].Term == after[0].Term || attempt == attempts {
			t.Fatalf("before %+v, after %+v", before, after)
		}
		t.Logf("the term went from %d to %d by an election: again", before[0].Term, after[0].Term)
	}
	if _, err := cli.AlarmList(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// walkIdlePanes repeatedly opens every pane for etcd.
func walkIdlePanes(t *testing.T, rec *testcluster.Recorder, c *testcluster.Cluster) {
	t.Helper()
	term := rec.Open(t, c, "--read-only -c members")
	term.WaitFor("READ-ONLY", "etcd-1", "etcd-2", "etcd-3", "leader", "follower")
	for range 5 {
		term.Command("members", "─ members", "quorum 3/3")
		term.Command("findings", "─ findings", "certificate expires") // the recorder's
		term.Command("consistency", "─ consistency", "Live checks")
		term.Type("H")
		term.WaitFor("all 3 voters have the same data")
		term.Command("keys /config", "─ keys", "b")
		term.Keys("Enter")
		term.WaitFor("Revisions:")
		term.Command("history /config/a", "─ history", "created")
		term.Command("watch /config/", "─ watch", "live")
		term.Command("search /config/ b", "─ search", "/config/b")
		term.Command("space", "─ space")
		term.Type("r")
		term.WaitFor("2 keys in")
		term.Command("etcd leases", "─ leases")
		term.Command("etcd users", "─ users", "Raft proposal")
		term.Command("backups", "─ backups")
	}
	term.Command("q")
	term.WaitFor("exit=0")
}
