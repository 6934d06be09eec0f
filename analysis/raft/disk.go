package raft

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/etcd"
)

// The limits of etcd's own alerts (contrib/mixin) for the 99th percentile.
const (
	FsyncWarning  = 500 * time.Millisecond
	FsyncCritical = time.Second
	CommitWarning = 250 * time.Millisecond
)

const (
	// slowMeanFsync is five times etcd's recommended 99th percentile. A disk that is always this slow has no outliers to alert on.
	slowMeanFsync = 50 * time.Millisecond
	enoughFsyncs  = 3
)

func (j *judge) findSlowDisk(m *Member) {
	metrics := j.metrics(m)
	if metrics == nil || j.isDefragmenting(m) {
		return
	}

	fsync, commit := ptr.Deref(metrics.FsyncP99, 0), ptr.Deref(metrics.CommitP99, 0)
	isAlwaysSlow := metrics.Fsync.Count >= enoughFsyncs && metrics.Fsync.Mean >= slowMeanFsync

	var measured string
	switch {
	case isAlwaysSlow:
		measured = "WAL fsync takes " + figure.RTT(max(metrics.Fsync.Mean, metrics.Fsync.Latest)) // the mean lags if it has just begun
	case fsync > FsyncWarning:
		measured = "WAL fsync p99 is " + figure.RTT(fsync)
	case commit > CommitWarning:
		measured = "backend commit p99 is " + figure.RTT(commit)
	default:
		wasSlow := metrics.Fsync.P99SinceStart >= slowMeanFsync
		if wasSlow && metrics.Fsync.Count < enoughFsyncs && metrics.Over < 3*time.Second && m.Reachable {
			j.await("the disk latency of " + m.GetName())
		}
		return
	}

	severity := finding.Warning
	if fsync > FsyncCritical && m.Role == etcd.Leader {
		severity = finding.Critical
	}

	var ofPeers []time.Duration
	for _, peer := range j.respondingPeers(m) {
		if theirs := j.metrics(peer); theirs != nil {
			ofPeers = append(ofPeers, theirs.Fsync.Mean)
		}
	}

	f := j.add(SlowDisk, severity, m).says("slow disk: "+measured, m.GetName()+"'s disk is slow: "+measured)
	f.shows(fmt.Sprintf("p99 over the last %s: WAL fsync %s, backend commit %s", figure.Age(metrics.Over), figure.RTT(fsync), figure.RTT(commit)))
	f.advises("Check for other I/O on " + m.GetName() + "'s disk, and give etcd a dedicated SSD.")

	// A sync waits for the CPU once, so load shows in the outliers.
	isLikePeers := metrics.Fsync.Mean <= j.load && metrics.Fsync.Mean <= standOut*median(ofPeers)
	f.isCommon = isLikePeers
	if outlier := max(fsync, commit); !isAlwaysSlow {
		f.isCommon = j.isFromLoad(outlier, outlier)
	}
}

func (j *judge) isDefragmenting(m *Member) bool {
	metrics := j.metrics(m)
	return metrics != nil && metrics.Defragmenting
}

// findStandstill finds a member that answers and names a leader, but applies nothing. Raft's loop waits for each sync of
// the WAL, so it cannot even time out. One that is cut off does the same until its election timeout, and a learner for ever.
func (j *judge) findStandstill(m *Member) {
	if !m.Reachable || !j.isOurs(m) || m.LeaderID == 0 || j.isDefragmenting(m) || j.isReceivingSnapshot(m) {
		return
	}

	withLeader := m.AnsweredFor(func(s etcd.Sample) bool { return s.Leader != 0 })
	stuck := min(withLeader, max(j.fallsBehindFor(m), j.blocksWritesFor(m)))

	switch {
	case stuck >= j.stallTime():
		j.addStalledDisk(m, stuck, fmt.Sprintf("its applied index stays at %d, %s behind", m.AppliedIndex, countEntries(m.Lag)))
	case stuck > 0 && stuck == withLeader, stuck > time.Second:
		j.await("whether " + m.GetName() + " applies entries")
	}

	j.findStaleTerm(m)
}

// fallsBehindFor returns how long a member has applied nothing while others have, unless its network explains that.
func (j *judge) fallsBehindFor(m *Member) time.Duration {
	mayBeCutOff := m.IsLearner && j.metrics(m) == nil
	losesEntries := slices.ContainsFunc(j.Members, func(leader *Member) bool {
		return leader != m && leader.MemberID == m.LeaderID && j.hasWorsePath(leader)
	})
	if mayBeCutOff || losesEntries || !j.hearsLeader(m) || j.losesPackets(m) {
		return 0
	}

	return m.StuckFor()
}

// blocksWritesFor is for a leader that nobody can replace, so that no other member gets ahead of it. A sound leader without
// followers stands still too, so one that is connected must have missed its heartbeats.
func (j *judge) blocksWritesFor(m *Member) time.Duration {
	if m.LeaderID != m.MemberID || j.Quorum.Has || !j.canTrustTimeouts(m) {
		return 0
	}

	missesHeartbeats := func(peer *Member) bool {
		metrics := j.metrics(peer)
		hearsNothing := metrics != nil && metrics.Silence[m.MemberID] >= silentLink
		isNeglected := hearsNothing || peer.LeaderID == 0
		return j.Link(m.ID(), peer.ID()).State == LinkUp && isNeglected
	}
	if len(j.voters()) > 1 && !slices.ContainsFunc(j.respondingPeers(m), missesHeartbeats) {
		return 0
	}

	return min(j.readsFailFor(m), m.AnsweredFor(func(s etcd.Sample) bool { return s.Applied == m.AppliedIndex }))
}

func (j *judge) addStalledDisk(m *Member, stuck time.Duration, evidence string) {
	name := m.GetName()
	f := j.add(StalledDisk, finding.Warning, m).says("disk hangs", fmt.Sprintf("%s's disk hangs: the member has applied nothing for %s", name, figure.Age(stuck)))
	f.shows(evidence).Since = j.now.Add(-stuck)
	f.advises("Check " + name + "'s disk (dmesg, iostat). If the disk is sound, check the MTU between the members.")
	f.mayRestart("Restart the member if it does not catch up once the disk responds.")

	if metrics := j.metrics(m); metrics != nil && metrics.Over > 0 && j.now.Sub(metrics.Fsync.LatestAt) > leastStall/2 {
		f.shows("no WAL fsync has completed lately")
	}
}

func (j *judge) findStaleTerm(m *Member) {
	q := j.Quorum
	isStale := q.Leader != 0 && m.LeaderID != q.Leader && m.Term != 0 && m.Term < q.Term
	hasMissedPolls := slices.ContainsFunc(m.History, func(s etcd.Sample) bool { return s.At.After(q.LeaderSince) && m.LastSeen.Sub(s.At) >= 2*time.Second })
	if !isStale || !hasMissedPolls {
		return
	}

	j.add(StaleTerm, finding.Warning, m).
		says(fmt.Sprintf("stuck in term %d", m.Term),
			fmt.Sprintf("%s is stuck in term %d and takes %s for the leader, while %s leads term %d", m.GetName(), m.Term, j.nameOf(m.LeaderID), q.LeaderName, q.Term)).
		advises("Check " + m.GetName() + "'s disk and log, and its connection to " + q.LeaderName + ".")
}
