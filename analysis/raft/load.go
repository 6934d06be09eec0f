package raft

import (
	"fmt"
	"slices"
	"time"

	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/etcd"
)

const (
	// recentSpan is that of the answers by which a member's speed is judged.
	recentSpan = 30 * time.Second
	// loadedLateness is several times what a status takes on a machine with CPU to spare.
	loadedLateness = 10 * time.Millisecond
	// starvedDelay is how late fathom's timers must be for its own measurements to be in doubt.
	starvedDelay = 25 * time.Millisecond
	// standOut is how many times worse than its peers a member must be for load not to explain it.
	standOut = 3
)

// lateness returns how much longer than its quickest a quarter of a member's recent answers took. ok is false with too few.
func (j *judge) lateness(m *Member) (late time.Duration, ok bool) {
	const enoughAnswers = 4

	var times []time.Duration
	for _, s := range m.Lately(func(s etcd.Sample) bool { return j.now.Sub(s.At) <= recentSpan }) {
		if s.OK {
			times = append(times, s.StatusRTT)
		}
	}
	if len(times) < enoughAnswers {
		return 0, false
	}

	slices.Sort(times)
	return times[(len(times)-1)*3/4] - times[0], true
}

// usualLateness returns the median lateness of the members but one, which may be nil.
func (j *judge) usualLateness(without *Member) time.Duration {
	var all []time.Duration
	for _, m := range j.Members {
		if late, ok := j.lateness(m); ok && m != without && !j.hasBadPath(m) {
			all = append(all, late)
		}
	}

	return median(all)
}

// measureLoad finds the lateness that all members have in common, and that their network does not explain.
func (j *judge) measureLoad() {
	if j.Forwarded || j.FromPods {
		return
	}

	var all []time.Duration
	for _, m := range j.Members {
		if late, ok := j.lateness(m); ok && !j.hasBadPath(m) {
			all = append(all, late)
		}
	}

	if len(all) > 1 && slices.Min(all) >= loadedLateness {
		j.load = median(all)
	}
}

func (j *judge) isFathomStarved() bool { return j.OwnDelay >= starvedDelay }

// stallTime is how long a member may go without progress. It is longer than a sync of a disk that is merely slow, and than any
// wait for the CPU that the latencies so far suggest.
func (j *judge) stallTime() time.Duration { return leastStall + 10*(j.load+j.OwnDelay) }

// readPatience is how long a member's reads may fail in an ordinary election, or for want of CPU.
func (j *judge) readPatience() time.Duration { return electionTime + 10*(j.load+j.OwnDelay) }

// isFromLoad reports whether the load accounts for a latency: it is of the size of the others' or of the common lateness.
func (j *judge) isFromLoad(own, ofOthers time.Duration) bool {
	const waitsForCPU = 8 // in one sync, or in one round trip of two processes

	return j.load > 0 && own <= waitsForCPU*j.load && own <= standOut*max(ofOthers, j.load)
}

// findOwnStarvation is no fault of etcd, but says what the measurements are worth.
func (j *judge) findOwnStarvation() {
	if !j.isFathomStarved() {
		return
	}

	delay := figure.RTT(j.OwnDelay)
	j.add(FathomStarved, finding.Info).says("fathom runs "+delay+" late", "fathom itself is short of CPU: its timers fire "+delay+" late").
		advises("Check the load of the machine that fathom runs on, or run fathom on another.")
}

const checkLoad = "Check the load of the machines that the members run on, and their CPU limits."

// findLoad reports a load under which the members suffer by their own account, or are slow to answer even a handshake.
func (j *judge) findLoad() {
	members := j.membersWhere(func(m *Member) bool { return j.isOurs(m) && j.now.Sub(m.LastSeen) <= recentSpan })
	isFelt := slices.ContainsFunc(j.found, func(f *Finding) bool { return f.isCommon })
	areLate := j.load >= slowGreeting+2*j.OwnDelay && all(members, j.isSlowToGreet)
	if len(members) < 2 || !isFelt && !areLate {
		return
	}

	f := j.add(Starved, finding.Warning, members...).says("starved of CPU", "all members are slow to answer, but not their network: they are short of CPU")
	f.advises(checkLoad)
	if j.load > 0 {
		f.shows(fmt.Sprintf("a quarter of their answers are at least %s late", figure.RTT(j.load)))
	}
}

// isShared reports whether a finding is about what slows all members alike.
func (f Finding) isShared() bool {
	return f.Cause == Starved && len(f.Members) > 1 || f.Cause == SlowNetwork && len(f.Members) > 2
}
