// Package backup has the views of etcd's snapshots: the files in the backup folder, and the report on one of them.
package backup

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
	"fathom/analysis/raft"
	"fathom/backup"
	"fathom/backup/snapfile"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/detail"
	etcdviews "fathom/views/etcd"
	"fathom/views/list"
	"fathom/watchers/etcd"
	"fathom/watchers/feed"
)

// backups is the pane of the folder with snapshots of etcd: how old the newest is, and whether they can be relied on.
type backups struct {
	*list.Pane
	seen  *backup.Snapshot // of the folder
	files *feed.StaticSource
	leave func() // ends the detailed reading of the folder; nil if it is not active
}

func View() views.View {
	return views.View{
		Name: "backups", Aliases: []string{"snapshots", "snapshot", "drill"}, Help: "etcd snapshots and restore drills", Title: "etcd snapshots",
		Keys: []views.Key{
			views.NewKey("backups.open", "o", "browse objects", (*backups).open).Hinted().OnRow().Needing(views.Objects),
			views.NewKey("backups.diff", "D", "diff with live", (*backups).diff).Hinted().OnRow().Needing(views.Objects),
		},
		On: []string{"snapshots"}, Over: []keymap.Scope{drills, keymap.Table}, Shared: drillKeys(), Open: newBackups,
	}
}

// drills is the scope of the keys for restore tests and verifications.
const drills keymap.Scope = "drills"

// driller is a pane that shows a snapshot.
type driller interface {
	// job starts a restore test or a verification of the snapshot.
	job(begin func(path string) error) tea.Cmd
	folder() *backup.Folder
}

func drillKeys() []views.Key {
	return []views.Key{
		views.NewKey("backups.drill", "d", "test restore", func(p driller) tea.Cmd { return p.job(p.folder().Drill) }).Hinted().OnRow(),
		views.NewKey("backups.verify", "v", "verify checksum and pages", func(p driller) tea.Cmd { return p.job(p.folder().Verify) }).Hinted().OnRow(),
		views.NewKey("backups.give-up", "x", "cancel test", func(p driller) tea.Cmd {
			if !p.folder().GiveUp() {
				return views.Toast("no restore test or verification is running", false)
			}
			return nil
		}),
	}
}

func newBackups(env *views.Env, r pane.Ref) (pane.Pane, error) {
	if env.Backups == nil {
		return nil, errors.New("backups are not available for this source")
	}
	p := &backups{seen: &backup.Snapshot{}, files: feed.NewStaticSource(env.Group)}
	var err error
	p.Pane, err = list.New(env, r, list.Spec{
		One: "snapshot", Columns: backupColumns(env), Sort: "age", Rows: p.files.Open, Empty: p.none,
		Enter: func(feed.Row) tea.Cmd { return p.job(nil) },
	})
	return p, err
}

// Open implements Pane.
func (p *backups) Open() {
	if p.leave == nil {
		p.leave = p.Env.Backups.Look()
	}
	p.Pane.Open()
}

// Close implements Pane.
func (p *backups) Close() {
	p.Pane.Close()
	if p.leave != nil {
		p.leave()
		p.leave = nil
	}
}

// Sync implements Pane.
func (p *backups) Sync() bool {
	if s := p.Env.Backups.Snapshot(); s != p.seen {
		p.seen = s
		p.files.Set(s.State, feed.AsRows(s.Rows)...)
	}
	return p.Pane.Sync()
}

// Title implements Pane.
func (p *backups) Title() pane.Title {
	t := p.Pane.Title()
	switch {
	case p.seen.Dir != "":
		t.Scope = safe.String(p.seen.Dir)
	case len(p.seen.Rows) > 0:
		t.Scope = safe.Lit("saved with fathom")
	default:
		t.Scope, t.Count = safe.Lit("no backup directory"), ""
	}
	return t
}

// Refresh implements Refresher.
func (p *backups) Refresh() tea.Cmd {
	p.Env.Backups.Refresh()
	return nil
}

// Acted implements Acted, because a snapshot may have been saved.
func (p *backups) Acted([]actions.Outcome) tea.Cmd { return p.Refresh() }

// open takes the objects of all views from the selected snapshot.
func (p *backups) open() tea.Cmd {
	return p.command(func(path string) []string { return []string{"source.fathom " + path, `\overview`} })
}

func (p *backups) diff() tea.Cmd {
	return p.command(func(path string) []string { return []string{`\diff ` + strconv.Quote(path)} })
}

// command runs commands about the selected snapshot.
func (p *backups) command(about func(path string) []string) tea.Cmd {
	path, ok := p.Table.Cursor()
	if _, gone := p.Table.Gone(); gone || !ok {
		return views.Toast("select a snapshot first", true)
	}
	var all []tea.Cmd
	for _, line := range about(path) {
		all = append(all, views.Send(pane.CommandMsg{Line: line}))
	}
	return tea.Sequence(all...)
}

// folder implements driller.
func (p *backups) folder() *backup.Folder { return p.Env.Backups }

