package raft

import (
	"cmp"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/watchers/etcd"
)

// linkCauses moves every finding that another one explains below it.
func (j *judge) linkCauses() {
	// What all members share explains only what no member's own fault does.
	slices.SortStableFunc(j.found, func(a, b *Finding) int {
		return cmp.Or(compareBools(a.isShared(), b.isShared()), cmp.Compare(a.rank(), b.rank()))
	})

	for _, cause := range slices.Clone(j.found) {
		if slices.Contains(j.found, cause) {
			j.absorb(cause, func(effect *Finding) bool { return j.explains(cause, effect) })
		}
	}
}

func (j *judge) absorb(cause *Finding, isEffect func(*Finding) bool) {
	j.found = slices.DeleteFunc(j.found, func(f *Finding) bool {
		if f == cause || !isEffect(f) {
			return false
		}

		cause.Effects = append(append(cause.Effects, *f), f.Effects...)
		cause.Effects[len(cause.Effects)-1-len(f.Effects)].Effects = nil
		return true
	})
}

func (j *judge) explains(cause, effect *Finding) bool {
	shared := func(id string) bool { return slices.Contains(cause.Members, id) }
	touches := slices.ContainsFunc(effect.Members, shared)

	switch {
	case cause.isCommon, effect.isShared():
		return false
	case cause.isShared():
		return effect.isCommon || j.isCommonSymptom(effect)
	case cause.Cause == HashMismatch:
		return effect.Cause == Diverged && touches
	case cause.Cause == Alarm:
		isAboutSpace := slices.Contains([]string{NearQuota, Growth, Compaction, Fragmented}, effect.Cause)
		isFull := isAboutSpace && cause.about == pb.AlarmType_NOSPACE.String()
		return isFull || effect.isFailedWork()
	case cause.Cause == TwoClusters:
		return j.replaces(cause, effect)
	case cause.Cause == Certificate:
		return cause.failsHandshakes && touches && effect.followsFromFailedHandshakes()
	case cause.Cause == Elections:
		return effect.isFailedWork()
	case cause.Cause == SlowNetwork && effect.Cause == SlowNetwork:
		return touches && len(cause.Members) < len(effect.Members)
	case effect.rank() <= cause.rank():
		return false
	case cause.is(symptom):
		return touches && effect.is(symptom)
	case !cause.is(disturbs):
		return false
	case effect.Cause == Elections:
		return j.hasLostLeadership(cause)
	case j.Quorum.Lost && cause.is(fluctuates) && effect.is(outage) && effect.is(symptom): // no member has a leader then
		return false
	case effect.Cause == NotAnswering, effect.Cause == Disconnects: // one link does not explain them
		return touches && len(cause.Members) == 1
	case effect.is(symptom):
		isSlowedByLeader := j.involvesLeader(cause) && !effect.is(outage)
		lacksLeadersReplies := j.involvesLeader(cause) && cause.Cause == SlowNetwork && effect.Cause == ReadsFail
		return touches || isSlowedByLeader || lacksLeadersReplies || j.slowsEveryQuorum(cause)
	case cause.Cause == SlowDisk: // it does not delay etcd's measurement of round trips
		return false
	case cause.Cause == SlowNetwork && len(cause.Members) > 1, cause.Cause == CutLink:
		return false
	case cause.Cause == Starved && effect.is(outage): // these have evidence that a wait for the CPU does not give
		return false
	}

	return touches && effect.is(disturbs) && effect.Cause != ManyWatchers
}

// isCommonSymptom reports whether what slows all members accounts for a symptom. A member that does not serve stands out.
func (j *judge) isCommonSymptom(f *Finding) bool {
	// Elections take pauses of a second at least, which a lighter load does not make.
	const heavyLoad = 250 * time.Millisecond

	switch f.Cause {
	case Elections:
		return j.load == 0 || j.load >= heavyLoad
	case NotAnswering, Disconnects:
		return false
	}
	return f.is(symptom) && !f.is(outage)
}

func (f Finding) isFailedWork() bool { return f.Cause == FailedRequests || f.Cause == FailedProposals }

// replaces reports whether a finding is about the member at whose address one of another cluster answers, or about that one.
func (j *judge) replaces(cause, effect *Finding) bool {
	intruder := j.Member(cause.Members[0])
	hasSameAddress := func(id string) bool {
		m := j.Member(id)
		return m == intruder || slices.Contains(m.ClientURLs, intruder.Endpoint)
	}

	isAboutIt := len(effect.Members) > 0 && all(effect.Members, hasSameAddress)
	follows := effect.is(disturbs|symptom) || effect.Cause == TermBack || effect.Cause == RevisionBack
	return isAboutIt && follows
}

// followsFromFailedHandshakes reports whether a refused certificate would account for the finding.
func (f Finding) followsFromFailedHandshakes() bool {
	return f.is(symptom) || slices.Contains([]string{ClientUnreachable, Hung, Partitioned, CutLink, Restarts}, f.Cause) || f.isRejected
}

// involvesLeader reports whether a finding is about the leader alone or about all members, so that every member suffers.
func (j *judge) involvesLeader(f *Finding) bool {
	leader := j.MemberByID(j.Leader.ID)
	return leader != nil && f.concerns(leader) && len(f.Members) != 2
}

// slowsEveryQuorum reports whether the other members that have a vote to give are too few without a slow one.
func (j *judge) slowsEveryQuorum(f *Finding) bool {
	isDown := func(m *Member) bool {
		return slices.ContainsFunc(j.found, func(other *Finding) bool { return other.concerns(m) && other.is(outage) && !other.is(symptom) })
	}

	others := slices.DeleteFunc(j.voters(), func(m *Member) bool { return f.concerns(m) || isDown(m) })
	return f.is(fluctuates) && len(f.Members) == 1 && len(others) < cluster.Majority(len(j.voters()))
}

// hasLostLeadership reports whether a finding's members account for the elections. One member that is down does not.
func (j *judge) hasLostLeadership(f *Finding) bool {
	lasts := f.Cause == Unreachable || f.Cause == MachineGone || f.Cause == Hung || f.Cause == ManyWatchers
	lost := slices.ContainsFunc(j.Timeline, func(l etcd.Leadership) bool {
		from := j.MemberByID(l.From)
		return from != nil && f.concerns(from) && !l.Moved
	})

	mayHaveLost := lost || j.Leader.Changes == 0 // they were before our time
	return !lasts && mayHaveLost
}

// isOutage reports whether the finding's members serve no correct data.
func (f Finding) isOutage() bool {
	causesOne := len(f.Members) == 1 && slices.ContainsFunc(f.Effects, f.isOwnOutage)
	isOne := f.is(outage) || causesOne
	return isOne && f.Severity > finding.Info
}

func (f Finding) isOwnOutage(effect Finding) bool {
	return effect.is(outage) && slices.Equal(effect.Members, f.Members)
}

// IsOutage reports whether a finding says that the cluster or a member does not serve, or serves wrong data.
func (f Finding) IsOutage() bool {
	return f.isOutage() || f.Cause == Alarm || f.Cause == ClientUnreachable || f.Cause == NotAnswering || slices.ContainsFunc(f.Effects, Finding.isOutage)
}
