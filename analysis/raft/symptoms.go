package raft

import (
	"fmt"
	"slices"
	"time"

	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/etcd"
)

// MaxLag is how many entries a dependable member may be behind. A busy etcd writes that many between two polls. etcd itself
// promotes a learner that has 90 % of the index, even if it is a million entries behind (isLearnerReady).
const MaxLag = 1000

const (
	lagTime  = 5 * time.Second  // how long a member must be behind
	readSpan = 12 * time.Second // of the reads whose latency counts
	soonTime = time.Minute      // a member that will have caught up by then has no fault

	// The limits of etcd's own alerts.
	slowRequest              = 150 * time.Millisecond
	failedRequestShare       = 0.01
	failedProposalsPerSecond = 5

	// slowAnswer is more than any distance on earth explains.
	slowAnswer = time.Second

	manyWatchers = 10_000
)

// findSymptoms finds what a member's clients suffer from. Most of it becomes the effect of a cause.
func (j *judge) findSymptoms(m *Member) {
	if !m.answers() || !j.isOurs(m) {
		return
	}

	j.awaitFirstSamples(m)
	if j.isDefragmenting(m) {
		return
	}

	j.findLeaderless(m)
	j.findLag(m)
	j.findSlowReads(m)
	if metrics := j.metrics(m); metrics != nil {
		j.findFailures(m, metrics)
		j.findManyWatchers(m, metrics)
	}
}

func (j *judge) awaitFirstSamples(m *Member) {
	if !m.Reachable {
		return
	}

	if len(m.History) < 2 { // a lag is measured against the poll before
		j.await("a second status")
	}
	if m.Metrics == nil && m.MetricsWhy == "" {
		j.await("the metrics")
	}

	isUnchecked := m.CertsAt.IsZero() || j.lacksPeerCertificate(m)
	if isUnchecked && !m.FromPod {
		j.await("the certificates")
	}
}

func (j *judge) findLeaderless(m *Member) {
	name := m.GetName()
	leaderless := m.AnsweredFor(func(s etcd.Sample) bool { return s.Leader == 0 })
	failing := min(j.readsFailFor(m), m.AnsweredFor(func(s etcd.Sample) bool { return s.Leader != 0 }))

	switch {
	case m.Reachable && m.LeaderID == 0 && leaderless >= j.readPatience():
		j.add(NoLeader, finding.Warning, m).says("no leader", name+" has had no leader for "+figure.Age(leaderless)).advises(checkPeerPort)
		if j.Quorum.Has && leaderless < 2*peerTimeout && j.metrics(m) != nil && !j.hasCutLink(m) {
			j.await("the links of " + name)
		}
	case failing >= j.readPatience() && j.load > 0 && j.isCommitting(m):
		j.add(SlowRequests, finding.Warning, m).says("reads time out", name+" applies entries, but its linearizable reads time out").
			advises("Check the load and the disk of " + name + "'s machine.")
	case m.LeaderID != 0 && failing >= j.readPatience() && !j.mayAwaitElection(m, failing) && !j.losesPackets(m): // or they may only fail on their way to fathom
		j.add(ReadsFail, finding.Warning, m).says("reads fail", name+" names a leader, but its linearizable reads are failing: "+m.Linearizable.Err).
			advises("Check the member's log, and its connection to the leader.")
	case m.Reachable && !m.Follows && j.Quorum.Has && j.hearsLeader(m):
		j.await("a read from " + name)
	}
}

// mayAwaitElection reports whether a member's reads fail for want of a leader that it has not given up yet. That takes
// its election timeout, which fathom cannot see.
func (j *judge) mayAwaitElection(m *Member, failing time.Duration) bool {
	const longestElection = 100 * time.Second // twice the longest timeout that etcd accepts

	leader := j.MemberByID(m.LeaderID)
	return leader != nil && !leader.answers() && !j.Quorum.Has && failing < longestElection
}

