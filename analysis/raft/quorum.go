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

// Quorum says whether the cluster can commit.
type Quorum struct {
	// Has and Lost are set only if there is proof. Otherwise the quorum is unknown.
	Has, Lost bool
	Why       string // unless Has is set; untrusted text
	NoAnswer  bool   // no member answers, so either etcd is down or fathom cannot reach it

	Voters  int // in etcd's member list; 0 if that is unknown
	Healthy int // voters that are [Member.Dependable]
	Unknown int // voters that are neither proved healthy nor at fault
	CanLose int // how many more voters may fail, whichever they are; only the least, unless [Quorum.IsCounted]

	Leader      uint64 // member ID; 0 unless the quorum is proved and its leader is known
	LeaderName  string // untrusted text
	Term        uint64 // 0 if unknown
	LeaderSince time.Time
	Changes     int // of the leader, that were seen; if 0, LeaderSince is only when the leader was first seen
}

// IsCounted reports whether the state of every voter is known, so that "Healthy of Voters" may be shown. If a quorum commits
// without a majority of healthy voters, the count would read like an outage.
func (q Quorum) IsCounted() bool {
	contradictsProof := q.Has && q.Healthy < cluster.Majority(q.Voters)
	return q.Voters > 0 && q.Unknown == 0 && !contradictsProof
}

const (
	// readFresh is how long a linearizable read counts as proof. While all is well, there is one every 10 s.
	readFresh = 15 * time.Second
	// electionTime is how long a member may be without a leader or fail reads in an ordinary election.
	electionTime = 4 * time.Second
)

// hasConfirmedRead reports whether a leader with a quorum has lately confirmed a read of the member.
func (j *judge) hasConfirmedRead(m *Member) bool {
	return m.answers() && m.Linearizable.OK() && j.now.Sub(m.Linearizable.At) <= readFresh
}

func (j *judge) readsFailFor(m *Member) time.Duration {
	if read := m.Linearizable; m.answers() && read.Err != "" {
		return read.At.Sub(read.FailingSince)
	}

	return 0
}

// judgeQuorum takes a linearizable read as the only proof: a member whose disk hangs goes on naming a leader. Pods serve no
// reads, so their word is taken. A leader without a majority steps down within an election timeout (Raft's CheckQuorum).
func (j *judge) judgeQuorum() {
	q := &j.Quorum
	q.Term, q.Changes = j.Leader.Term, j.Leader.Changes

	answering := j.membersWhere(func(m *Member) bool { return m.answers() && !m.IsLearner && j.isOurs(m) })
	witnesses := slices.DeleteFunc(slices.Clone(answering), func(m *Member) bool { return !j.provesQuorum(m) })

	isLeaderless := func(m *Member) bool { return m.Reachable && m.LeaderID == 0 }
	cannotRead := func(m *Member) bool { return isLeaderless(m) || j.readsFailFor(m) >= j.readPatience() || m.FromPod }

	mayOnlyBeLate := func(m *Member) bool {
		pulse := lastPulseInSilence(m)
		isAlive := pulse.Outcome == cluster.Greeted && m.TimesOut && j.silentFor(m) < j.stallTime()
		return isAlive || j.mayOnlyBeLate(m, pulse)
	}
	mayAnswer := func(m *Member) bool { return m.answers() || mayOnlyBeLate(m) }
	mayServe := j.membersWhere(func(m *Member) bool { return m.Votes() && mayAnswer(m) })
	hasMajority := len(mayServe) >= cluster.Majority(len(j.voters()))

	// A majority that runs elects a leader once its election timeout has passed, whatever that is.
	hasJustLostLeader := func(m *Member) bool {
		hadLeader := slices.ContainsFunc(m.History, func(s etcd.Sample) bool { return s.Leader != 0 })
		othersMayHaveOne := len(mayServe) > len(answering)
		expectsLeader := hadLeader || othersMayHaveOne
		return expectsLeader && m.AnsweredFor(func(s etcd.Sample) bool { return s.Leader == 0 }) < j.readPatience()
	}
	awaitsElection := func(m *Member) bool {
		isBetweenLeaders := isLeaderless(m) && hasJustLostLeader(m) && !m.FromPod
		return isBetweenLeaders || j.mayAwaitElection(m, j.readsFailFor(m))
	}

	switch {
	case len(witnesses) > 0:
		q.Has = true
		j.identifyLeader(witnesses)
	case slices.ContainsFunc(j.Members, j.isDefragmenting):
		q.Why = "a member is being defragmented"
	case len(answering) == 0 && !j.Polled:
		q.Why = "no voting member has responded yet"
	case len(answering) == 0 && slices.ContainsFunc(j.Members, mayOnlyBeLate):
		q.Why = "no voting member has answered the last poll"
	case len(answering) == 0:
		q.NoAnswer, q.Why = true, "no voting member is reachable"
	case len(j.membersWhere(j.cannotBeSeen)) >= cluster.Majority(len(j.voters())):
		q.Why = "most members cannot be seen from this machine, and no other has served a linearizable read"
	case hasMajority && slices.ContainsFunc(answering, awaitsElection):
		q.Why = "the members may be electing a leader"
		j.await("an election")
	case all(answering, isLeaderless):
		q.Lost, q.Why = true, "no reachable member has a leader"
	case all(answering, cannotRead) && !slices.ContainsFunc(answering, j.isCommitting):
		q.Lost, q.Why = true, "no reachable member can serve a linearizable read"
	default:
		q.Why = "no linearizable read has succeeded yet"
		isNeverSent := func(m *Member) bool { return !m.Reachable && m.Linearizable.At.IsZero() } // without a valid login
		mayBeSent := !all(answering, isNeverSent) || j.now.Sub(j.State.Since) < time.Second
		if mayBeSent && !all(answering, cannotRead) {
			j.await("a linearizable read")
		}
	}

	for _, m := range j.Members {
		m.Follows = j.follows(m)
		if m.Role == etcd.Leader && m.MemberID != q.Leader {
			m.Role = Claimant
		}
	}
}

