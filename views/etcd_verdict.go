package views

import (
	"cmp"
	"fmt"
	"strings"

	"fathom/analysis/raft"
	"fathom/internal/finding"
	"fathom/theme"
	"fathom/watchers/feed"
)

// etcdCauseWords has the causes and states whose names do not read well, or are too long for a cell.
var etcdCauseWords = map[string]string{
	raft.Elsewhere:         "other cluster",
	raft.TwoClusters:       "cluster ID mismatch",
	raft.Stranger:          "not listed",
	raft.ListsDiffer:       "lists differ",
	raft.ClientUnreachable: "no client access",
	raft.Unstarted:         "not joined",
	raft.ReadsFail:         "reads fail",
	raft.NotAnswering:      "no answer",
	raft.Behind:            "behind",
	raft.Elections:         "elections",
	raft.WatchBreach:       "watch violation",
	raft.StateOutOfReach:   "unknown",
}

// EtcdCause returns the cause of a finding about etcd, or a member's state, in a word or two.
func EtcdCause(cause string) string {
	return cmp.Or(etcdCauseWords[cause], strings.ReplaceAll(cause, "-", " "))
}

// MemberVerdict returns the verdict on an etcd member in a word or two, and its style.
func MemberVerdict(m *raft.Member) (string, theme.Style) {
	switch v := m.Verdict; {
	case v.Health == finding.Fine:
		return "healthy", theme.Good
	case v.Cause == raft.StateAsking, v.Health == finding.Progressing:
		return EtcdCause(v.Cause), theme.Pending
	default:
		return EtcdCause(v.Cause), VerdictStyle(v)
	}
}

// EtcdLevel returns the style of an etcd cluster as a whole.
func EtcdLevel(r *raft.Report) theme.Style {
	q := r.Quorum
	switch {
	case r.Verdict.Health.IsFault():
		return VerdictStyle(r.Verdict)
	case r.Kine:
		return theme.Good
	case !q.Has, q.IsCounted() && q.Healthy < q.Voters:
		return theme.Pending
	}

	return theme.Good
}

// FaultBeyondCount names a fault of etcd that the count of its healthy voters does not show, or returns "".
func FaultBeyondCount(r *raft.Report) string {
	q := r.Quorum
	hasCount := q.Has && q.IsCounted()
	countShowsIt := hasCount && q.Healthy < q.Voters && r.Verdict.Health == finding.Degraded
	isOfOneMember := len(r.Findings) > 0 && len(r.Findings[0].Members) == 1 && len(r.Members) > 1

	switch {
	case !r.Verdict.Health.IsFault(), countShowsIt:
		return ""
	case r.Verdict.Cause == raft.Alarm:
		return r.Verdict.Fact
	case isOfOneMember && !hasCount: // a bare "unreachable" would read like an outage
		return "member " + EtcdCause(r.Verdict.Cause)
	}

	return EtcdCause(r.Verdict.Cause)
}

// etcdHealth says in the first line how etcd is doing. It names the cause of a fault that the count does not show.
func etcdHealth(r *raft.Report) (theme.Style, string) {
	q, style, isFault := r.Quorum, EtcdLevel(r), r.Verdict.Health.IsFault()

	text := "etcd"
	if q.Has && q.IsCounted() {
		text = fmt.Sprintf("etcd %d/%d", q.Healthy, q.Voters)
	}

	switch fault := FaultBeyondCount(r); {
	case r.Kine && isFault:
		return style, "kine down"
	case r.Kine:
		return style, "kine"
	case !q.Has && !q.Lost && r.State.Phase == feed.Denied:
		return theme.Warn, "etcd denied"
	case isFault && q.NoAnswer:
		return style, "etcd unreachable"
	case isFault && q.Lost:
		return style, "etcd no quorum"
	case fault != "":
		return style, text + " " + fault
	case q.Has && !q.IsCounted():
		return style, "etcd quorum"
	}

	return style, text
}

// AwaitingEtcd adds the measurements that a report waits for to a pane's state, so that print names them if its time runs out.
func AwaitingEtcd(state feed.State, r *raft.Report) feed.State {
	if r.Polled && len(r.Pending) > 0 {
		state.Refining, state.Doing = true, "waiting for "+strings.Join(r.Pending, ", ")
	}

	return state
}
