package raft

import (
	"fmt"

	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/watchers/etcd"
)

// Summary is the quorum in a word or two: "quorum 2/3", "quorum", "no quorum", "no answer" or "quorum unknown".
func (q Quorum) Summary() string {
	switch {
	case q.NoAnswer:
		return "no answer"
	case q.Lost:
		return "no quorum"
	case !q.Has:
		return "quorum unknown"
	case q.IsCounted():
		return fmt.Sprintf("quorum %d/%d", q.Healthy, q.Voters)
	}

	return "quorum"
}

// Words describes the quorum in sentences: how many members vote, how many are needed, and how many can still fail.
func (q Quorum) Words() (sentences []string) {
	need := cluster.Majority(q.Voters)
	spare := q.Voters - need
	if q.Voters > 1 {
		sentences = append(sentences, fmt.Sprintf("%d voting members, quorum is %d", q.Voters, need))
	}

	switch {
	case q.Lost:
		return append(sentences, "etcd cannot accept writes: "+q.Why)
	case !q.Has:
		return append(sentences, "quorum unknown: "+q.Why)
	case q.Voters == 0:
		return append(sentences, "a linearizable read proves the quorum, but the member list is unknown")
	case q.Voters == 1: // a finding says it
		return sentences
	case q.Unknown > 0:
		return append(sentences, fmt.Sprintf("the quorum is proved, but the state of %s is unknown", figure.Plural(q.Unknown, "voter")))
	case q.Healthy < need:
		return append(sentences, fmt.Sprintf("the quorum is proved, but only %d are healthy", q.Healthy))
	case q.CanLose == 0 && spare > 0:
		return append(sentences, "if another member fails, etcd will stop accepting writes")
	case q.CanLose == 0:
		return append(sentences, "if a member fails, etcd will stop accepting writes")
	}

	return append(sentences, fmt.Sprintf("%d can fail", q.CanLose))
}

// IfGone says what happens if a member stops. It returns "" if there is nothing to add to its verdict.
func (r *Report) IfGone(m *Member) string {
	q := r.Quorum
	need := cluster.Majority(q.Voters)

	switch {
	case r.Kine || !r.Listed || q.Voters == 1:
		return ""
	case m.Stranger:
		return "not a member of this cluster: no effect on quorum"
	case m.IsLearner:
		return "no effect on quorum: a learner does not vote"
	case !q.Has:
		return q.Summary() + ": " + q.Why
	case !m.Dependable && m.Verdict.Health.IsFault():
		return fmt.Sprintf("does not count as healthy, but towards the quorum size (%d of %d)", need, q.Voters)
	case !r.SurvivesStopOf(m) && q.Unknown > 0:
		return "the effect of losing this member is unknown: too few members are proved healthy"
	case !r.SurvivesStopOf(m):
		return fmt.Sprintf("if this member fails, fewer than %d of %d voters are healthy and connected", need, q.Voters)
	case m.Role == etcd.Leader:
		return "if this member fails, the others keep quorum. Writes pause for an election, so transfer leadership before a planned stop"
	}

	return "if this member fails, the others keep quorum"
}
