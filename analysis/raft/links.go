package raft

import (
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"fathom/watchers/etcd"
)

const (
	// SlowRoundTrip is the default heartbeat interval. etcdMemberCommunicationSlow fires above the same bucket.
	SlowRoundTrip = 100 * time.Millisecond
	// etcd smooths the round trip over about half a minute. A third of the limit is enough if another sign agrees.
	risingRoundTrip = SlowRoundTrip / 3
	// reconnectTime is how long peers may take to connect to a member that has returned.
	reconnectTime = 5 * time.Second
	// peerTimeout is how long peers may take to notice a silent member (rafthttp.ConnReadTimeout, and a poll).
	peerTimeout = 8 * time.Second
	// silentLink is more than two intervals of a stream's keepalives.
	silentLink = 3500 * time.Millisecond
	// roundTripEvery is how often etcd measures round trips (rafthttp/probing_status.go), and how often that is read.
	roundTripEvery = 36 * time.Second
)

func (j *judge) judgeLinks() {
	listed := j.membersWhere(func(m *Member) bool { return j.Listed && !m.Stranger })
	unheard := j.missKeepalives(listed)

	for i, a := range listed {
		for _, b := range listed[i+1:] {
			link := Link{A: a.ID(), B: b.ID(), State: LinkUnknown, RTT: max(j.roundTrip(a, b), j.roundTrip(b, a))}
			states := []LinkState{j.reportedLink(a, b), j.reportedLink(b, a)}

			switch {
			case slices.Contains(states, LinkCut), slices.Equal(unheard, []*Member{a, b}):
				link.State, link.RTT = LinkCut, 0
			case link.RTT >= SlowRoundTrip:
				link.State = LinkSlow
			case slices.Contains(states, LinkUp):
				link.State = LinkUp
			}

			j.Links = append(j.Links, link)
		}
	}
}

// missKeepalives returns the followers that receive one peer's keepalives less than the leader does. Followers exchange no
// other messages, so this is the only early sign of a link between two of them that drops packets.
func (j *judge) missKeepalives(members []*Member) []*Member {
	leader := j.MemberByID(j.Leader.ID)
	isComparable := func(m *Member) bool {
		isMeasured := m.Reachable && j.metrics(m) != nil && m.MetricsWhy == ""
		isSteady := !hasReturned(m) && j.now.Sub(runningSince(m)) > metricsFresh
		return isMeasured && isSteady && m.Version == leader.Version // their size depends on it
	}
	if leader == nil || len(members) < 3 || !all(members, isComparable) || !slices.Contains(members, leader) {
		return nil
	}

	if !all(members, func(m *Member) bool { return m.Metrics.Keepalives != nil }) {
		j.awaitKeepalives(members, leader)
		return nil
	}

	full := *leader.Metrics.Keepalives
	perPeer := full / float64(len(members)-1)
	return slices.DeleteFunc(slices.Clone(members), func(m *Member) bool { return full-*m.Metrics.Keepalives <= 0.8*perPeer })
}

// awaitKeepalives waits for their rough rate, and for the exact one only if a follower seems to lack all of one peer's.
func (j *judge) awaitKeepalives(members []*Member, leader *Member) {
	peers := float64(len(members) - 1)
	isTooEarly := func(m *Member) bool {
		return m.Metrics.RoughKeepalives == nil && m.Metrics.Over < metricsFresh && !m.FromPod
	}
	lacksPeer := func(m *Member) bool {
		own, full := ptr.Deref(m.Metrics.RoughKeepalives, 0), ptr.Deref(leader.Metrics.RoughKeepalives, 0)
		return own < full*(peers-0.9)/peers
	}

	if slices.ContainsFunc(members, isTooEarly) || slices.ContainsFunc(members, lacksPeer) {
		j.await("the links between the followers")
	}
}

