// Package overview shows on one screen how a cluster or a namespace is doing, the worst first. Everything on it leads to a list.
// It judges no object: the verdicts are those of package faults.
package overview

import (
	"cmp"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/analysis/controlplane"
	"fathom/analysis/diagnosis"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/metrics"
	"fathom/watchers/summary"
)

// overview has what no list has: graphs of usage, a map of the nodes, and the control plane.
type overview struct {
	env  *views.Env
	ref  pane.Ref
	data data

	search *diagnosis.Incidents
	open   *sources // nil while the pane is closed

	wraps  wraps
	spots  []spot // of the last frame
	cursor spot
	at     int  // of the cursor in spots
	moved  bool // the user has chosen the spot
}

// sources are what an open overview reads. Which of the optional ones it needs depends on what the user may see.
type sources struct {
	since       time.Time
	pic         *watchers.Derived[picture]
	plane       *controlplane.Monitor
	stopProbing func()
	faults      *feed.Feed
	workloads   [len(workloadResources)]*feed.Feed
	troubled    *feed.Feed // pods; only for print

	nodeUsage, podUsage polled[metrics.Usages]
	quotas              polled[summary.Quotas]
	mapped              atomic.Pointer[metrics.Usages] // the usage of the nodes, for the builder of pic
}

// polled is something that is read again and again, in some namespaces.
type polled[T any] struct {
	namespace string
	latest    func() *T
	done      func()
}

// follow returns the latest answer, or nil. It starts and ends the reading as needed.
func (p *polled[T]) follow(wanted bool, namespace string, start func() (func() *T, func())) *T {
	if !wanted || namespace != p.namespace {
		p.close()
	}
	if !wanted {
		return nil
	}
	if p.latest == nil {
		p.namespace = namespace
		p.latest, p.done = start()
	}
	return p.latest()
}

func (p *polled[T]) close() {
	if p.done != nil {
		p.done()
	}
	*p = polled[T]{}
}

func View() views.View {
	return views.View{
		Name: "overview", FollowsSource: true, Aliases: []string{"ov", "pulse", "pulses", "pu"}, Help: "usage graphs, nodes, the control plane and warnings",
		Keys: append([]views.Key{
			views.NewKey("overview.next-problem", "n", "next problem", (*overview).nextProblem).Hinted(),
			views.NewKey("overview.dashboard", "D", "dashboard", (*overview).openDashboard).Hinted(), kube.RestartsKey(), kube.RangeKey(),
		}, kube.TopKeys()...),
		Over: []keymap.Scope{keymap.Table}, OnPlainEtcd: "dashboard", Open: newOverview,
	}
}

func newOverview(env *views.Env, r pane.Ref) (pane.Pane, error) {
	if env.Source.Choice().From.LacksObjects() != nil {
		return nil, env.Lacks(views.Objects)
	}

	r.Filter = "" // there are no rows to filter
	p := &overview{env: env, ref: r, wraps: wraps{}, data: data{namespace: r.Namespace, api: env.Hub != nil, demo: env.IsDemo(),
		pic: &watchers.DerivedSnapshot[picture]{Value: &picture{}}, faults: &feed.Snapshot{}, usage: &metrics.Usages{}}}
	if err := env.Lacks(views.Etcd); err != nil { // it shows the half of the cluster that there is
		p.data.noEtcd = err.Error()
	} else {
		p.data.etcd = env.Raft.Report()
	}
	return p, nil
}

func (p *overview) Open() {
	h := p.env.Hub
	if h == nil || p.open != nil {
		return
	}
	p.search = kube.WatchIncidents(p.env, p.ref.Namespace)
	s := &sources{since: time.Now(), plane: p.env.ControlPlane(), faults: p.search.Feed(kube.WorstIncidentFirst())}
	s.stopProbing = s.plane.Probe()
	s.mapped.Store(p.data.pic.Value.usage)
	s.pic = summary.DeriveOverview(h, p.ref.Namespace, s.countsNode, func(o *summary.Overview, onNodes map[string]kinds.Amount) *picture {
		return &picture{*o, mapOf(o.Nodes, onNodes, o.AllPods, s.mapped.Load(), h.Now())}
	})
	p.open = s
}

// countsNode selects the nodes of [data.amounts].
func (s *sources) countsNode(node *kinds.NodeRow) bool {
	if usage := s.mapped.Load(); usage != nil && usage.Current() && usage.Len() > 0 {
		_, measured := usage.Of("", node.Name)
		return measured
	}

	return node.Ready
}

func (p *overview) openDashboard() tea.Cmd {
	return views.Open(pane.Ref{View: "dashboard", Namespace: p.ref.Namespace})
}

// Close implements Pane. The data stays until the pane is opened again.
func (p *overview) Close() {
	s := p.open
	if s == nil {
		return
	}
	p.open = nil
	for _, f := range append(s.workloads[:], s.faults, s.troubled) {
		if f != nil {
			f.Close()
		}
	}
	p.search.Close()
	s.pic.Close()
	s.stopProbing()
	s.nodeUsage.close()
	s.podUsage.close()
	s.quotas.close()
}

