// Package audit shows the checks of an audit, with their results below them.
package audit

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/analysis/audit"
	"fathom/analysis/kubelet"
	"fathom/backup"
	"fathom/internal/private"
	"fathom/internal/run"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers/feed"
)

// View checks the cluster once.
func View() views.View {
	return views.View{
		Name: "audit", Help: "security, production readiness and upgrade checks", Title: "Audit", Whole: true, Asks: true, Needs: views.Objects, Arg: arg,
		Keys: []views.Key{
			views.NewKey("audit.unfold", "o", "expand all", (*auditPane).unfoldAll).Hinted(),
			views.NewKey("audit.secrets", "s", "include Secrets", (*auditPane).withSecrets).Hinted(),
		},
		Over: []keymap.Scope{keymap.Table}, Open: newAudit,
	}
}

const usage = "usage: :audit [NAMESPACE|-A] [--to 1.37] [--exceptions FILE] [--read-secrets]"

// request is what was typed after :audit.
type request struct {
	audit.Options
	exceptions string
	everywhere bool // -A, which overrides a namespace as in kubectl
}

func parse(typed string) (r request, err error) {
	for words := strings.Fields(strings.ReplaceAll(typed, "=", " ")); len(words) > 0 && err == nil; words = words[1:] {
		switch word := words[0]; {
		case word == "--read-secrets":
			r.Secrets = true
		case word == "-A" || word == "--all-namespaces":
			r.everywhere = true
		case !strings.HasPrefix(word, "-"):
			r.Namespaces, err = word, views.CheckNamespaces(word)
		case len(words) == 1:
			err = errors.New(usage)
		case word == "-n":
		case word == "--to":
			words = words[1:]
			r.To, err = audit.ParseRelease(words[0])
		case word == "--exceptions":
			words = words[1:]
			r.exceptions, err = private.Path(words[0])
		default:
			err = errors.New(usage)
		}
	}
	return r, err
}

func arg(_ *views.Env, r *pane.Ref, typed string) error {
	r.Command = "" // the next start must not read Secrets unasked
	asked, err := parse(typed)
	r.Object.Key, r.Namespace = typed, cmp.Or(asked.Namespaces, r.Namespace)
	if asked.everywhere {
		r.Namespace = pane.AllNamespaces
	}

	return err
}

// savedAt is zero unless the objects are a saved state.
func savedAt(env *views.Env) time.Time { return env.Hub.Saved() }

// Target returns the cluster of an environment for an audit.
func Target(env *views.Env) audit.Target {
	t := audit.Target{Reader: env.Hub, Saved: savedAt(env), Cluster: env.Cluster, Source: env.Source}
	t.SavedKubelets = kubelet.SavedProxy(env.Hub)
	t.SavedVersion = env.Source.Choice().From.ServerVersion()
	if env.Hub.Offers().Has(views.APIServer) {
		t.API = env.Cluster.APIServer()
	}
	if env.Host != nil && env.OfHost {
		t.Host = env.Host.Host
	}
	if env.Backups != nil {
		t.Backups = func(ctx context.Context) ([]audit.Backup, error) { return backups(ctx, env.Backups) }
	}
	return t
}

func backups(ctx context.Context, f *backup.Folder) (all []audit.Backup, err error) {
	defer f.Look()()
	ctx, cancel := context.WithTimeout(ctx, views.ReadTimeout)
	defer cancel()
	for (f.Snapshot().Gen == 0 || f.Snapshot().Recent) && run.Sleep(ctx, 20*time.Millisecond, nil) {
	}
	drills := f.Drills()
	for _, row := range f.Snapshot().Rows {
		if row.Part {
			continue
		}
		b := audit.Backup{Path: row.Path, Date: row.Date, Problem: row.Damage}
		if !row.Unseen {
			b.Problem = cmp.Or(b.Problem, row.Why)
		}

		path, _ := filepath.Abs(row.Path)
		for _, d := range drills {
			if d.File == path && d.At.After(row.Modified) {
				b.Drilled, b.Failed = d.At, d.Verdict != backup.Passed
			}
		}
		all = append(all, b)
	}

	if s := f.Snapshot(); s.Dir != "" && s.State.Why != "" {
		err = errors.New(s.State.Why)
	} else if s.Dir != "" && s.Gen == 0 {
		err = errors.New("timed out reading " + s.Dir)
	}

	return all, err
}

type auditPane struct {
	*list.Pane
	board   *feed.StaticSource
	request request
	ended   atomic.Pointer[outcome] // nil while it runs
	stop    context.CancelFunc
	turn    sync.Mutex      // so that an audit that was stopped publishes nothing afterwards
	open    map[string]bool // the rows that are unfolded; guarded by turn
	all     bool            // all are
}

// outcome is the end of an audit. It is immutable.
type outcome struct {
	report *audit.Report
	err    error
	at     time.Time
	rows   []*row
}

