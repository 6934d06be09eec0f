package diagnose

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/analysis/diagnosis"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/run"
	"fathom/theme"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

const alertsEvery = 30 * time.Second

// firingAlerts are shown beside the faults of their objects. They are no input of any verdict, and print does not read them.
type firingAlerts struct {
	stop   context.CancelFunc
	latest atomic.Pointer[alertsRead]
	shown  *alertsRead
}

type alertsRead struct {
	names map[kinds.ObjectName][]string
	count int
	err   error
}

// Follow implements pane.Follower. A file may be of another cluster, so only the present and its past are looked up.
func (p *faultList) Follow() tea.Cmd {
	env := p.Env
	if p.alerts.stop == nil && p.Search != nil && env.PrometheusAddress() != "" && (env == env.Present() || env.Past() != nil) {
		p.alerts.stop = env.Group.Start("reading alerts", func(ctx context.Context) { p.alerts.poll(ctx, env) })
	}

	return p.mixed.Follow()
}

func (a *firingAlerts) poll(ctx context.Context, env *views.Env) {
	for again := true; again; again = run.Sleep(ctx, alertsEvery, nil) {
		alerts, err := env.Alerts(ctx)
		if ctx.Err() == nil {
			a.latest.Store(&alertsRead{alerts.ByObject(), len(alerts.Firing), err})
		}
	}
}

func (a *firingAlerts) close() {
	if a.stop != nil {
		a.stop()
	}

	a.stop = nil
	a.latest.Store(nil)
}

func (p *faultList) syncAlerts() bool {
	before := p.alerts.shown
	if p.alerts.shown = p.alerts.latest.Load(); p.alerts.shown.isEmpty() != before.isEmpty() {
		p.Arrange()
	}

	return p.alerts.shown != before
}

func (r *alertsRead) isEmpty() bool { return r == nil || len(r.names) == 0 }

func (a *firingAlerts) of(e *diagnosis.Entry) string {
	if read := a.latest.Load(); read != nil {
		return strings.Join(read.names[e.ObjectName()], ", ")
	}

	return ""
}

func (a *firingAlerts) column() list.Column {
	column := list.Word("ALERTS", "alerts", a.of).Styled(theme.Warn).WithMin(12).WithMax(32).WithPriority(4).OnScreen().Twice()
	column.Hidden = func() bool { return a.latest.Load().isEmpty() }

	return column
}

func (a *firingAlerts) addTo(caveat coverage.Caveat) coverage.Caveat {
	if a.shown != nil && a.shown.err != nil {
		caveat.Mark = kube.JoinWith(caveat.Mark, ", ", "alerts unknown")
		caveat.Text = kube.JoinWith(caveat.Text, " ", "Alerts are unknown: "+a.shown.err.Error()+".")
	} else if a.shown != nil && a.shown.count > 0 {
		caveat.Mark = kube.JoinWith(figure.Plural(a.shown.count, "alert")+" in :firing", ", ", caveat.Mark)
		caveat.Text = kube.JoinWith("Alerts appear here only beside a fault of their object; :firing -A lists all.", " ", caveat.Text)
	}

	return caveat
}

func (p *faultList) describeWithAlerts(row feed.Row) list.Whole {
	whole := describeEntry(row)
	whole.Title = kube.JoinWith(whole.Title, "; firing: ", p.alerts.of(row.(*diagnosis.Entry)))

	return whole
}
