package overview

import (
	"time"

	"fathom/backup"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/list"
)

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
