package raft

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/etcd"
)

// manyLosses are more than an upgrade or a change of flags needs.
const manyLosses = 3

// losses are the lost connections to a member, whether its process or its network has failed.
type losses struct {
	count int
	// since is when the count began.
	since time.Time
	// last is when the last was seen, or zero if all were before fathom watched.
	last time.Time
	// watched is since when a further one would have been seen.
	watched  time.Time
	evidence string
}

func (l losses) describe(now time.Time) string {
	return fmt.Sprintf("%d times in %s", l.count, figure.Age(now.Sub(l.since)))
}

// mayRecur reports whether the calm since a time is too short to show that the losses have ended: it is under a minute, or
// under two of their mean intervals.
func (l losses) mayRecur(calmSince, now time.Time) bool {
	interval := calmSince.Sub(l.since) / time.Duration(l.count-1)
	return now.Sub(calmSince) < max(time.Minute, 2*interval)
}

// findRestarts finds a member to which connections are lost again and again. It blames the process only with evidence.
func (j *judge) findRestarts(m *Member) {
	counted := j.countedLosses(m)
	for _, l := range []losses{j.seenLosses(m), meteredRestarts(m), counted} {
		if l.count >= manyLosses && j.isLossOfProcess(m, l) {
			times := l.describe(j.now)
			j.add(Restarts, finding.Warning, m).says("stopped "+times, m.GetName()+" keeps restarting: it has stopped "+times).shows(l.evidence).
				advises("Run fathom host on " + m.GetName() + "'s machine for the exit reason, such as an OOM kill or a failing liveness probe.")
			return
		}
	}

	if counted.count < manyLosses {
		return
	}

	isStarting := m.LastSeen.IsZero() && lastPulseInSilence(m).Outcome == cluster.Mute
	switch {
	case isStarting && j.now.Sub(m.FirstSeen) < j.stallTime():
		j.await("whether " + m.GetName() + " is starting")
	case m.Reachable && m.Metrics == nil && j.isNewlySeen(m): // it may have been down when they were first read
		j.await("the metrics")
	}

	if !j.hasRecovered(m, counted) {
		times := counted.describe(j.now)
		j.add(Disconnects, finding.Warning, m).says("disconnected "+times, m.GetName()+"'s peers have lost their connections to it "+times).
			shows(counted.evidence).advises("Check " + m.GetName() + "'s log for restarts, and its machine's network interface for drops and link resets.")
	}
}

func (j *judge) isLossOfProcess(m *Member, l losses) bool {
	if j.hasClosedPort(m) && !j.Forwarded {
		return true
	}

	return j.precedeStart(m, l) && l.mayRecur(startedAt(m.Metrics), j.now)
}

// precedeStart reports whether a member's process has started since the losses began, and has had none to speak of.
func (j *judge) precedeStart(m *Member, l losses) bool {
	if m.Metrics == nil {
		return false
	}

	started := startedAt(m.Metrics)
	hasLostSince := l.last.Sub(started) > metricsFresh // a reading shows a loss that late

	// A failing network also shows in the member's own count, which begins anew with each start.
	hasLostOften := func(peer *Member) bool { return m.Metrics.Disconnects[peer.MemberID] >= manyLosses }
	peers := j.respondingPeers(m)
	isNetwork := len(peers) > 0 && all(peers, hasLostOften)

	return started.After(l.since) && !hasLostSince && !isNetwork
}

// hasRecovered reports whether fathom has watched for long enough without a loss, or they ended with the member's last start.
func (j *judge) hasRecovered(m *Member, l losses) bool {
	calmSince := l.last
	if calmSince.IsZero() {
		calmSince = l.watched
	}

	return !l.mayRecur(calmSince, j.now) || j.precedeStart(m, l)
}

// seenLosses counts how often fathom's connection to a member broke after it had answered.
func (j *judge) seenLosses(m *Member) losses {
	l := losses{since: j.now.Add(-etcd.Span(m.History))}
	if j.Forwarded {
		return l
	}

	isDown := false
	for _, s := range m.History {
		switch {
		case s.OK:
			isDown = false
		case s.Failure == etcd.NoConnection && !isDown:
			isDown = true
			l.count++
		}
	}

	return l
}

// meteredRestarts needs no peer, so it also holds for a single member, and for several that restart.
func meteredRestarts(m *Member) losses {
	if m.Metrics == nil || len(m.Metrics.RecentRestarts) == 0 {
		return losses{}
	}

	restarts := m.Metrics.RecentRestarts
	return losses{count: len(restarts), since: restarts[0], evidence: "seen as changes of process_start_time_seconds"}
}

// countedLosses returns the lowest count among the peers, which is 0 unless the losses are frequent for all of them.
func (j *judge) countedLosses(m *Member) (lowest losses) {
	for _, peer := range j.respondingPeers(m) {
		metrics := j.metrics(peer)
		if metrics == nil || metrics.Started.IsZero() {
			continue
		}

		l := j.frequentLosses(peer, m)
		if l.count < manyLosses {
			return losses{}
		}

		if lowest.count == 0 || l.count < lowest.count {
			lowest = l
			lowest.watched = peer.FirstSeen
			lowest.evidence = "counted by its peers in etcd_network_disconnected_peers_total"
		}
	}

	return lowest
}

// lossCounter returns how often a member has lost its connection to another.
type lossCounter func(metrics *etcd.Metrics, to *Member) int

func lossesSinceStart(metrics *etcd.Metrics, to *Member) int { return metrics.Disconnects[to.MemberID] }

func recentLosses(metrics *etcd.Metrics, to *Member) (n int) {
	for _, d := range metrics.RecentDisconnects {
		if d.Peer == to.MemberID {
			n++
		}
	}

	return n
}

// frequentLosses returns the losses since a peer started if they are frequent on average, and otherwise the recent ones.
func (j *judge) frequentLosses(peer, m *Member) (l losses) {
	for _, d := range peer.Metrics.RecentDisconnects {
		if d.Peer == m.MemberID {
			l.since = cmp.Or(l.since, d.At)
			l.last = d.At
		}
	}
	l.count = recentLosses(peer.Metrics, m) - j.ownLosses(peer, recentLosses)

	total := lossesSinceStart(peer.Metrics, m) - j.ownLosses(peer, lossesSinceStart)
	spans := float64(j.now.Sub(startedAt(peer.Metrics))) / float64(etcd.LossSpan)
	if total > l.count && float64(total) >= manyLosses*max(1, spans) {
		l.count = total
		l.since = startedAt(peer.Metrics)
	}

	return l
}

// ownLosses returns how often a member was cut off itself, which it has counted against every peer. The losses of a link
// are those of both its ends, so any two peers and their own link give the member's share.
func (j *judge) ownLosses(m *Member, count lossCounter) int {
	others := j.membersWhere(func(other *Member) bool { return other != m && !other.Stranger })
	if len(others) < 2 { // either end may be at fault
		return 0
	}

	own := math.MaxInt
	for _, other := range others {
		own = min(own, count(m.Metrics, other))
	}

	peers := slices.DeleteFunc(j.respondingPeers(m), func(peer *Member) bool { return j.metrics(peer) == nil })
	for i, a := range peers {
		for _, b := range peers[i+1:] {
			between := max(count(a.Metrics, b), count(b.Metrics, a))
			own = min(own, max(0, count(a.Metrics, m)+count(b.Metrics, m)-between)/2)
		}
	}

	return own
}
