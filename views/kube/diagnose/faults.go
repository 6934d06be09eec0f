package diagnose

import (
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/analysis/faults"
	"fathom/analysis/finding"
	"fathom/analysis/outage"
	"fathom/keymap"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/detail"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// faultList shows everything that does not work, and why.
type faultList struct {
	*mixed
	node *outage.Report // the last one that was drawn
}

func FaultsView() views.View {
	return mixedView(views.View{Name: "faults", Aliases: []string{"fault", "problems", "unhealthy"}, Help: "what does not work, and why", Whole: true, Open: newFaults})
}

func newFaults(env *views.Env, r pane.Ref) (pane.Pane, error) {
	type F = *faults.Fault
	p := &faultList{mixed: newMixed(func() kube.Search {
		o := faults.Options{Namespace: r.Namespace, Only: r.Object.GVR.GroupResource()}
		if !env.Cluster.ReadOnly() {
			o.Secrets, o.Kubelets = true, env.Cluster.APIServer()
		}
		return faults.Open(env.Group, env.Hub, o)
	},
		func(f F) (kinds.Resource, feed.Row) { return f.Of, f.Row })}
	return p, p.list(env, r, list.Spec{
		One: "fault", Sort: "cause", Above: func(a draw.Area) int { return detail.DrawCause(a, env) },
		Columns: []list.Column{
			kube.CauseColumn(),
			kube.NamespaceColumn(), p.kindColumn().WithPriority(1), objectColumn(),
			list.SinceColumn(), list.WhyColumn(),
			list.When("READ", "readAt", func(f F) time.Time { return f.ReadAt }).OnlyWide(),
			list.Data("level", func(f F) any { return faultLevels[f.Severity] }),
			kube.VerdictField(func(f F) finding.Verdict { return f.Verdict }),
			list.Data("pod", func(f F) any { return f.Pod }),
		},
		Empty: kube.NothingFound("No faults found."), Enter: func(r feed.Row) tea.Cmd { return kube.ExplainFault(env, r.(F)) },
		Target: func(r feed.Row) (actions.Target, string) {
			if why := noObjects[r.(F).Of]; why != "" {
				return actions.Target{}, why
			}
			return kube.TargetOf(p.object(r)), ""
		},
	})
}

// Sync implements Pane.
func (p *faultList) Sync() bool {
	was := p.node
	p.node = p.Env.Host.Report()
	return p.mixed.Sync() || p.node != was
}

// Doubt returns the first cause on this node, for print.
func (p *faultList) Doubt() string {
	if causes := p.Env.Causes(); len(causes) > 0 {
		return causes[0].Why + " " + causes[0].Next
	}
	return ""
}

// noObjects have faults, but are not objects of the API server. Their text is shown if the user presses a key for objects.
var noObjects = map[kinds.Resource]string{
	faults.Release:  "this is a Helm release: enter opens its revisions, where it can be rolled back",
	faults.Operator: "this is an operator: enter shows what it serves, and from there o goes to its controller",
}

// Object implements views.OnObject.
func (p *faultList) Object() (pane.Object, feed.Row, string) {
	if f, ok := p.Row().(*faults.Fault); ok && noObjects[f.Of] != "" {
		return pane.Object{}, nil, noObjects[f.Of]
	}
	return p.mixed.Object()
}

// Preview implements Previewer.
func (p *faultList) Preview() (pane.Ref, string) { return views.Preview(p) }

// Suggests implements pane.Suggester.
func (p *faultList) Suggests() keymap.Intent {
	switch f, _ := p.Row().(*faults.Fault); {
	case f == nil:
		return ""
	case f.Cause == faults.StuckDeletion && f.Pod == "" && !f.Protected:
		return "objects.finalizer"
	case f.Cause == faults.NoNodeFits && f.Pod == "":
		return "pods.where"
	case f.Cause == faults.NoNodeFits, noObjects[f.Of] != "":
		return keymap.Enter
	case f.Pod != "" && f.Cause != faults.NodeLost: // the pods of a workload are broken, perhaps since a new revision
		return "workloads.revisions"
	}
	return ""
}

// faultLevels are the words for the severities in JSON.
var faultLevels = [...]string{finding.Info: "minor", finding.Warning: "partial", finding.Critical: "down"}
