package raft

import (
	"cmp"
	"slices"
	"strings"

	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/etcd"
)

func compareUrgency(a, b *Finding) int {
	return cmp.Or(compareBools(b.Cause == Elsewhere, a.Cause == Elsewhere), compareBools(b.IsOutage(), a.IsOutage()),
		cmp.Compare(b.Severity, a.Severity), compareBools(a.isShared(), b.isShared()), cmp.Compare(a.rank(), b.rank()))
}

// suffers reports whether a finding, or one of its effects, is that a member serves no correct data.
func (f *Finding) suffers(m *Member) bool {
	isOutageOf := func(g Finding) bool { return g.isOutage() && g.concerns(m) && g.Cause != NoQuorum }
	return isOutageOf(*f) || slices.ContainsFunc(f.Effects, isOutageOf)
}

// faultOf returns the worst finding that counts against a member, or nil.
func (j *judge) faultOf(m *Member) *Finding {
	faults := slices.DeleteFunc(slices.Clone(j.found), func(f *Finding) bool {
		isOwn := f.concerns(m) && f.Cause != NoQuorum
		isInvolved := isOwn || f.suffers(m)
		return !isInvolved || f.Severity == finding.Info || f.is(harmless)
	})
	if len(faults) == 0 {
		return nil
	}

	return slices.MinFunc(faults, func(a, b *Finding) int {
		return cmp.Or(compareBools(b.suffers(m), a.suffers(m)), compareUrgency(a, b))
	})
}

// disturbsOrSinglesOut leaves out what all members have alike, such as a full database.
func (f *Finding) disturbsOrSinglesOut(m *Member) bool {
	isOwnWarning := len(f.Members) == 1 && f.Severity > finding.Info && !f.is(harmless)
	counts := f.is(disturbs) && !f.isShared() || isOwnWarning
	isOwnEffect := func(effect Finding) bool {
		return effect.is(disturbs) && effect.concerns(m) && len(effect.Members) == 1
	}

	return f.concerns(m) && counts || slices.ContainsFunc(f.Effects, isOwnEffect)
}

func (j *judge) judgeDependability() {
	for _, m := range j.Members {
		fault := j.faultOf(m)
		isDown := fault != nil && fault.suffers(m)
		m.isDisturbed = slices.ContainsFunc(j.found, func(f *Finding) bool { return f.disturbsOrSinglesOut(m) })

		switch {
		case isDown:
			m.WhyNot = "has a fault (" + fault.Fact + ")"
		case m.DataInDoubt:
			m.WhyNot = "may have different data than the other members"
		case j.isStarting(m):
			m.WhyNot = "is starting"
		case !m.answers():
			m.WhyNot = "cannot be reached"
		case !m.Follows:
			m.WhyNot = "is not proved to follow the leader"
		case m.Lag > MaxLag || j.has(m, Behind):
			m.WhyNot = "is " + countEntries(m.Lag) + " behind"
		case j.isDefragmenting(m) && !m.Serializable.At.After(m.Metrics.At) && !m.Linearizable.At.After(m.Metrics.At):
			m.WhyNot = "is being defragmented"
		default:
			m.Dependable = true
		}
	}
}

// stateOf returns the verdict on a member without a fault.
func (j *judge) stateOf(m *Member) finding.Verdict {
	unknown := func(state, why string) finding.Verdict {
		return finding.Verdict{Health: finding.Unknown, Finding: finding.Finding{Cause: state, Why: why}}
	}

	shouldAnswer := m.AnsweredHere || m.Given

	switch {
	case !m.Polled:
		return finding.Is(finding.Unknown, StateAsking)
	case m.MemberRow.Role == etcd.Unstarted:
		return finding.Is(finding.Progressing, StateNotJoined)
	case m.MemberRow.Role == etcd.Denied:
		return unknown(StateDenied, "the member answers, but refuses its status to this user")
	case !m.Dependable && j.isDefragmenting(m):
		return finding.Is(finding.Progressing, StateDefragmenting)
	case j.isStarting(m):
		return finding.Is(finding.Progressing, StateStarting)
	case j.has(m, StaleEndpoint):
		return finding.Is(finding.Resting, StateRemoved)
	case !m.Reachable && j.Quorum.NoAnswer:
		return unknown(StateOutOfReach, "not reachable from this machine: "+strings.Join(m.Errors, "; "))
	case !m.Reachable && shouldAnswer && !j.Forwarded:
		return unknown(StateUnconfirmed, "the member has missed the last poll")
	case !m.Reachable && m.Hearsay == Connected:
		return unknown(StateSeenByPeers, "not reachable from this machine; its peers report it connected")
	case !m.Reachable:
		return unknown(StateOutOfReach, "not reachable from this machine, and no peer reports on it")
	case !m.Follows && m.Linearizable.At.IsZero() && !m.FromPod:
		return finding.Is(finding.Unknown, StateAsking)
	case !m.Follows:
		return unknown(StateUnconfirmed, "no read proves that the member follows a leader")
	case !m.Dependable:
		return finding.Is(finding.Progressing, StateCatchingUp)
	case m.FromPod:
		return finding.Is(finding.Fine, "").Unmeasured(StateUp, "alarms and reads do not show in the metrics")
	}

	return finding.Is(finding.Fine, "")
}