// reportedLink returns what a member's metrics say about a peer, unless they are too old to know of a change in that peer.
func (j *judge) reportedLink(from, to *Member) LinkState {
	metrics := j.metrics(from)
	if metrics == nil || metrics.ActivePeers == nil || !from.answers() || !j.isOurs(from) {
		return LinkUnknown
	}

	if metrics.ActivePeers[to.MemberID] && !j.hearsNothing(from, to) {
		mayNotKnowYet := !to.answers() && !to.LastSeen.IsZero() && metrics.At.Sub(to.LastSeen) < peerTimeout
		if mayNotKnowYet {
			return LinkUnknown
		}
		return LinkUp
	}

	hadTime := func(m *Member) bool {
		isNew := m.Metrics == nil && m.MetricsWhy == ""
		hasRunLong := !isNew && metrics.At.Sub(runningSince(m)) > reconnectTime
		return !m.Reachable || hasRunLong
	}
	if hadTime(from) && hadTime(to) {
		return LinkCut
	}
	return LinkUnknown
}

// hearsNothing finds a link on which packets are dropped, which etcd may report as active for a minute. A follower that
// still names its leader is no sign: its disk may hang, so that it sends nothing.
func (j *judge) hearsNothing(listener, peer *Member) bool {
	silence := listener.Metrics.Silence
	if silence[etcd.AnyPeer] >= silentLink {
		return true
	}

	isLeftBehind := peer.MemberID == j.Leader.ID && peer.Reachable && listener.StuckFor() >= silentLink
	if isLeftBehind && silence[peer.MemberID] >= silentLink { // with a disk that hangs, it would still receive
		return true
	}

	leading := etcd.Span(listener.Lately(func(s etcd.Sample) bool { return s.OK && s.Leader == listener.MemberID }))
	ledThroughout := leading >= j.now.Sub(listener.Metrics.At)+silentLink || leading == etcd.Span(listener.History)
	mayHang := peer.Reachable && peer.LeaderID != 0

	return listener.MemberID == j.Leader.ID && ledThroughout && silence[peer.MemberID] >= silentLink && !mayHang
}

// mayHearNothing reports whether a member's keepalives have stopped, but for too short a time to call all its links cut.
func (j *judge) mayHearNothing(m *Member) bool {
	metrics := j.metrics(m)
	if metrics == nil {
		return false
	}

	silence := metrics.Silence[etcd.AnyPeer]
	return silence >= min(metrics.Over, etcd.KeepaliveInterval) && silence < silentLink
}

// runningSince returns when a member last started or began to answer again, or zero.
func runningSince(m *Member) (since time.Time) {
	if m.Metrics != nil {
		since = startedAt(m.Metrics)
	}

	answered := m.Lately(func(s etcd.Sample) bool { return s.OK })
	wasSilent := len(answered) > 0 && len(answered) < len(m.History)
	if wasSilent && answered[0].At.After(since) {
		return answered[0].At
	}
	return since
}

// roundTrip returns the last one that a member has measured to a peer, or 0 if there is none that still holds.
func (j *judge) roundTrip(from, to *Member) time.Duration {
	measured, ok := j.measuredRoundTrip(from, to.MemberID)
	if !ok {
		return 0
	}

	isReadSlow := j.readsWaitForLeader(from) || j.readsWaitForLeader(to)
	wasSlow := measured.P99SinceStart >= SlowRoundTrip || isReadSlow
	awaitsMeasurement := wasSlow && measured.Count == 0 && from.Metrics.Over < roundTripEvery && to.answers()
	awaitsReads := measured.Latest >= SlowRoundTrip && j.now.Sub(from.FirstSeen) < reconnectTime
	if awaitsMeasurement || awaitsReads {
		j.unmeasured = append(j.unmeasured, [2]*Member{from, to})
	}

	if measured.Latest >= risingRoundTrip && !isReadSlow && j.isLeftOver(measured, from, to) {
		return 0
	}
	return measured.Latest
}