func (j *judge) hasCutLink(m *Member) bool { return !j.reachesAll(m, j.Members) }

func countEntries(n uint64) string {
	if n == 1 {
		return "1 entry"
	}

	return figure.Count(int(n)) + " entries"
}

// behindFor returns for how long a member has been too many entries behind, or has lacked entries that were committed
// several seconds before.
func behindFor(m *Member) time.Duration {
	byEntries := etcd.Span(m.Lately(func(s etcd.Sample) bool { return s.OK && s.Lag > MaxLag }))

	var byTime time.Duration
	for _, s := range m.History {
		if s.OK && s.Applied+s.Lag > m.AppliedIndex && s.Applied <= m.AppliedIndex {
			byTime = max(byTime, m.LastSeen.Sub(s.At))
		}
	}

	return max(byEntries, min(byTime, etcd.Span(m.Lately(func(s etcd.Sample) bool { return s.OK }))))
}

func (j *judge) isReceivingSnapshot(m *Member) bool {
	metrics := j.metrics(m)
	return metrics != nil && metrics.ReceivingSnapshot
}

func (j *judge) isCatchingUp(m *Member) bool {
	slope, _ := m.LagTrend()
	arrivesSoon := slope < 0 && float64(m.Lag)/-slope < soonTime.Seconds()
	return j.isReceivingSnapshot(m) || arrivesSoon
}

func (j *judge) findLag(m *Member) {
	if !m.Reachable || j.isCatchingUp(m) {
		return
	}

	behind := behindFor(m)
	if behind < lagTime+10*j.load {
		if m.Lag > MaxLag {
			j.await("whether " + m.GetName() + " catches up")
		}
		return
	}

	f := j.add(Behind, finding.Warning, m).
		says(countEntries(m.Lag)+" behind", fmt.Sprintf("%s is %s behind and not catching up", m.GetName(), countEntries(m.Lag)))
	f.advises("Check the member's CPU, disk and bandwidth to the leader, and what its clients read.").Since = j.now.Add(-behind)
	if m.IsLearner {
		f.Next += " Do not promote it yet."
	}
}

// recentReads returns the median latencies of fathom's reads in the last seconds: from the member's own store, and confirmed
// by the leader. They are 0 if there were too few.
func (j *judge) recentReads(m *Member) (local, confirmed time.Duration) {
	var locals, confirmeds []time.Duration
	var last time.Duration

	for _, s := range m.Lately(func(s etcd.Sample) bool { return j.now.Sub(s.At) <= readSpan }) {
		if s.OK && s.RTT != last && s.RTT > 0 { // a sample repeats the last read
			locals, confirmeds, last = append(locals, s.LocalRTT), append(confirmeds, s.RTT), s.RTT
		}
	}

	if len(confirmeds) < 3 {
		return 0, 0
	}
	return median(locals), median(confirmeds)
}

// readsWaitForLeader leaves out the way from fathom to the member, which both reads share.
func (j *judge) readsWaitForLeader(m *Member) bool {
	local, confirmed := j.recentReads(m)
	return confirmed-local >= SlowRoundTrip+2*j.load
}

// usualReadWait returns how long the reads of a member's peers wait for the leader.
func (j *judge) usualReadWait(m *Member) time.Duration {
	var waits []time.Duration
	for _, peer := range j.respondingPeers(m) {
		local, confirmed := j.recentReads(peer)
		waits = append(waits, confirmed-local)
	}

	return median(waits)
}

