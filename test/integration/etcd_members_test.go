package integration

import (
	"fmt"
	"strings"
	"testing"

	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/internal/testutil/testcluster"
	"fathom/watchers/etcd"
)

// watchMembers starts a watcher, and returns it with a function that waits for one of its snapshots.
func watchMembers(t *testing.T, e *cluster.Etcd) (*etcd.Watcher, func(what string, check func(*etcd.Snapshot) error) *etcd.Snapshot) {
	w := etcd.NewWatcher(group(t), e)
	return w, func(what string, check func(*etcd.Snapshot) error) (s *etcd.Snapshot) {
		t.Helper()
		await(t, what, func() error {
			s = w.Snapshot()
			if err := check(s); err != nil {
				return fmt.Errorf("%w; quorum %+v, timeline %+v, findings %+v", err, s.Quorum, s.Timeline, s.Findings)
			}
			return nil
		})
		return s
	}
}

// named returns the row of a member, or an empty one.
func named(s *etcd.Snapshot, name string) *etcd.MemberRow {
	for _, m := range s.Members {
		if m.Name == name {
			return m
		}
	}
	return &etcd.MemberRow{}
}

func found(s *etcd.Snapshot, kind string) bool {
	for _, f := range s.Findings {
		if f.Cause == kind {
			return true
		}
	}
	return false
}

// healthy says what is missing to n members that are all well.
func healthy(s *etcd.Snapshot, n int) error {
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
	c := troubledEtcd.Use(t, testcluster.First)
	w, wait := watchMembers(t, readEtcd(t, c))
	recovered := func() *etcd.Snapshot {
		t.Helper()
		return wait("three members, one leader, one term", func(s *etcd.Snapshot) error { return healthy(s, 3) })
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
	s = wait("a new leader and a higher term", func(s *etcd.Snapshot) error {
		dead := named(s, old.LeaderName)
		if s.Quorum.Leader == 0 || s.Quorum.Leader == old.Leader || s.Quorum.Term <= old.Term || dead.Reachable {
			return fmt.Errorf("dead member reachable: %v", dead.Reachable)
		}
		return nil
	})
	if m := named(s, old.LeaderName); m.Role != etcd.Unreachable || m.LastRole != etcd.Leader || m.Revision == 0 || len(m.Errors) == 0 || m.MemberID != old.Leader {
		t.Errorf("the dead leader's row: %+v", m)
	}
	s = wait("a quorum without a spare", func(s *etcd.Snapshot) error {
		if !s.Quorum.Has || s.Quorum.Reachable != 2 || s.Quorum.CanLose != 0 || s.Quorum.Changes < 1 {
			return fmt.Errorf("not yet")
		}
		return nil
	})

	t.Log("and one more: there is no quorum")
	second := s.Quorum.LeaderName
	c.Run(t, "kill", second)
	wait("no quorum", func(s *etcd.Snapshot) error {
		if s.Quorum.Has || s.Quorum.Reachable != 1 || s.Quorum.Leader != 0 {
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
	s = wait("the frozen member is marked", func(s *etcd.Snapshot) error {
		if m := named(s, frozen); m.Reachable || !strings.Contains(strings.Join(m.Errors, " "), "timed out after") {
			return fmt.Errorf("%+v", m)
		}
		return nil
	})
	for range 3 {
		before := s
		s = wait("the others are polled again", func(s *etcd.Snapshot) error {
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
	old = w.Snapshot().Quorum
	c.Run(t, "partition", old.LeaderName)
	s = wait("the others have a leader, it has none", func(s *etcd.Snapshot) error {
		m := named(s, old.LeaderName)
		if !s.Quorum.Has || s.Quorum.CanLose != 0 || s.Quorum.Leader == old.Leader || s.Quorum.Leader == 0 || !m.Reachable || m.Role != etcd.NoLeader || m.Linearizable.Err == "" {
			return fmt.Errorf("cut off: %+v", m)
		}
		return nil
	})
	for _, f := range s.Findings {
		if f.Cause == etcd.FoundTwoLeaders || f.Cause == etcd.FoundTermBack || f.Cause == etcd.FoundRevisionBack || f.Cause == etcd.FoundTwoClusters {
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
