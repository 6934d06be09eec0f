package diagnose

import (
	"path"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/analysis/diagnosis"
	"fathom/analysis/outage"
	"fathom/internal/coverage"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/detail"
	"fathom/views/document"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/feed"
)

// faultList shows everything that does not work, and why.
type faultList struct {
	*mixed
	node  *outage.Report  // the last one that was drawn
	muted int             // as it was drawn
	doubt coverage.Caveat // what is unread; print asks for it after Close

	unmeasured diagnosis.Unmeasured

	vitals kube.Vitals // only in a layout
	alerts firingAlerts

	drillDown *pane.Where // that the view was opened with
	fold      fold
	ended     endedRows
}

func FaultsView() views.View {
	return mixedView(views.View{
		Name: "faults", Aliases: []string{"fault", "problems", "unhealthy"}, Help: "unhealthy objects and root causes", Whole: true,
		Keys: []views.Key{
			views.NewKey("faults.timeline", kube.TimelineKeys, "what changed", (*faultList).openTimeline).OnRow().Overriding(),
			views.NewKey("faults.unfold", "+", "toggle affected", (*faultList).toggleFold),
			views.NewKey(kube.RevertID, "ctrl+u", "revert last change", kube.Reverter.Revert).OnRow().Writing(),
			views.NewKey("faults.mute", "M", "mute", (*faultList).toggleMute).OnRow(),
		},
		Open: newFaults,
	})
}

// openTimeline shows the changes before the selected fault. For what is no object, its namespace or the cluster stands.
func (p *faultList) openTimeline() tea.Cmd {
	return list.WithOne(p.Pane, func(fault *diagnosis.Entry) tea.Cmd {
		if whyNoObject(fault) != "" {
			return kube.OpenTimeline(p.Env, pane.Object{Namespace: fault.Namespace}, fault.Verdict)
		}

		return kube.OpenTimeline(p.Env, kube.ObjectOf(p.object(fault)), fault.Verdict)
	})
}

// Revert implements kube.Reverter.
func (p *faultList) Revert() tea.Cmd {
	return list.WithOne(p.Pane, func(fault *diagnosis.Entry) tea.Cmd { return kube.TakeBack(p.Env, fault) })
}

func newFaults(env *views.Env, r pane.Ref) (pane.Pane, error) {
	type E = *diagnosis.Entry

	request := &diagnosis.Request{Secrets: !env.Cluster.ReadOnly(), Kubelets: &diagnosis.Kubelets{}}
	request.Kubelets.API, request.Kubelets.WhyNot = kube.ToKubelets(env)
	if r.Linked { // nobody has asked to read Secrets, or to call every kubelet
		request = &diagnosis.Request{}
	}

	scope := diagnosis.Scope{Namespace: r.Namespace, Only: r.Object.GVR.GroupResource()}

	p := &faultList{drillDown: r.Where}
	p.mixed = newMixed(func() kube.Search {
		search := withEnded{Incidents: env.Diagnosis().Incidents(env.Group, scope, request)}
		if r.Linked {
			search.workloads = openWithWorkloads(env, search.Incidents, r.Namespace)
		}

		return search
	}, E.Object)
	err := p.list(env, r, list.Spec{
		One: "fault", Sort: "cause", Above: p.above, Columns: append(faultColumns(env, r, p.isTree), p.alerts.column()), Whole: p.describeWithAlerts,
		KeepsNamespace: true, KnownAs: isNameOfItsPod, RestsOnFirst: r.Linked, Over: func(r feed.Row) bool { return !r.(E).IsOpen() },
		Empty: p.describeEmpty, Enter: func(r feed.Row) tea.Cmd { return kube.ExplainFault(env, r.(E).Fault) },
		Target: func(r feed.Row) (actions.Target, string) {
			if why := whyNoObject(r.(E)); why != "" {
				return actions.Target{}, why
			}
			return kube.TargetOf(p.object(r)), ""
		},
	})
	if err == nil && r.Linked { // the cursor may rest on a workload when a fault appears above it
		p.Table.ShowNewRows()
	}

	return p, err
}

func (p *faultList) describeEmpty(state feed.State) string {
	if p.mutedCount() > 0 && p.fold.hiding {
		return "All incidents are muted."
	}

	allClear := "No faults found."
	if names := p.unmeasured.Names(); names != "" {
		allClear += " Not checked: " + names + "."
	}

	return kube.NothingFound(allClear)(state)
}

func (p *faultList) above(a draw.Area) int {
	y := detail.DrawCause(a, p.Env)
	if !p.Opened.Linked {
		return y
	}

	a = document.Padded(a)
	y += p.vitals.Draw(a.Sub(draw.Rect{Y: y, W: a.W(), H: a.H() - y}), p.Env.Theme)

	if shown, _ := p.countFaults(); shown == 0 && p.Shown.Len() > 0 && !p.IsFiltered() { // the rows are workloads
		text, style := p.describeNoFaults()
		y = list.Sentence(a, y, 2, style, text)
	}

	return y
}