// job implements driller. It opens the report of the selected snapshot.
func (p *backups) job(begin func(path string) error) tea.Cmd {
	path, ok := p.Table.Cursor()
	if _, gone := p.Table.Gone(); gone || !ok {
		return views.Toast("select a snapshot first", true)
	}
	if begin != nil {
		if row := p.seen.Find(path); row != nil && row.Part {
			return views.Toast("this file is incomplete: it is still being saved, or the save was interrupted", true)
		}
		if cmd := beginJob(p.Env, path, begin); cmd != nil {
			return cmd
		}
	}
	return views.Open(pane.Ref{View: "backup", Object: pane.Object{Key: path}})
}

// beginJob starts a restore test or a verification, which continues without its pane. If it cannot start, it returns a command that says
// why.
func beginJob(e *views.Env, path string, begin func(path string) error) tea.Cmd {
	if err := begin(path); err != nil {
		return views.Toast(err.Error(), true)
	}
	job := func() *backup.Job {
		if r := e.Backups.Snapshot().Find(path); r != nil {
			return r.Job
		}
		return nil
	}
	j := job()
	if j == nil {
		return nil
	}
	e.Sessions.Begin(pane.Session{
		What: string(j.Kind) + " of " + filepath.Base(path), Began: j.Began, Show: views.Open(pane.Ref{View: "backup", Object: pane.Object{Key: path}}),
		End: func() { e.Backups.GiveUp() },
		Status: func() pane.SessionStatus {
			now := job()
			if now == nil || !now.Ended.IsZero() || now.Began != j.Began {
				return pane.SessionStatus{Over: true}
			}
			return pane.SessionStatus{Text: now.Step, Lost: pane.Stops}
		},
	})
	return nil
}

// Targets implements Actor. The target is the member that sends a new snapshot.
func (p *backups) Targets(actions.Action) ([]actions.Target, string) {
	if err := p.Env.Lacks(views.Etcd); err != nil { // the other keys only need files
		return nil, err.Error()
	}
	m := snapshotMember(p.Env.Raft.Report())
	if m == nil {
		return nil, "cannot save a snapshot: no voting etcd member is reachable"
	}
	t := etcdviews.MemberTarget(m)
	name := snapfile.Name(p.Env.Cluster.Recognition().EtcdName(), p.Env.Now())
	t.Detail[etcdactions.DetailFile] = filepath.Join(p.Env.Backups.Dir(), name)
	return []actions.Target{t}, ""
}

// snapshotMember prefers a dependable follower, to spare the leader. A member whose data is in doubt is the last resort.
func snapshotMember(r *raft.Report) *raft.Member {
	drawback := func(m *raft.Member) int {
		switch {
		case m.Dependable && m.Role != etcd.Leader:
			return 0
		case m.Dependable:
			return 1
		case !m.DataInDoubt && !m.Stranger:
			return 2
		}
		return 3
	}

	candidates := slices.DeleteFunc(slices.Clone(r.Members), func(m *raft.Member) bool { return !m.Reachable || m.IsLearner || m.MemberID == 0 })
	if len(candidates) == 0 {
		return nil
	}

	return slices.MinFunc(candidates, func(a, b *raft.Member) int {
		return cmp.Or(cmp.Compare(drawback(a), drawback(b)), cmp.Compare(a.Verdict.Health, b.Verdict.Health), cmp.Compare(a.Lag, b.Lag))
	})
}

func backupColumns(env *views.Env) []list.Column {
	type R = *backup.Row
	state := func(r R) views.BackupState { return views.BackupStateOf(env.Theme.Glyphs(), r, env.Now()) }
	return []list.Column{
		list.Styled("NAME", "name", func(r R) (string, theme.Style) { return r.Name, theme.Strong }).WithPriority(0).Flex().WithMin(25).WithMax(70),
		list.Data("path", func(r R) any { return r.Path }),
		ageColumn(),
		dataOnly(list.When("", "modified", func(r R) time.Time { return r.Modified })),
		list.Amount("SIZE", "size", func(r R) int64 { return r.Size }, figure.AppendBytes).WithPriority(0),
		list.Decimal("REVISION", "revision", func(r R) int64 {
			if r.Brief == nil {
				return 0
			}
			return r.Brief.Revision
		}).WithPriority(2).JSON(func(r feed.Row) any {
			if b := r.(R).Brief; b != nil {
				return b.Revision
			}
			return nil
		}),
		list.Styled("STORAGE", "storageVersion", func(r R) (string, theme.Style) {
			if r.Brief == nil {
				return "-", theme.Dim
			}
			return cmp.Or(r.Brief.StorageVersion, "<3.6"), theme.Default
		}).WithWidth(7).WithPriority(4).JSON(func(r feed.Row) any {
			if b := r.(R).Brief; b != nil {
				return b.StorageVersion
			}
			return ""
		}),
		list.Styled("SAVED", "saved", savedCell).WithWidth(16).WithPriority(3).Twice(),
		list.Data("checksum", func(r R) any { return r.Sum }),
		list.Styled("STATUS", "state", func(r R) (string, theme.Style) {
			st := state(r)
			return fmt.Sprintf("%c %s", st.Glyph, st.Word), st.Style
		}).WithWidth(16).WithMax(40).WithPriority(0).JSON(func(r feed.Row) any { return state(r.(R)).Word }),
		dataOnly(list.When("", "asOf", func(r R) time.Time { return r.Date.At() })),
		dataOnly(list.Styled("", "asOfSource", func(r R) (string, theme.Style) { return r.Date.Source(), theme.Default })),
	}
}

