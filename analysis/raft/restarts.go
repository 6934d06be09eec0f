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

// manyRestarts are more than an upgrade or a change of flags needs.
const manyRestarts = 3

// findRestarts counts the stops that fathom has seen or, for the time before, those that the peers have counted.
func (j *judge) findRestarts(m *Member) {
	if j.Forwarded {
		return
	}

	wasClosed := slices.ContainsFunc(m.Pulses, func(p cluster.Pulse) bool { return p.Outcome == cluster.Closed })
	hasStartedAgain := m.Metrics != nil && j.now.Sub(startedAt(m.Metrics)) < time.Minute
	isTheProcess := wasClosed || hasStartedAgain // and not the network

	stops, over := seenStops(m), etcd.Span(m.History)
	evidence := ""
	if stops < manyRestarts {
		stops, over = j.countedStops(m)
		evidence = "counted by its peers in etcd_network_disconnected_peers_total"
	}

	isStarting := m.LastSeen.IsZero() && lastPulseInSilence(m).Outcome == cluster.Mute
	switch {
	case stops < manyRestarts:
	case isTheProcess:
		times := fmt.Sprintf("%d times in %s", stops, figure.Age(over))
		j.add(Restarts, finding.Warning, m).says("stopped "+times, m.GetName()+" keeps restarting: it has stopped "+times).shows(evidence).
			advises("Run fathom host on " + m.GetName() + "'s machine for the exit reason, such as an OOM kill or a failing liveness probe.")
	case isStarting && j.now.Sub(m.FirstSeen) < stallTime:
		j.await("whether " + m.GetName() + " is starting")
	case m.Reachable && m.Metrics == nil && j.isNewlySeen(m): // it may have been down when they were first read
		j.await("the metrics")
	}
}

// seenStops counts how often a member's connection broke after it had answered.
func seenStops(m *Member) (stops int) {
	isDown := false
	for _, s := range m.History {
		switch {
		case s.OK:
			isDown = false
		case s.Failure == etcd.NoConnection && !isDown:
			isDown = true
			stops++
		}
	}

	return stops
}

// countedStops returns the lowest count of lost connections among the peers for which they are frequent on average. It is 0
// unless that holds for all.
func (j *judge) countedStops(m *Member) (stops int, uptime time.Duration) {
	for _, peer := range j.respondingPeers(m) {
		metrics := j.metrics(peer)
		if metrics == nil || metrics.Started.IsZero() {
			continue
		}

		// A peer that was cut off itself has lost all connections as often.
		ofOthers := 0
		for id, n := range metrics.Disconnects {
			if id != m.MemberID {
				ofOthers = max(ofOthers, n)
			}
		}

		counted, up := metrics.Disconnects[m.MemberID]-ofOthers, j.now.Sub(startedAt(metrics))
		isFrequent := float64(counted) >= manyRestarts*max(1, float64(up)/float64(electionSpan))
		switch {
		case !isFrequent:
			return 0, 0
		case stops == 0 || counted < stops:
			stops, uptime = counted, up
		}
	}

	return stops, uptime
}