func (j *judge) findSlowReads(m *Member) {
	local, confirmed := j.recentReads(m)
	if confirmed-local >= slowRequest+2*j.OwnDelay {
		f := j.add(SlowRequests, finding.Warning, m).
			says("reads take "+figure.RTT(confirmed), fmt.Sprintf("linearizable reads on %s take %s", m.GetName(), figure.RTT(confirmed))).
			shows("serializable reads take " + figure.RTT(local) + ", so the member waits for the leader or for its own entries").
			advises("Check the write load, the leader's disk, and the link to the leader.")
		f.isCommon = j.isFromLoad(confirmed-local, j.usualReadWait(m))
		return
	}

	if local >= slowAnswer+2*j.OwnDelay && !j.Forwarded {
		f := j.add(SlowRequests, finding.Warning, m).
			says("answers take "+figure.RTT(local), fmt.Sprintf("%s is slow: it answers every request, but takes %s", m.GetName(), figure.RTT(local))).
			advises("Check the load of " + m.GetName() + "'s machine, and the network from this machine to it.")
		f.isCommon = j.load > 0 && !j.greetsLaterThanPeers(m)
		return
	}

	waitedForLeader := m.Linearizable.OK() && m.Serializable.OK() && m.Linearizable.RTT-m.Serializable.RTT >= SlowRoundTrip
	lastWasSlow := waitedForLeader || m.StatusRTT >= slowAnswer
	if lastWasSlow && confirmed == 0 && j.now.Sub(m.FirstSeen) < j.stallTime() {
		j.await("the read latency of " + m.GetName())
	}
}

// awaitLastingSlowness keeps a command from concluding in its first seconds, in which its own start may be what is slow.
func (j *judge) awaitLastingSlowness() {
	const settling = readSpan + 3*time.Second

	isSlowness := func(f *Finding) bool {
		return slices.Contains([]string{SlowRequests, ReadsFail, SlowNetwork, Starved}, f.Cause)
	}
	isNew := func(m *Member) bool { return j.now.Sub(m.FirstSeen) < settling }

	if slices.ContainsFunc(j.found, isSlowness) && all(j.Members, isNew) {
		j.await("whether the slowness lasts")
	}
}

// findFailures only reports failures that go on, because each election fails the requests that are under way.
func (j *judge) findFailures(m *Member, metrics *etcd.Metrics) {
	const least = 10
	name, over := m.GetName(), figure.Age(metrics.Over)
	goesOn := func(c *etcd.Counter) bool { return c != nil && c.Latest > 0 && c.Recent-c.Latest >= least }

	if failed := metrics.ProposalsFailed; goesOn(failed) && float64(failed.Recent) > failedProposalsPerSecond*metrics.Over.Seconds() {
		j.add(FailedProposals, finding.Warning, m).
			says(fmt.Sprintf("%d proposals failed", failed.Recent), fmt.Sprintf("%d proposals failed on %s in the last %s", failed.Recent, name, over)).
			advises("Check the member's log for timeouts, and the leader's disk.")
	}

	failed, requests := metrics.FailedRequests, metrics.Requests
	if goesOn(failed) && !m.IsLearner && float64(failed.Recent) > failedRequestShare*float64(requests.Recent) {
		share := fmt.Sprintf("%.0f %% of requests", 100*float64(failed.Recent)/float64(requests.Recent))
		j.add(FailedRequests, finding.Warning, m).says(share+" fail", fmt.Sprintf("%s to %s failed in the last %s", share, name, over)).
			advises("Check the member's log and the clients' logs for the errors.")
	}
}

func (j *judge) findManyWatchers(m *Member, metrics *etcd.Metrics) {
	if metrics.Watchers == nil || *metrics.Watchers < manyWatchers {
		return
	}

	watchers := figure.Count(int(*metrics.Watchers)) + " watchers"
	f := j.add(ManyWatchers, finding.Warning, m).says(watchers, m.GetName()+" has "+watchers)
	f.advises("Find the client that leaks watches, such as an API server without a watch cache, and restart that client.")

	for _, peer := range j.respondingPeers(m) {
		if theirs := j.metrics(peer); theirs != nil && theirs.Watchers != nil {
			f.shows(fmt.Sprintf("%s has %s", peer.GetName(), figure.Count(int(*theirs.Watchers))))
		}
	}
}
