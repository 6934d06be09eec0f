//go:build proof && linux

package raftfaults

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/internal/run"
)

// scope says which members a fault is about, and so which ones its finding must name.
type scope int

const (
	oneMember    scope = iota
	oneFollower        // one member, but never the leader
	oneLink            // both ends
	majority           // the cluster, or any of these members
	wholeCluster       // the cluster, or any members
)

// fault is a way to break the cluster, and the truth about it.
type fault struct {
	name  string
	kinds []string // of a right finding
	parts []string // see [testraft.Truth]
	scope scope
	// isGrave says that the member must never be called healthy.
	isGrave bool
	// costsVote says that three members lose their quorum if another one does, too.
	costsVote bool

	strengths []int
	unit      string
	flags     []string     // of all members
	prepare   func(*stage) // runs before fathom starts
	inject    func(*stage) check
	cure      *cure // nil if the proof does not follow the advice
}

// canFollow reports whether a fault can be injected into another member after a first one. A lost quorum is a fault of its own.
func (f fault) canFollow(first fault, members int) bool {
	takesQuorum := members == 3 && first.costsVote && f.costsVote
	return f.scope == oneMember && f.prepare == nil && first.scope != majority && !takesQuorum
}

// stage is a lab with the seed's choices for one fault.
type stage struct {
	*lab
	target   *member
	partner  *member // the other end of a link
	third    *member // not concerned by this fault nor, if there are enough members, by the other
	strength int
	end      context.CancelFunc // of what keeps the fault up, if anything does
}

func (s *stage) milliseconds() time.Duration { return time.Duration(s.strength) * time.Millisecond }
func (s *stage) seconds() time.Duration      { return time.Duration(s.strength) * time.Second }

var faults = []fault{
	{name: "kill", kinds: []string{"unreachable"}, isGrave: true, costsVote: true, inject: kill, cure: &startProcess},
	{name: "machine-off", kinds: []string{"unreachable"}, isGrave: true, costsVote: true, inject: switchOff, cure: &switchOn},
	{name: "sigstop", kinds: []string{"hung"}, isGrave: true, costsVote: true, inject: freeze, cure: &restartProcess},
	{name: "slow-disk", kinds: []string{"slow-disk"}, strengths: []int{150, 300, 600}, unit: "ms", inject: slowDisk},
	{name: "hung-disk", kinds: []string{"stalled-disk"}, isGrave: true, costsVote: true, inject: hangDisk, cure: &repairDisk},
	{name: "starved", kinds: []string{"starved"}, strengths: []int{250, 400, 600}, unit: "ms pauses", inject: starve},
	{name: "cut-off", kinds: []string{"partitioned"}, isGrave: true, costsVote: true, inject: cutOff, cure: &openFirewall},
	{name: "link-cut", kinds: []string{"link-cut"}, scope: oneLink, costsVote: true, inject: cutOneLink, cure: &openFirewall},
	{name: "slow-member", kinds: []string{"slow-network"}, strengths: []int{200, 300, 450}, unit: "ms", inject: delayMember},
	{name: "slow-link", kinds: []string{"slow-network"}, scope: oneLink, strengths: []int{200, 300, 450}, unit: "ms", inject: delayLink},
	{name: "packet-loss", kinds: []string{"slow-network"}, strengths: []int{20, 30, 40}, unit: "%", inject: losePackets},
	{name: "diverged", kinds: []string{"diverged"}, isGrave: true, strengths: []int{1, 30, 200}, unit: "revisions", prepare: corruptValue, inject: diverge},
	{name: "clock-drift", kinds: []string{"clock-drift"}, strengths: []int{10, -90, 600}, unit: "s", inject: driftClock},
	{name: "election-storm", kinds: []string{"frequent-elections"}, scope: wholeCluster, strengths: []int{5, 6, 8}, unit: "elections", inject: forceElections},
	{name: "crash-loop", kinds: []string{"restarts"}, costsVote: true, strengths: []int{3, 6, 10}, unit: "s up", inject: crashLoop},
	{name: "learner", kinds: []string{"learner-caught-up"}, scope: oneFollower, costsVote: true, inject: forgetLearner, cure: &promote},
	{name: "expired-certificate", kinds: []string{"certificate"}, isGrave: true, costsVote: true, inject: expirePeerCertificate, cure: &renewCertificate},
	{name: "nospace", kinds: []string{"alarm"}, scope: wholeCluster, flags: []string{"--quota-backend-bytes=16777216"}, inject: fillDatabase, cure: &freeSpace},
	{name: "own-cluster", kinds: []string{"cluster-id-mismatch"}, isGrave: true, costsVote: true, inject: rebuildAlone},
	{name: "quorum-lost", kinds: []string{"no-quorum"}, parts: []string{"unreachable"}, scope: majority, isGrave: true, inject: killMajority, cure: &startMajority},
	{name: "watcher-flood", kinds: []string{"many-watchers"}, strengths: []int{15000, 25000, 40000}, unit: "watchers", inject: floodWithWatchers, cure: &restartClient},
}

