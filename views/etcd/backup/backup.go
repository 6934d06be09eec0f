package backup

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/backup"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/ui/text"
	"fathom/views"
	"fathom/views/detail"
	"fathom/views/document"
	"fathom/watchers/feed"
)

// backupReport is the pane of a snapshot: its content, and the results of its verification and its restore test.
type backupReport struct {
	env   *views.Env
	ref   pane.Ref
	snap  *backup.Snapshot
	row   *backup.Row // as last seen in the folder; nil if it never was
	gone  bool        // it is no longer in the folder
	view  *text.View
	leave func()
	w     int // width at which lines are wrapped
}

func ReportView() views.View {
	return views.View{Name: "backup", Object: true, Over: []keymap.Scope{drills, keymap.Scroll}, Open: newBackup}
}

func newBackup(env *views.Env, r pane.Ref) (pane.Pane, error) {
	if env.Backups == nil || r.Object.Key == "" {
		return nil, errors.New("no snapshot specified; select one in :backups")
	}
	p := &backupReport{env: env, ref: r, view: text.NewView(env.Theme), w: 78}
	p.view.SetWrap(true)
	p.view.SetEmpty(safe.Lit("this snapshot is no longer in the directory"))
	return p, nil
}

// Open implements Pane.
func (p *backupReport) Open() {
	if p.leave == nil {
		p.leave = p.env.Backups.Look()
	}
}

// Close implements Pane. A restore test continues until it is cancelled or fathom ends.
func (p *backupReport) Close() {
	if p.leave != nil {
		p.leave()
		p.leave = nil
	}
}

// Sync implements Pane.
func (p *backupReport) Sync() bool {
	s := p.env.Backups.Snapshot()
	if s == p.snap {
		return false
	}
	p.take(s)
	return true
}

// take looks up the snapshot in the folder. If it was deleted, the report stays and says so.
func (p *backupReport) take(s *backup.Snapshot) {
	p.snap = s
	row := s.Find(p.ref.Object.Key)
	p.gone = row == nil && s.State.Phase == feed.Live // nothing is known about a folder that cannot be read
	if row != nil {
		p.row = row
	}
}

func (p *backupReport) lines() [][]draw.Span {
	var out [][]draw.Span
	line := func(spans ...draw.Span) { out = append(out, spans) }
	field := func(name, format string, args ...any) {
		line(detail.Span(theme.Key, "%-10s ", name+":"), detail.Span(theme.Default, format, args...))
	}
	r, g := p.row, p.env.Theme.Glyphs()
	if p.gone {
		line(detail.Span(theme.Warn, "%c This snapshot is no longer in the directory. Showing its last known state.", g.Gone))
		line()
	}
	field("File", "%s", r.Path)
	field("Saved", "%s", r.Date.Format(time.RFC1123))
	field("Size", "%s (%d bytes), mode %s", figure.Bytes(r.Size), r.Size, r.Mode.Perm())
	if open := r.Mode.Perm() & 0o077; open != 0 {
		line(detail.Span(theme.Warn, "%11s%c other local users can read this file and every Secret in it", "", g.Warn))
	}
	st := views.BackupStateOf(g, r, p.env.Now())
	line(detail.Span(theme.Key, "%-10s ", "State:"), detail.Span(st.Style, "%c %s", st.Glyph, st.Word))
	var in *backup.Inside
	switch j := r.Job; {
	case j != nil && j.Report != nil:
		in = j.Report.Inside
	case r.Status != nil:
		in = r.Status.Inside
	}
	switch {
	case in != nil:
		field("Revision", "%d, compacted at %d", in.At(), in.CompactRevision)
		field("Keys", "%d (%d revisions stored)", in.Keys, in.Revisions)
		field("Hash", "%08x, HashKV %08x", in.Hash, in.HashKV)
		field("Storage", "%s", cmp.Or(in.StorageVersion, "older than etcd 3.6"))
	case r.Brief != nil:
		field("Revision", "%d", r.Brief.Revision)
		field("Storage", "%s", cmp.Or(r.Brief.StorageVersion, "older than etcd 3.6"))
	case r.Why != "":
		field("Inside", "%s", r.Why)
	}
	line()
	return append(out, p.jobLines()...)
}

