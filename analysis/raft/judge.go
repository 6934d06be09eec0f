package raft

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/internal/finding"
	"fathom/watchers/etcd"
	"fathom/watchers/feed"
)

// judge builds one report.
type judge struct {
	*Report
	now      time.Time
	found    []*Finding
	load     time.Duration // how late all members answer, or 0; see [judge.measureLoad]
	pastLoad time.Duration // likewise in the last two minutes, which etcd's smoothed measurements still show
	// unmeasured are the ends of the links that may be slow, and have no round trip yet.
	unmeasured [][2]*Member
}

// Judge is a pure function of the facts. Where they do not say when a finding began, its Since is zero.
func Judge(facts Facts) *Report {
	j := &judge{Report: &Report{Facts: facts}, now: facts.At}
	for _, row := range facts.Members {
		j.Members = append(j.Members, &Member{MemberRow: row, Role: row.Role})
	}

	if !facts.Polled {
		j.await("the members' status")
	}
	if facts.Gen == 0 || facts.Kine {
		j.judgeWithoutRaft()
		return j.Report
	}

	j.measureLoad()
	j.judgeLinks()
	j.judgeQuorum()

	for _, m := range j.Members {
		j.findSilence(m)
		j.findStandstill(m)
		j.findSlowDisk(m)
		j.findStarvation(m)
		j.findSymptoms(m)
		j.findStranger(m)
		j.findCertificates(m)
		j.findWrongPeerURL(m)
	}
	j.findNetworkFaults()
	j.findElections()
	j.findClockDrift()
	j.findDataFaults()
	j.findWatchFaults()
	j.findSpaceFaults()
	j.findConfigurationFaults()
	j.findOwnStarvation()
	j.findLoad()

	j.steady()
	j.linkCauses()
	j.awaitRoundTrips()
	j.awaitLastingSlowness()
	j.judgeDependability()
	j.countVoters()
	j.findMembershipFaults()
	j.findNoQuorum()

	j.conclude()
	j.noteUnmeasured()
	return j.Report
}

func (j *judge) judgeWithoutRaft() {
	j.Verdict = finding.Is(finding.Unknown, StateAsking)
	if !j.Kine {
		return
	}

	j.Quorum.Why = "kine has no Raft"
	j.Verdict = finding.Is(finding.Fine, "")
	if j.State.Phase != feed.Unsupported { // which is its state while it answers
		j.Verdict = finding.Faulty(finding.Finding{Severity: finding.Critical, Cause: Unreachable, Fact: "down", Why: "kine does not answer: " + j.State.Why})
	}

	for _, m := range j.Members {
		m.Verdict = j.Verdict
	}
}

// add records a finding about some members, or about the cluster.
func (j *judge) add(cause string, severity finding.Severity, members ...*Member) *Finding {
	f := &Finding{Finding: finding.Finding{Cause: cause, Severity: severity}}
	f.Meaning, f.Source = causes[f.rank()].meaning, causes[f.rank()].source
	for _, m := range members {
		f.Members = append(f.Members, m.ID())
	}

	j.found = append(j.found, f)
	return f
}

// says sets the text of a row, and the sentence.
func (f *Finding) says(fact, why string) *Finding {
	f.Fact, f.Why = fact, why
	return f
}

func (f *Finding) advises(next string) *Finding {
	f.Next = next
	return f
}

func (f *Finding) shows(evidence ...string) *Finding {
	for _, text := range evidence {
		if text != "" {
			f.Evidence = append(f.Evidence, text)
		}
	}

	return f
}

func (f Finding) concerns(m *Member) bool { return slices.Contains(f.Members, m.ID()) }

// has reports whether a finding on a member with a cause was recorded, perhaps as an effect.
func (j *judge) has(m *Member, cause string) bool {
	matches := func(f Finding) bool { return f.Cause == cause && f.concerns(m) }
	return slices.ContainsFunc(j.found, func(f *Finding) bool { return matches(*f) || slices.ContainsFunc(f.Effects, matches) })
}

func (j *judge) await(what string) {
	if !slices.Contains(j.Pending, what) {
		j.Pending = append(j.Pending, what)
	}
}

// metricsFresh is how long metrics count as current. They are read every 15 s at most.
const metricsFresh = 20 * time.Second

// metrics returns a member's current metrics, or nil.
func (j *judge) metrics(m *Member) *etcd.Metrics {
	if m.Metrics == nil || j.now.Sub(m.Metrics.At) > metricsFresh {
		return nil
	}

	return m.Metrics
}

// isOurs reports whether a member belongs to the cluster, as far as is known.
func (j *judge) isOurs(m *Member) bool {
	isForeign := m.ClusterID != 0 && j.ClusterID != 0 && m.ClusterID != j.ClusterID
	return !m.Stranger && !isForeign
}

// answers is also true for a member that denies its status.
func (m *Member) answers() bool { return m.Reachable || m.MemberRow.Role == etcd.Denied }

func (j *judge) membersWhere(keep func(*Member) bool) []*Member {
	return slices.DeleteFunc(slices.Clone(j.Members), func(m *Member) bool { return !keep(m) })
}

// respondingPeers returns the other members of the cluster that return their status.
func (j *judge) respondingPeers(m *Member) []*Member {
	return j.membersWhere(func(other *Member) bool { return other != m && other.Reachable && j.isOurs(other) })
}

func (j *judge) nameOf(id uint64) string {
	if m := j.MemberByID(id); m != nil {
		return m.GetName()
	}

	return fmt.Sprintf("%x", id)
}

// listNames returns "a", "a and b" or "a, b and c".
func listNames(members []*Member) string {
	var names []string
	for _, m := range members {
		names = append(names, m.GetName())
	}

	last := len(names) - 1
	if last < 1 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

func median(values []time.Duration) time.Duration {
	if len(values) == 0 {
		return 0
	}

	return slices.Sorted(slices.Values(values))[(len(values)-1)/2]
}

func compareBools(a, b bool) int {
	rank := map[bool]int{true: 1}
	return cmp.Compare(rank[a], rank[b])
}
