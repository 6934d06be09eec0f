package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/analysis/raft"
	"fathom/test/kit/testcluster"
	"fathom/watchers/etcd/check"
)

// startChecker checks a sandbox in read-only mode.
func startChecker(t *testing.T, c *testcluster.Cluster) (*check.Checker, *raft.Monitor, *clientv3.Client) {
	t.Helper()
	monitor := raft.Watch(group(t), openReadOnly(t, c))
	return monitor.Checker(), monitor, c.Etcd(t)
}

// writeAndCompact makes changes of every sort, transactions too, and compacts at the newest revision now and then, until the context ends.
func writeAndCompact(ctx context.Context, cli *clientv3.Client) {
	tick := time.NewTicker(30 * time.Millisecond)
	defer tick.Stop()
	for i := 0; ctx.Err() == nil; i++ {
		a, b := fmt.Sprintf("a%d", i%5), fmt.Sprintf("b%d", i%7)
		op, cancel := context.WithTimeout(ctx, 2*time.Second)
		switch {
		case i%11 == 10:
			_, _ = cli.Delete(op, a)
		case i%37 == 36:
			if r, err := cli.Get(op, "a"); err == nil {
				_, _ = cli.Compact(op, r.Header.Revision)
			}
		default:
			_, _ = cli.Txn(op).Then(clientv3.OpPut(a, fmt.Sprint(i)), clientv3.OpPut(b, fmt.Sprint(i))).Commit()
		}
		cancel()
		select {
		case <-ctx.Done():
		case <-tick.C:
		}
	}
}

// noBreach fails if a guarantee was broken, because the sandbox's etcd keeps all of them.
func noBreach(t *testing.T, k *check.Checker) *check.Live {
	t.Helper()
	l := k.Live()
	for _, b := range l.Breaches {
		t.Errorf("found what is not so: %s %s: %s\n%s", b.Name, b.Rule, b.Text, strings.Join(b.Evidence, "\n"))
	}
	return l
}

// TestEtcdCanary watches a real cluster with many changes, while members die and return, and history is
// compacted. No guarantee may be broken, and all of them have to be checked.
func TestEtcdCanary(t *testing.T) {
	c := use(t, troubledEtcd, testcluster.Alone)
	k, w, cli := startChecker(t, c)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); writeAndCompact(ctx, cli) }()
	t.Cleanup(func() { cancel(); <-done })
	watched := func(what string) {
		t.Helper()
		before := map[uint64]uint64{}
		for _, m := range k.Live().Members {
			before[m.ID] = m.Events
		}
		eventually(t, what, func() error {
			l := noBreach(t, k)
			if len(l.Members) != 3 {
				return fmt.Errorf("%d members are watched", len(l.Members))
			}
			for _, m := range l.Members {
				if !m.Watching || m.Events < before[m.ID]+40 || m.Progress == 0 {
					return fmt.Errorf("%+v", m)
				}
			}
			for _, r := range l.Rules {
				if r.Checked < 10 {
					return fmt.Errorf("%s was checked %d times", r.Rule, r.Checked)
				}
			}
			return nil
		})
	}
	watched("all members are watched, and all is checked")
	for _, m := range k.Live().Members {
		if !m.HasLate || m.HasDelay {
			t.Errorf("%+v", m)
		}
		t.Logf("%s: %d events, at most %v after the first member that told them, progress in %v", m.Name, m.Events, m.Late, m.Progress)
	}
	leader := w.Report().Quorum.LeaderName
	c.Run(t, "kill", leader)
	c.Run(t, "restart", leader)
	watched("the watches go on after the leader was killed")
	for _, n := range []string{"etcd-1", "etcd-2"} {
		c.Run(t, "blackhole", n)
	}
	eventually(t, "the watches on black holes are given up", func() error {
		for _, m := range k.Live().Members {
			if m.Watching != (m.Name == "etcd-3") {
				return fmt.Errorf("%+v", m)
			}
		}
		return nil
	})
	for _, n := range []string{"etcd-1", "etcd-2"} {
		c.Run(t, "heal", n)
	}
	watched("the watches go on after the black holes")
}

// TestEtcdHashes compares members that are identical, one that was modified without etcd's knowledge, and a case
// without a majority.
func TestEtcdHashes(t *testing.T) {
	c := use(t, troubledEtcd, testcluster.Last)
	k, w, cli := startChecker(t, c)
	for i := range 50 {
		if _, err := cli.Put(t.Context(), fmt.Sprintf("key%d", i%20), fmt.Sprint(i)); err != nil {
			t.Fatal(err)
		}
	}
	allUp := func() {
		t.Helper()
		eventually(t, "three members that answer", func() error {
			s := w.Report()
			for _, m := range s.Members {
				if !m.Reachable || m.LeaderID == 0 || !m.Linearizable.OK() {
					return fmt.Errorf("%+v", m)
				}
			}
			if len(s.Members) != 3 {
				return fmt.Errorf("%d members", len(s.Members))
			}
			return nil
		})
	}
	compare := func() *check.HashRun {
		t.Helper()
		if err := k.CompareHashes(); err != nil {
			t.Fatal(err)
		}
		if err := k.CompareHashes(); err != nil && err != check.ErrRunning { //nolint:errorlint // the sentinel itself
			t.Error(err)
		}
		eventually(t, "the comparison ends", func() error {
			if k.Hash().Running() {
				return fmt.Errorf("%+v", k.Hash())
			}
			return nil
		})
		t.Logf("%s (%v)", k.Hash().Text, k.Hash().Ended.Sub(k.Hash().Began))
		return k.Hash()
	}
	found := func(want bool) {
		t.Helper()
		eventually(t, "the finding", func() error {
			has := ""
			for _, f := range w.Report().Findings {
				if f.Cause == raft.HashMismatch {
					has = f.Why
				}
			}
			if (has != "") != want {
				return fmt.Errorf("a finding: %q", has)
			}
			return nil
		})
	}
	allUp()
	if r := compare(); r.Verdict != check.Same || r.Voters != 3 || r.Revision < 50 || !r.Members[2].Leader {
		t.Fatalf("%+v", r)
	}
	found(false)

	c.Run(t, "alter", "etcd-2")
	allUp()
	var r *check.HashRun
	eventually(t, "every member to tell its hash", func() error { // the restart may not have been noticed yet
		r = compare()
		for _, m := range r.Members {
			if m.Verdict == check.Unknown {
				return errors.New(m.Name + ": " + m.Why)
			}
		}
		return nil
	})
	if r.Verdict != check.Differs || !strings.HasPrefix(r.Text, "the hash of etcd-2 differs") {
		t.Errorf("%+v", r)
	}
	for _, m := range r.Members {
		if (m.Verdict == check.Differs) != (m.Name == "etcd-2") || m.Verdict == check.Unknown {
			t.Errorf("%+v", m)
		}
	}
	found(true)

	// Two answer, and they differ: the third one could be on either side.
	c.Run(t, "stop", "etcd-1")
	eventually(t, "etcd-1 is frozen and the others have a leader", func() error {
		s := w.Report()
		for _, m := range s.Members {
			if m.Reachable == (m.Name == "etcd-1") || m.Reachable && m.LeaderID == 0 {
				return fmt.Errorf("%+v", m)
			}
		}
		return nil
	})
	if r := compare(); r.Verdict != check.Apart || !strings.Contains(r.Text, "it is unclear which member is correct") {
		t.Errorf("%+v", r)
	}
	c.Run(t, "cont", "etcd-1")
	noBreach(t, k)
}