func (p *faultList) describeNoFaults() (string, theme.Style) {
	switch state := p.State(); {
	case state.Phase == feed.Stale:
		return "No faults as of the API server's last response.", theme.Dim
	case state.Phase != feed.Live:
		return "Looking for faults…", theme.Dim
	case state.Doing != "":
		return "No faults so far.", theme.Dim
	case state.Partial:
		return "No faults found, but some resources could not be read.", theme.Dim
	case p.muted > 0 || p.ended.starting > 0:
		return p.describeEmpty(state), theme.Dim
	default:
		return p.describeEmpty(state), theme.Good
	}
}

// Title implements Pane.
func (p *faultList) Title() pane.Title {
	title := p.mixed.Title()
	title.Caveat = p.alerts.addTo(p.doubt)

	matchesWorkloads := p.Opened.Linked && p.IsFiltered()
	if title.Count != "" && !matchesWorkloads {
		title.Count = p.describeCount()
	}

	return title
}

// Summary implements pane.Summarizer, with the selected fault.
func (p *faultList) Summary() []draw.Span {
	selected, ok := p.Row().(*diagnosis.Entry)
	if !ok {
		return append([]draw.Span{detail.Span(theme.Dim, "%s ", kube.NothingFound("none")(p.State()))}, p.vitals.Spans(p.Env.Theme)...)
	}

	return []draw.Span{
		detail.Span(theme.Default, "%s  ", p.Title().Count), detail.Span(styleOf(p.Env, selected), "%s ", signOf(p.Env.Theme, selected)),
		detail.Span(theme.Strong, "%s ", path.Join(selected.Namespace, selected.Name)), detail.Span(theme.Default, "%s", selected.Summary),
	}
}

// Sync implements Pane.
func (p *faultList) Sync() bool {
	p.applyFold()
	changed := p.mixed.Sync()
	changed = p.syncAlerts() || changed

	if view, ok := p.Search.(withEnded); ok {
		if view.workloads != nil {
			view.workloads.sync()
		}
		if p.doubt = p.describeUnread(view.Incidents); changed {
			p.ended = p.countEnded(view)
		}
	}

	node, muted := p.node, p.muted
	p.node, p.muted = p.Env.Host.Report(), p.mutedCount()
	return p.vitals.Sync() || changed || p.node != node || p.muted != muted
}

// Doubt returns the first cause on this node, and what is not known of volumes and logs, for print.
func (p *faultList) Doubt() string {
	if causes := p.Env.Causes(); len(causes) > 0 {
		return kube.JoinWith(causes[0].Why+" "+causes[0].Next, " ", p.doubt.Text)
	}
	return p.doubt.Text
}

// whyNoObject is shown if the user presses a key for objects on what is not an object of the API server. It is "" for one that is.
func whyNoObject(e *diagnosis.Entry) string {
	switch e.Of {
	case diagnosis.Release:
		return "this is a Helm release: press Enter to list its revisions and roll back"
	case diagnosis.Etcd:
		return "this is a fault of etcd: press Enter to see the members"
	case diagnosis.APIServer:
		return "this is an API server: press Enter to list the kube-apiserver pods"
	case diagnosis.Component:
		return "this is a component of the control plane: press Enter to list its pods"
	default:
		return ""
	}
}

// Object implements views.OnObject.
func (p *faultList) Object() (pane.Object, feed.Row, string) {
	if f, ok := p.Row().(*diagnosis.Entry); ok && whyNoObject(f) != "" {
		return pane.Object{}, nil, whyNoObject(f)
	}
	return p.mixed.Object()
}

// Preview implements Previewer.
func (p *faultList) Preview() (pane.Ref, string) { return views.Preview(p) }

// Suggests implements pane.Suggester.
func (p *faultList) Suggests() keymap.Intent {
	switch f, _ := p.Row().(*diagnosis.Entry); {
	case f == nil, !f.IsOpen():
		return ""
	case kube.CanTakeBack(f) && !p.Env.Cluster.ReadOnly() && p.Env.Lacks(views.APIServer) == nil:
		return kube.RevertID
	case f.Victims > 0 && p.fold.hiding:
		return "faults.unfold"
	case f.Cause == diagnosis.StuckDeletion && f.Pod == "" && !f.Protected:
		return "objects.finalizer"
	case f.Cause == diagnosis.NoNodeFits && f.Pod == "":
		return "pods.where"
	case f.Cause == diagnosis.NoNodeFits, whyNoObject(f) != "", f.Of == diagnosis.Operator, f.Of == diagnosis.Lease:
		return keymap.Enter
	case p.Env.AsOf().Sub(f.Since) < time.Hour: // its cause is probably still in the history
		return "faults.timeline"
	default:
		return kube.DiagnosisKey(f.Of)
	}
}
