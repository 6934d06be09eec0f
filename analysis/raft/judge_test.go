package raft_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"fathom/analysis/raft"
	"fathom/cluster"
	"fathom/test/kit/testraft"
	"fathom/watchers/etcd"
	"fathom/watchers/etcd/check"
)

var now = time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC)

const day = 24 * time.Hour

type scenario struct {
	name    string
	members int
	stage   func(c *testraft.Cluster)
	// first is the cause and the members of the first finding, or "" if there must be none.
	first string
}

func greeting(connect, greet time.Duration) cluster.Pulse {
	return cluster.Pulse{Outcome: cluster.Greeted, Connect: connect, Greet: greet}
}

func slowAnswers(c *testraft.Cluster, id uint64) {
	c.Lately(id, func(s *etcd.Sample, _ int) { s.Slow = true })
}

func slowReads(c *testraft.Cluster, id uint64, by time.Duration) {
	c.Lately(id, func(s *etcd.Sample, _ int) { s.RTT += by })
}

func fallBehind(c *testraft.Cluster, id uint64, lag func(nth int) uint64) {
	c.Lately(id, func(s *etcd.Sample, nth int) { s.Lag = lag(nth) })
	c.Member(id).Lag = lag(int(testraft.Lasted.Seconds()) - 1)
}

func each(c *testraft.Cluster, change func(m *etcd.MemberRow)) {
	for _, m := range c.Members {
		change(m)
	}
}

// neverAnswered is what a command sees of a member whose every poll times out.
func neverAnswered(c *testraft.Cluster, id uint64) *testraft.Cluster {
	m := c.Silence(id, cluster.Mute).Member(id)
	m.History, m.LastSeen, m.FirstSeen = nil, time.Time{}, time.Time{}
	m.AnsweredHere, m.HasPulse = false, true

	return c
}

// lostConnections has the peers count five to a member.
func lostConnections(c *testraft.Cluster, id uint64, uptime time.Duration) {
	each(c, func(m *etcd.MemberRow) {
		if m.MemberID != id {
			m.Metrics.Started, m.Metrics.Disconnects = now.Add(-uptime), map[uint64]int{id: 5}
		}
	})
}

// lostLately has the peers, which have run for a day, lose their connections to a member at some times before now.
func lostLately(c *testraft.Cluster, id uint64, ago ...time.Duration) {
	each(c, func(m *etcd.MemberRow) {
		m.FirstSeen = now.Add(-time.Hour)
		if m.MemberID == id {
			return
		}

		m.Metrics.Disconnects = map[uint64]int{id: len(ago)}
		for _, d := range ago {
			m.Metrics.RecentDisconnects = append(m.Metrics.RecentDisconnects, etcd.Disconnect{Peer: id, At: now.Add(-d)})
		}
	})
}