func kill(s *stage) check {
	s.target.stop(syscall.SIGKILL)
	return refusesConnections(s.target)
}

// switchOff takes the link down first, so that no connection is closed in good order.
func switchOff(s *stage) check {
	s.ip(s.target.name, "link", "set", "eth0", "down")
	s.target.stop(syscall.SIGKILL)
	return isLostTo(s.third, s.target)
}

func freeze(s *stage) check {
	s.target.signal(syscall.SIGSTOP)
	return isSilent(s.target)
}

func slowDisk(s *stage) check {
	tookHold := metricRises(s.target, "etcd_disk_wal_fsync_duration_seconds_sum", 5*s.milliseconds().Seconds())
	s.target.delaySyncs(s.milliseconds())
	return tookHold
}

func hangDisk(s *stage) check {
	s.target.delaySyncs(15 * time.Minute)
	return isStuck(s.target, s.third)
}

// starve lets the process run for 20 ms at a time, as a throttled container does, without using any CPU itself.
func starve(s *stage) check {
	s.background.Go("duty cycle", func(ctx context.Context) {
		for run.Sleep(ctx, 20*time.Millisecond, nil) {
			s.target.signal(syscall.SIGSTOP)
			run.Sleep(ctx, s.milliseconds(), nil)
			s.target.signal(syscall.SIGCONT)
		}
	})
	return isOftenSlow(s.target, s.milliseconds()/3)
}

func cutOff(s *stage) check {
	s.cutLinks(s.target, s.others(s.target)...)
	return all(isLostTo(s.third, s.target), hasNoLeader(s.target))
}

func cutOneLink(s *stage) check {
	s.cutLinks(s.target, s.partner)
	return all(linkIsCut(s.target, s.partner), linkWorks(s.third, s.target), linkWorks(s.third, s.partner))
}

// delayMember delays all that the member sends, also to clients.
func delayMember(s *stage) check {
	s.delay(s.milliseconds(), "iif", s.target.name)
	return isOftenSlow(s.target, s.milliseconds())
}

func delayLink(s *stage) check {
	s.delay(s.milliseconds(), "iif", s.target.name, "to", s.partner.address)
	return linkTakes(s.partner, s.target, s.milliseconds())
}

// losePackets is checked by the answers that TCP had to send again, which takes at least 200 ms.
func losePackets(s *stage) check {
	s.drop(s.target, fmt.Sprintf("iifname %s numgen random mod 100 < %d", s.target.name, s.strength))
	return isOftenSlow(s.target, 200*time.Millisecond)
}

var (
	configKey   = []byte("/app/config")
	configValue = bytes.Repeat([]byte("A"), 16)
)

// corruptValue changes one value in the member's database file, which nothing notices yet.
func corruptValue(s *stage) {
	leader := s.awaitLeader(s.members)
	s.await("the value", func() error { return s.target.put(string(configKey), configValue) })
	s.target.stop(syscall.SIGTERM)

	file := filepath.Join(s.target.dataDir(), "member", "snap", "db")
	database, err := os.ReadFile(file)
	s.must(err)
	s.must(os.WriteFile(file, bytes.ReplaceAll(database, configValue, bytes.ToLower(configValue)), 0o600))

	s.must(s.target.start())
	s.awaitHealthy()
	s.moveLeader(leader)
}

// diverge sends transactions that write only where the value is intact.
func diverge(s *stage) check {
	isIntact := &pb.Compare{Key: configKey, Target: pb.Compare_VALUE, TargetUnion: &pb.Compare_Value{Value: configValue}}
	for n := range s.strength {
		put := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: fmt.Append(nil, "/app/next/", n)}}}
		_, err := call(pb.NewKVClient(s.third.conn).Txn, &pb.TxnRequest{Compare: []*pb.Compare{isIntact}, Success: []*pb.RequestOp{put}})
		s.must(err)
	}
	return lacksRevisions(s.target, s.third, s.strength)
}