// awaitRoundTrips does not wait for the links of a member whose own fault already explains why they seem slow.
func (j *judge) awaitRoundTrips() {
	for _, ends := range j.unmeasured {
		explains := func(f *Finding) bool {
			isOfEnd := f.concerns(ends[0]) || f.concerns(ends[1]) || j.involvesLeader(f)
			return len(f.Members) == 1 && f.is(disturbs) && isOfEnd
		}
		if !slices.ContainsFunc(j.found, explains) {
			j.await("the round trips between the members")
		}
	}
}

func (j *judge) measuredRoundTrip(from *Member, to uint64) (etcd.Latency, bool) {
	if metrics := j.metrics(from); metrics != nil && from.answers() {
		if i := slices.IndexFunc(metrics.Peers, func(p etcd.PeerRTT) bool { return p.Member == to }); i >= 0 {
			return metrics.Peers[i].Latency, true
		}
	}

	return etcd.Latency{}, false
}

// isLeftOver reports whether a high round trip may come from a probe that has waited for a member to start, resume or be
// reconnected, or for the CPU. That inflates etcd's smoothed value for about two minutes, in which it falls.
func (j *judge) isLeftOver(measured etcd.Latency, from, to *Member) bool {
	const probers = 2 // each observes once in a round
	isYoung := func(m *Member) bool { return m.Metrics != nil && j.now.Sub(startedAt(m.Metrics)) < 2*time.Minute }
	hasRisen := measured.CountSinceStart > probers && measured.Latest >= measured.MeanSinceStart

	switch {
	case hasReturned(from), hasReturned(to), j.wasPaused(from), j.wasPaused(to), j.outrunsLink(from), j.outrunsLink(to):
		return true
	case j.load == 0 && fitsLoad(measured.Latest, j.usualMeasuredRoundTrip(), j.pastLoad):
		return true
	case isYoung(from):
		return !hasRisen
	}

	return isYoung(to)
}

// usualMeasuredRoundTrip returns the median of all that the members have measured last.
func (j *judge) usualMeasuredRoundTrip() time.Duration {
	var times []time.Duration
	for _, from := range j.respondingPeers(nil) {
		for _, to := range j.respondingPeers(from) {
			if measured, ok := j.measuredRoundTrip(from, to.MemberID); ok {
				times = append(times, measured.Latest)
			}
		}
	}

	return median(times)
}

// outrunsLink reports whether all but one of a follower's recent reads were much quicker than its round trip to the leader, although
// each needs one.
func (j *judge) outrunsLink(m *Member) bool {
	measured, _ := j.measuredRoundTrip(m, m.LeaderID)
	rtt := measured.Latest

	recent := m.Lately(func(s etcd.Sample) bool { return j.now.Sub(s.At) <= readSpan })
	fitting := map[time.Duration]bool{} // a sample repeats the last read
	for _, s := range recent {
		if 3*s.RTT >= rtt {
			fitting[s.RTT] = true
		}
	}

	hasMissedPoll := slices.ContainsFunc(recent, func(s etcd.Sample) bool { return !s.OK })
	_, confirmed := j.recentReads(m)

	return rtt >= risingRoundTrip && confirmed > 0 && !m.IsLearner && m.Linearizable.OK() && !hasMissedPoll && len(fitting) < 2
}

// wasPaused reports whether a member has missed a poll in the last two minutes, although its network seems sound.
func (j *judge) wasPaused(m *Member) bool {
	return slices.ContainsFunc(m.History, func(s etcd.Sample) bool { return s.Failure == etcd.TimedOut }) && !j.hasBadPath(m)
}

// hasReturned reports whether a member was paused or cut off in the last two minutes.
func hasReturned(m *Member) bool {
	missed := 0
	for _, s := range m.History {
		if s.OK && s.Leader != 0 {
			missed = 0
		} else if missed++; missed == 3 {
			return true
		}
	}

	return false
}
