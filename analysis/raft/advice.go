package raft

import (
	"cmp"
	"slices"
	"strings"

	"fathom/cluster"
)

// lastResort is a sentence of advice that is only given if the state allows its step.
type lastResort struct {
	removes bool // otherwise it restarts the member
	text    string
}

// mayRestart is only for a member that is proven to give the quorum no vote.
func (f *Finding) mayRestart(text string) *Finding {
	f.lastResort = lastResort{text: text}
	return f
}

func (f *Finding) mayRemove(text string) *Finding {
	f.lastResort = lastResort{removes: true, text: text}
	return f
}

// advise checks each finding's next step against the state, and puts a less drastic or more urgent one before it.
func (j *judge) advise() {
	for _, f := range j.found {
		j.addLastResort(f)
		j.checkQuorum(f)
		j.checkDefragmentation(f)
		j.adviseOnLeader(f)
	}

	for _, f := range j.found {
		if f.Cause == NoQuorum && j.Quorum.Lost {
			j.planQuorum(f)
		}
	}
}

// canRemove is false without a quorum, because etcd then changes no membership.
func (j *judge) canRemove(m *Member) bool { return j.Quorum.Has && j.SurvivesRemovalOf(m) }

func (j *judge) addLastResort(f *Finding) {
	if f.lastResort.text == "" || len(f.Members) != 1 {
		return
	}

	m := j.Member(f.Members[0])
	if f.lastResort.removes && !j.canRemove(m) {
		return
	}

	f.Next += " " + f.lastResort.text
	if f.Cause == MachineGone || f.Cause == HashMismatch { // only these are evidence enough for a key
		f.Step = Step{Action: Remove, Member: m.ID()}
	}
}

// checkQuorum is for the steps that are Raft proposals, or that only help together with one.
func (j *judge) checkQuorum(f *Finding) {
	if j.Quorum.Lost && slices.Contains([]string{Compact, Disarm, RecoverNoSpace}, f.Step.Action) {
		f.Next = "Restore the quorum first. " + f.Next
		f.Step = Step{}
	}
}

func (j *judge) checkDefragmentation(f *Finding) {
	pausesAll := f.Step.Action == DefragmentAll || f.Step.Action == RecoverNoSpace
	blockers := j.membersWhere(func(m *Member) bool { return !m.Dependable && !m.Stranger })

	if pausesAll && len(blockers) > 0 {
		f.Next += " fathom can do that once every member is healthy, but " + blockers[0].GetName() + " " + blockers[0].WhyNot + "."
		f.Step = Step{}
	}
}

// adviseOnLeader moves the leadership away from a member that slows every write, or has wrong data.
func (j *judge) adviseOnLeader(f *Finding) {
	leader := j.MemberByID(j.Quorum.Leader)
	if leader == nil || !leader.Reachable || !f.concerns(leader) || f.isShared() {
		return
	}

	hasWrongData := f.Cause == HashMismatch && j.Mismatch != nil && j.Mismatch.IsMinority
	slowsWrites := f.is(disturbs) && f.Cause != ManyWatchers
	if !hasWrongData && !slowsWrites {
		return
	}

	successors := slices.DeleteFunc(j.successors(), func(m *Member) bool { return f.concerns(m) || j.mayBeSlow(m) })
	if len(successors) > 0 {
		f.Next = "Move the leadership to " + successors[0].GetName() + " first. " + f.Next
		f.Step = Step{Action: MoveLeader, Member: successors[0].ID()}
	}
}

// mayBeSlow reports a first sign of a fault, which takes more samples to become a finding.
func (j *judge) mayBeSlow(m *Member) bool {
	answersLate := slices.ContainsFunc(m.Pulses, j.isLateGreeting) && j.greetsLaterThanPeers(m)

	metrics := j.metrics(m)
	isUnmeasured := metrics == nil && m.MetricsWhy == ""
	syncsSlowly := metrics != nil && metrics.Fsync.Latest >= slowMeanFsync

	return answersLate || isUnmeasured || syncsSlowly || j.hasBadPath(m)
}

// successors returns the dependable voters that have no finding of their own, and that reach all others.
func (r *Report) successors() []*Member {
	return slices.DeleteFunc(r.Dependable(), func(m *Member) bool {
		return m.MemberID == r.Quorum.Leader || m.isDisturbed || !r.reachesAll(m, r.Dependable())
	})
}

// Successor returns the best voter to take over from the leader, or nil if there is none.
func (r *Report) Successor() *Member {
	if candidates := r.successors(); len(candidates) > 0 {
		return candidates[0]
	}

	return nil
}

// planQuorum takes the advice on as many members as the quorum lacks, those that are easiest to bring back first.
func (j *judge) planQuorum(f *Finding) {
	const bringBack = "Bring the members back first: their data is intact."

	var faults []*Finding
	for _, m := range j.membersWhere(f.concerns) {
		faults = append(faults, j.faultOf(m))
	}

	effort := map[string]int{Unreachable: -1, MachineGone: 1, TwoClusters: 2, Stranger: 2}
	slices.SortStableFunc(faults, func(a, b *Finding) int { return cmp.Compare(effort[a.Cause], effort[b.Cause]) })

	present := j.Quorum.Voters - len(faults)
	lacking := max(1, cluster.Majority(j.Quorum.Voters)-present)

	var steps []string
	for _, fault := range faults[:min(lacking, len(faults))] {
		step := fault.Next
		switch {
		case fault.Cause == Unreachable, fault.Cause == MachineGone, fault.Cause == NoQuorum:
			step = bringBack
		case effort[fault.Cause] > 0: // it can only be added again, which takes a quorum
			continue
		}

		if !slices.Contains(steps, step) {
			steps = append(steps, step)
		}
	}
	if len(faults) == 0 {
		steps = []string{"Check the members' logs, and the network between them: their data is intact."}
	}

	f.Next = strings.Join(append(steps, "Run fathom recover only if a majority is permanently lost."), " ")
	if slices.ContainsFunc(faults, func(fault *Finding) bool { return fault.Cause == Unstarted }) {
		f.Next = strings.Join(append(steps, "If that is not possible, run fathom recover, because no member can be removed without a quorum."), " ")
	}
}