func (p *overview) Sync() bool {
	d, changed := &p.data, false
	if s, h := p.open, p.env.Hub; s != nil {
		if pic := s.pic.Snapshot(); pic.Gen > 0 { // what was seen before stays until there is something new
			take(&d.pic, pic, &changed)
		}
		take(&d.plane, s.plane.Report(), &changed)
		take(&d.faults, s.faults.Snapshot(), &changed)
		if unread, starting := p.search.UnreadLogs(), len(p.search.Starting()); unread != d.unreadLogs || starting != d.starting {
			d.unreadLogs, d.starting, changed = unread, starting, true
		}
		if unmeasured := p.search.Unmeasured(); unmeasured != d.leftOut {
			d.leftOut, changed = unmeasured, true
		}
		if d.listsWorkloads() {
			s.openWorkloads(p.env.Diagnosis(), d.namespace)
		}
		for i, f := range s.workloads {
			if f != nil && (!f.Snapshot().State.Loading() || d.workloads[i] == nil) {
				take(&d.workloads[i], f.Snapshot(), &changed)
			}
		}
		p.syncUsage(&changed)
		d.health, d.saved, d.serverless = h.APIHealth(), p.env.Lacks(views.Watch) != nil, p.env.Source != nil && h.API() == nil
		d.statusless = diagnosis.StatusesRemoved(h)
		d.version = p.env.Source.Choice().From.ServerVersion()
		d.api = !d.serverless || views.IsUncollected(d.of(kinds.Pods())) ||
			d.of(kinds.Pods()).Phase != feed.Unsupported // an etcd need not be that of Kubernetes
	}
	if p.env.Raft != nil {
		p.env.Raft.Watcher().Look()
		take(&d.etcd, p.env.Raft.Report(), &changed)
	}
	if take(&d.host, p.env.Host.Report(), &changed); len(p.env.Causes()) > 0 {
		p.env.Host.Attend()
	}
	if p.env.Backups != nil {
		take(&d.backups, p.env.Backups.Snapshot(), &changed)
	}
	return changed
}

// take replaces a snapshot, and notes whether the new one is another.
func take[T any](to **T, latest *T, changed *bool) {
	if *to != latest {
		*to, *changed = latest, true
	}
}

// syncUsage reads the usage of the nodes if they may be seen, and that of the pods and their quotas unless the whole cluster is shown.
func (p *overview) syncUsage(changed *bool) {
	d, s, h := &p.data, p.open, p.env.Hub
	usage := s.nodeUsage.follow(d.has(kinds.Nodes()), "", func() (func() *metrics.Usages, func()) { return p.env.Meters().Usage(watchers.UsageOf{Nodes: true}) })
	if usage != nil && usage.Gen > 0 && s.mapped.Swap(usage) != usage {
		s.pic.Again()
	}
	part, selection := !d.whole() && d.has(kinds.Pods()), cmp.Or(d.scope(), d.namespace)
	ofPods := s.podUsage.follow(part, selection, func() (func() *metrics.Usages, func()) {
		return p.env.Meters().Usage(watchers.UsageOf{Namespace: selection})
	})
	if usage = d.pic.Value.usage; !d.whole() {
		usage = ofPods
	}
	if usage != nil && usage.Gen > 0 {
		take(&d.usage, usage, changed)
	}
	if q := s.quotas.follow(part && d.scope() != "", selection, func() (func() *summary.Quotas, func()) { return summary.FollowQuotas(h, selection) }); q != nil {
		take(&d.quotas, q, changed)
	}
	if *changed {
		d.history = p.env.Meters().UsageHistory(d.scope(), "")
	}
}

func (p *overview) Title() pane.Title {
	t := pane.Title{Name: safe.Lit("overview")}
	if p.data.api {
		t.Scope = safe.String(cmp.Or(p.ref.Namespace, "all namespaces"))
	}
	return t
}

// State implements Pane.
func (p *overview) State() feed.State {
	if p.env.Printing && p.data.etcd != nil {
		return views.AwaitingEtcd(p.data.state(), p.data.etcd)
	}
	return p.data.state()
}

func (p *overview) Draw(a draw.Area, focused bool) {
	if a.W() <= 0 || a.H() <= 0 {
		return
	}
	f := &frame{data: &p.data, env: p.env, th: p.env.Theme, now: p.env.AsOf(), wraps: p.wraps, w: a.W(), h: a.H()}
	f.draw(a)
	p.spots = f.spots
	if p.settle(); len(p.spots) > 0 {
		at := a.Sub(p.cursor.Rect)
		at.Cursor(0, focused, f.th)
		at.Mark(draw.Rect{W: at.W(), H: at.H()}, draw.CursorFlags(focused))
	}
}

func (p *overview) Ref() pane.Ref { return p.ref }

// Find implements pane.Finder. What people look for from here is a pod.
func (p *overview) Find() pane.Ref {
	if p.env.Hub == nil {
		return pane.Ref{}
	}
	return pane.Ref{View: "pods", Namespace: p.ref.Namespace}
}

func (p *overview) MostRestarts() tea.Cmd { return p.MostUsed("restarts") }

// MostUsed opens the pods in the order of a column, from the largest down.
func (p *overview) MostUsed(column string) tea.Cmd {
	list, _ := p.env.Memory.List("pods")
	list.View, list.Sort, list.Desc = "pods", column, true
	p.env.Memory.SetList(list)
	return views.Open(p.Find())
}
