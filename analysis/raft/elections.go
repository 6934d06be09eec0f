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

// The limit of etcdHighNumberOfLeaderChanges.
const (
	manyElections = 4
	electionSpan  = 15 * time.Minute
)

// findElections counts the changes of leader that fathom has seen and, for the time before, those that the members have
// counted since they started. Transfers that fathom was asked for do not count, and neither do restarts.
func (j *judge) findElections() {
	var seen []etcd.Leadership
	moved := 0
	for _, l := range j.Timeline {
		switch {
		case l.First || l.Leader == 0 || l.From == 0 || j.now.Sub(l.At) > electionSpan:
		case l.Moved, j.wasRestart(l):
			moved++
		default:
			seen = append(seen, l)
		}
	}

	changes, over := len(seen), electionSpan
	if counted, uptime := j.countedElections(); counted-moved > changes {
		changes, over = counted-moved, max(uptime, electionSpan)
	}
	if changes < manyElections {
		return
	}

	times := fmt.Sprintf("%d leader changes in %s", changes, figure.Age(over))
	f := j.add(Elections, finding.Warning).says(times, "frequent elections: "+times)
	f.advises("Check the leaders' disks, CPU and network at those times. If all are sound, raise --election-timeout on every member.")
	f.Step = Step{View: "members"}

	for _, l := range slices.Backward(seen[max(0, len(seen)-3):]) {
		if len(l.Before) > 0 {
			f.shows(fmt.Sprintf("%s lost the leadership at %s: %s", l.FromName, figure.Clock(l.At), l.Before[0]))
		}
	}
	if changes > len(seen) {
		f.shows("counted by etcd_server_leader_changes_seen_total")
	}
}

// wasRestart reports whether a leader has handed over because its process exited, as in a rolling upgrade.
func (j *judge) wasRestart(l etcd.Leadership) bool {
	const exitTime, restartTime = 5 * time.Second, 2 * time.Minute

	from := j.MemberByID(l.From)
	if from == nil {
		return false
	}

	hasClosed := slices.ContainsFunc(from.History, func(s etcd.Sample) bool {
		return s.Failure == etcd.NoConnection && s.At.Sub(l.At).Abs() <= exitTime && j.hasClosedPort(from)
	})
	hasStarted := from.Metrics != nil && slices.ContainsFunc(from.Metrics.RecentRestarts, func(at time.Time) bool {
		return at.After(l.At) && at.Sub(l.At) <= restartTime
	})

	return hasClosed || hasStarted
}

func (j *judge) hasClosedPort(m *Member) bool {
	return slices.ContainsFunc(m.Pulses, func(p cluster.Pulse) bool { return p.Outcome == cluster.Closed })
}

// countedElections returns the changes since the members started, if they are frequent on average. A member also counts its
// first leader, and each return from a partition, so the highest count is left out.
func (j *judge) countedElections() (changes int, uptime time.Duration) {
	type tally struct {
		changes int
		uptime  time.Duration
	}
	var tallies []tally

	for _, m := range j.respondingPeers(nil) {
		metrics := j.metrics(m)
		if metrics == nil || metrics.LeaderChanges == nil || metrics.Started.IsZero() {
			continue
		}

		t := tally{int(metrics.LeaderChanges.Total) - 1, j.now.Sub(startedAt(metrics))}
		isFrequent := float64(t.changes) >= manyElections*float64(t.uptime)/float64(electionSpan)
		isOutdated := j.now.Sub(m.FirstSeen) > electionSpan
		if !isFrequent || isOutdated {
			t = tally{}
		}
		tallies = append(tallies, t)
	}

	if len(tallies) < 2 {
		return 0, 0
	}
	slices.SortFunc(tallies, func(a, b tally) int { return b.changes - a.changes })
	return tallies[1].changes, tallies[1].uptime
}
