package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/backup"
	"fathom/internal/figure"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/etcd"
	"fathom/watchers/feed"
)

// etcdSection says whether etcd can commit, how many more members can fail, and how its members are.
func (d *overviewData) etcdSection(now time.Time) overviewSection {
	s := overviewSection{key: "etcd", title: "etcd", head: []overviewLine{{id: "etcd", name: "etcd", ref: &pane.Ref{View: "members"}}}}
	e, l := d.etcd, &s.head[0]
	switch {
	case e == nil:
		l.ref = nil
		l.level, l.status, l.detail = theme.Default, "not available", d.noEtcd
		return s
	case e.State.Phase == feed.Unsupported || e.State.Phase == feed.Denied:
		l.level, l.status, l.detail, _ = missing(e.State)
		if e.State.Phase == feed.Denied {
			l.detail = cmp.Or(e.State.Why, l.detail)
		}
		s.unseen = l.status
		return s
	case e.Gen == 0 || !e.Quorum.Has && !(e.Polled && e.Quorum.Lost):
		l.level, l.status, l.detail = theme.Pending, "waiting", cmp.Or(e.State.Why, e.Quorum.Why)
		return s
	}
	q := e.Quorum
	l.value, l.total, l.stale = new(int64(q.Reachable)), new(int64(q.Voters)), aged(e.State, now)
	l.status = fmt.Sprintf("quorum %d/%d", q.Reachable, q.Voters)
	var facts []string
	switch {
	case !q.Has:
		l.level = theme.Bad
		l.status = "no " + l.status
		facts = append(facts, cmp.Or(q.Why, "nothing can be written"))
	case q.Voters == 1:
		l.level = theme.Good
		facts = append(facts, "a single member")
	case q.CanLose == 0:
		l.level = theme.Warn
		facts = append(facts, "no other can fail")
	default:
		l.level = theme.Good
		facts = append(facts, fmt.Sprintf("%d more can fail", q.CanLose))
	}
	if q.Has && q.Reachable < q.Voters {
		l.level = theme.Warn
	}
	if l.level != theme.Good {
		s.issue = "etcd " + l.status
	}
	if q.Leader != 0 {
		facts = append(facts, "leader "+cmp.Or(q.LeaderName, fmt.Sprintf("%x", q.Leader)))
	}
	if q.Term > 0 {
		facts = append(facts, fmt.Sprintf("term %d", q.Term))
	}
	var rest []overviewLine // findings that are no problems
	for _, f := range e.Findings {
		all, level := &s.list, views.FindingLevel(f.Severity)
		if list.Severity(level) < list.Severity(theme.Warn) {
			all = &rest
		} else if l.level = worst(l.level, level); s.issue == "" {
			s.issue = "etcd " + strings.ReplaceAll(f.Cause, "-", " ")
		}
		id := strings.Join([]string{"finding", f.Cause, f.Meaning}, "/")
		if i := slices.IndexFunc(*all, func(l overviewLine) bool { return l.id == id }); i >= 0 { // the same about another member
			(*all)[i].detail += "; " + f.Why
			continue
		}
		*all = append(*all, overviewLine{id: id, level: level, name: strings.ReplaceAll(f.Cause, "-", " "), detail: f.Why, at: f.Since, ref: &pane.Ref{View: "findings"}})
	}
	s.compact = len(s.list)
	l.detail = strings.Join(facts, " · ")
	for _, m := range e.Members {
		s.list = append(s.list, memberLine(m, now))
	}
	s.always = len(s.list)
	s.list = append(s.list, rest...)
	return s
}

func memberLine(m *etcd.MemberRow, now time.Time) overviewLine {
	l := overviewLine{id: "member/" + m.ID(), level: theme.Good, name: m.GetName(), status: string(m.Role), kind: "Member", at: m.LastSeen,
		ref: &pane.Ref{View: "members"}}
	switch {
	case m.Role == etcd.Unreachable && !m.Polled:
		l.level, l.status = theme.Pending, "waiting"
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
	if m.Linearizable.OK() {
		l.detail += " · read " + millis(m.Linearizable.RTT)
	}
	return l
}

// backups adds the age of the newest snapshot to the section of etcd. If no folder is configured, only the list says so, because that is
// not a problem of the cluster.
func (s *overviewSection) backups(b *backup.Snapshot, now time.Time) {
	if b == nil {
		return
	}
	l := overviewLine{id: "backups", name: "backups", ref: &pane.Ref{View: "backups"}}
	if b.Dir == "" {
		l.status, l.detail = "no backup folder", "--backup-dir sets it"
		s.list = append(s.list, l)
		return
	}
	l.level, l.status = views.NewestBackup(b, now)
	if n := b.Newest; n != nil {
		l.at, l.detail = n.Modified, n.Name
	}
	if list.Severity(l.level) >= list.Severity(theme.Warn) && s.issue == "" {
		s.issue = "backups: " + l.status
	}
	s.head = append(s.head, l)
}