var scenarios = []scenario{
	{"healthy", 3, func(*testraft.Cluster) {}, ""},
	{"stopped", 3, func(c *testraft.Cluster) { c.Stop(3) }, "unreachable etcd-3"},
	{"machine off", 3, func(c *testraft.Cluster) { c.Silence(3, cluster.NoRoute).Disconnect(3) }, "unreachable etcd-3"},
	{"one of five stopped", 5, func(c *testraft.Cluster) { c.Stop(3) }, "unreachable etcd-3"},
	{"frozen leader", 3, func(c *testraft.Cluster) { c.Freeze(1).Elect(2) }, "hung etcd-1"},
	{"one missed poll", 3, func(c *testraft.Cluster) {
		c.Silence(3, cluster.Mute)
		c.Member(3).LastSeen = now.Add(-2 * time.Second)
	}, ""},
	{"starting", 3, func(c *testraft.Cluster) { c.Freeze(3).Member(3).ClosedAt = now.Add(-testraft.Lasted) }, ""},
	{"starting for too long", 3, func(c *testraft.Cluster) {
		m := c.Freeze(3).Member(3)
		m.ClosedAt = now.Add(-3 * time.Minute)
		m.LastSeen = now.Add(-4 * time.Minute)
	}, "not-answering etcd-3"},
	{"mute, but heard by its peers", 3, func(c *testraft.Cluster) { c.Silence(3, cluster.Mute) }, "not-answering etcd-3"},
	{"the only member is mute while fathom is starved", 1, func(c *testraft.Cluster) {
		c.Freeze(1).Member(1).LastSeen = now.Add(-time.Minute)
		c.OwnDelay = 300 * time.Millisecond
	}, "no-quorum etcd-1"},
	{"stopping", 3, func(c *testraft.Cluster) { c.Silence(3, cluster.Closed) }, "unreachable etcd-3"},
	{"client port blocked", 3, func(c *testraft.Cluster) { c.Silence(3, cluster.NoRoute) }, "client-port-unreachable etcd-3"},
	{"Node deleted", 3, func(c *testraft.Cluster) {
		c.Silence(3, cluster.NoRoute).Disconnect(3)
		c.Nodes = map[string]raft.Node{"etcd-1": {Exists: true}, "etcd-2": {Exists: true}, "etcd-3": {}}
	}, "machine-gone etcd-3"},
	{"external etcd without Nodes", 3, func(c *testraft.Cluster) {
		c.Stop(3).Nodes = map[string]raft.Node{"etcd-1": {}, "etcd-2": {}, "etcd-3": {}}
	}, "unreachable etcd-3"},
	{"crash loop", 3, func(c *testraft.Cluster) {
		c.Stop(3).Lately(3, func(s *etcd.Sample, nth int) {
			if nth%6 == 2 {
				s.OK, s.Failure = true, ""
			}
		})
	}, "restarts etcd-3"},
	{"crash loop before fathom started", 3, func(c *testraft.Cluster) { lostConnections(c.Stop(3), 3, 5*time.Minute) }, "restarts etcd-3"},
	{"crash loop, and it was down when its metrics were first read", 3, func(c *testraft.Cluster) {
		lostConnections(c, 3, 5*time.Minute)
		m := c.Member(3)
		m.Metrics, m.MetricsWhy = nil, "connection refused"
		m.FirstSeen = now.Add(-4 * time.Second)
	}, "frequent-disconnects etcd-3"},
	{"crash loop without metrics", 3, func(c *testraft.Cluster) {
		lostConnections(c, 3, 5*time.Minute)
		c.Member(3).Metrics, c.Member(3).MetricsWhy = nil, "not found"
	}, "frequent-disconnects etcd-3"},
	{"crash loop behind a firewall", 3, func(c *testraft.Cluster) {
		lostConnections(c, 3, 5*time.Minute)
		c.OutOfReach(3)
	}, "frequent-disconnects etcd-3"},
	{"crash loop, through port-forwards", 3, func(c *testraft.Cluster) {
		lostConnections(c, 3, 5*time.Minute)
		c.Member(3).Metrics.Started = now.Add(-20 * time.Second)
		c.Forwarded = true
	}, "restarts etcd-3"},
	{"slow crash loop before fathom started", 3, func(c *testraft.Cluster) {
		lostConnections(c, 3, 12*time.Minute)
		c.Member(3).Metrics.Started = now.Add(-90 * time.Second)
	}, "restarts etcd-3"},
	{"slow crash loop among old peers", 3, func(c *testraft.Cluster) {
		lostLately(c, 3, 11*time.Minute, 7*time.Minute, 3*time.Minute)
		c.Member(3).Metrics.Started = now.Add(-170 * time.Second)
	}, "restarts etcd-3"},
	{"slow crash loop of a single member", 1, func(c *testraft.Cluster) {
		metrics := c.Member(1).Metrics
		metrics.RecentRestarts = []time.Time{now.Add(-11 * time.Minute), now.Add(-7 * time.Minute), now.Add(-3 * time.Minute)}
		metrics.Started = now.Add(-185 * time.Second)
	}, "restarts etcd-1"},
	{"crash loop that fathom has seen end", 3, func(c *testraft.Cluster) {
		metrics := c.Member(3).Metrics
		metrics.RecentRestarts = []time.Time{now.Add(-5 * time.Minute), now.Add(-4 * time.Minute), now.Add(-3 * time.Minute)}
		metrics.Started = now.Add(-185 * time.Second)
	}, ""},
	{"crash loop that has ended", 3, func(c *testraft.Cluster) {
		lostConnections(c, 3, 12*time.Minute)
		c.Member(3).Metrics.Started = now.Add(-8 * time.Minute)
	}, ""},
	{"restarted twice", 3, func(c *testraft.Cluster) {
		lostLately(c, 3, 2*time.Minute, 40*time.Second)
		c.Member(3).Metrics.Started = now.Add(-35 * time.Second)
	}, ""},
	{"flapping network", 3, func(c *testraft.Cluster) { lostLately(c, 3, 7*time.Minute, 4*time.Minute, time.Minute) }, "frequent-disconnects etcd-3"},
	{"flapping network before fathom started", 3, func(c *testraft.Cluster) { lostConnections(c, 3, 12*time.Minute) }, "frequent-disconnects etcd-3"},
	{"flapping network of a young member", 3, func(c *testraft.Cluster) {
		lostConnections(c, 3, 12*time.Minute)
		c.Member(3).Metrics.Started = now.Add(-3 * time.Minute)
		c.Member(3).Metrics.Disconnects = map[uint64]int{1: 4, 2: 4}
	}, "frequent-disconnects etcd-3"},
	{"flapping network, and cut off now", 3, func(c *testraft.Cluster) {
		lostLately(c.Partition(3), 3, 7*time.Minute, 4*time.Minute, 15*time.Second)
	}, "partitioned etcd-3"},
	{"flapping network that has ended", 3, func(c *testraft.Cluster) { lostLately(c, 3, 9*time.Minute, 8*time.Minute, 7*time.Minute) }, ""},
	{"flapping network that ended before fathom started", 3, func(c *testraft.Cluster) {
		lostConnections(c, 3, 12*time.Minute)
		each(c, func(m *etcd.MemberRow) { m.FirstSeen = now.Add(-5 * time.Minute) })
	}, ""},
	{"stopped, and restarted long ago", 3, func(c *testraft.Cluster) { lostConnections(c.Stop(3), 3, day) }, "unreachable etcd-3"},
	{"quorum lost", 3, func(c *testraft.Cluster) { c.LoseQuorum() }, "no-quorum etcd-2 etcd-3"},
	{"quorum lost, with a slow disk on the survivor", 3, func(c *testraft.Cluster) { c.LoseQuorum().SlowDisk(1, time.Second) }, "no-quorum etcd-2 etcd-3"},
	{"a leader without followers, before its election timeout", 3, func(c *testraft.Cluster) {
		m := c.Stop(2).Stop(3).StandStill(1).Lately(1, func(s *etcd.Sample, _ int) { s.Lag = 0 }).Member(1)
		m.Lag = 0
	}, "no-quorum etcd-2 etcd-3"},
	{"a cut-off follower, before its election timeout", 3, func(c *testraft.Cluster) {
		c.StandStill(3).Member(3).Metrics.Silence = map[uint64]time.Duration{etcd.AnyPeer: 15 * time.Second, 1: 15 * time.Second}
	}, "partitioned etcd-3"},
	{"no answer", 3, func(c *testraft.Cluster) {
		c.Silence(1, cluster.NoRoute).Silence(2, cluster.NoRoute).Silence(3, cluster.NoRoute).Leader = etcd.NamedLeader{}
	}, "no-quorum"},
	{"all have missed one poll", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) {
			c.Silence(m.MemberID, cluster.NoRoute).Member(m.MemberID).LastSeen = now.Add(-2 * time.Second)
		})
	}, ""},
	{"reads fail while writes are committed", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) {
			m.Linearizable = etcd.ReadProbe{At: now, Err: "timed out after 4.5s", FailingSince: now.Add(-time.Minute)}
		})
	}, "linearizable-reads etcd-1"},
	{"not joined", 4, func(c *testraft.Cluster) {
		c.Disconnect(4)
		*c.Member(4) = etcd.MemberRow{MemberID: 4, Role: etcd.Unstarted, Polled: true, PeerURLs: c.Member(4).PeerURLs}
	}, "unstarted-member 4"},

	{"behind a firewall", 3, func(c *testraft.Cluster) { c.OutOfReach(2).OutOfReach(3) }, ""},
	{"behind a balancer without metrics", 3, func(c *testraft.Cluster) {
		c.OutOfReach(1).OutOfReach(3)
		c.Member(2).Metrics, c.Member(2).MetricsWhy = nil, "they belong to a different member"
	}, ""},
	{"down behind a firewall", 3, func(c *testraft.Cluster) { c.OutOfReach(2).OutOfReach(3).Disconnect(3) }, "unreachable etcd-3"},
	{"behind a firewall, before the leader's metrics can show silence", 3, func(c *testraft.Cluster) {
		c.OutOfReach(2).Member(1).Metrics.Over = 2 * time.Second
	}, ""},
	{"behind a firewall, with a cut link to a follower", 3, func(c *testraft.Cluster) { c.OutOfReach(2).CutLink(2, 3) }, "link-cut etcd-2 etcd-3"},
	{"behind a firewall, with a cut link to the leader", 3, func(c *testraft.Cluster) { c.OutOfReach(2).CutLink(1, 2) }, "unreachable etcd-2"},
	{"behind a firewall, beside a partitioned peer", 5, func(c *testraft.Cluster) { c.OutOfReach(2).Partition(3) }, "partitioned etcd-3"},
	{"down behind a firewall, beside a partitioned peer", 5, func(c *testraft.Cluster) {
		c.OutOfReach(2).Disconnect(2).Partition(3)
	}, "unreachable etcd-2"},
	{"behind grpc-proxy", 1, func(c *testraft.Cluster) { c.Listed = false }, ""},
	{"status denied", 3, func(c *testraft.Cluster) { c.Deny() }, "status-denied etcd-1"},
	{"status denied without a quorum", 3, func(c *testraft.Cluster) { c.StandStill(1).StandStill(2).StandStill(3).Deny() }, "no-quorum"},
	{"password rejected", 3, func(c *testraft.Cluster) {
		each(c.Deny(), func(m *etcd.MemberRow) { m.Linearizable = etcd.ReadProbe{} })
	}, "status-denied etcd-1"},
	{"port-forward fails", 3, func(c *testraft.Cluster) { c.Silence(3, cluster.Closed).Forwarded = true }, ""},
	{"one address for all, as in k0s", 3, func(c *testraft.Cluster) {
		each(c.OutOfReach(2).OutOfReach(3), func(m *etcd.MemberRow) { m.ClientURLs = c.Member(1).ClientURLs })
		c.Pulses(2, cluster.Pulse{Outcome: cluster.Closed}).Member(1).Metrics = nil
		c.Member(1).MetricsWhy = "connection refused"
	}, ""},
	{"from pods", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) {
			m.FromPod, m.Linearizable, m.Serializable = true, etcd.ReadProbe{}, etcd.ReadProbe{}
		})
	}, ""},

	{"hung disk of the old leader", 3, func(c *testraft.Cluster) { c.StandStill(1).Elect(2) }, "stalled-disk etcd-1"},
	{"hung disk blocks the status", 3, func(c *testraft.Cluster) { c.Silence(3, cluster.Greeted) }, "stalled-disk etcd-3"},
	{"restarted, and greets before it has a status", 3, func(c *testraft.Cluster) {
		c.Silence(3, cluster.Greeted).Member(3).ClosedAt = now.Add(-20 * time.Second)
	}, "not-answering etcd-3"},
	{"stands still behind a leader that loses packets", 3, func(c *testraft.Cluster) {
		slowAnswers(c.StandStill(3).Pulses(1, greeting(time.Second, time.Millisecond), greeting(0, 200*time.Millisecond)), 1)
	}, "slow-network etcd-1"},
	{"slow leader", 3, func(c *testraft.Cluster) {
		c.SlowDisk(1, 300*time.Millisecond)
		each(c, func(m *etcd.MemberRow) { slowReads(c, m.MemberID, 400*time.Millisecond) })
	}, "slow-disk etcd-1"},
	{"slow leader beside a wrong clock", 3, func(c *testraft.Cluster) {
		c.SlowDisk(1, 300*time.Millisecond).Member(2).Metrics.Clock = &etcd.ClockOffset{AtLeast: time.Minute, AtMost: time.Minute + time.Second}
	}, "slow-disk etcd-1"},
	{"slow leader beside a disk that has just slowed", 3, func(c *testraft.Cluster) {
		c.SlowDisk(1, 300*time.Millisecond).Member(2).Metrics.Fsync.Latest = 300 * time.Millisecond
	}, "slow-disk etcd-1"},
	{"slow follower", 3, func(c *testraft.Cluster) {
		fallBehind(c.SlowDisk(3, 800*time.Millisecond), 3, func(nth int) uint64 { return uint64(2000 + 10*nth) })
	}, "slow-disk etcd-3"},
	{"all disks slow", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) { c.SlowDisk(m.MemberID, 300*time.Millisecond) })
	}, "slow-disk etcd-1"},
	{"slow disk long ago", 3, func(c *testraft.Cluster) { c.SlowDisk(2, time.Second).Member(2).Metrics.At = now.Add(-time.Minute) }, ""},
	{"defragmenting", 3, func(c *testraft.Cluster) { c.StandStill(2).Member(2).Metrics.Defragmenting = true }, ""},
	{"starved", 3, func(c *testraft.Cluster) {
		c.SlowLink(1, 3, 200*time.Millisecond).SlowLink(2, 3, 200*time.Millisecond).SlowDisk(3, 60*time.Millisecond)
		slowAnswers(c.Pulses(3, greeting(0, 400*time.Millisecond), greeting(0, time.Millisecond)), 3)
	}, "starved etcd-3"},
	{"starved, and has never answered", 3, func(c *testraft.Cluster) {
		neverAnswered(c, 3).Pulses(3, greeting(0, 900*time.Millisecond), cluster.Pulse{Outcome: cluster.Mute, Greet: 2 * time.Second})
	}, "starved etcd-3"},
	{"mute for the first seconds, but heard by its peers", 3, func(c *testraft.Cluster) {
		m := neverAnswered(c, 3).Member(3)
		m.Pulses = m.Pulses[len(m.Pulses)-3:]
		m.Serializable.FailingSince = now.Add(-3 * time.Second)
	}, ""},
	{"loses packets, and has never answered", 3, func(c *testraft.Cluster) {
		neverAnswered(c, 3).Pulses(3, greeting(time.Second, time.Millisecond), greeting(0, 200*time.Millisecond))
	}, "slow-network etcd-3"},
	{"starved, and all polls were slow at first", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) { slowAnswers(c.Pulses(m.MemberID, greeting(0, time.Millisecond)), m.MemberID) })
		c.Pulses(3, greeting(0, 400*time.Millisecond))
	}, "starved etcd-3"},
	{"hung disk on a busy machine", 3, func(c *testraft.Cluster) {
		slowAnswers(c.StandStill(3).Pulses(3, greeting(0, 300*time.Millisecond)), 3)
	}, "stalled-disk etcd-3"},
	{"fathom is starved itself", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) {
			slowAnswers(c.Pulses(m.MemberID, greeting(0, 400*time.Millisecond)), m.MemberID)
		})
	}, ""},
	{"one overloaded host", 3, func(c *testraft.Cluster) {
		c.SlowLink(1, 2, time.Second).SlowLink(1, 3, time.Second).SlowLink(2, 3, time.Second)
		each(c, func(m *etcd.MemberRow) { m.PeerURLs = []string{"https://127.0.0.1:2380"} })
	}, "starved etcd-1 etcd-2 etcd-3"},

	{"partitioned", 3, func(c *testraft.Cluster) { c.Partition(3) }, "partitioned etcd-3"},
	{"link to the leader cut", 3, func(c *testraft.Cluster) { c.CutLink(1, 3).LoseLeader(3) }, "link-cut etcd-1 etcd-3"},
	{"link between followers cut", 3, func(c *testraft.Cluster) { c.CutLink(2, 3) }, "link-cut etcd-2 etcd-3"},
	{"packets to a follower are dropped", 3, func(c *testraft.Cluster) {
		c.LoseLeader(3).Member(3).Metrics.Silence = map[uint64]time.Duration{etcd.AnyPeer: 5 * time.Second}
	}, "partitioned etcd-3"},
	{"packets to the leader are dropped", 3, func(c *testraft.Cluster) {
		c.LoseLeader(3).Member(1).Metrics.Silence = map[uint64]time.Duration{3: 5 * time.Second}
	}, "link-cut etcd-1 etcd-3"},
	{"the leader notices a partition before the member does", 3, func(c *testraft.Cluster) {
		c.LoseLeader(3).Member(1).Metrics.Silence = map[uint64]time.Duration{3: 5 * time.Second}
		c.Member(3).Metrics.Silence = map[uint64]time.Duration{etcd.AnyPeer: 2 * time.Second}
	}, "link-cut etcd-1 etcd-3"},
	{"machine off, and still an active peer", 3, func(c *testraft.Cluster) {
		c.Silence(3, cluster.NoRoute).Member(1).Metrics.Silence = map[uint64]time.Duration{3: 5 * time.Second}
	}, "unreachable etcd-3"},
	{"a follower with a hung disk is silent too", 3, func(c *testraft.Cluster) {
		c.StandStill(3).Member(1).Metrics.Silence = map[uint64]time.Duration{3: 15 * time.Second}
	}, "stalled-disk etcd-3"},
	{"packets between followers are dropped", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) { m.Metrics.Keepalives = new(24.0) })
		c.Member(1).Metrics.Keepalives = new(48.0)
	}, "link-cut etcd-2 etcd-3"},
	{"keepalives between followers seem to be missing", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) { m.Metrics.RoughKeepalives = new(24.0) })
		c.Member(1).Metrics.RoughKeepalives = new(48.0)
	}, ""},
	{"one keepalive is late", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) { m.Metrics.Keepalives = new(40.0) })
		c.Member(1).Metrics.Keepalives = new(56.0)
	}, ""},
	{"wrong peer URL", 3, func(c *testraft.Cluster) { c.Member(3).Certs[1].IsClosed = true }, "wrong-peer-url etcd-3"},
	{"peer ports refuse only fathom", 3, func(c *testraft.Cluster) { each(c, func(m *etcd.MemberRow) { m.Certs[1].IsClosed = true }) }, ""},
	{"just restarted", 3, func(c *testraft.Cluster) { c.Disconnect(3).Member(3).Metrics.Started = now.Add(-2 * time.Second) }, ""},
	{"slow link", 3, func(c *testraft.Cluster) { c.SlowLink(1, 3, 300*time.Millisecond) }, "slow-network etcd-1 etcd-3"},
	{"round trips after a partition", 3, func(c *testraft.Cluster) {
		c.SlowLink(2, 3, time.Second)
		for i := range 10 {
			c.Member(3).History[i].Leader = 0
		}
	}, ""},
	{"round trips after a short pause", 3, func(c *testraft.Cluster) {
		missed := &c.SlowLink(2, 3, 150*time.Millisecond).Member(3).History[10]
		*missed = etcd.Sample{At: missed.At, Failure: etcd.TimedOut}
	}, ""},
	{"round trips after a pause that was not seen", 3, func(c *testraft.Cluster) {
		slowReads(c.SlowLink(1, 3, time.Second).SlowLink(2, 3, time.Second), 3, -time.Second)
	}, ""},
	{"round trips after a start", 3, func(c *testraft.Cluster) {
		c.SlowLink(2, 3, 150*time.Millisecond).Member(3).Metrics.Started = now.Add(-40 * time.Second)
	}, ""},
	{"slow link between followers", 3, func(c *testraft.Cluster) { c.SlowLink(2, 3, 300*time.Millisecond) }, "slow-network etcd-2 etcd-3"},
	{"a single member far away", 1, func(c *testraft.Cluster) {
		slowAnswers(c.Pulses(1, greeting(150*time.Millisecond, 310*time.Millisecond)), 1)
		c.Member(1).Linearizable = etcd.ReadProbe{At: now, Err: "timed out after 1.5s", FailingSince: now}
	}, "single-member"},
	{"the only member is defragmented", 1, func(c *testraft.Cluster) { c.StandStill(1).Member(1).Metrics.Defragmenting = true }, "single-member"},
	{"removed, but still an endpoint", 4, func(c *testraft.Cluster) { c.Stop(4).Member(4).Stranger = true }, "stale-endpoint etcd-4"},
	{"learner cut off", 4, func(c *testraft.Cluster) { c.Learner(4).Disconnect(4) }, "partitioned etcd-4"},
	{"the only visible member is cut off", 3, func(c *testraft.Cluster) {
		each(c.OutOfReach(2).OutOfReach(3).Partition(1), func(m *etcd.MemberRow) { m.ClientURLs = c.Member(1).ClientURLs })
	}, "no-leader etcd-1"},
	{"two machines do not answer", 3, func(c *testraft.Cluster) { c.OutOfReach(2).OutOfReach(3).Partition(1) }, "no-quorum etcd-2 etcd-3"},
	{"a balancer without backends", 3, func(c *testraft.Cluster) { c.Silence(3, cluster.Greeted).Member(3).TimesOut = false }, "client-port-unreachable etcd-3"},
	{"fragmented while a member is down", 3, func(c *testraft.Cluster) { c.Stop(3).Member(2).DBSize = 300 << 20 }, "unreachable etcd-3"},
	{"slow member", 3, func(c *testraft.Cluster) { c.SlowLink(1, 3, 300*time.Millisecond).SlowLink(2, 3, 90*time.Millisecond) }, "slow-network etcd-3"},
	{"slow links of a member that has greeted late, on a busy machine", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) { slowAnswers(c, m.MemberID) })
		m := c.SlowLink(1, 3, 300*time.Millisecond).SlowLink(2, 3, 200*time.Millisecond).Pulses(3, greeting(0, 400*time.Millisecond)).Member(3)
		m.Pulses = m.Pulses[len(m.Pulses)-3:]
		m.FirstSeen = now.Add(-4 * time.Second)
	}, "slow-network etcd-3"},
	{"packet loss", 3, func(c *testraft.Cluster) {
		slowReads(c.Pulses(3, greeting(time.Second, 0), greeting(0, 600*time.Millisecond), greeting(0, 0)), 3, 200*time.Millisecond)
		slowAnswers(c, 3)
	}, "slow-network etcd-3"},
	{"a member in another region", 3, func(c *testraft.Cluster) {
		slowAnswers(c.SlowLink(1, 3, 60*time.Millisecond).SlowLink(2, 3, 60*time.Millisecond).Pulses(3, greeting(60*time.Millisecond, 130*time.Millisecond)), 3)
	}, ""},
	{"all links slow", 3, func(c *testraft.Cluster) {
		c.SlowLink(1, 2, 90*time.Millisecond).SlowLink(1, 3, 113*time.Millisecond).SlowLink(2, 3, 50*time.Millisecond)
	}, "slow-network etcd-1 etcd-2 etcd-3"},

	{"diverged", 3, func(c *testraft.Cluster) { c.Diverge(3, 30) }, "diverged etcd-3"},
	{"two members differ", 2, func(c *testraft.Cluster) { c.Diverge(2, 30) }, "diverged etcd-1 etcd-2"},
	{"revisions differ twice", 3, func(c *testraft.Cluster) {
		c.Diverge(3, 1)
		for _, pair := range c.Revisions {
			pair.Comparisons[0].Difference = 0
		}
	}, ""},
	{"hash differs", 3, func(c *testraft.Cluster) {
		c.Diverge(3, 30).Mismatch = &check.Mismatch{Members: []uint64{3}, IsMinority: true, Text: "the hash of etcd-3 differs from the majority"}
	}, "hash-mismatch etcd-3"},
	{"the leader's hash differs", 3, func(c *testraft.Cluster) {
		c.Mismatch = &check.Mismatch{Members: []uint64{1}, IsMinority: true, Text: "the hash of etcd-1 differs from the majority"}
	}, "hash-mismatch etcd-1"},
	{"NOSPACE", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) {
			m.Errors, m.DBSize, m.DBSizeInUse = []string{"memberID:2 alarm:NOSPACE"}, m.Quota, m.Quota
		})
	}, "alarm etcd-1 etcd-2 etcd-3"},
	{"NOSPACE, and the space is free again", 3, func(c *testraft.Cluster) { c.Member(1).Errors = []string{"memberID:2 alarm:NOSPACE"} },
		"alarm etcd-1 etcd-2 etcd-3"},
	{"CORRUPT", 3, func(c *testraft.Cluster) { c.Member(1).Errors = []string{"memberID:3 alarm:CORRUPT"} }, "alarm etcd-1 etcd-2 etcd-3"},
	{"a cluster of its own", 3, func(c *testraft.Cluster) {
		c.OutOfReach(3).Disconnect(3)
		intruder := testraft.New(3, now).Member(3)
		intruder.MemberID, intruder.LeaderID, intruder.ClusterID, intruder.Name, intruder.Role, intruder.Stranger = 9, 9, 0xdd, "", etcd.Leader, true
		intruder.PeerURLs, intruder.ClientURLs = nil, nil
		c.Members = append(c.Members, intruder)
	}, "cluster-id-mismatch 9"},
	{"removed but running", 4, func(c *testraft.Cluster) { c.Member(4).Stranger = true }, "not-in-member-list etcd-4"},
	{"added after the last list", 4, func(c *testraft.Cluster) { c.Member(4).Stranger, c.ListedAt = true, now.Add(-time.Hour) }, ""},
	{"member lists differ", 3, func(c *testraft.Cluster) { c.Member(3).ListDifference = "missing member etcd-2" }, "member-lists-differ etcd-3"},
	{"two leaders", 3, func(c *testraft.Cluster) {
		c.Lately(2, func(s *etcd.Sample, _ int) { s.Leader = 2 }).Member(2).LeaderID = 2
	}, "two-leaders etcd-1 etcd-2"},
	{"restored", 3, func(c *testraft.Cluster) {
		c.Anomalies = []etcd.Anomaly{
			{Kind: etcd.RevisionWentBack, Member: 2, At: now, From: 90, To: 10},
			{Kind: etcd.TermWentBack, Member: 2, At: now.Add(-time.Hour), From: 9, To: 2},
			{Kind: etcd.AppliedAhead, Member: 3, At: now.Add(-time.Hour), From: 200, To: 100},
		}
	}, "revision-went-back etcd-2"},

	{"behind", 3, func(c *testraft.Cluster) { fallBehind(c, 3, func(int) uint64 { return 3700 }) }, "member-behind etcd-3"},
	{"catching up", 3, func(c *testraft.Cluster) {
		c.Member(3).History = c.Member(3).History[40:]
		fallBehind(c, 3, func(nth int) uint64 { return uint64(30_000 - 1000*nth) })
	}, ""},
	{"learner in step", 3, func(c *testraft.Cluster) { c.Learner(3) }, "learner-caught-up etcd-3"},
	{"learner behind", 4, func(c *testraft.Cluster) { fallBehind(c.Learner(4), 4, func(int) uint64 { return 100_000 }) }, "member-behind etcd-4"},
	{"elections", 3, func(c *testraft.Cluster) { c.Elect(2).Elect(3).Elect(1).Elect(2) }, "frequent-elections"},
	{"elections before the start", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) { m.Metrics.LeaderChanges.Total, m.Metrics.Started = 6, now.Add(-5*time.Minute) })
	}, "frequent-elections"},
	{"elections in a year", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) { m.Metrics.LeaderChanges.Total, m.Metrics.Started = 60, now.Add(-365*day) })
	}, ""},
	{"transfers", 3, func(c *testraft.Cluster) {
		c.Elect(2).Elect(3).Elect(1).Elect(2)
		for i := range c.Timeline {
			c.Timeline[i].Moved = true
		}
	}, ""},
	{"elections from a slow disk", 3, func(c *testraft.Cluster) { c.Elect(2).Elect(3).Elect(1).Elect(2).SlowDisk(1, time.Second) }, "slow-disk etcd-1"},
	{"clock ahead", 3, func(c *testraft.Cluster) {
		c.Member(3).Metrics.Clock = &etcd.ClockOffset{AtLeast: 89500 * time.Millisecond, AtMost: 90500 * time.Millisecond}
	}, "clock-drift etcd-3"},
	{"our clock is wrong", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) {
			m.Metrics.Clock = &etcd.ClockOffset{AtLeast: time.Hour, AtMost: time.Hour + time.Second}
		})
	}, ""},
	{"watchers", 3, func(c *testraft.Cluster) { c.Member(2).Metrics.Watchers = new(uint64(24_730)) }, "many-watchers etcd-2"},
	{"watches fail", 3, func(c *testraft.Cluster) {
		c.Watches = []check.LiveMember{{ID: 2, Why: "stream reset", Since: now.Add(-time.Minute)}, {ID: 3, Watching: true, Late: 2 * time.Second}}
		c.Breaches = []check.Breach{{At: now, Member: 1, Name: "etcd-1", Rule: check.Reliable, Text: "revision 8 is missing"}}
	}, "watch-promise-broken etcd-1"},
	{"a watch returns after the status", 3, func(c *testraft.Cluster) {
		c.Watches = []check.LiveMember{{ID: 2, Why: "no leader", Since: now.Add(-time.Minute)}}
		c.Member(2).History[45].Leader = 0
	}, ""},
	{"slow reads", 3, func(c *testraft.Cluster) { slowReads(c, 2, 200*time.Millisecond) }, "slow-requests etcd-2"},
	{"slow reads while fathom starts", 3, func(c *testraft.Cluster) {
		slowReads(c, 2, 200*time.Millisecond)
		each(c, func(m *etcd.MemberRow) { m.FirstSeen = now.Add(-5 * time.Second) })
	}, "slow-requests etcd-2"},
	{"reads fail", 3, func(c *testraft.Cluster) {
		c.Member(2).Linearizable = etcd.ReadProbe{At: now, Err: "timed out after 1.5s", FailingSince: now.Add(-time.Minute)}
	}, "linearizable-reads etcd-2"},
	{"requests fail", 3, func(c *testraft.Cluster) {
		c.Member(2).Metrics.Requests, c.Member(2).Metrics.FailedRequests = &etcd.Counter{Recent: 1000}, &etcd.Counter{Recent: 50, Latest: 5}
	}, "failed-requests etcd-2"},
	{"requests failed in an election", 3, func(c *testraft.Cluster) {
		c.Member(2).Metrics.Requests, c.Member(2).Metrics.FailedRequests = &etcd.Counter{Recent: 1000}, &etcd.Counter{Recent: 50}
	}, ""},
	{"proposals fail", 3, func(c *testraft.Cluster) {
		c.Member(2).Metrics.ProposalsFailed = &etcd.Counter{Recent: 400, Latest: 30}
	}, "failed-proposals etcd-2"},

	{"certificates expire", 3, func(c *testraft.Cluster) {
		c.Member(2).Certs[1].NotAfter = now.Add(20 * day)
		c.OurCert = etcd.Certificate{Use: etcd.CertOurs, URL: "client.crt", NotAfter: now.Add(36 * time.Hour)}
	}, "certificate"},
	{"restarted with an expired peer certificate", 3, func(c *testraft.Cluster) {
		peer := &c.Freeze(3).Member(3).Certs[1]
		peer.NotAfter, peer.SeenAt = now.Add(-day), now
	}, "certificate etcd-3"},
	{"restarted with another member's peer certificate", 3, func(c *testraft.Cluster) {
		peer := &c.Freeze(3).Member(3).Certs[1]
		peer.WrongName, peer.SeenAt = "certificate is valid for 10.0.0.1, not 10.0.0.3", now
	}, "certificate etcd-3"},
	{"peers do not verify names", 3, func(c *testraft.Cluster) { c.Member(3).Certs[1].WrongName = "certificate is valid for localhost" }, ""},
	{"near the quota", 3, func(c *testraft.Cluster) {
		each(c, func(m *etcd.MemberRow) { m.DBSize, m.DBSizeInUse = m.Quota*9/10, m.Quota*8/10 })
	}, "near-quota etcd-1 etcd-2 etcd-3"},
	{"fragmented", 3, func(c *testraft.Cluster) { c.Member(2).DBSize = 300 << 20 }, "fragmented etcd-2"},
	{"growing", 3, func(c *testraft.Cluster) {
		c.Member(1).DBSize++
		c.Member(1).Growth = etcd.Growth{Known: true, BytesPerSecond: 1 << 20, UntilQuota: 30 * time.Minute}
	}, "growth etcd-1"},
	{"a burst that has ended", 3, func(c *testraft.Cluster) {
		c.Member(1).Growth = etcd.Growth{Known: true, BytesPerSecond: 1 << 20, UntilQuota: 30 * time.Minute}
	}, ""},
	{"compaction has stopped", 3, func(c *testraft.Cluster) {
		c.Compaction = etcd.Compaction{Version: 20, Since: now.Add(-12 * time.Minute), Looked: now, From: 100, Revision: 2500}
	}, "compaction-stalled"},
	{"nothing to compact", 3, func(c *testraft.Cluster) {
		c.Compaction = etcd.Compaction{Version: 20, Since: now.Add(-12 * time.Minute), Looked: now, From: 100, Revision: 100}
	}, ""},
	{"compaction was not seen", 3, func(c *testraft.Cluster) {
		c.Compaction = etcd.Compaction{Version: 20, Since: now.Add(-time.Hour), Looked: now.Add(-55 * time.Minute), From: 100, Revision: 2500}
	}, ""},

	{"single", 1, func(*testraft.Cluster) {}, "single-member"},
	{"four voters", 4, func(*testraft.Cluster) {}, "even-number-of-voters"},
	{"one host", 3, func(c *testraft.Cluster) { c.Member(2).PeerURLs = []string{"https://10.0.0.1:2390"} }, "members-on-one-host etcd-1 etcd-2"},
	{"upgrade", 3, func(c *testraft.Cluster) { c.Member(2).Version = "3.7.4" }, "mixed-versions"},
	{"downgrade", 3, func(c *testraft.Cluster) { c.Member(2).StorageVersion, c.Member(2).Downgrade = "3.5.0", "3.5.0" }, "storage-version-lag"},
	{"another cluster's", 3, func(c *testraft.Cluster) { c.Stop(3).Elsewhere = "etcd c1 belongs to staging" }, "other-clusters-etcd"},
}

