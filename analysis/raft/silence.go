package raft

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/watchers/etcd"
)

const (
	// lostPolls is how long a member may time out before that is a finding. A single late answer is none.
	lostPolls = 2500 * time.Millisecond
	// leastStall is [judge.stallTime] on a machine with CPU to spare.
	leastStall = 10 * time.Second
)

// findSilence says why a member does not answer, from how far a new connection to it gets.
func (j *judge) findSilence(m *Member) {
	j.findRestarts(m)
	if m.answers() || !m.Polled {
		return
	}

	if m.MemberRow.Role == etcd.Unstarted {
		j.findUnstarted(m)
		return
	}

	if m.Stranger && m.MemberID != 0 {
		j.add(StaleEndpoint, finding.Info, m).says("removed", m.GetName()+" is no longer a member, and "+m.Endpoint+" does not answer").
			advises("Remove the endpoint from every client: kube-apiserver --etcd-servers, and fathom's --etcd-endpoints.")
		return
	}

	m.Hearsay = j.hearsay(m)
	pulse := lastPulseInSilence(m)
	isAlive := pulse.Outcome == cluster.Greeted

	switch {
	case j.awaitsHearsay(m):
	case j.mayOnlyBeLate(m, pulse):
		j.findOnlySilence(m)
	case j.mayBeOutOfReach(m, pulse):
		if j.mayBeOff(m, pulse) {
			j.await("what the peers hear of " + m.GetName())
		}
	case j.hasRestarted(m):
		j.findMute(m)
	case mayBeErratic(m) && m.Hearsay == Connected && m.HasPulse && !hasEnoughPulses(m):
		j.findOnlySilence(m)
	case j.losesPackets(m), mayBeErratic(m) && j.isStarved(m) && j.hasGreetedLately(m): // its finding says more
	case mayBeErratic(m) && !isAlive && j.hasGreetedLately(m):
		j.findOnlySilence(m)
	case isAlive && m.TimesOut, isMuteOnce(m):
		j.findBlockedStatus(m)
	case j.mayBeOff(m, pulse):
		j.await("what the peers hear of " + m.GetName())
	case isAlive && j.isReconnecting(m):
		j.await("an answer from " + m.GetName())
	case j.onlyLacksClientPort(m, pulse):
		j.addClientUnreachable(m)
	case pulse.Outcome == cluster.Mute:
		j.findMute(m)
	default:
		j.findUnreachable(m, pulse)
	}
}

// onlyLacksClientPort reports whether a member that fathom cannot connect to still takes part in Raft, and will go on to.
func (j *judge) onlyLacksClientPort(m *Member, pulse cluster.Pulse) bool {
	// etcd closes its client port first, and then waits up to two election timeouts and 5 s for its streams.
	const shutdownTime = 30 * time.Second

	switch {
	case m.Hearsay != Connected, pulse.Outcome == cluster.Mute:
		return false
	case pulse.Outcome == cluster.Closed:
		return j.now.Sub(m.LastSeen) >= shutdownTime
	case pulse.Outcome == cluster.NoRoute: // followers call a machine that is off active for a minute
		leader := j.MemberByID(j.Quorum.Leader)
		canVouch := leader != nil && leader != m && leader.Metrics != nil
		return j.isHeardByLeader(m) || j.Quorum.Has && !canVouch
	}
	return true
}

func (j *judge) addClientUnreachable(m *Member) {
	j.add(ClientUnreachable, finding.Warning, m).
		says("client port unreachable", fmt.Sprintf("%s is connected to its peers, but not reachable at %s", m.GetName(), m.Endpoint)).
		shows(m.Errors...).advises("Check the endpoint, the firewall for the client port, and the member's --listen-client-urls and server certificate.")
}

// mayBeErratic reports whether a member that times out may still work, as one does that is starved or loses packets.
func mayBeErratic(m *Member) bool {
	return m.TimesOut && m.Hearsay != Disconnected && slices.ContainsFunc(m.Pulses, etcd.WasAccepted)
}

func (j *judge) hasGreetedLately(m *Member) bool {
	return slices.ContainsFunc(m.Pulses, func(p cluster.Pulse) bool { return p.Outcome == cluster.Greeted && j.now.Sub(p.At) < j.stallTime() })
}

// losesPackets reports whether a member's network accounts for its timeouts.
func (j *judge) losesPackets(m *Member) bool {
	isLate := m.Reachable || mayBeErratic(m)

	return isLate && len(j.respondingPeers(m)) > 0 && j.hasWorsePath(m) && j.slowShare(m) >= oftenSlow
}

// mayOnlyBeLate reports whether it is too early to call a member silent. It gets two pulses, unless none can be taken.
func (j *judge) mayOnlyBeLate(m *Member, pulse cluster.Pulse) bool {
	switch {
	case pulse.Outcome == cluster.Closed || m.Hearsay == Unknowable:
		return false
	case m.Hearsay == Connected && !m.Given && len(m.Pulses) > 0 && pulse.Outcome == cluster.NoRoute: // a firewall
		return m.AnsweredHere && j.now.Sub(m.LastSeen) < lostPolls
	}

	hasJustAnswered := !m.LastSeen.IsZero() && j.now.Sub(m.LastSeen) < lostPolls
	awaitsPulses := m.HasPulse && pulsesInSilence(m) < 2
	return hasJustAnswered || awaitsPulses
}

func pulsesInSilence(m *Member) int {
	return count(m.Pulses, func(p cluster.Pulse) bool { return p.At.After(m.LastSeen) })
}

// isReconnecting reports whether a member has only just begun to greet again, so that fathom's client still backs off.
func (j *judge) isReconnecting(m *Member) bool {
	return slices.ContainsFunc(m.Pulses, func(p cluster.Pulse) bool { return p.Outcome != cluster.Greeted && j.now.Sub(p.At) < reconnectTime })
}

