package raft

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/etcd"
)

// linksOf returns a member's links to the peers that answer.
func (j *judge) linksOf(m *Member) (links []Link) {
	for _, peer := range j.respondingPeers(m) {
		links = append(links, j.Link(m.ID(), peer.ID()))
	}

	return links
}

func isCut(l Link) bool { return l.State == LinkCut }

// findNetworkFaults blames the member that all bad links share, and otherwise the links.
func (j *judge) findNetworkFaults() {
	takesPart := func(m *Member) bool { return m.Reachable && j.isOurs(m) }
	between := slices.DeleteFunc(slices.Clone(j.Links), func(l Link) bool { return !takesPart(j.Member(l.A)) || !takesPart(j.Member(l.B)) })
	worst := worstRoundTrip(between)
	areAllSlow := len(between) > 1 && worst >= SlowRoundTrip && all(between, func(l Link) bool { return l.isComparableTo(worst) })
	if areAllSlow && !j.isFromLoad(worst, worst) && !slices.ContainsFunc(j.Members, j.standsOutOnNetwork) {
		j.findAllLinksSlow(between)
		return
	}

	var blamed []string
	for _, m := range j.membersWhere(func(m *Member) bool { return takesPart(m) || j.losesPackets(m) }) {
		isCutOff := m.Reachable && j.findPartition(m)
		if isCutOff || j.findSlowMemberNetwork(m, between) {
			blamed = append(blamed, m.ID())
		}
	}

	slices.SortStableFunc(between, func(a, b Link) int { return cmp.Compare(b.RTT, a.RTT) })
	for _, link := range slices.Concat(between, j.cutLinksOutOfReach()) {
		if !slices.Contains(blamed, link.A) && !slices.Contains(blamed, link.B) {
			j.findLinkFault(link, usualRoundTrip(between, link))
		}
	}
}

// standsOutOnNetwork reports whether fathom's own connections single out a member, whatever the links between all are.
func (j *judge) standsOutOnNetwork(m *Member) bool {
	if !m.Reachable {
		return false
	}
	return j.hasWorsePath(m) || j.isFartherThanPeers(m, worstRoundTrip(j.linksOf(m)))
}

// cutLinksOutOfReach returns the cut links of the members that fathom cannot reach, but the leader hears.
func (j *judge) cutLinksOutOfReach() (cut []Link) {
	for _, m := range j.membersWhere(func(m *Member) bool { return m.Hearsay == Connected && j.isHeardByLeader(m) }) {
		for _, peer := range j.respondingPeers(m) {
			if link := j.Link(m.ID(), peer.ID()); isCut(link) && peer.Follows {
				cut = append(cut, link)
			}
		}
	}

	if len(cut) > 0 && j.isTooEarlyForSilence() {
		j.await("what the leader hears of its peers")
		return nil
	}
	return cut
}

func worstRoundTrip(links []Link) (worst time.Duration) {
	for _, l := range links {
		worst = max(worst, l.RTT)
	}

	return worst
}

// usualRoundTrip returns the median of the links, without some.
func usualRoundTrip(links []Link, without ...Link) time.Duration {
	var times []time.Duration
	for _, l := range links {
		if l.RTT > 0 && !slices.Contains(without, l) {
			times = append(times, l.RTT)
		}
	}

	return median(times)
}

// isComparableTo allows for links being measured at different times while their round trips rise.
func (l Link) isComparableTo(worst time.Duration) bool { return l.RTT >= max(risingRoundTrip, worst/4) }

const checkPeerPort = "Check firewalls and routes for the peer port, and the peer certificates. The member's log names the error."

func (j *judge) findPartition(m *Member) bool {
	links := j.linksOf(m)
	othersAreConnected := slices.ContainsFunc(j.respondingPeers(m), func(peer *Member) bool { return peer.Follows })
	if m.Follows || !othersAreConnected || !all(links, isCut) {
		return false
	}

	peers := listNames(j.respondingPeers(m))
	j.add(Partitioned, finding.Warning, m).says("cut off from "+peers, m.GetName()+" is running, but is cut off from "+peers).
		shows("by the members' metrics, no Raft message passes between it and any peer").
		advises(checkPeerPort + " Do not remove the member: it catches up when the network is back.")
	return true
}

// isSuspect reports whether a link is bad, or on its way there while reads across it are slow.
func (j *judge) isSuspect(l Link) bool {
	readsAreSlow := j.readsWaitForLeader(j.Member(l.A)) || j.readsWaitForLeader(j.Member(l.B))
	leadsAnEnd := j.Member(l.A).Role == etcd.Leader || j.Member(l.B).Role == etcd.Leader
	isRising := l.RTT >= risingRoundTrip && readsAreSlow && leadsAnEnd
	return l.State == LinkSlow || isRising
}