// conclude orders the findings, and gives the verdicts.
func (j *judge) conclude() {
	j.advise()
	slices.SortStableFunc(j.found, compareUrgency)

	for _, m := range j.Members {
		fault := j.faultOf(m)
		switch {
		case fault != nil && fault.suffers(m):
			m.Verdict = finding.Verdict{Health: finding.Down, Finding: fault.Finding}
		case fault != nil && fault.Cause == NotAnswering:
			m.Verdict = finding.Verdict{Health: finding.Unknown, Finding: fault.Finding}
		case fault != nil && fault.isShared() && j.isStarting(m):
			m.Verdict, fault = j.stateOf(m), nil
		case fault != nil:
			m.Verdict = finding.Verdict{Health: finding.Degraded, Finding: fault.Finding}
		case j.Quorum.Lost && m.answers() && j.Polled:
			fault = j.found[slices.IndexFunc(j.found, func(f *Finding) bool { return f.Cause == NoQuorum })]
			m.Verdict = finding.Faulty(fault.Finding)
		default:
			m.Verdict = j.stateOf(m)
		}

		if fault != nil {
			m.verdictKey = fault.Key()
		}
	}

	for _, f := range j.found {
		j.Findings = append(j.Findings, *f)
	}
	j.Verdict, j.verdictKey = j.judgeCluster()
}

func (j *judge) judgeCluster() (verdict finding.Verdict, key string) {
	if len(j.Findings) > 0 && j.Findings[0].Severity > finding.Info {
		first := j.Findings[0].Finding
		first.Severity = slices.MinFunc(j.Findings, finding.WorstFirst).Severity
		return finding.Faulty(first), j.Findings[0].Key()
	}

	verdict = finding.Is(finding.Fine, "")
	if !j.Quorum.Has || !j.Listed {
		verdict = finding.Is(finding.Unknown, StateUnconfirmed)
	}

	for _, m := range j.Members {
		isLessCertain := m.Verdict.Health == finding.Unknown || verdict.Health == finding.Fine
		if m.Verdict.Health != finding.Fine && m.Verdict.Health != finding.Resting && isLessCertain {
			verdict, key = m.Verdict, m.verdictKey
		}
	}

	return verdict, key
}

// noteUnmeasured names what an all-clear leaves out.
func (j *judge) noteUnmeasured() {
	wasCompared := func(m *Member) bool {
		return slices.ContainsFunc(j.Revisions, func(p etcd.RevisionPair) bool { return p.A == m.MemberID || p.B == m.MemberID })
	}
	uncompared := j.membersWhere(func(m *Member) bool { return m.Dependable && len(j.respondingPeers(m)) > 0 && !wasCompared(m) })
	if len(uncompared) > 0 {
		j.NotChecked = append(j.NotChecked, "the revision of "+listNames(uncompared)+" (never read at a peer's index)")
	}

	unmetered := j.membersWhere(func(m *Member) bool { return m.Reachable && m.MetricsWhy != "" && j.metrics(m) == nil })
	if len(unmetered) > 0 {
		j.NotChecked = append(j.NotChecked, "the disk, links and clock of "+listNames(unmetered)+" (no metrics)")
		return
	}

	lacking := slices.DeleteFunc(slices.Clone(j.Links), func(l Link) bool { return l.State != LinkUp || l.RTT > 0 })
	switch {
	case len(lacking) == 0:
	case worstRoundTrip(j.Links) == 0:
		j.NotChecked = append(j.NotChecked, "round trips (etcd measures them every 30s)")
	default:
		j.NotChecked = append(j.NotChecked, "round trips on "+figure.Plural(len(lacking), "link")+" (etcd measures them every 30s)")
	}
}
