package raft

import (
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/watchers/etcd"
)

const (
	// equalSamples in a row rule out that a status was read while an entry was being applied.
	equalSamples = 3
	// anomalyTime is how long something that happened once counts against a member.
	anomalyTime = 15 * time.Minute

	compareHashes = "Compare the members' hashes (:consistency) before you replace or wipe any member."
)

var toConsistency = Step{View: "consistency"}

func (j *judge) findDataFaults() {
	j.findHashMismatch()
	j.findDivergence()
	j.findAlarms()
	j.findTwoLeaders()
	j.findAnomalies()
}

func (j *judge) findHashMismatch() {
	if j.Mismatch == nil || len(j.voters()) == 1 { // the only voter's data is the cluster's
		return
	}

	differing := j.membersWhere(func(m *Member) bool { return slices.Contains(j.Mismatch.Members, m.MemberID) })
	if len(differing) == 0 { // they were replaced
		return
	}
	for _, m := range differing {
		m.DataInDoubt = true
	}

	f := j.add(HashMismatch, finding.Critical, differing...).says("hash differs", j.Mismatch.Text)
	f.Since, f.Step = j.Mismatch.At, toConsistency
	f.advises("Save a snapshot of every member. Compare keys to find the member with the correct data, then replace the others.")

	if j.Mismatch.IsMinority && len(differing) == 1 {
		f.advises("Save a snapshot from a member in the majority.")
		f.mayRemove("Then remove " + listNames(differing) + ", wipe its data, add it as a learner and promote it.")
	}
}

// settledDifference returns the newest difference in revision that was seen several times in a row.
func settledDifference(pair etcd.RevisionPair) (c etcd.RevisionComparison, ok bool) {
	run := 0
	for _, older := range slices.Backward(pair.Comparisons) {
		if run == 0 || older.Difference != c.Difference {
			c, run = older, 0
		}
		if run++; run == equalSamples {
			return c, true
		}
	}

	return c, false
}

// findDivergence blames the members that differ from a majority which agrees. Without one, it is unknown who is right.
func (j *judge) findDivergence() {
	agreeing := map[*Member]int{}
	var involved []*Member
	var evidence []string
	var largest int64

	for _, pair := range j.Revisions {
		a, b := j.MemberByID(pair.A), j.MemberByID(pair.B)
		if a == nil || b == nil {
			continue
		}

		c, isSettled := settledDifference(pair)
		switch {
		case !isSettled && c.Difference != 0 && len(pair.Comparisons) < 2*equalSamples && a.Reachable && b.Reachable && j.now.Sub(c.At) < j.stallTime():
			j.await("the revisions of " + listNames([]*Member{a, b}))
		case !isSettled:
		case c.Difference == 0:
			if a.Votes() && b.Votes() {
				agreeing[a]++
				agreeing[b]++
			}
		default:
			involved = append(involved, a, b)
			largest = max(largest, c.Difference, -c.Difference)
			evidence = append(evidence, describeDifference(a, b, c))
		}
	}

	isInMajority := func(m *Member) bool { return m.Votes() && agreeing[m]+1 >= cluster.Majority(max(1, len(j.voters()))) }
	isClearedByHash := func(m *Member) bool {
		hashes := j.Mismatch
		return hashes != nil && hashes.IsMinority && !slices.Contains(hashes.Members, m.MemberID)
	}
	doubted := j.membersWhere(func(m *Member) bool { return slices.Contains(involved, m) && !isInMajority(m) && !isClearedByHash(m) })
	if len(doubted) == 0 {
		return
	}
	for _, m := range doubted {
		m.DataInDoubt = true
	}

	why := fmt.Sprintf("the data of %s has diverged: at the same Raft index, the revision differs by %d", listNames(doubted), largest)
	f := j.add(Diverged, finding.Critical, doubted...).says(fmt.Sprintf("revision differs by %d", largest), why).shows(evidence...)
	f.advises(compareHashes).Step = toConsistency
}

func describeDifference(a, b *Member, c etcd.RevisionComparison) string {
	if c.Difference > 0 {
		a, b = b, a
	}

	return fmt.Sprintf("at index %d, %s's revision is %d lower than %s's", c.Index, a.GetName(), max(c.Difference, -c.Difference), b.GetName())
}

// Alarms returns the active alarms. Every member's status has those of all members.
func (r *Report) Alarms() (alarms []cluster.Alarm) {
	for _, m := range r.Members {
		for _, text := range m.Errors {
			if alarm, ok := cluster.ParseAlarm(text); ok && m.Reachable && !m.Stranger && !slices.Contains(alarms, alarm) {
				alarms = append(alarms, alarm)
			}
		}
	}

	return alarms
}

