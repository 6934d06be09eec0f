package cluster

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/analysis/raft"
	"fathom/internal/finding"
	"fathom/test/kit/testcluster"
	"fathom/test/kit/testsandbox"
	"fathom/watchers/etcd"
	"fathom/watchers/feed"
)

// mustCall makes a request to a member, with a deadline.
func mustCall(t *testing.T, what string, f func(ctx context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if err := f(ctx); err != nil {
		t.Fatalf("%s: %v", what, err)
	}
}

func TestEtcdRaft(t *testing.T) {
	c := ownEtcd(t, "--members", "3", "--fsync")
	began := time.Now().Add(-time.Minute) // before the members: the kernel tells the start of a process roughly
	writer := testsandbox.Open(t, etcdOptions(t, c)).Etcd()
	reader := openReadOnly(t, c)
	e := reader.Etcd()
	w, wait := watchMembers(t, reader)
	wait("three members", func(s *raft.Report) error { return healthy(s, 3) })

	n := 0
	s := wait("p99 of fsync, commit and round trips, of every member", func(s *raft.Report) error {
		n++
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		if _, err := writer.Members()[0].Client().Put(ctx, "test", fmt.Sprint(n)); err != nil {
			return err
		}
		for _, m := range s.Members {
			if q := m.Metrics; q == nil || q.FsyncP99 == nil || q.CommitP99 == nil || q.PeerRTTP99 == nil || len(q.Peers) != 2 {
				return fmt.Errorf("%s: %+v (%s)", m.Name, m.Metrics, m.MetricsWhy)
			}
		}
		return nil
	})
	for _, m := range s.Members {
		q := m.Metrics
		t.Logf("%s: fsync %v, commit %v, round trip %v, over %v, heartbeat failures %+v", m.Name, *q.FsyncP99, *q.CommitP99, *q.PeerRTTP99, q.Over, *q.HeartbeatFailures)
		if *q.FsyncP99 <= 0 || *q.FsyncP99 > 8200*time.Millisecond || *q.CommitP99 <= 0 || *q.PeerRTTP99 <= 0 || q.Over <= 0 || m.MetricsWhy != "" {
			t.Errorf("%s: %+v", m.Name, q)
		}
		if q.ProposalsPending == nil || q.ProposalsFailed == nil || q.SlowApplies == nil || q.LeaderChanges == nil ||
			q.QuotaBytes == nil || int64(*q.QuotaBytes) != m.Quota || q.Started.Before(began) || q.URL != m.Endpoint+"/metrics" {
			t.Errorf("%s: %+v", m.Name, q)
		}
	}
	wait("the history has the latencies, from the next poll on", func(s *raft.Report) error {
		for _, m := range s.Members {
			if last := m.History[len(m.History)-1]; last.FsyncP99 == 0 || last.CommitP99 == 0 || last.PeerRTTP99 == 0 {
				return fmt.Errorf("%s: %+v", m.Name, last)
			}
		}
		return nil
	})

	s = wait("certificates", func(s *raft.Report) error {
		for _, m := range s.Members {
			if len(m.Certs) != 2 || m.Certs[0].NotAfter.IsZero() || m.Certs[1].NotAfter.IsZero() {
				return fmt.Errorf("%s: %+v", m.Name, m.Certs)
			}
		}
		if s.OurCert.NotAfter.IsZero() {
			return fmt.Errorf("ours: %+v", s.OurCert)
		}
		return nil
	})
	for _, m := range s.Members {
		if m.Certs[0].Use != etcd.CertServer || m.Certs[1].Use != etcd.CertPeer || !m.Certs[0].NotAfter.After(time.Now()) {
			t.Errorf("%s: %+v", m.Name, m.Certs)
		}
	}
	if len(s.Timeline) == 0 || !s.Timeline[0].First || s.Timeline[0].LeaderName == "" {
		t.Errorf("timeline %+v", s.Timeline)
	}

	old := s.Quorum
	var next string
	for _, m := range s.Members {
		if m.Role == etcd.Follower {
			next = m.ID()
		}
	}
	i, _ := s.Find(next)
	leader, _ := s.Find(fmt.Sprintf("%x", old.Leader))
	from, ok := writer.Member(s.Members[leader].Endpoint)
	if !ok {
		t.Fatalf("no connection to %s", s.Members[leader].Endpoint)
	}
	e.NoteMove(s.Members[i].MemberID)
	mustCall(t, "move the leadership", func(ctx context.Context) error {
		_, err := from.Maintenance().MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: s.Members[i].MemberID})
		return err
	})
	s = wait("the timeline tells of the move", func(s *raft.Report) error {
		l := s.Timeline[len(s.Timeline)-1]
		if l.From != old.Leader || fmt.Sprintf("%x", l.Leader) != next || !l.Moved || len(l.Before) == 0 || !strings.HasPrefix(l.Before[0], "fathom transferred") || l.Term <= old.Term {
			return fmt.Errorf("%+v", l)
		}
		return healthy(s, 3)
	})

	old = s.Quorum
	c.Run(t, "kill", old.LeaderName)
	s = wait("the timeline says that the leader was gone", func(s *raft.Report) error {
		l := s.Timeline[len(s.Timeline)-1]
		if !s.Quorum.Has || l.From != old.Leader || l.Leader == 0 || l.Leader == old.Leader || len(l.Before) == 0 || !strings.HasPrefix(l.Before[0], old.LeaderName+" stopped responding") {
			return fmt.Errorf("%+v", l)
		}
		return nil
	})
	if got := s.MemberByID(s.Quorum.Leader); s.SurvivesStopOf(got) {
		t.Errorf("the quorum survives without %s", got.Name)
	}
	if m := named(s, old.LeaderName); m.Metrics == nil || m.Role != etcd.Unreachable {
		t.Errorf("what the dead one told last is forgotten: %+v", m)
	}
	restarted := time.Now()
	c.Run(t, "restart", old.LeaderName)
	s = wait("it is back, and its metrics are of the new process", func(s *raft.Report) error {
		if m := named(s, old.LeaderName); m.Metrics == nil || m.Metrics.At.Before(restarted) || m.MetricsWhy != "" {
			return fmt.Errorf("%+v", m.Metrics)
		}
		return healthy(s, 3)
	})

	var learner uint64
	// For some seconds after a member is back etcd takes the cluster for unhealthy: it wants its peers connected for five.
	eventually(t, "add a learner", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		r, err := writer.Members()[0].Client().MemberAddAsLearner(ctx, []string{"https://127.0.0.1:1"})
		if err == nil {
			learner = r.Member.ID
		}
		return err
	})
	s = wait("a row of the learner that has not started", func(s *raft.Report) error {
		i, ok := s.Find(fmt.Sprintf("%x", learner))
		if !ok || s.Members[i].Role != etcd.Unstarted || !s.Members[i].IsLearner || !found(s, raft.Unstarted) {
			return fmt.Errorf("%v", ok)
		}
		return nil
	})
	if s.Quorum.Voters != 3 || found(s, raft.EvenVoters) {
		t.Errorf("a learner has a vote: %+v", s.Quorum)
	}
	mustCall(t, "remove the learner", func(ctx context.Context) error {
		_, err := writer.Members()[0].Client().MemberRemove(ctx, learner)
		return err
	})
	wait("it is gone again", func(s *raft.Report) error {
		if len(s.Members) != 3 {
			return fmt.Errorf("%d members", len(s.Members))
		}
		return nil
	})
	for _, f := range w.Report().Findings {
		if f.Severity == finding.Critical && f.Cause != raft.SlowDisk {
			t.Errorf("after all is well again: %+v", f)
		}
	}
}