func (s scenario) report() *raft.Report {
	c := testraft.New(s.members, now)
	s.stage(c)

	return c.Report()
}

func TestFirstFindingNamesTheCause(t *testing.T) {
	for _, s := range scenarios {
		r, got := s.report(), ""
		if len(r.Findings) > 0 {
			got = strings.Join(append([]string{r.Findings[0].Cause}, r.Names(r.Findings[0].Members)...), " ")
		}

		if got != s.first {
			t.Errorf("%s: the first finding is %q, want %q", s.name, got, s.first)
		}
	}
}

// The golden file has every verdict, effect and step.
func TestReports(t *testing.T) {
	var out strings.Builder

	for _, s := range scenarios {
		r := s.report()
		fmt.Fprintf(&out, "== %s: %s, %s, %d can fail\n", s.name, r.Verdict.Health, r.Quorum.Summary(), r.Quorum.CanLose)

		for _, m := range r.Members {
			if m.Verdict.Cause != "" || !m.Dependable {
				fmt.Fprintf(&out, "%s (%s): %s %s; %s\n", m.GetName(), m.Role, m.Verdict.Health, m.Verdict.Cause, describeReliance(m))
			}
		}
		for _, f := range r.Findings {
			fmt.Fprintf(&out, "%s: %s\n  next: %s%s\n", f.Severity, f.Why, f.Next, describeStep(f.Step))
			for _, effect := range f.Effects {
				fmt.Fprintf(&out, "  effect: %s\n", effect.Why)
			}
		}
		for _, pending := range r.Pending {
			fmt.Fprintf(&out, "pending: %s\n", pending)
		}
	}

	const golden = "testdata/reports.golden"
	if os.Getenv("FATHOM_UPDATE") != "" {
		if err := os.WriteFile(golden, []byte(out.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	want, err := os.ReadFile(golden)
	if diff := cmp.Diff(string(want), out.String()); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
}

func describeReliance(m *raft.Member) string {
	if m.Dependable {
		return "dependable"
	}

	return m.WhyNot
}

func describeStep(s raft.Step) string {
	if s == (raft.Step{}) {
		return ""
	}

	return " [" + strings.TrimSpace(s.Action+s.View+" "+s.Member) + "]"
}

func TestEveryFindingIsExplained(t *testing.T) {
	for _, s := range scenarios {
		for _, f := range s.report().Findings {
			if f.Fact == "" || f.Why == "" || f.Next == "" || f.Meaning == "" || !strings.HasPrefix(f.Source, "https://") {
				t.Errorf("%s: %+v", s.name, f)
			}
		}
	}
}

func TestNoStepEndangersTheQuorum(t *testing.T) {
	for _, s := range scenarios {
		r := s.report()

		for _, f := range r.Findings {
			target := r.Member(f.Step.Member)
			isUnsafe := f.Step.Action == raft.Remove && (target.Dependable || !r.SurvivesRemovalOf(target)) ||
				(f.Step.Action == raft.MoveLeader || f.Step.Action == raft.Promote) && !target.Dependable
			if isUnsafe {
				t.Errorf("%s: %+v", s.name, f.Step)
			}
		}
	}
}

func TestACutLinkCountsAgainstTheQuorum(t *testing.T) {
	r := testraft.New(3, now).CutLink(2, 3).Report()

	if r.SurvivesStopOf(r.MemberByID(1)) || r.SurvivesRemovalOf(r.MemberByID(1)) {
		t.Error("etcd-2 and etcd-3 are a quorum without a link")
	}
	if !r.SurvivesStopOf(r.MemberByID(2)) {
		t.Error("etcd-1 and etcd-3 are no quorum")
	}
}

func TestUnknownMemberIsNotReliedOn(t *testing.T) {
	r := testraft.New(3, now).OutOfReach(3).Report()

	if r.SurvivesStopOf(r.MemberByID(2)) || r.SurvivesRemovalOf(r.MemberByID(2)) {
		t.Error("the quorum relies on etcd-3, which only its peers have seen")
	}
}

func TestAllClearNamesWhatItLeftOut(t *testing.T) {
	c := testraft.New(3, now)
	if left := c.Report().NotChecked; len(left) > 0 {
		t.Errorf("all was measured, but: %q", left)
	}

	if left := c.SlowLink(1, 2, 0).Report().NotChecked; len(left) != 1 || !strings.HasPrefix(left[0], "round trips") {
		t.Errorf("without a round trip: %q", left)
	}

	c.Member(2).Metrics, c.Member(2).MetricsWhy = nil, "connection refused"
	if left := c.Report().NotChecked; len(left) != 1 || !strings.Contains(left[0], "of etcd-2 (no metrics)") {
		t.Errorf("without metrics: %q", left)
	}
}