// findAlarms makes one finding for each kind. An alarm stops the whole cluster, whichever member has raised it.
func (j *judge) findAlarms() {
	byKind := map[pb.AlarmType]*Finding{}

	for _, alarm := range j.Alarms() {
		f := byKind[alarm.Kind]
		if f == nil {
			f = j.addAlarm(alarm.Kind)
			byKind[alarm.Kind] = f
		}

		switch raiser := j.MemberByID(alarm.Member); {
		case raiser != nil:
			f.shows("raised for " + raiser.GetName())
			raiser.DataInDoubt = raiser.DataInDoubt || alarm.Kind == pb.AlarmType_CORRUPT
		case alarm.Member != 0:
			f.shows(fmt.Sprintf("raised for %x, which is no longer a member", alarm.Member))
		}
	}
}

func (j *judge) addAlarm(kind pb.AlarmType) *Finding {
	f := j.add(Alarm, finding.Critical, j.respondingPeers(nil)...)
	f.about = kind.String()

	switch kind {
	case pb.AlarmType_NOSPACE:
		f.says("alarm NOSPACE", "alarm NOSPACE: etcd rejects writes")
		j.adviseOnNoSpace(f)
		f.Meaning += " Reads and deletions still work, but the API server's compaction does not."
	case pb.AlarmType_CORRUPT:
		f.says("alarm CORRUPT", "alarm CORRUPT: member data is inconsistent, and etcd rejects writes")
		f.advises(compareHashes + " Disarm the alarm last.").Step = toConsistency
		f.Meaning += " It does not reliably identify the corrupt member."
	default:
		f.says("alarm", "etcd has an alarm of an unknown kind").advises("Run etcdctl alarm list.")
	}

	return f
}

// findTwoLeaders waits for the members to apply an entry, because the term in a status changes later than the leader.
func (j *judge) findTwoLeaders() {
	sure := j.membersWhere(func(m *Member) bool {
		return m.Reachable && j.isOurs(m) && m.Term != 0 && m.LeaderID != 0 && m.LeaderID != etcd.SomeLeader
	})
	if j.now.Sub(j.Leader.Since) < electionTime && !j.Leader.Since.IsZero() {
		return
	}

	for i, a := range sure {
		for _, b := range sure[i+1:] {
			bothRead := a.Linearizable.OK() && b.Linearizable.OK() && a.Lag == 0 && b.Lag == 0
			if a.Term != b.Term || a.LeaderID == b.LeaderID || !bothRead || !hasKeptLeader(a) || !hasKeptLeader(b) {
				continue
			}

			why := fmt.Sprintf("two leaders in term %d: %s follows %s, but %s follows %s", a.Term, a.GetName(), j.nameOf(a.LeaderID), b.GetName(), j.nameOf(b.LeaderID))
			f := j.add(TwoLeaders, finding.Critical, a, b).says("two leaders", why)
			f.advises("Stop client writes if possible, and save a snapshot from each leader. " + compareHashes).Step = toConsistency
			return
		}
	}
}

// hasKeptLeader reports whether a member has named its leader for a while, and has not only just voted for it.
func hasKeptLeader(m *Member) bool {
	return etcd.Span(m.Lately(func(s etcd.Sample) bool { return s.OK && s.Leader == m.LeaderID })) >= electionTime
}

func (j *judge) findAnomalies() {
	for _, a := range j.Anomalies {
		severity := finding.Critical
		if j.now.Sub(a.At) > anomalyTime {
			severity = finding.Info
		}

		var members []*Member
		if m := j.MemberByID(a.Member); m != nil {
			members = append(members, m)
		}
		name, change := j.nameOf(a.Member), fmt.Sprintf("decreased from %d to %d", a.From, a.To)

		var f *Finding
		switch a.Kind {
		case etcd.TermWentBack:
			f = j.add(TermBack, severity, members...).says("term "+change, name+"'s Raft term "+change)
			f.advises("Unless the member was restored on purpose, check its disk. " + compareHashes).Step = toConsistency
		case etcd.RevisionWentBack:
			f = j.add(RevisionBack, severity, members...).says("revision "+change, name+"'s revision "+change+": was it restored from a backup?")
			f.advises("After a restore, restart the API servers and controllers. Next time, restore with --bump-revision and --mark-compacted.")
		default:
			f = j.add(AppliedAhead, severity, members...).
				says("applied beyond commit", fmt.Sprintf("%s's applied index %d is ahead of its commit index %d", name, a.From, a.To))
			f.advises(compareHashes).Step = toConsistency
		}

		f.Since, f.about = a.At, a.At.Format(time.RFC3339Nano)
	}
}