// dataOnly is like [list.Data], but the rows can still be sorted by the field.
func dataOnly(column list.Column) list.Column {
	column.Data = true
	column.Unsearched = true
	return column
}

// ageColumn marks an age that is only the file's, because the data may be older.
func ageColumn() list.Column {
	column := list.When("AGE", "age", func(r *backup.Row) time.Time { return r.Date.At() })
	plainAge := column.Cell

	column.Cell = func(r feed.Row, now time.Time) (string, theme.Style) {
		age, style := plainAge(r, now)
		if !r.(*backup.Row).Date.IsFromData() {
			age = ">" + age
		}
		return age, style
	}

	return column.WithWidth(6).WithPriority(0).Twice()
}

func savedCell(r *backup.Row) (string, theme.Style) {
	at := r.Date.At().Local().Format("2006-01-02 15:04")
	if !r.Date.IsFromData() {
		return at, theme.Dim
	}

	return at, theme.Default
}

// Draw implements Pane.
func (p *backups) Draw(a draw.Area, focused bool) {
	y, h := 0, a.H()
	if p.seen.Dir != "" && p.seen.Gen > 0 && h >= 8 {
		a.Spans(1, 0, a.W()-1, p.summary())
		y = 1
	}
	foot := 0
	if j := p.running(); j != nil && h >= 6 {
		foot = 1
		drawJob(a.Sub(draw.Rect{X: 1, Y: h - 1, W: a.W() - 2, H: 1}), p.Env.Theme, j)
	}
	p.DrawTable(a, draw.Rect{Y: y, W: a.W(), H: h - y - foot}, focused)
}

// running returns the running job, or nil.
func (p *backups) running() *backup.Job {
	for _, r := range p.seen.Rows {
		if r.Job != nil && r.Job.Ended.IsZero() {
			return r.Job
		}
	}
	return nil
}

// drawJob draws the progress of a job in one line.
func drawJob(a draw.Area, th *theme.Theme, j *backup.Job) {
	x := a.Text(0, 0, theme.Info, safe.Sprintf("%s: %s ", j.Kind, cmp.Or(j.Step, "beginning")))
	if j.Total > 0 && a.W()-x > 20 {
		chart.Bar(a, th, x+1, 0, min(40, a.W()-x-1), chart.Gauge{Value: float64(j.Done), Total: float64(j.Total)})
	}
}

// summary says in one line whether there is a snapshot to rely on.
func (p *backups) summary() []draw.Span {
	level, text := views.NewestBackup(p.seen, p.Env.Now())
	line := detail.Headline(p.Env.Theme)
	line.Say(level, "%c %s", p.Env.Theme.StateGlyph(level), text)
	if p.seen.Free > 0 {
		line.Say(theme.Dim, "%s free", figure.Bytes(p.seen.Free))
	}
	if p.seen.Others > 0 {
		line.Say(theme.Dim, "%s", figure.Plural(p.seen.Others, "other file"))
	}
	if p.Env.Cluster.ReadOnly() {
		line.Say(theme.Dim, "read-only: files not checked")
	}
	return line.Spans
}

// none says why there are no snapshots.
func (p *backups) none(st feed.State) string {
	one, anywhere := "; press s to save one", "; press s to save a snapshot to any path"
	if p.Env.Cluster.ReadOnly() {
		one, anywhere = "", ""
	}
	switch {
	case p.seen.Dir == "":
		return "no backup directory: pass --backup-dir or set FATHOM_BACKUP_DIR" + anywhere
	case st.Why != "":
		return "cannot read the backup directory: " + st.Why
	case p.seen.Gen == 0:
		return "reading the directory…"
	}
	return "no snapshots in this directory" + one
}

// Print implements Printer. It waits until the folder and its snapshots have been read.
func (p *backups) Print(wide bool) (views.Printed, bool, error) {
	switch st := p.seen.State; {
	case p.seen.Recent:
		return views.Printed{}, false, nil
	case p.seen.Dir == "" && p.seen.Gen > 0 && len(p.seen.Rows) == 0:
		return views.Printed{}, false, fmt.Errorf("not available: %s", p.Env.Backups.Snapshot().State.Why)
	case st.Why != "":
		return views.Printed{}, false, fmt.Errorf("cannot read the directory: %s", st.Why)
	case p.seen.Gen == 0 || slices.ContainsFunc(p.seen.Rows, func(r *backup.Row) bool { return r.Brief == nil && r.Why == "" && !r.Part && r.Damage == "" }):
		return views.Printed{}, false, nil
	}
	return p.Pane.Print(wide)
}