// One member, five and seven of them; and members whose metrics cannot be read.
func TestEtcdSizes(t *testing.T) {
	t.Parallel()
	for _, n := range []int{1, 5, 7} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			c := ownEtcd(t, "--members", fmt.Sprint(n))
			closed := readOnly(etcdOptions(t, c))
			closed.Etcd.MetricsURLs = []string{fmt.Sprintf("http://127.0.0.1:%d", testcluster.FreePort(t))}
			_, wait := watchMembers(t, openReadOnly(t, c))
			_, without := watchMembers(t, testsandbox.Open(t, closed))
			s := wait("all members, with metrics", func(s *raft.Report) error {
				for _, m := range s.Members {
					if m.Metrics == nil || m.Metrics.FsyncP99 != nil { // the sandbox does not fsync: nothing is observed
						return fmt.Errorf("%s: %+v (%s)", m.Name, m.Metrics, m.MetricsWhy)
					}
				}
				return healthy(s, n)
			})
			if want := fmt.Sprintf("quorum %d/%d", n, n); s.Quorum.Summary() != want {
				t.Errorf("%q, want %q", s.Quorum.Summary(), want)
			}
			if single := found(s, raft.SingleMember); single != (n == 1) || found(s, raft.OneHost) || found(s, raft.EvenVoters) {
				t.Errorf("findings %+v", s.Findings)
			}
			s = without("no metrics, and the rest all the same", func(s *raft.Report) error {
				for _, m := range s.Members {
					if m.Metrics != nil || !strings.Contains(m.MetricsWhy, "refused") {
						return fmt.Errorf("%s: %+v (%s)", m.Name, m.Metrics, m.MetricsWhy)
					}
				}
				return healthy(s, n)
			})
			for _, f := range []string{raft.SlowDisk, raft.SlowNetwork} {
				if found(s, f) {
					t.Errorf("without metrics it finds %s", f)
				}
			}
		})
	}
}

