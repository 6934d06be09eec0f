package views

import (
	"fmt"
	"time"

	"fathom/backup"
	"fathom/backup/snapfile"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/theme"
	"fathom/watchers/feed"
)

// BackupState says whether a snapshot can be relied on.
type BackupState struct {
	Glyph rune
	Word  string
	Style theme.Style
}

// BackupStateOf returns the state of a snapshot.
func BackupStateOf(g *theme.Glyphs, r *backup.Row, now time.Time) BackupState {
	bad := func(format string, args ...any) BackupState {
		return BackupState{g.Bad, fmt.Sprintf(format, args...), theme.Bad}
	}
	switch j := r.Job; {
	case r.Part && r.Writing && r.Total > 0:
		return BackupState{g.Pending, fmt.Sprintf("being saved, %d%%", 100*r.Size/r.Total), theme.Info}
	case r.Part && r.Writing:
		return BackupState{g.Pending, "being saved", theme.Info}
	case r.Part:
		return BackupState{g.Warn, "save interrupted", theme.Warn}
	case r.Compression != "" && !snapfile.Unpacks(r.Compression):
		return BackupState{g.Warn, r.Damage, theme.Warn}
	case r.Damage != "":
		return bad("%s", r.Damage)
	case j != nil && j.Ended.IsZero():
		return BackupState{g.Pending, string(j.Kind) + " is running", theme.Info}
	case j != nil && j.Report != nil && j.Report.Verdict == backup.Passed:
		return BackupState{g.Good, "drill passed " + figure.Age(now.Sub(j.Ended)) + " ago", theme.Good}
	case j != nil && j.Report != nil:
		return bad("drill: %s", j.Report.Verdict)
	case j != nil && j.Err != "":
		return BackupState{g.Unknown, string(j.Kind) + " did not finish", theme.Warn}
	case r.Status != nil && r.Status.Verdict == backup.Unverified:
		return BackupState{g.Warn, "sound, without a checksum", theme.Warn}
	case r.Status != nil && r.Status.Bad():
		return bad("bad")
	case r.Status != nil:
		return BackupState{g.Good, "verified " + figure.Age(now.Sub(j.Ended)) + " ago", theme.Good}
	case r.Why != "" && r.Brief == nil && !r.Unseen:
		return bad("cannot be opened")
	case !r.Sum && r.Compression == "":
		return BackupState{g.Warn, "without a checksum", theme.Warn}
	}
	return BackupState{g.Unknown, "pages not checked", theme.Dim} // a save verifies only the checksum
}

// NewestBackup returns the age of the newest snapshot, whether it can be relied on, and how bad that is.
func NewestBackup(s *backup.Snapshot, now time.Time) (theme.Style, string) {
	switch st := s.State; {
	case s.Dir == "":
		return theme.Dim, "no backup directory set"
	case st.Phase == feed.Stale || st.Phase == feed.Connecting && st.Why != "":
		return theme.Warn, "cannot read the backup directory: " + st.Why
	case s.Gen == 0:
		return theme.Pending, "reading the backup directory"
	case s.Newest == nil:
		return theme.Warn, "no snapshots in the backup directory"
	}
	age := now.Sub(s.Newest.Date.At())
	latest := fmt.Sprintf("latest is %s old", figure.Age(age))
	if !s.Newest.Date.IsFromData() {
		latest += " by file time"
	}
	if age >= backup.TooOld {
		return theme.Warn, latest
	}
	st := BackupStateOf(&theme.Glyphs{}, s.Newest, now)
	if j := s.Newest.Job; st.Style == theme.Dim || st.Style == theme.Good && (j == nil || j.Report == nil) {
		st.Style = theme.Default // a missing restore test is not a fault, but only such a test compares the snapshot with this cluster
	}
	return st.Style, latest + ", " + st.Word
}

// FindingLevel returns the style for a severity.
func FindingLevel(v finding.Severity) theme.Style {
	switch v {
	case finding.Critical:
		return theme.Bad
	case finding.Warning:
		return theme.Warn
	}
	return theme.Info
}