func newAudit(env *views.Env, r pane.Ref) (_ pane.Pane, err error) {
	p := &auditPane{board: feed.NewStaticSource(env.Group), stop: func() {}, open: map[string]bool{}}
	p.request, _ = parse(r.Object.Key) // arg has checked it
	p.request.Namespaces = r.Namespace
	p.Pane, err = list.New(env, r, list.Spec{
		One: "check", Rows: p.board.Open, Columns: columns(), Enter: p.enter, Always: func(r feed.Row) bool { return r.(*row).asked },
		Scope: cmp.Or(r.Namespace, "all namespaces"),
		Order: func(a, b feed.Row) int { return cmp.Compare(a.(*row).place, b.(*row).place) },
		Empty: func(st feed.State) string { return cmp.Or(st.Why, st.Doing+"…") },
	})
	return p, err
}

// Start implements Starter. An audit that has come to its end stays.
func (p *auditPane) Start() tea.Cmd {
	if p.ended.Load() != nil {
		return nil
	}
	return p.Refresh()
}

// ReadAll is Start for print, which has every result.
func (p *auditPane) ReadAll() tea.Cmd {
	p.all = true
	return p.Start()
}

// Follow implements Follower.
func (p *auditPane) Follow() tea.Cmd {
	if o := p.ended.Load(); o == nil || o.report == nil || o.report.AsOf.Equal(savedAt(p.Env)) {
		return nil
	}
	return p.Refresh()
}

// Refresh implements Refresher.
func (p *auditPane) Refresh() tea.Cmd {
	p.turn.Lock()
	defer p.turn.Unlock()
	p.stop()
	p.ended.Store(nil)
	p.board.Set(feed.State{Phase: feed.Connecting, Doing: "connecting"})
	asked := p.request
	p.stop = p.Env.Group.Start("auditing", func(ctx context.Context) { p.run(ctx, asked) })
	return nil
}

func (p *auditPane) run(ctx context.Context, r request) {
	tell := func(do func()) {
		p.turn.Lock()
		defer p.turn.Unlock()
		if ctx.Err() == nil {
			do()
		}
	}
	r.Progress = func(doing string) { tell(func() { p.board.Set(feed.State{Phase: feed.Connecting, Doing: doing}) }) }
	var o outcome
	if r.exceptions != "" {
		r.Exceptions, o.err = audit.ReadExceptions(r.exceptions)
	}
	if o.err == nil {
		o.report, o.err = audit.Run(ctx, Target(p.Env), r.Options)
	}
	if o.at = p.Env.Now(); o.err == nil {
		o.rows = rowsOf(o.report)
	}
	tell(func() {
		p.ended.Store(&o)
		p.publish()
	})
}

// publish shows the rows that are unfolded. The caller holds turn.
func (p *auditPane) publish() {
	o := p.ended.Load()
	if o.err != nil {
		p.board.Set(feed.State{Phase: feed.Unsupported, Why: o.err.Error()})
		return
	}
	var shown []feed.Row
	var add func(rows []*row, asked bool)
	add = func(rows []*row, asked bool) {
		for _, r := range rows {
			if asked {
				r = new(*r)
				r.asked = true
			}
			if shown = append(shown, r); p.open[r.id] || p.all {
				add(r.below, p.open[r.id])
			}
		}
	}
	add(o.rows, false)
	p.board.Set(feed.State{Phase: feed.Live, Since: o.at}.With(o.report.Gaps...), shown...)
}

// fold changes what is unfolded, outside the screen's goroutine because there can be many results.
func (p *auditPane) fold(change func()) tea.Cmd {
	return p.Env.Go(views.Job{What: "expanding audit results"}, func(context.Context) tea.Msg {
		p.turn.Lock()
		defer p.turn.Unlock()
		if p.ended.Load() != nil {
			change()
			p.publish()
		}
		return nil
	})
}

func (p *auditPane) unfoldAll() tea.Cmd { return p.fold(func() { p.all = !p.all; clear(p.open) }) }

func (p *auditPane) withSecrets() tea.Cmd {
	if p.request.Secrets {
		return views.Toast("this audit already includes Secrets", false)
	}
	p.request.Secrets = true
	return tea.Batch(p.Refresh(), views.Toast("reading Secrets; direct etcd reads bypass the API server's audit log", false))
}

// enter unfolds a row or, for a result, opens its evidence.
func (p *auditPane) enter(selected feed.Row) tea.Cmd {
	r := selected.(*row)
	switch at := r.Evidence; {
	case len(r.below) > 0:
		return p.fold(func() { p.open[r.id] = !p.open[r.id] })
	case at.View != "":
		return views.Open(pane.Ref{View: at.View})
	case at.Name != "":
		return views.Open(pane.Ref{View: "yaml", Namespace: at.Namespace, Filter: at.Find, Object: pane.Object{GVR: at.GVR, Kind: at.Kind, Namespace: at.Namespace, Name: at.Name}})
	}
	return views.Toast("no object to open; the evidence is shown below the list", false)
}

// Close implements Pane.
func (p *auditPane) Close() {
	p.stop()
	p.Pane.Close()
}

// ReadAt implements Aged.
func (p *auditPane) ReadAt() time.Time {
	if o := p.ended.Load(); o != nil {
		return o.at
	}
	return time.Time{}
}

// Print implements Printer. It waits for the end of the audit.
func (p *auditPane) Print(wide bool) (views.Printed, bool, error) {
	o := p.ended.Load()
	if o != nil && o.err != nil {
		return views.Printed{}, false, o.err
	} else if o == nil || p.State().Phase != feed.Live {
		return views.Printed{}, false, nil
	}

	return p.Pane.Print(wide)
}