// isCommitting reports whether a member has applied new entries lately. That takes a quorum, however slow its reads are.
func (j *judge) isCommitting(m *Member) bool {
	return slices.ContainsFunc(m.History, func(s etcd.Sample) bool {
		return s.OK && j.now.Sub(s.At) <= j.readPatience() && s.Applied+s.Lag < m.AppliedIndex
	})
}

func (j *judge) provesQuorum(m *Member) bool {
	if m.FromPod {
		return j.Leader.ID != 0 && j.namesLeader(m, j.Leader.ID)
	}

	hasLostLeaderSince := m.Reachable && m.LeaderID == 0
	return j.hasConfirmedRead(m) && !hasLostLeaderSince
}

func (j *judge) namesLeader(m *Member, leader uint64) bool {
	agrees := m.LeaderID == leader || m.LeaderID == etcd.SomeLeader
	return m.Reachable && agrees
}

// identifyLeader prefers what most members say to the word of the witness with the highest term.
func (j *judge) identifyLeader(witnesses []*Member) {
	q := &j.Quorum
	newest := slices.MaxFunc(witnesses, func(a, b *Member) int { return cmp.Compare(a.Term, b.Term) })

	switch {
	case j.Leader.ID == etcd.SomeLeader:
		return
	case j.Leader.ID != 0:
		q.Leader, q.LeaderSince = j.Leader.ID, j.Leader.Since
	case newest.Reachable:
		q.Leader, q.Term = newest.LeaderID, newest.Term
	default: // the status is denied
		return
	}

	q.LeaderName = j.nameOf(q.Leader)
}

func (j *judge) follows(m *Member) bool {
	switch {
	case !j.Quorum.Has || !j.isOurs(m) || m.LeaderID == 0 || !j.namesLeader(m, j.Quorum.Leader):
		return false
	case m.FromPod:
		return true
	case m.IsLearner: // it serves no linearizable read, and never stops naming its leader
		return m.Serializable.OK() && j.hearsLeader(m)
	}

	return j.hasConfirmedRead(m)
}

func (j *judge) hearsLeader(m *Member) bool {
	leader := j.MemberByID(j.Quorum.Leader)
	return leader == nil || j.Link(m.ID(), leader.ID()).State != LinkCut
}

func all[T comparable](items []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(items, func(item T) bool { return !holds(item) })
}

// voters returns the members that count for the quorum: only those in etcd's member list.
func (r *Report) voters() []*Member {
	return slices.DeleteFunc(slices.Clone(r.Members), func(m *Member) bool { return !r.Listed || !m.Votes() })
}

// Dependable returns the voters on which a change may rely.
func (r *Report) Dependable() []*Member {
	return slices.DeleteFunc(r.voters(), func(m *Member) bool { return !m.Dependable })
}

func (j *judge) countVoters() {
	q := &j.Quorum
	q.Voters, q.Healthy = len(j.voters()), len(j.Dependable())

	for _, m := range j.voters() {
		fault := j.faultOf(m)
		hasOwnFault := fault != nil && fault.Cause != NotAnswering && !fault.isShared()

		if !m.Dependable && !hasOwnFault && j.stateOf(m).Health == finding.Unknown {
			q.Unknown++
		}
	}

	q.CanLose = max(0, q.Healthy-cluster.Majority(q.Voters))
	if slices.ContainsFunc(j.Dependable(), func(m *Member) bool { return !j.reachesAll(m, j.Dependable()) }) {
		q.CanLose = max(0, q.CanLose-1)
	}
}