func (j *judge) findSlowMemberNetwork(m *Member, between []Link) bool {
	links := j.linksOf(m)
	worst := worstRoundTrip(links)
	isSlow := func(l Link) bool { return l.isComparableTo(worst) }
	measured := slices.DeleteFunc(slices.Clone(links), func(l Link) bool { return l.RTT == 0 })
	usual := usualRoundTrip(between, links...)
	standsOut := func(l Link) bool { return isSlow(l) && l.RTT >= 2*usual }

	hasBadLink := slices.ContainsFunc(links, j.isSuspect)
	isOneLinkConfirmed := len(measured) == 1 && j.isFartherThanPeers(m, worst)
	isKnown := len(measured) > 1 || isOneLinkConfirmed
	sharesAll := isKnown && all(measured, standsOut)
	troubled := j.troubledConnections(m)
	hasSymptom := hasBadLink || slices.ContainsFunc(links, isCut) || j.readsWaitForLeader(m) || m.Linearizable.Err != ""

	byLinks := hasBadLink && sharesAll
	byPulses := hasSymptom && j.hasWorsePath(m)
	if !byLinks && !byPulses && !j.losesPackets(m) {
		return false
	}

	// A starved process has slow links too.
	mayBeStarved := slices.ContainsFunc(m.Pulses, j.isLateGreeting) && !j.hasBadPath(m) && !j.has(m, Starved)
	if mayBeStarved && j.isNewlySeen(m) {
		j.await("why " + m.GetName() + " answers slowly")
	}

	f := j.add(SlowNetwork, finding.Warning, m).says("slow network", m.GetName()+"'s network is slow or loses packets")
	for _, l := range links {
		if l.RTT >= risingRoundTrip {
			f.shows(j.describeRoundTrip(l))
		}
	}
	if byLinks {
		f.Fact = "slow network: " + figure.RTT(worst)
		f.Why += fmt.Sprintf(": round trips to its peers take up to %s", figure.RTT(worst))
	}
	if troubled > 0 {
		f.shows(fmt.Sprintf("%d of fathom's last %d connections to it were slow or lost", troubled, len(m.Pulses)))
	}

	f.isCommon = !byPulses && !j.losesPackets(m) && j.isFromLoad(worst, usual) && !j.isFartherThanPeers(m, worst)
	f.advises("Check the network interface of " + m.GetName() + "'s machine for drops and saturation.")
	return true
}

// isFartherThanPeers reports whether even a member's quickest answer to fathom has a good part of a link's round trip, unlike
// those of its peers.
func (j *judge) isFartherThanPeers(m *Member, roundTrip time.Duration) bool {
	quickest := func(m *Member) time.Duration {
		if times := j.answerTimes(m, leastStall); len(times) > 0 {
			return slices.Min(times)
		}
		return 0
	}

	var ofPeers []time.Duration
	for _, peer := range j.respondingPeers(m) {
		ofPeers = append(ofPeers, quickest(peer))
	}

	return quickest(m)-median(ofPeers) >= max(SlowRoundTrip, roundTrip/5)
}

func (j *judge) describeRoundTrip(l Link) string {
	return fmt.Sprintf("round trip between %s and %s: %s", j.Member(l.A).GetName(), j.Member(l.B).GetName(), figure.RTT(l.RTT))
}

func (j *judge) findLinkFault(l Link, usual time.Duration) {
	a, b := j.Member(l.A), j.Member(l.B)
	ends := listNames([]*Member{a, b})

	switch {
	case l.State == LinkCut:
		if j.mayHearNothing(a) || j.mayHearNothing(b) {
			j.await("the other links of " + ends)
		}
		j.add(CutLink, finding.Warning, a, b).says("link cut", "the link between "+ends+" is cut").
			shows("by their metrics, no Raft message passes between them").advises(checkPeerPort)
	case j.isSuspect(l):
		j.add(SlowNetwork, finding.Warning, a, b).
			says("slow link: "+figure.RTT(l.RTT), "the link between "+ends+" is slow: a round trip takes "+figure.RTT(l.RTT)).
			shows(j.describeRoundTrip(l)).advises("Check the route between the two machines for latency and packet loss.").isCommon = j.isFromLoad(l.RTT, usual)
	}
}

// findAllLinksSlow tells a slow network from members that are all short of CPU, as on one overloaded host.
func (j *judge) findAllLinksSlow(links []Link) {
	responding := j.respondingPeers(nil)
	shareHost := all(responding, func(m *Member) bool { return slices.ContainsFunc(m.PeerURLs, isLoopback) })

	var f *Finding
	if shareHost || j.load > 0 || all(responding, j.isSlowToGreet) {
		f = j.add(Starved, finding.Warning, responding...).says("starved of CPU", "all members are slow to answer, but not their network: they are short of CPU")
		f.advises(checkLoad)
	} else {
		f = j.add(SlowNetwork, finding.Warning, responding...).says("slow network", "the network between all members is slow")
		f.advises("Check the network. If the members are far apart, raise --heartbeat-interval and --election-timeout on every member.")
	}

	for _, l := range links {
		f.shows(j.describeRoundTrip(l))
	}
}