// With authentication on, and a client that may not see the status: without --client-cert-auth, its certificate names no user.
func TestEtcdStatusDenied(t *testing.T) {
	c := ownEtcd(t, "--etcd-arg=--client-cert-auth=false")
	writer := testsandbox.Open(t, etcdOptions(t, c)).Etcd()
	_, wait := watchMembers(t, openReadOnly(t, c))
	wait("three members", func(s *raft.Report) error { return healthy(s, 3) })
	cl := writer.Members()[0].Client()
	for _, step := range []struct {
		what string
		do   func(ctx context.Context) error
	}{
		{"add the user root", func(ctx context.Context) error { _, err := cl.UserAdd(ctx, "root", "secret"); return err }},
		{"grant it the role root", func(ctx context.Context) error { _, err := cl.UserGrantRole(ctx, "root", "root"); return err }},
		{"switch authentication on", func(ctx context.Context) error { _, err := cl.AuthEnable(ctx); return err }},
	} {
		mustCall(t, step.what, step.do)
	}
	s := wait("the members answer and deny", func(s *raft.Report) error {
		if s.State.Phase != feed.Denied || !s.Quorum.Has || s.Quorum.Unknown != 3 || !found(s, raft.StatusDenied) || found(s, raft.Unreachable) {
			return fmt.Errorf("state %+v", s.State)
		}
		return nil
	})
	for _, m := range s.Members {
		if m.Role != etcd.Denied || m.Name == "" || !m.Linearizable.OK() {
			t.Errorf("%+v", m)
		}
	}
}

// fathom makes no Raft proposals. Nobody else uses the cluster, and the commit index of every member must not move.
func TestEtcdIdleIndex(t *testing.T) {
	c := use(t, healthyEtcd, testcluster.First)
	proposesNothing(t, c, func(t *testing.T) {
		_, wait := watchMembers(t, openReadOnly(t, c)) // a new watcher looks at everything, also at what it seldom looks at
		first := wait("all is looked at", func(s *raft.Report) error {
			for _, m := range s.Members {
				if m.Metrics == nil || len(m.Certs) != 2 {
					return fmt.Errorf("%s: %+v, %+v", m.Name, m.Metrics, m.Certs)
				}
			}
			return healthy(s, 3)
		})
		wait("and once more", func(s *raft.Report) error {
			for _, m := range s.Members {
				if was := named(first, m.Name); m.Metrics == nil || !m.Metrics.At.After(was.Metrics.At) || !m.Linearizable.At.After(was.Linearizable.At) {
					return fmt.Errorf("%s was not looked at meanwhile: its index proves nothing", m.Name)
				}
			}
			return healthy(s, 3)
		})
	})
}

// proposesNothing fails unless the Raft index stands still during a look. etcd makes proposals of its own after its start and after
// an election, so the look is repeated; one that proposes something never passes.
func proposesNothing(t *testing.T, c *testcluster.Cluster, look func(*testing.T)) {
	t.Helper()
	other := c.Etcd(t)
	index := func() (most uint64) {
		for _, endpoint := range other.Endpoints() {
			st, err := other.Status(t.Context(), endpoint)
			must(t, err)
			most = max(most, st.RaftIndex)
		}
		return most
	}
	var before, after uint64
	for range 5 {
		before = index()
		ok := t.Run("look", look)
		if after = index(); after == before || !ok {
			return
		}
	}
	t.Errorf("the raft index went from %d to %d", before, after)
}