func (r *Report) reachesAll(m *Member, others []*Member) bool {
	return all(others, func(other *Member) bool { return r.Link(m.ID(), other.ID()).State != LinkCut })
}

// SurvivesStopOf reports whether the other dependable voters keep the quorum while a member is stopped.
func (r *Report) SurvivesStopOf(m *Member) bool { return r.hasQuorumWithout(m, r.Quorum.Voters) }

// SurvivesRemovalOf reports whether the other dependable voters are a quorum of the cluster without a member.
func (r *Report) SurvivesRemovalOf(m *Member) bool {
	if !m.Votes() {
		return r.hasQuorumWithout(m, r.Quorum.Voters)
	}

	return r.hasQuorumWithout(m, r.Quorum.Voters-1)
}

// hasQuorumWithout looks for a member that could lead: one with links to a majority.
func (r *Report) hasQuorumWithout(gone *Member, voters int) bool {
	rest := slices.DeleteFunc(r.Dependable(), func(m *Member) bool { return m == gone })

	return slices.ContainsFunc(rest, func(leader *Member) bool {
		votes := 0
		for _, m := range rest {
			if r.Link(leader.ID(), m.ID()).State != LinkCut {
				votes++
			}
		}

		return votes >= cluster.Majority(voters)
	})
}

// findNoQuorum names the members whose return would restore the quorum, and what is wrong with each.
func (j *judge) findNoQuorum() {
	q := j.Quorum
	isMissing := q.Lost || q.NoAnswer
	if !j.Polled || !isMissing {
		return
	}

	missing := j.missingVoters()

	var evidence []string
	for _, m := range missing {
		evidence = append(evidence, m.GetName()+": "+j.faultOf(m).Fact)
	}

	f := j.add(NoQuorum, finding.Critical, missing...).shows(evidence...)
	if explains := len(missing) > 0 && q.Voters-len(missing) < cluster.Majority(q.Voters); !explains {
		evidence = append([]string{q.Why}, evidence...)
	}
	f.says("no quorum", "no quorum: "+strings.Join(evidence, "; "))

	if q.NoAnswer {
		f.says("no answer", "quorum unknown: "+q.Why)
		f.Meaning = "Either etcd is down, or fathom cannot reach it."
		f.advises("Check the endpoints and the network. On a control-plane node, run fathom host.")
		j.explainNoAnswer(f)
	}

	j.absorb(f, func(other *Finding) bool { return other.is(symptom) && other.Cause != NotAnswering })

	isSilentMachine := func(m *Member) bool { return m.Votes() && lastPulseInSilence(m).Outcome == cluster.NoRoute }
	if silent := j.membersWhere(isSilentMachine); q.Lost && len(silent) >= cluster.Majority(q.Voters) {
		f.Why += ". If only this side is cut off, " + listNames(silent) + " may have a quorum of their own"
	}
	if q.Voters > 0 && q.Lost {
		f.shows(fmt.Sprintf("the quorum is %d of %d voters", cluster.Majority(q.Voters), q.Voters))
	}
}

// missingVoters blames members that are only slow or silent just if the others that are down would leave a majority.
func (j *judge) missingVoters() []*Member {
	votersWith := func(counts func(*Finding) bool) []*Member {
		return j.membersWhere(func(m *Member) bool {
			fault := j.faultOf(m)
			return m.Votes() && fault != nil && counts(fault)
		})
	}

	isDown := func(f *Finding) bool {
		return f.is(outage) && !f.is(symptom) || f.Cause == Restarts || f.failsHandshakes
	}
	isDownOrSilent := func(f *Finding) bool { return isDown(f) || f.Cause == NotAnswering }

	for _, counts := range []func(*Finding) bool{isDown, isDownOrSilent} {
		if missing := votersWith(counts); j.Quorum.Voters-len(missing) < cluster.Majority(j.Quorum.Voters) && len(missing) > 0 {
			return missing
		}
	}

	return votersWith(func(f *Finding) bool { return isDownOrSilent(f) || f.is(disturbs) })
}

func (j *judge) explainNoAnswer(f *Finding) {
	for _, m := range j.Members {
		if !f.concerns(m) && len(m.Errors) > 0 {
			f.shows(m.GetName() + ": " + m.Errors[0])
		}
	}

	switch ours := j.OurCert.NotAfter; {
	case j.Forwarded:
		f.advises("Port-forwards need the API server and the kubelets. Run fathom host on a control-plane node over SSH.")
	case !ours.IsZero() && ours.Before(j.now):
		f.advises("Renew fathom's client certificate, which has expired (kubeadm certs renew).")
	}
}
