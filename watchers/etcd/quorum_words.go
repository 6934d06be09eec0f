package etcd

import (
	"fmt"

	"fathom/cluster"
	"fathom/internal/figure"
)

// Words describes the quorum in sentences: how many members vote, how many are needed, and how many can still fail.
func (q *Quorum) Words() []string {
	if q.Voters == 0 {
		return nil
	}
	need := cluster.Majority(q.Voters)
	spare := q.Voters - need
	var out []string
	switch {
	case q.Voters == 1: // a finding says it
	case q.Lost:
		out = append(out, fmt.Sprintf("%d voting members, quorum is %d", q.Voters, need))
	case q.Voters%2 == 0:
		out = append(out, fmt.Sprintf("%d voting members, quorum is %d: %d can fail, the same as with %d members. Use %d or %d",
			q.Voters, need, spare, q.Voters-1, q.Voters-1, q.Voters+1))
	default:
		out = append(out, fmt.Sprintf("%d voting members, quorum is %d: %d can fail", q.Voters, need, spare))
	}
	switch down := q.Voters - q.Up(); {
	case q.NoAnswer():
		out = append(out, fmt.Sprintf("0 of %d voters reachable: quorum unknown", q.Voters))
	case q.Lost && q.Up() < need:
		out = append(out, fmt.Sprintf("%d of %d voters reachable: %d more must recover before etcd accepts writes", q.Up(), q.Voters, need-q.Up()))
	case q.Lost:
		out = append(out, "etcd cannot accept writes: "+q.Why)
	case !q.Has:
		out = append(out, "quorum unknown: "+q.Why)
	case q.ToleranceUnknown():
		out = append(out, fmt.Sprintf("only %d of %d voters reachable from here; quorum holds, but the failure tolerance is unknown", q.Reachable, q.Voters))
	case q.Voters > 1 && q.CanLose == 0 && spare > 0:
		out = append(out, fmt.Sprintf("%s down: if another fails, etcd will stop accepting writes", figure.IsAre(spare, "member")))
	case down > 0 || q.CanLose < spare:
		out = append(out, fmt.Sprintf("remaining failure tolerance: %d", q.CanLose))
	}
	return out
}

// NoAnswer reports whether no voting member answers. The quorum is then unknown: it may be fathom that cannot connect.
func (q *Quorum) NoAnswer() bool { return q.Lost && q.Reachable == 0 }

// ToleranceUnknown reports whether there is a quorum, but too little is known about the members that do not respond.
func (q *Quorum) ToleranceUnknown() bool {
	return q.Has && (q.Up() < cluster.Majority(q.Voters) || q.Unknown > 0)
}

// IfGone says what happens if a member stops or is removed from the cluster. It returns "" if there is no such row.
func (s *Snapshot) IfGone(id string) string {
	i, ok := s.Find(id)
	if !ok || s.Kine {
		return ""
	}
	m, q := s.Members[i], &s.Quorum
	need := cluster.Majority(q.Voters)
	gone := !m.Reachable && m.Role != Denied && m.Hearsay != cluster.Connected
	switch {
	case m.MemberID == 0 || s.ClusterID != 0 && m.ClusterID != 0 && m.ClusterID != s.ClusterID:
		return "not a member of this cluster: no effect on quorum"
	case m.IsLearner:
		return "no effect on quorum: a learner does not vote"
	case m.Role == Unstarted:
		return fmt.Sprintf("not joined yet: cannot vote, but counts towards the quorum size (%d of %d)", need, q.Voters)
	case !q.Has && !q.Lost, q.NoAnswer():
		return "quorum unknown: " + q.Why
	case gone && !q.Has:
		return "member is down; " + q.Why
	case gone && q.ToleranceUnknown():
		return "unreachable from here, but may be healthy: the other members report quorum"
	case gone && q.CanLose == 0:
		return fmt.Sprintf("member is down: if another fails, etcd will stop accepting writes (quorum is %d of %d)", need, q.Voters)
	case gone:
		return fmt.Sprintf("member is down; the cluster can tolerate %s", figure.Plural(q.CanLose, "more failure"))
	case !q.Has:
		return "the cluster has no quorum"
	case m.Role == NoLeader:
		return fmt.Sprintf("member is partitioned and does not count towards quorum; the cluster can tolerate %s", figure.Plural(q.CanLose, "more failure"))
	case q.Voters == 1:
		return "" // a finding says it
	case q.ToleranceUnknown():
		return "effect of losing this member is unknown: too few members are reachable"
	case q.CanLose == 0:
		return fmt.Sprintf("if this member fails, quorum (%d of %d) is lost: etcd cannot accept writes until the member recovers", need, q.Voters)
	}
	others := q.CanLose + need - 1
	then := fmt.Sprintf("if this member fails, the other %d keep quorum, and %d more can fail", others, q.CanLose-1)
	switch {
	case q.CanLose == 1 && others == 2:
		then = "if this member fails, the other 2 keep quorum, but no more can fail"
	case q.CanLose == 1:
		then = fmt.Sprintf("if this member fails, the other %d keep quorum, but no more can fail", others)
	}
	if m.Role == Leader {
		then += ". Writes pause for 1-2s until a new leader is elected (transfer leadership before a planned stop)"
	}
	return then
}
