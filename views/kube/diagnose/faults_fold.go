package diagnose

import (
	"fmt"
	"slices"

	tea "charm.land/bubbletea/v2"

	"fathom/analysis/diagnosis"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/feed"
)

// fold decides which entries of the incidents have a row.
type fold struct {
	unfolded bool // by the user, or for print
	printing bool

	hiding   bool
	onlyOpen bool
	muted    diagnosis.Muted
	count    *feed.Feed // of the muted incidents; nil while the pane is closed, or nothing was ever muted
	roots    *feed.Feed // the open incidents that are not muted; only in a layout, where workloads are among the rows
}

// showsAll reports whether victims and muted incidents have rows. A filter and a drill-down have to find them.
func (p *faultList) showsAll() bool {
	return p.fold.unfolded || p.drillDown != nil || p.IsFiltered()
}

// isTree reports whether each victim is beneath its cause.
func (p *faultList) isTree() bool {
	return p.drillDown == nil && !p.IsFiltered() && p.HasDeclaredOrder()
}

func (p *faultList) applyFold() {
	muted, hiding := p.Env.Diagnosis().Muted(), !p.showsAll()
	onlyOpen := p.fold.printing || p.IsMerged() // a merged list counts all its rows
	if muted == p.fold.muted && hiding == p.fold.hiding && onlyOpen == p.fold.onlyOpen {
		return
	}

	p.fold.muted, p.fold.hiding, p.fold.onlyOpen = muted, hiding, onlyOpen
	p.Opened.Where = p.drillDown
	if p.drillDown == nil && (hiding || onlyOpen) {
		p.Opened.Where = &pane.Where{Match: list.Of(func(e *diagnosis.Entry) bool {
			if !e.IsOpen() {
				return !onlyOpen
			}
			return !hiding || e.Depth == 0 && !muted.Has(e)
		})}
	}

	p.Reopen()
	p.recount()
}

// recount opens the feeds that count incidents, or only closes them if the pane is closed.
func (p *faultList) recount() {
	for _, counter := range []*feed.Feed{p.fold.count, p.fold.roots} {
		if counter != nil {
			counter.Close()
		}
	}
	p.fold.count, p.fold.roots = nil, nil

	view, isOpen := p.Search.(withEnded)
	if !isOpen {
		return
	}

	muted := p.fold.muted
	countIncidents := func(areMuted bool) *feed.Feed {
		return view.Incidents.Feed(feed.Query{Match: list.Of(func(e *diagnosis.Entry) bool { return e.Depth == 0 && muted.Has(e) == areMuted })})
	}

	if muted != (diagnosis.Muted{}) {
		p.fold.count = countIncidents(true)
	}
	if view.workloads != nil {
		p.fold.roots = countIncidents(false)
	}
}

func (p *faultList) mutedCount() int {
	if p.fold.count == nil {
		return 0
	}

	return p.fold.count.Snapshot().Len()
}

func (p *faultList) toggleFold() tea.Cmd {
	if p.drillDown != nil || p.IsFiltered() {
		return views.Toast("a filtered list always shows affected objects and muted incidents", false)
	}

	p.fold.unfolded = !p.fold.unfolded
	p.Sync()

	return nil
}

func (p *faultList) toggleMute() tea.Cmd {
	return list.WithOne(p.Pane, func(e *diagnosis.Entry) tea.Cmd {
		if e.IsWorking() {
			return views.Toast(e.Name+" has no fault to mute", false)
		}

		p.Env.Diagnosis().ToggleMute(e)
		p.Sync()

		if p.fold.muted.Has(e) {
			return views.Toast("muted until its cause changes; unfold the list to see it", false)
		}
		return views.Toast("unmuted", false)
	})
}

// describeUnread leaves out the logs that are about to be read.
func (p *faultList) describeUnread(view *diagnosis.Incidents) (caveat coverage.Caveat) {
	p.unmeasured = view.Unmeasured()

	if caveat.Text = view.VolumeDoubt(); caveat.Text != "" {
		caveat.Mark = "volume usage unknown"
	} else if !p.Opened.Linked { // the kubelets have answered, so the rest is not mounted
		p.unmeasured.Volumes = 0
	} else if p.unmeasured.Volumes > 0 {
		caveat = coverage.Caveat{Mark: "volume usage unknown", Text: "Volume usage was not measured: open :faults."}
	}

	if count := p.unmeasured.Certificates; count > 0 {
		caveat.Mark = kube.JoinWith(caveat.Mark, ", ", "TLS not checked")
		caveat.Text = kube.JoinWith(caveat.Text, " ", "TLS certificates in "+figure.Plural(count, "Secret")+" were not checked"+p.whyNoCertificates()+".")
	}

	if state := p.State(); view.UnreadLogs() > 0 && state.Phase == feed.Live && (state.Doing == "" || state.Refining) {
		caveat.Mark = kube.JoinWith(caveat.Mark, ", ", figure.Plural(view.UnreadLogs(), "log")+" not read")
		caveat.Text = kube.JoinWith(caveat.Text, " ", fmt.Sprintf("Logs of %s were not read.", figure.Plural(view.UnreadLogs(), "failing pod")))
	}

	isNamespaced := p.Opened.Namespace != pane.AllNamespaces || p.State().SomeNamespaces
	if isNamespaced && !p.fold.printing {
		caveat.Text = kube.JoinWith(caveat.Text, " ", "The control plane, nodes and other cluster-scoped objects are checked only with -A, and if you may list them.")
	}

	if starting := view.Starting(); len(starting) > 0 && p.fold.onlyOpen { // otherwise, they have rows
		names := make([]string, len(starting))
		for i, e := range starting {
			names[i] = diagnosis.Describe(e.ObjectName())
		}
		slices.Sort(names)
		caveat.Mark = kube.JoinWith(diagnosis.CountStarting(len(starting)), ", ", caveat.Mark)
		caveat.Text = kube.JoinWith(caveat.Text, " ", "Not ready yet, but within the time to start: "+figure.Some(names, 3)+".")
	}

	return caveat
}

func (p *faultList) whyNoCertificates() string {
	switch {
	case p.Env.Cluster.ReadOnly():
		return ": read-only mode reads no Secrets"
	case p.Opened.Linked:
		return ": open :faults"
	default:
		return ""
	}
}

// Open implements Pane.
func (p *faultList) Open() {
	p.applyFold()
	p.mixed.Open()
	if p.Opened.Linked {
		p.vitals.Open(p.Env, p.Opened.Namespace)
	}
	p.recount()
}

// Close implements Pane.
func (p *faultList) Close() {
	p.mixed.Close()
	p.vitals.Close()
	p.alerts.close()
	p.recount()
}

// Ref implements Pane. The fold is not a drill-down, so it is left out.
func (p *faultList) Ref() pane.Ref {
	ref := p.mixed.Ref()
	ref.Where = p.drillDown

	return ref
}

// State implements Pane. While the rows are those of an earlier visit, it says how old they are.
func (p *faultList) State() feed.State {
	state := p.mixed.State()
	isRefreshing := state.Loading() || state.Phase == feed.Live && state.Doing != ""

	if view, ok := p.Search.(withEnded); ok && isRefreshing && !view.Since.IsZero() {
		state.Doing = "as of " + figure.Age(max(0, p.Env.Now().Sub(view.Since))) + " ago, refreshing"
	}

	return state
}

// Print implements views.Printer. Scripts get every fault.
func (p *faultList) Print(wide bool) (views.Printed, bool, error) {
	p.fold.unfolded, p.fold.printing = true, true
	p.Sync()

	return p.mixed.Print(wide)
}
