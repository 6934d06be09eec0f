package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/etcd"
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
			l.at, l.detail = b.Newest.Modified, b.Newest.Name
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
	case e.Gen == 0 || !e.Quorum.Has && !(e.Polled && e.Quorum.Lost):
		l.level, l.status, l.detail = theme.Pending, "waiting", cmp.Or(e.State.Why, e.Quorum.Why)
		return l, nil
	}
	q := e.Quorum
	l.value, l.total, l.stale = new(int64(q.Up())), new(int64(q.Voters)), aged(e.State, now)
	l.status = fmt.Sprintf("quorum %d/%d", q.Up(), q.Voters)
	var facts []string
	var briefFact string // if there is a shorter form
	switch {
	case q.NoAnswer():
		l.level = theme.Bad
		l.status = fmt.Sprintf("no answer 0/%d", q.Voters)
		facts = append(facts, q.Why)
	case !q.Has:
		l.level = theme.Bad
		l.status = "no " + l.status
		facts = append(facts, cmp.Or(q.Why, "writes are unavailable"))
	case q.Voters == 1:
		l.level = theme.Good
	case q.Unknown > 0:
		l.level, l.status = theme.Good, "quorum"
		facts = append(facts, figure.Plural(q.Unknown, "member")+" unknown")
	case q.CanLose == 0:
		l.level = theme.Warn
		facts = append(facts, "no failure tolerance")
	default:
		l.level = theme.Good
		facts = append(facts, fmt.Sprintf("%d more can fail", q.CanLose))
		briefFact = fmt.Sprintf("%d can fail", q.CanLose)
	}
	if q.Has && q.Up()+q.Unknown < q.Voters {
		l.level = theme.Warn
	}
	l.brief = kube.JoinDotted(l.status, cmp.Or(briefFact, strings.Join(facts, "")))
	if q.Leader != 0 {
		facts = append(facts, "leader "+cmp.Or(q.LeaderName, fmt.Sprintf("%x", q.Leader)))
	}
	if q.Term > 0 {
		facts = append(facts, fmt.Sprintf("term %d", q.Term))
	}
	var rest []line // findings that are no problems
	for _, f := range e.Findings {
		all, level := &details, views.FindingLevel(f.Severity)
		if list.Severity(level) < list.Severity(theme.Warn) {
			all = &rest
		} else {
			if l.level == theme.Good { // its own line may have no room
				facts = slices.Insert(facts, 0, strings.ReplaceAll(f.Cause, "-", " "))
			}
			l.level = worst(l.level, level)
		}
		id := strings.Join([]string{"finding", f.Cause, f.Meaning}, "/")
		if i := slices.IndexFunc(*all, func(l line) bool { return l.id == id }); i >= 0 { // the same about another member
			(*all)[i].detail += "; " + f.Why
			continue
		}

		var label string
		if f.Cause == etcd.FoundNoQuorum && q.NoAnswer() {
			label = "no answer"
		}
		*all = append(*all, line{id: id, level: level, name: strings.ReplaceAll(f.Cause, "-", " "), label: label,
			detail: f.Why, at: f.Since, ref: &pane.Ref{View: "findings"}})
	}
	l.detail = strings.Join(facts, " · ")
	for _, m := range e.Members {
		details = append(details, memberLine(m, now))
	}
	return l, append(details, rest...)
}

func memberLine(m *etcd.MemberRow, now time.Time) line {
	l := line{id: "member/" + m.ID(), level: theme.Good, name: m.GetName(), status: string(m.Role), kind: "Member", at: m.LastSeen,
		ref: &pane.Ref{View: "members"}}
	switch {
	case m.Role == etcd.Unreachable && !m.Polled:
		l.level, l.status = theme.Pending, "waiting"
		return l
	case m.Hearsay == cluster.Connected:
		l.status, l.detail = "connected", "reported by its peers; not reachable from this machine"
		return l
	case m.Hearsay == cluster.Unknowable:
		l.level, l.status, l.detail = theme.Default, "unknown", "not reachable from this machine"
		return l
	case m.Role == etcd.Unreachable:
		l.level = theme.Bad
		if !m.LastSeen.IsZero() {
			l.detail = "last seen " + figure.Age(now.Sub(m.LastSeen)) + " ago"
		}
		l.detail = kube.JoinDotted(l.detail, strings.Join(m.Errors, ", "))
		return l
	case m.Role == etcd.NoLeader || m.Role == etcd.Unstarted || len(m.Errors) > 0:
		l.level = theme.Warn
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