// jobLines returns the report of the last verification or restore test.
func (p *backupReport) jobLines() [][]draw.Span {
	var out [][]draw.Span
	say := func(style theme.Style, format string, args ...any) {
		for _, l := range draw.Wrap(fmt.Sprintf(format, args...), max(p.w, 10)) {
			out = append(out, []draw.Span{{Text: l, Style: style}})
		}
	}
	j := p.row.Job
	switch {
	case j == nil && p.row.Part:
		say(theme.Dim, "Partial file: it will be renamed when the save completes. If the save was interrupted, the next save to the same name removes this file.")
	case j == nil:
		say(theme.Dim, "Pages not checked since fathom started; a save verifies only the checksum. Press v to verify the checksum and every page.")
		say(theme.Dim, "Press d for a restore drill. The drill restores the snapshot to a temporary directory and starts an isolated member. The restored data is then compared with the snapshot and the live cluster. The cluster is not changed; the directory is removed afterwards.")
	case j.Ended.IsZero():
		say(theme.Info, "The %s has been running since %s; press x to cancel.", j.Kind, j.Began.Local().Format("15:04:05"))
	case j.Err != "":
		say(theme.Bad, "The %s did not complete: %s", j.Kind, j.Err)
	case j.Status != nil && j.Status.Verdict == backup.Unverified:
		say(theme.Warn, "Checked at %s: %s.", j.Ended.Local().Format("15:04:05"), NoChecksum)
	case j.Status != nil && j.Status.Bad():
		say(theme.Bad, "Verification failed at %s: do not rely on this snapshot.", j.Ended.Local().Format("15:04:05"))
		say(theme.Bad, "%s", j.Status.Problem)
	case j.Status != nil:
		say(theme.Good, "Verified at %s: the SHA-256 checksum matches and every page is valid.", j.Ended.Local().Format("15:04:05"))
		say(theme.Dim, "SHA-256 %s", j.Status.SHA256)
		say(theme.Dim, "Press d to test the restore with a drill.")
	case j.Report != nil:
		say(checkStyle(j.Report.Verdict)|theme.Bold, "%s", DrillVerdict(*j.Report))
		out = append(out, nil)
		for _, c := range j.Report.Checks {
			out = append(out, p.checkLines(c)...)
		}
	}
	return out
}

// checkLines returns the lines of one check: its verdict, its name, and the explanation.
func (p *backupReport) checkLines(c backup.Check) (out [][]draw.Span) {
	style := checkStyle(c.Verdict)
	head := []draw.Span{detail.Span(style, "%c %-8s", p.env.Theme.StateGlyph(style), c.Verdict), detail.Span(theme.Key, "%-13s", c.Name)}
	const indent = 2 + 8 + 13
	for i, l := range draw.Wrap(c.Text, max(p.w-indent, 10)) {
		if i > 0 {
			head = []draw.Span{detail.Span(theme.Default, "%*s", indent, "")}
		}
		out = append(out, append(head, draw.Span{Text: l}))
	}
	return out
}

func checkStyle(v backup.Verdict) theme.Style {
	switch v {
	case backup.Passed:
		return theme.Good
	case backup.Unknown:
		return theme.Dim
	}
	return theme.Bad
}

// NoChecksum explains the verdict [backup.Unverified].
const NoChecksum = "every page is valid, but the file has no checksum (normal for a member's db file), so corrupted values cannot be detected. Restoring with etcdutl requires --skip-hash-check"

// DrillVerdict describes the result of a restore test in a sentence.
func DrillVerdict(r backup.Report) string {
	took := r.Took.Round(100 * time.Millisecond)
	switch r.Verdict {
	case backup.Refused:
		return fmt.Sprintf("REFUSED: nothing was restored. %s", r.Reason)
	case backup.Failed:
		return fmt.Sprintf("FAILED after %s: %s", took, r.Reason)
	}
	s := fmt.Sprintf("PASSED in %s: the snapshot was restored and serves the expected data", took)
	if n := r.Unknowns(); n > 0 {
		s += "; " + figure.Plural(n, "comparison") + " could not be run"
	}
	return s
}

// Title implements Pane.
func (p *backupReport) Title() pane.Title {
	return pane.Title{Name: safe.Lit("backup"), Scope: safe.String(filepath.Base(p.ref.Object.Key))}
}

// State implements Pane.
func (p *backupReport) State() feed.State { return p.env.Backups.Snapshot().State }

// Draw implements Pane.
func (p *backupReport) Draw(a draw.Area, focused bool) {
	h := a.H()
	if p.w = a.W() - 2; p.row != nil { // a few dozen lines, with ages that change
		p.view.SetLines(p.lines())
	}
	if p.row != nil && p.row.Job != nil && p.row.Job.Ended.IsZero() && h > 4 {
		h--
		drawJob(a.Sub(draw.Rect{X: 1, Y: h, W: a.W() - 2, H: 1}), p.env.Theme, p.row.Job)
	}
	p.view.Draw(document.Padded(a.Sub(draw.Rect{W: a.W(), H: h})), focused)
}

// Ref implements Pane.
func (p *backupReport) Ref() pane.Ref { return p.ref }

// Do implements Pane.
func (p *backupReport) Do(in keymap.Intent) tea.Cmd {
	document.Scroll(p.view, in)
	return nil
}

// folder implements driller.
func (p *backupReport) folder() *backup.Folder { return p.env.Backups }

// job implements driller.
func (p *backupReport) job(begin func(path string) error) tea.Cmd {
	return beginJob(p.env, p.ref.Object.Key, begin)
}

// Wheel implements pane.Wheeler.
func (p *backupReport) Wheel(lines int) tea.Cmd { p.view.Move(lines); return nil }