// isMuteOnce reports whether a process has missed its last pulse, but greeted the one before.
func isMuteOnce(m *Member) bool {
	n := len(m.Pulses)
	return n > 1 && m.Pulses[n-1].Outcome == cluster.Mute && m.Pulses[n-2].Outcome == cluster.Greeted
}

func lastPulseInSilence(m *Member) cluster.Pulse {
	if n := len(m.Pulses); n > 0 && m.Pulses[n-1].At.After(m.LastSeen) {
		return m.Pulses[n-1]
	}

	return cluster.Pulse{}
}

// mayBeOff reports whether a machine that does not answer may be off, although its peers still call it active.
func (j *judge) mayBeOff(m *Member, pulse cluster.Pulse) bool {
	return m.Hearsay == Connected && pulse.Outcome == cluster.NoRoute && j.isTooEarlyForSilence()
}

// isTooEarlyForSilence reports whether the leader's metrics do not yet span enough time to show a silent link.
func (j *judge) isTooEarlyForSilence() bool {
	leader := j.MemberByID(j.Leader.ID)
	if leader == nil || j.metrics(leader) == nil {
		return false
	}

	hasJustBegun := j.Leader.Changes > 0 && leader.Metrics.At.Sub(j.Leader.Since) < silentLink
	return leader.Metrics.Over < silentLink || hasJustBegun
}

// awaitsHearsay reports whether the peers of a member that has never answered have not been asked about it yet.
func (j *judge) awaitsHearsay(m *Member) bool {
	unasked := slices.ContainsFunc(j.respondingPeers(m), func(peer *Member) bool { return peer.Metrics == nil && peer.MetricsWhy == "" })
	if unasked && !m.AnsweredHere {
		j.await("the metrics")
	}

	return unasked && !m.AnsweredHere
}

// mayBeOutOfReach reports whether the silence may be fathom's problem: a firewall, a load balancer or a port-forward. Other
// clients use an endpoint that was given, and one that has answered leads to the member.
func (j *judge) mayBeOutOfReach(m *Member, pulse cluster.Pulse) bool {
	switch {
	case m.Hearsay == Disconnected:
		return false
	case m.Hearsay == Unknowable:
		return true
	case j.Quorum.NoAnswer:
		return pulse.Outcome == cluster.NoRoute || pulse.Outcome == cluster.Rejected || j.Forwarded
	case j.Forwarded:
		return true
	case m.Given || m.AnsweredHere:
		return false
	case m.Hearsay == Connected:
		return true
	}

	return pulse.Outcome != cluster.Closed && pulse.Outcome != cluster.Mute
}

func (j *judge) findUnstarted(m *Member) {
	severity := finding.Warning
	if m.IsLearner {
		severity = finding.Info
	}

	f := j.add(Unstarted, severity, m).says("not joined", m.GetName()+" was added but has not joined").shows(m.PeerURLs...)
	f.advises("Start the member with --initial-cluster-state=existing and the peer URL " + strings.Join(m.PeerURLs, ",") + ".")
	f.mayRemove("Remove it if the join was abandoned.")
}

func (j *judge) findUnreachable(m *Member, pulse cluster.Pulse) {
	name := m.GetName()
	if j.findMachineGone(m) {
		return
	}

	f := j.add(Unreachable, finding.Warning, m).says("unreachable", name+" is unreachable: "+cmp.Or(strings.Join(m.Errors, "; "), "no answer"))
	f.shows(describeHearsay(m)).advises("Check the etcd process and its log: run fathom host on " + name + "'s machine.")
	f.Since = m.LastSeen

	switch pulse.Outcome {
	case cluster.Closed:
		f.says("stopped", fmt.Sprintf("%s is unreachable: its process is stopped, and nothing listens at %s", name, m.Endpoint))
	case cluster.NoRoute:
		f.says("machine unreachable", fmt.Sprintf("%s is unreachable: its machine does not answer at %s", name, m.Endpoint))
		f.advises("Check the power and the network of " + name + "'s machine.").mayRemove("Remove the member only if the machine is gone for good.")
	case cluster.Rejected:
		f.Fact, f.isRejected = "TLS handshake fails", true
		f.advises("Check the member's server certificate, and fathom's CA and client certificate: run fathom doctor.")
	}

	if node, ok := j.Nodes[m.Name]; ok && node.Exists && !node.Ready {
		f.shows("its Node is not ready")
	}
}

// findMachineGone takes a missing Node as a sign only if the members that answer have one. An external etcd has none.
func (j *judge) findMachineGone(m *Member) bool {
	peers := j.respondingPeers(m)
	if j.AwaitsNodes && len(peers) > 0 {
		j.await("the members' Nodes")
	}

	node, isKnown := j.Nodes[m.Name]
	peersHaveNodes := len(peers) > 0 && all(peers, func(peer *Member) bool { return j.Nodes[peer.Name].Exists })
	if !isKnown || node.Exists || !peersHaveNodes {
		return false
	}

	name := m.GetName()
	f := j.add(MachineGone, finding.Warning, m).says("its Node was deleted", name+" is unreachable and has no Node, unlike "+listNames(peers))
	f.shows(m.Errors...).shows(describeHearsay(m)).advises("Check whether " + name + "'s machine still exists.")
	f.mayRemove("If it is gone, remove " + name + " from etcd, then join a new control-plane node.")
	f.Since = m.LastSeen
	return true
}

func describeHearsay(m *Member) string {
	if m.Hearsay == Disconnected {
		return "its peers report it disconnected"
	}

	return ""
}
