package raft

import (
	"fmt"
	"math"
	"slices"
	"time"

	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/etcd"
)

const (
	// slowGreeting is a hundred times what a TLS handshake costs, and the default heartbeat interval.
	slowGreeting = 100 * time.Millisecond
	// oftenSlow is the share of slow polls that asks for an explanation.
	oftenSlow = 0.25
	// enoughPulses make it unlikely that a lossy network has spared every connection.
	enoughPulses = 8
	// enoughPulseTime is longer than a burst of load.
	enoughPulseTime = 6 * time.Second
	// lostPacket is a little less than the time after which TCP repeats the first packet of a connection.
	lostPacket = 900 * time.Millisecond
)

func count[T cluster.Pulse | etcd.Sample](items []T, holds func(T) bool) (n int) {
	for _, item := range items {
		if holds(item) {
			n++
		}
	}

	return n
}

func hasEnoughPulses(m *Member) bool {
	n := len(m.Pulses)
	return n >= enoughPulses && m.Pulses[n-1].At.Sub(m.Pulses[0].At) >= enoughPulseTime
}

// troubledConnections counts the pulses that a member's kernel was slower to accept than another. No process takes
// part in that, except fathom's own.
func (j *judge) troubledConnections(m *Member) int {
	excess := etcd.SlowAnswer
	if j.isFathomStarved() { // only a lost packet shows then
		excess = lostPacket + j.OwnDelay/2
	}
	excess = max(excess, min(lostPacket, 2*j.usualConnectJitter(m)))

	quickest := time.Duration(math.MaxInt64 - excess)
	for _, p := range m.Pulses {
		if p.Outcome != cluster.NoRoute {
			quickest = min(quickest, p.Connect)
		}
	}

	return count(m.Pulses, func(p cluster.Pulse) bool { return p.Outcome == cluster.NoRoute || p.Connect >= quickest+excess })
}

// usualConnectJitter returns by how much the connections to a member's peers differ, as a median.
func (j *judge) usualConnectJitter(m *Member) time.Duration {
	var all []time.Duration
	for _, peer := range j.respondingPeers(m) {
		var jitter time.Duration
		if connects, _ := handshakeTimes(peer); len(connects) > 0 {
			jitter = slices.Max(connects) - slices.Min(connects)
		}
		all = append(all, jitter)
	}

	return median(all)
}

// hasWorsePath reports whether packets to a member are delayed or lost, and that is not fathom's own network.
func (j *judge) hasWorsePath(m *Member) bool {
	hasSoundPath := func(peer *Member) bool { return hasEnoughPulses(peer) && j.troubledConnections(peer) == 0 }
	reachesOthersWell := j.othersAreQuick(m) || slices.ContainsFunc(j.respondingPeers(m), hasSoundPath)
	return j.hasBadPath(m) && reachesOthersWell
}

// hasBadPath reports whether packets between fathom and a member's machine are delayed or lost.
func (j *judge) hasBadPath(m *Member) bool {
	troubled := j.troubledConnections(m)
	isOnThisHost := isLoopback(m.Endpoint)
	wasOff := count(m.Pulses, func(p cluster.Pulse) bool { return p.Outcome == cluster.NoRoute }) == troubled

	isFrequent := troubled >= 2 && 8*troubled >= len(m.Pulses)

	// A light loss spares most first packets, but each handshake has several more.
	wasLost := slices.ContainsFunc(m.Pulses, func(p cluster.Pulse) bool { return etcd.WasAccepted(p) && p.Connect >= lostPacket })
	isLight := wasLost && troubled > 0 && j.OwnDelay < slowGreeting && count(m.Pulses, j.isLateGreeting) >= 4 && j.greetsLaterThanPeers(m)

	isTroubled := isFrequent || isLight
	return !isOnThisHost && !wasOff && isTroubled
}

// isLateGreeting allows for the round trips of a handshake, and for fathom's own part in it.
func (j *judge) isLateGreeting(p cluster.Pulse) bool {
	return p.Outcome == cluster.Greeted && p.Greet >= slowGreeting+3*p.Connect+2*j.OwnDelay
}

// hasSoundPulses clears a member of some slow polls, such as those while fathom itself was starting.
func (j *judge) hasSoundPulses(m *Member) bool {
	unsound := j.troubledConnections(m) + count(m.Pulses, func(p cluster.Pulse) bool { return p.Outcome != cluster.Greeted || j.isLateGreeting(p) })
	return hasEnoughPulses(m) && 8*unsound < len(m.Pulses)
}

