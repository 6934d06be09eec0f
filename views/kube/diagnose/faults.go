package diagnose

import (
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/analysis/faults"
	"fathom/analysis/outage"
	"fathom/internal/finding"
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
	node     *outage.Report // the last one that was drawn
	kubelets faults.Kubelets
	doubt    string // theirs, as it was drawn
}

func FaultsView() views.View {
	return mixedView(views.View{
		Name: "faults", Aliases: []string{"fault", "problems", "unhealthy"}, Help: "unhealthy objects and root causes", Whole: true,
		Keys: []views.Key{
			views.NewKey("faults.timeline", kube.TimelineKeys, "what changed", (*faultList).openTimeline).OnRow().Overriding(),
		},
		Open: newFaults,
	})
}

// openTimeline shows the changes before the selected fault. A Helm release is no object, so its namespace stands for it.
func (p *faultList) openTimeline() tea.Cmd {
	return list.WithOne(p.Pane, func(fault *faults.Fault) tea.Cmd {
		if fault.Of == faults.Release {
			return kube.OpenTimeline(p.Env, pane.Object{Namespace: fault.Namespace}, fault.Verdict)
		}

		return kube.OpenTimeline(p.Env, kube.ObjectOf(p.object(fault)), fault.Verdict)
	})
}

// whyWithEvidence shows both texts. In JSON they are apart, so that "why" is the same in every view.
func whyWithEvidence() list.Column {
	both := func(f *faults.Fault) string { return strings.TrimSpace(f.Why + " " + f.Evidence) }

	column := list.Word("WHY", "why", both).WithPriority(0).Flex().WithMin(32).Long()
	column.Value = list.Data("why", func(f *faults.Fault) any { return f.Why }).Value

	return column
}

// newFaultAge is how long a fault is marked as new.
const newFaultAge = 5 * time.Minute

// sinceColumn marks new faults on screen. Printed tables have the plain age.
func sinceColumn(asOf func() time.Time) list.Column {
	column := list.SinceColumn().WithWidth(len("4m59s (new)"))
	age := column.Cell

	column.Cell = func(r feed.Row, now time.Time) (string, theme.Style) {
		text, style := age(r, now)
		if now.Sub(r.(*faults.Fault).Since) < newFaultAge {
			return text + " (new)", theme.Warn // comparisons in filters ignore what is in parentheses
		}
		return text, style
	}
	column.Printed = func(r feed.Row) string {
		text, _ := age(r, asOf())
		return text
	}

	return column
}

func newFaults(env *views.Env, r pane.Ref) (pane.Pane, error) {
	type F = *faults.Fault
	p := &faultList{}
	p.kubelets.API, p.kubelets.WhyNot = kube.ToKubelets(env)
	p.mixed = newMixed(func() kube.Search {
		return faults.Open(env.Group, env.Hub, faults.Options{Namespace: r.Namespace, Only: r.Object.GVR.GroupResource(),
			Secrets: !env.Cluster.ReadOnly(), Kubelets: &p.kubelets, Logs: true})
	}, F.Object)
	return p, p.list(env, r, list.Spec{
		One: "fault", Sort: "cause", Above: p.above,
		Columns: []list.Column{
			kube.CauseColumn(),
			kube.NamespaceColumn(), kindColumn(func(f F) string { return f.Of.Kind }).WithPriority(1), objectColumn(),
			sinceColumn(env.AsOf), whyWithEvidence(),
			list.When("READ", "readAt", func(f F) time.Time { return f.ReadAt }).OnlyWide(),
			list.Data("level", func(f F) any { return faultLevels[f.Severity] }),
			kube.VerdictField(func(f F) finding.Verdict { return f.Verdict }),
			list.Data("pod", func(f F) any { return f.Pod }),
			list.Data("evidence", func(f F) any { return f.Evidence }),
		},
		Empty: kube.NothingFound("No faults found."), Enter: func(r feed.Row) tea.Cmd { return kube.ExplainFault(env, r.(F)) },
		Target: func(r feed.Row) (actions.Target, string) {
			if r.(F).Of == faults.Release {
				return actions.Target{}, ofRelease
			}
			return kube.TargetOf(p.object(r)), ""
		},
	})
}

func (p *faultList) above(a draw.Area) int {
	if y := detail.DrawCause(a, p.Env); y > 0 || p.doubt == "" {
		return y
	}
	return list.Sentence(document.Padded(a), 0, 2, theme.Dim, p.doubt)
}

// Sync implements Pane.
func (p *faultList) Sync() bool {
	node, doubt := p.node, p.doubt
	p.node, p.doubt = p.Env.Host.Report(), p.kubelets.Doubt()
	return p.mixed.Sync() || p.node != node || p.doubt != doubt
}

// Doubt returns the first cause on this node, or else what is not known of volumes, for print.
func (p *faultList) Doubt() string {
	if causes := p.Env.Causes(); len(causes) > 0 {
		return causes[0].Why + " " + causes[0].Next
	}
	return p.kubelets.Doubt()
}

// ofRelease is shown if the user presses a key for objects on a Helm release, which is not an object of the API server.
const ofRelease = "this is a Helm release: press Enter to list its revisions and roll back"

// Object implements views.OnObject.
func (p *faultList) Object() (pane.Object, feed.Row, string) {
	if f, ok := p.Row().(*faults.Fault); ok && f.Of == faults.Release {
		return pane.Object{}, nil, ofRelease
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
	case f.Cause == faults.NoNodeFits, f.Of == faults.Release, f.Of == faults.Operator:
		return keymap.Enter
	case p.Env.AsOf().Sub(f.Since) < time.Hour: // its cause is probably still in the history
		return "faults.timeline"
	default:
		return kube.DiagnosisKey(f.Of)
	}
}

// faultLevels are the words for the severities in JSON.
var faultLevels = [...]string{finding.Info: "minor", finding.Warning: "partial", finding.Critical: "down"}
