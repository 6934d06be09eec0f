package cluster

import (
	"fmt"
	"strings"
	"testing"

	"fathom/analysis/raft"
	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/test/kit/testcluster"
	"fathom/test/kit/testsandbox"
	"fathom/watchers/etcd"
)

func openReadOnly(t *testing.T, c *testcluster.Cluster) *cluster.Cluster {
	return testsandbox.Open(t, readOnly(etcdOptions(t, c)))
}

// watchMembers starts a monitor, and returns it with a function that waits for one of its reports.
func watchMembers(t *testing.T, c *cluster.Cluster) (*raft.Monitor, func(what string, check func(*raft.Report) error) *raft.Report) {
	w := raft.Watch(group(t), c)
	return w, func(what string, check func(*raft.Report) error) (s *raft.Report) {
		t.Helper()
		eventually(t, what, func() error {
			s = w.Report()
			if err := check(s); err != nil {
				return fmt.Errorf("%w; quorum %+v, timeline %+v, findings %+v", err, s.Quorum, s.Timeline, s.Findings)
			}
			return nil
		})
		return s
	}
}

// named returns the row of a member, or an empty one.
func named(s *raft.Report, name string) *raft.Member {
	for _, m := range s.Members {
		if m.Name == name {
			return m
		}
	}
	return &raft.Member{MemberRow: &etcd.MemberRow{}}
}

func found(s *raft.Report, kind string) bool {
	for _, f := range s.Findings {
		if f.Cause == kind {
			return true
		}
	}
	return false
}

// healthy says what is missing to n members that are all well.
func healthy(s *raft.Report, n int) error {
	leaders := 0
	terms := map[uint64]bool{}
	for _, m := range s.Members {
		if !m.Reachable || !m.Serializable.OK() || !m.Linearizable.OK() || m.Name == "" {
			return fmt.Errorf("%s: %+v", m.GetName(), m)
		}
		if m.Role == etcd.Leader {
			leaders++
		}
		terms[m.Term] = true
	}
	if len(s.Members) != n || leaders != 1 || len(terms) != 1 || !s.Quorum.Has || s.Quorum.CanLose != (n-1)/2 {
		return fmt.Errorf("%d members, %d leaders, terms %v, quorum %+v", len(s.Members), leaders, terms, s.Quorum)
	}
	return nil
}

func TestEtcdMembers(t *testing.T) {
	c := use(t, troubledEtcd, testcluster.First)
	w, wait := watchMembers(t, openReadOnly(t, c))
	recovered := func() *raft.Report {
		t.Helper()
		return wait("three members, one leader, one term", func(s *raft.Report) error { return healthy(s, 3) })
	}

	s := recovered()
	for _, m := range s.Members {
		if m.Revision == 0 || m.CommitIndex < m.AppliedIndex || m.DBSize == 0 || m.DBSizeInUse > m.DBSize || m.Quota == 0 ||
			!strings.HasPrefix(m.Version, "3.") || m.StorageVersion == "" || len(m.PeerURLs) == 0 || m.ClusterID != s.ClusterID {
			t.Errorf("%+v", m)
		}
	}

	t.Log("the leader is killed")
	old := s.Quorum
	c.Run(t, "kill", old.LeaderName)
	s = wait("a new leader and a higher term", func(s *raft.Report) error {
		dead := named(s, old.LeaderName)
		if s.Quorum.Leader == 0 || s.Quorum.Leader == old.Leader || s.Quorum.Term <= old.Term || dead.Reachable {
			return fmt.Errorf("dead member reachable: %v", dead.Reachable)
		}
		return nil
	})
	if m := named(s, old.LeaderName); m.Role != etcd.Unreachable || m.LastRole != etcd.Leader || m.Revision == 0 || len(m.Errors) == 0 || m.MemberID != old.Leader {
		t.Errorf("the dead leader's row: %+v", m)
	}
	s = wait("a quorum without a spare", func(s *raft.Report) error {
		if !s.Quorum.Has || s.Quorum.Healthy != 2 || named(s, old.LeaderName).Verdict.Cause != raft.Unreachable || s.Quorum.CanLose != 0 || s.Quorum.Changes < 1 {
			return fmt.Errorf("not yet")
		}
		return nil
	})

	t.Log("and one more: there is no quorum")
	second := s.Quorum.LeaderName
	c.Run(t, "kill", second)
	wait("no quorum", func(s *raft.Report) error {
		if !s.Quorum.Lost || s.Verdict.Cause != raft.NoQuorum || s.Quorum.Leader != 0 {
			return fmt.Errorf("not yet")
		}
		for _, m := range s.Members {
			if m.Reachable && (m.Role != etcd.NoLeader || !m.Serializable.OK()) {
				return fmt.Errorf("the member that is left: %+v", m)
			}
		}
		return nil
	})
	c.Run(t, "restart", old.LeaderName)
	c.Run(t, "restart", second)
	s = recovered()

	t.Log("a follower is frozen: the others go on")
	var frozen string
	for _, m := range s.Members {
		if m.Role == etcd.Follower {
			frozen = m.Name
		}
	}
	c.Run(t, "stop", frozen)
	s = wait("the frozen member is marked", func(s *raft.Report) error {
		if m := named(s, frozen); m.Reachable || m.Verdict.Cause != raft.Hung {
			return fmt.Errorf("%+v", m)
		}
		return nil
	})
	for range 3 {
		before := s
		s = wait("the others are polled again", func(s *raft.Report) error {
			for _, m := range s.Members {
				if m.Name != frozen && !m.LastSeen.After(named(before, m.Name).LastSeen) {
					return fmt.Errorf("the frozen member holds up %s", m.Name)
				}
			}
			return nil
		})
	}
	c.Run(t, "cont", frozen)
	recovered()

	t.Log("the leader is cut off from the others; we still reach all of them")
	old = w.Report().Quorum
	c.Run(t, "partition", old.LeaderName)
	s = wait("the others have a leader, it has none", func(s *raft.Report) error {
		m := named(s, old.LeaderName)
		if !s.Quorum.Has || s.Quorum.CanLose != 0 || s.Quorum.Leader == old.Leader || s.Quorum.Leader == 0 || !m.Reachable || m.Role != etcd.NoLeader || m.Verdict.Health != finding.Down {
			return fmt.Errorf("cut off: %+v", m)
		}
		return nil
	})
	for _, f := range s.Findings {
		if f.Cause == raft.TwoLeaders || f.Cause == raft.TermBack || f.Cause == raft.RevisionBack || f.Cause == raft.TwoClusters {
			t.Errorf("found what is not so: %+v", f)
		}
	}
	c.Run(t, "heal", old.LeaderName)
	s = recovered()
	for _, f := range s.Findings {
		if f.Severity == finding.Critical {
			t.Errorf("after all is well again: %+v", f)
		}
	}
}