// isSlowToGreet reports whether a member's process keeps being late although its machine is not. One pause does not count,
// however long, so the slow greetings must be spread over time.
func (j *judge) isSlowToGreet(m *Member) bool {
	late := count(m.Pulses, j.isLateGreeting)
	isFrequent := hasEnoughPulses(m) && late >= 4 && 4*late >= len(m.Pulses)

	// A process that greets in time now and then would also return a status, unless something else blocks that.
	neverAnswers := etcd.Span(m.Lately(func(s etcd.Sample) bool { return !s.OK })) >= j.stallTime() || m.LastSeen.IsZero()
	mute := count(m.Pulses, func(p cluster.Pulse) bool { return p.Outcome == cluster.Mute })
	isBlockedOtherwise := neverAnswers && 4*(late+mute) < 3*len(m.Pulses)

	return isFrequent && !j.hasBadPath(m) && !isBlockedOtherwise
}

// slowShare returns which part of a member's polls in the last half minute was slow or timed out.
func (j *judge) slowShare(m *Member) float64 {
	if len(m.History) == 0 && m.TimesOut { // it has never answered
		return 1
	}

	recent := m.Lately(func(s etcd.Sample) bool { return j.now.Sub(s.At) <= recentSpan })
	slow := count(recent, func(s etcd.Sample) bool { return s.Slow || s.Failure == etcd.TimedOut })

	return float64(slow) / float64(max(1, len(recent)))
}

// othersAreQuick rules out that fathom's own machine or network is the slow part.
func (j *judge) othersAreQuick(m *Member) bool {
	peers := j.respondingPeers(m)
	isQuick := func(peer *Member) bool { return 3*j.slowShare(peer) < j.slowShare(m) || j.hasSoundPulses(peer) }

	return len(peers) == 0 || slices.ContainsFunc(peers, isQuick)
}

func (j *judge) greetsLaterThanPeers(m *Member) bool {
	_, greetings := handshakeTimes(m)
	return upperQuartile(greetings) > standOut*j.usualGreeting(m)
}

// isSlowerProcess reports whether a member keeps greeting late, and neither fathom nor a load that all members have explains that.
func (j *judge) isSlowerProcess(m *Member) bool {
	hasYardstick := j.load > 0 || j.othersAreQuick(m)
	return j.isSlowToGreet(m) && j.greetsLaterThanPeers(m) && hasYardstick
}

func meanGreeting(m *Member) time.Duration {
	var total time.Duration
	for _, p := range m.Pulses {
		total += p.Greet
	}

	return total / time.Duration(max(1, len(m.Pulses)))
}

// isStarved allows for waiting for the CPU to lengthen a sync, but by no more than it does a greeting.
func (j *judge) isStarved(m *Member) bool {
	metrics := j.metrics(m)
	syncsSlower := metrics != nil && metrics.Fsync.Mean > max(slowMeanFsync, meanGreeting(m))

	return j.isSlowerProcess(m) && !j.Forwarded && !syncsSlower
}

// isSlowest reports whether a member's polls are often slow, and clearly more often than a peer's.
func (j *judge) isSlowest(m *Member) bool {
	peers := j.respondingPeers(m)
	isQuicker := func(peer *Member) bool { return 1.5*j.slowShare(peer) < j.slowShare(m) }
	standsOut := len(peers) == 0 || slices.ContainsFunc(peers, isQuicker)

	return j.slowShare(m) >= oftenSlow && standsOut
}

// isNewlySeen limits the wait for samples that may never come.
func (j *judge) isNewlySeen(m *Member) bool { return j.now.Sub(m.FirstSeen) < 20*time.Second }

func (j *judge) findStarvation(m *Member) {
	if j.Forwarded {
		return
	}

	if !j.isSlowerProcess(m) {
		isAlive := m.Reachable || lastPulseInSilence(m).Outcome == cluster.Greeted
		if isAlive && j.isSlowest(m) && !hasEnoughPulses(m) && j.isNewlySeen(m) {
			j.await("why " + m.GetName() + " answers slowly")
		}
		return
	}

	// A lost packet delays a greeting too, and may have spared the first connections.
	if len(m.Pulses) < 2*enoughPulses && !isLoopback(m.Endpoint) {
		j.await("why " + m.GetName() + " answers slowly")
	}

	var connects []time.Duration
	var slowest time.Duration
	for _, p := range m.Pulses {
		connects = append(connects, p.Connect)
		slowest = max(slowest, p.Greet)
	}

	standsStill := j.has(m, StalledDisk) && meanGreeting(m) < j.stallTime()/20
	if !j.isStarved(m) || standsStill {
		return
	}

	j.add(Starved, finding.Warning, m).
		says("starved of CPU", fmt.Sprintf("%s's process is starved of CPU: it takes up to %s to answer", m.GetName(), figure.RTT(slowest))).
		shows(fmt.Sprintf("its machine accepts connections in %s, so the network is not the cause", figure.RTT(median(connects))),
			"a handshake does not touch the disk").
		advises("Check the load, CPU steal and swapping of " + m.GetName() + "'s machine, and remove any CPU limit from etcd.")
}
