package overview

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"fathom/analysis/raft"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/watchers/feed"
)

// etcdLines says whether etcd can commit and how many more members can fail, how old its backup is, and how its members are.
func (d *data) etcdLines(now time.Time) []line {
	if d.saved {
		return nil
	}
	l, details := d.quorumLine(now)
	out := []line{l}
	switch b := d.backups; {
	case b == nil:
	case b.Dir == "": // which is not a problem of the cluster
		details = append(details, line{id: "backups", name: "backups", status: "no backup folder", detail: "set a directory with --backup-dir", ref: &pane.Ref{View: "backups"}})
	default:
		l := line{id: "backups", name: "backups", ref: &pane.Ref{View: "backups"}}
		if l.level, l.status = views.NewestBackup(b, now); b.Newest != nil {
			l.at, l.detail = b.Newest.Date.At(), b.Newest.Name
		}
		out = append(out, l)
	}
	return append(out, details...)
}

// quorumLine returns the line about all of etcd, and those about its findings and members.
func (d *data) quorumLine(now time.Time) (l line, details []line) {
	e, l := d.etcd, line{id: "etcd", name: "etcd", vital: true, ref: &pane.Ref{View: "members"}}
	switch {
	case e == nil:
		l.ref = nil
		l.level, l.status, l.detail = theme.Default, "not available", d.noEtcd
		return l, nil
	case e.State.Phase == feed.Unsupported || e.State.Phase == feed.Denied:
		l.level, l.status, l.detail, _ = missing(e.State)
		if e.State.Phase == feed.Denied {
			l.detail = cmp.Or(e.State.Why, l.detail)
		}
		return l, nil
	case !e.Quorum.Has && !e.Verdict.Health.IsFault():
		l.level, l.status, l.detail = theme.Pending, "waiting", cmp.Or(e.State.Why, e.Quorum.Why)
		return l, nil
	}

	q := e.Quorum
	l.level = views.EtcdLevel(e)
	l.status = q.Summary()
	l.stale = aged(e.State, now)
	if q.IsCounted() {
		l.value, l.total = new(int64(q.Healthy)), new(int64(q.Voters))
	}

	tolerance, briefTolerance := describeTolerance(q)
	l.brief, l.detail = kube.JoinDotted(l.status, briefTolerance), tolerance
	if q.Has { // the finding's own line may have no room
		l.detail = kube.JoinDotted(views.FaultBeyondCount(e), l.detail)
	}
	if q.Leader != 0 {
		l.detail = kube.JoinDotted(l.detail, "leader "+q.LeaderName)
	}
	if q.Term > 0 {
		l.detail = kube.JoinDotted(l.detail, fmt.Sprintf("term %d", q.Term))
	}

	var notes []line // findings that are no problems
	for _, f := range e.Findings {
		found := line{id: "finding/" + f.Key(), level: views.FindingLevel(f.Severity), name: strings.ReplaceAll(f.Cause, "-", " "),
			detail: f.Why, at: f.Since, ref: &pane.Ref{View: "findings"}}
		if f.Cause == raft.NoQuorum {
			found.label = f.Fact
		}

		if found.troubled() {
			details = append(details, found)
		} else {
			notes = append(notes, found)
		}
	}

	for _, m := range e.Members {
		details = append(details, memberLine(m, now))
	}
	return l, append(details, notes...)
}

// describeTolerance says how many more members may fail, or why there is no quorum.
func describeTolerance(q raft.Quorum) (text, brief string) {
	switch {
	case !q.Has:
		text = q.Why
	case q.Voters <= 1:
	case !q.IsCounted():
		text = figure.Plural(q.Unknown, "member") + " unknown"
	case q.CanLose == 0:
		text = "no failure tolerance"
	default:
		return fmt.Sprintf("%d more can fail", q.CanLose), fmt.Sprintf("%d can fail", q.CanLose)
	}

	return text, text
}

// memberLine has the role of a healthy member as its status, and the verdict on any other.
func memberLine(m *raft.Member, now time.Time) line {
	l := line{id: "member/" + m.ID(), name: m.GetName(), kind: "Member", at: m.LastSeen, ref: &pane.Ref{View: "members"}}
	l.status, l.level = views.MemberVerdict(m)
	if m.Verdict.Health == finding.Fine || m.Verdict.IsUnmeasured() {
		l.status = string(m.Role)
	}

	switch {
	case !m.Reachable && !m.Verdict.Health.IsFault():
		l.detail = m.Verdict.Why
		return l
	case !m.Reachable:
		if !m.LastSeen.IsZero() {
			l.detail = "last seen " + figure.Age(now.Sub(m.LastSeen)) + " ago"
		}
		l.detail = kube.JoinDotted(l.detail, strings.Join(m.Errors, ", "))
		return l
	}

	l.detail = fmt.Sprintf("lag %d · %s", m.Lag, figure.Bytes(m.DBSize))
	if m.Quota > 0 {
		l.detail += " of " + figure.Bytes(m.Quota)
	}
	l.brief = l.status + " · " + figure.Bytes(m.DBSize)
	if m.Linearizable.OK() {
		l.detail += " · read " + millis(m.Linearizable.RTT)
	}
	return l
}
