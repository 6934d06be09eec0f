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

// upperQuartile returns 0 for no values.
func upperQuartile(values []time.Duration) time.Duration {
	if len(values) == 0 {
		return 0
	}

	return slices.Sorted(slices.Values(values))[(len(values)-1)*3/4]
}

func (j *judge) answerTimes(m *Member, span time.Duration) (times []time.Duration) {
	for _, s := range m.Lately(func(s etcd.Sample) bool { return j.now.Sub(s.At) <= span }) {
		if s.OK {
			times = append(times, s.StatusRTT)
		}
	}

	return times
}

// lateness returns how much longer than its quickest a quarter of a member's answers took. ok is false with too few.
func (j *judge) lateness(m *Member, span time.Duration) (late time.Duration, ok bool) {
	const enoughAnswers = 4

	times := j.answerTimes(m, span)
	if len(times) < enoughAnswers {
		return 0, false
	}

	return upperQuartile(times) - slices.Min(times), true
}

// commonLateness returns the median lateness of the members with a sound network, or 0 unless all of several are late.
func (j *judge) commonLateness(span time.Duration) time.Duration {
	var all []time.Duration
	for _, m := range j.Members {
		if late, ok := j.lateness(m, span); ok && !j.hasBadPath(m) {
			all = append(all, late)
		}
	}

	if len(all) < 2 || slices.Min(all) < loadedLateness {
		return 0
	}
	return median(all)
}

// handshakeTimes returns how long the member's machine and its process took for each pulse that was accepted.
func handshakeTimes(m *Member) (connects, greetings []time.Duration) {
	for _, p := range m.Pulses {
		if etcd.WasAccepted(p) {
			connects = append(connects, p.Connect)
			greetings = append(greetings, p.Greet)
		}
	}

	return connects, greetings
}

// usualGreeting returns the median of what the slow greetings of a member's peers take. For one without pulses, its answers stand.
func (j *judge) usualGreeting(m *Member) time.Duration {
	var all []time.Duration
	for _, peer := range j.membersWhere(func(peer *Member) bool { return peer != m && j.hasAnsweredLately(peer) }) {
		_, greetings := handshakeTimes(peer)
		if len(greetings) == 0 {
			greetings = j.answerTimes(peer, recentSpan)
		}
		all = append(all, upperQuartile(greetings))
	}

	return median(all)
}

func (j *judge) hasAnsweredLately(m *Member) bool {
	return j.isOurs(m) && j.now.Sub(m.LastSeen) <= recentSpan
}

// measureLoad finds the lateness that all members have in common. A jittery network delays connections as much as greetings.
func (j *judge) measureLoad() {
	if j.Forwarded || j.FromPods {
		return
	}

	j.pastLoad = j.commonLateness(etcd.HistoryLen * time.Second)

	members := j.membersWhere(j.hasAnsweredLately)
	waiting := slices.DeleteFunc(slices.Clone(members), func(m *Member) bool {
		connects, greetings := handshakeTimes(m)
		return median(greetings) < 2*loadedLateness+3*median(connects)
	})
	if 2*len(waiting) >= len(members) {
		j.load = j.commonLateness(recentSpan)
	}
}

// isUnsteady reports whether most members have just answered late, so that a new measurement may be that of a passing load.
func (j *judge) isUnsteady() bool {
	late := j.membersWhere(func(m *Member) bool {
		recent := m.Lately(func(s etcd.Sample) bool { return j.now.Sub(s.At) <= leastStall })
		return slices.ContainsFunc(recent, func(s etcd.Sample) bool { return s.Slow })
	})

	areMostLate := len(late) > 1 && 2*len(late) > len(j.Members)
	return j.load > 0 || j.isFathomStarved() || areMostLate
}

func (j *judge) isFathomStarved() bool { return j.OwnDelay >= starvedDelay }

// stallTime is how long a member may go without progress. It is longer than a sync of a disk that is merely slow, and than any
// wait for the CPU that the latencies so far suggest.
func (j *judge) stallTime() time.Duration { return leastStall + 10*(j.load+j.OwnDelay) }

// readPatience is how long a member's reads may fail in an ordinary election, or for want of CPU.
func (j *judge) readPatience() time.Duration { return electionTime + 10*(j.load+j.OwnDelay) }

// isFromLoad reports whether the load accounts for a latency, which includes several waits for the CPU: it is of the size of the
// common lateness, and does not stand out from the others'.
func (j *judge) isFromLoad(own, ofOthers time.Duration) bool {
	return j.load > 0 && fitsLoad(own, ofOthers, max(j.load, j.pastLoad))
}

func fitsLoad(own, ofOthers, load time.Duration) bool {
	const mostWaits = 12 // in one round trip of two processes

	isModerateAlone := ofOthers == 0 && own <= mostWaits/2*load
	blendsIn := 2*own <= 5*ofOthers || isModerateAlone || own <= load
	return own <= mostWaits*load && blendsIn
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
	members := j.membersWhere(j.hasAnsweredLately)
	isFelt := slices.ContainsFunc(j.found, func(f *Finding) bool { return f.isCommon })
	areLate := j.load >= slowGreeting+2*j.OwnDelay && all(members, j.isSlowToGreet)
	suffer := isFelt || areLate
	if len(members) < 2 || !suffer {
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
	isLoad := f.Cause == Starved && len(f.Members) > 1
	isWholeNetwork := f.Cause == SlowNetwork && len(f.Members) > 2
	return isLoad || isWholeNetwork
}