func driftClock(s *stage) check {
	s.target.stepClock(s.seconds())
	return clockIsOff(s.target, s.seconds())
}

// forceElections pauses each leader until the others have elected another. The storm is over when it returns.
func forceElections(s *stage) check {
	before, err := s.third.status()
	s.must(err)

	for range s.strength {
		leader := s.awaitLeader(s.members)
		leader.signal(syscall.SIGSTOP)
		s.awaitLeader(s.others(leader))
		leader.signal(syscall.SIGCONT)

		s.awaitHealthy()
		time.Sleep(time.Second)
	}

	return statusIs(s.third, "a term for each election", func(now *pb.StatusResponse) bool { return now.RaftTerm >= before.RaftTerm+uint64(s.strength) })
}

func crashLoop(s *stage) check {
	s.background.Go("crash loop", func(ctx context.Context) {
		for ctx.Err() == nil {
			s.target.stop(syscall.SIGKILL)
			run.Sleep(ctx, 2*time.Second, nil)
			if err := s.target.start(); err != nil {
				s.Error(err)
				return
			}
			run.Sleep(ctx, s.seconds(), nil)
		}
	})
	return restartsTwice(s.target)
}

func forgetLearner(s *stage) check {
	s.rejoinAsLearner(s.target)
	return statusIs(s.target, "a learner with data", func(now *pb.StatusResponse) bool { return now.IsLearner && now.Header.Revision > 1 })
}

// expirePeerCertificate restarts the member, because connections that exist outlive their certificates.
func expirePeerCertificate(s *stage) check {
	s.target.stop(syscall.SIGTERM)
	s.issue(s.target.name+"-peer", s.target.address, -time.Hour)
	s.must(s.target.start())

	return all(s.third.read, func() error {
		_, err := s.third.probe(s.target)
		if !strings.Contains(fmt.Sprint(err), "certificate has expired") {
			return fmt.Errorf("the peer port of %s serves no expired certificate: %v", s.target, err)
		}
		return nil
	})
}

func fillDatabase(s *stage) check {
	hasAlarm := statusIs(s.third, "an alarm", func(now *pb.StatusResponse) bool {
		return slices.ContainsFunc(now.Errors, func(text string) bool { return strings.Contains(text, "NOSPACE") })
	})

	s.await("a full database", func() error {
		_ = s.target.put("/app/large", make([]byte, 1<<20)) // fails in the end
		return hasAlarm()
	})
	return hasAlarm
}

// rebuildAlone is what a second `kubeadm init` on the member's machine does.
func rebuildAlone(s *stage) check {
	before, err := s.third.status()
	s.must(err)

	s.target.stop(syscall.SIGTERM)
	s.must(os.RemoveAll(s.target.dataDir()))
	s.must(s.target.start("--initial-cluster=" + s.target.name + "=" + s.target.peerURL()))

	return all(s.target.read, statusIs(s.target, "another cluster ID", func(now *pb.StatusResponse) bool { return now.Header.ClusterId != before.Header.ClusterId }))
}

func (s *stage) majority() []*member {
	return append([]*member{s.target}, s.others(s.target, s.third)...)[:len(s.members)/2+1]
}

func killMajority(s *stage) check {
	for _, m := range s.majority() {
		m.stop(syscall.SIGKILL)
	}
	return hasNoLeader(s.third)
}

// floodWithWatchers is a client that leaks watches on keys that nobody writes.
func floodWithWatchers(s *stage) check {
	tookHold := metricRises(s.target, "etcd_debugging_mvcc_watcher_total", 0.99*float64(s.strength))
	ctx, cancel := context.WithCancel(s.background.Context())
	s.end = cancel
	stream, err := pb.NewWatchClient(s.target.conn).Watch(ctx)
	s.must(err)

	const batch = 100
	for n := 0; n < s.strength; n += batch {
		for i := range batch {
			create := &pb.WatchCreateRequest{Key: fmt.Append(nil, "/app/sessions/", n+i)}
			s.must(stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}))
		}
		for range batch {
			_, err := stream.Recv()
			s.must(err)
		}
	}
	return tookHold
}
