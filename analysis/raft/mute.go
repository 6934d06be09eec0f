package raft

import (
	"fmt"
	"slices"
	"time"

	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/etcd"
)

// This file is about a member whose machine accepts connections, while its process returns no status.

const (
	// noticeableSilence is how long a member may not answer before that is said, although the cause is unknown.
	noticeableSilence = 5 * time.Second
	// longestAwaited is how long a command waits for that cause.
	longestAwaited = 35 * time.Second
	// startPatience allows for loading a large database and replaying the WAL.
	startPatience = 2 * time.Minute
)

// silentFor returns how long a member has not answered, as far as fathom has watched.
func (j *judge) silentFor(m *Member) time.Duration {
	switch {
	case !m.LastSeen.IsZero():
		return j.now.Sub(m.LastSeen)
	case m.Serializable.Err != "":
		return j.now.Sub(m.Serializable.FailingSince)
	}

	return 0
}

// pulsedFor returns for how long the latest pulses in a member's silence have had one of some outcomes.
func (j *judge) pulsedFor(m *Member, outcomes ...cluster.PulseOutcome) time.Duration {
	var span time.Duration
	for _, p := range slices.Backward(m.Pulses) {
		if !p.At.After(m.LastSeen) || !slices.Contains(outcomes, p.Outcome) {
			return span
		}
		span = m.Pulses[len(m.Pulses)-1].At.Sub(p.At) + p.Greet
	}

	if span >= etcd.PulseSpan*3/4 { // older ones are forgotten
		return max(span, j.silentFor(m))
	}
	return span
}

// findOnlySilence says no more than is known, while the evidence for a cause is collected.
func (j *judge) findOnlySilence(m *Member) {
	name, silent := m.GetName(), j.silentFor(m)
	if silent < longestAwaited {
		j.await("an answer from " + name)
	}
	if silent < noticeableSilence+10*j.OwnDelay {
		return
	}

	f := j.add(NotAnswering, finding.Warning, m).says("no answer for "+figure.Age(silent), name+" has not answered for "+figure.Age(silent))
	f.advises("Check the load of " + name + "'s machine, and the member's log: run fathom host there. It may only be slow.")
	f.Since = j.now.Add(-silent)

	if m.Hearsay == Connected {
		f.shows("its peers report it connected")
	}
	if j.isFathomStarved() {
		f.shows("fathom itself is short of CPU")
	}
}

// findBlockedStatus is for a process that greets, but returns no status. Since etcd 3.6, the status reads the database.
func (j *judge) findBlockedStatus(m *Member) {
	if j.isDefragmenting(m) {
		return
	}

	blocked := min(j.silentFor(m), j.pulsedFor(m, cluster.Greeted, cluster.Mute))
	greetsLikePeers := len(j.respondingPeers(m)) > 0 && !j.greetsLaterThanPeers(m)
	greetsPromptly := greetsLikePeers || meanGreeting(m) < blocked/20
	isOwnEvidence := greetsPromptly && !j.hasBadPath(m) && j.canTrustTimeouts(m)
	mayBeStarting := !m.ClosedAt.IsZero() && j.now.Sub(m.ClosedAt) < startPatience

	if blocked >= j.stallTime() && isOwnEvidence && !mayBeStarting {
		j.addStalledDisk(m, j.silentFor(m), "its process accepts connections, but its status times out")
	} else {
		j.findOnlySilence(m)
	}
}

// canTrustTimeouts reports whether fathom has the CPU to read an answer, as its own timers or other members' answers show.
func (j *judge) canTrustTimeouts(m *Member) bool {
	return !j.isFathomStarved() || len(j.respondingPeers(m)) > 0
}

// hasRestarted reports whether a member's port was closed since its last answer, and is open again without being served.
func (j *judge) hasRestarted(m *Member) bool {
	return !m.answers() && !m.ClosedAt.IsZero() && lastPulseInSilence(m).Outcome == cluster.Mute && !j.hasBadPath(m)
}

func (j *judge) isStarting(m *Member) bool {
	return j.hasRestarted(m) && j.now.Sub(m.ClosedAt) < startPatience
}

// findMute tells a frozen process from one that is starting, one that lacks its peers, and one that is slow.
func (j *judge) findMute(m *Member) {
	name, mute := m.GetName(), j.pulsedFor(m, cluster.Mute)

	greetsPeers := slices.ContainsFunc(m.Certs, func(c etcd.Certificate) bool {
		return isPeerCertificate(c) && c.SeenAt.After(m.LastSeen) && !c.SeenAt.Before(m.CertsAt)
	})
	isUnchecked := !m.CertsAt.After(m.LastSeen) || j.lacksPeerCertificate(m)
	if isUnchecked {
		j.await("the certificates of " + name)
	}

	switch {
	case greetsPeers && m.Hearsay != Connected && mute >= j.stallTime():
		j.add(Partitioned, finding.Warning, m).
			says("cannot join its peers", name+" is running, but serves no client because it cannot join its peers").
			shows("its peer port completes a TLS handshake, and its client port does not").advises(checkPeerPort)
	case j.isStarting(m):
		if j.now.Sub(m.ClosedAt) < longestAwaited {
			j.await("the start of " + name)
		}
	case m.Hearsay == Connected && j.isHeardByLeader(m) && mute >= 2*j.stallTime():
		j.addClientUnreachable(m)
	case !greetsPeers && j.hangs(m, mute):
		f := j.add(Hung, finding.Warning, m).says("process hangs", name+" hangs: its machine accepts connections, but its process does not answer")
		f.shows(fmt.Sprintf("no connection was answered for %s", figure.Age(mute)), describeHearsay(m))
		f.advises("Check whether " + name + "'s process is paused, swapping or still loading its data: run fathom host there.")
		f.mayRestart("If it makes no progress, restart the member. Its data is intact.").Since = m.LastSeen
	default:
		j.findOnlySilence(m)
	}
}

// hangs needs more than a timeout. A process that fathom has not seen serving may be starting, which looks the same.
func (j *judge) hangs(m *Member, mute time.Duration) bool {
	wasServing := !m.LastSeen.IsZero()
	isLeftBehind := j.Quorum.Has && m.Hearsay == Disconnected

	switch {
	case j.hasRestarted(m), m.Hearsay == Connected, !j.canTrustTimeouts(m):
		return false
	case isLeftBehind && wasServing:
		return mute >= j.stallTime()/2
	}
	return mute >= 2*j.stallTime()
}
