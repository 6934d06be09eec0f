// Package apps finds out which workloads form an application, and how each application is doing: what runs, on which nodes, whether it works,
// and by which names it can be reached.
package apps

import (
	"slices"
	"time"

	"fathom/analysis/diagnosis"
	"fathom/analysis/refs"
	"fathom/internal/finding"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// App is an application. All texts are untrusted.
type App struct {
	Namespace string
	Name      string
	By        string             // what says that its parts belong together: "Kafka/events", "label app.kubernetes.io/instance", "its name"
	Parts     []kinds.ObjectName // workloads, cron jobs, and pods on their own, the largest first
	Main      feed.Row           // of the part with the worst fault, or else of the largest
	MainKind  string
	Ready     int // pods
	Desired   int
	Unplaced  int // pods that have no node
	Nodes     []string
	Zones     []string
	Versions  []string // tags of the images that should run, that of the main container first
	Previous  []string // other tags that ready pods still run
	Restarts  int64
	Changed   time.Time        // when the newest version of one of its parts was rolled out
	Hosts     []string         // names by which it can be reached, those from outside first
	Fault     *diagnosis.Fault // the worst of its parts; nil if all work
	Verdict   finding.Verdict  // that of Fault, or else the one of its parts that says most
	Broken    int              // how many parts have a fault

	owned []kinds.ObjectName // the Jobs and ReplicaSets of its parts
}

// ID implements [watchers.Row].
func (a *App) ID() string { return a.Namespace + "/" + a.Name }

// GetNamespace implements [watchers.Row].
func (a *App) GetNamespace() string { return a.Namespace }

// GetName implements [watchers.Row].
func (a *App) GetName() string { return a.Name }

// Has reports whether a pod belongs to the application.
func (a *App) Has(p *kinds.PodRow) bool {
	if slices.Contains(a.owned, p.Owner) {
		return true
	}

	of := partOf(p)
	return of.Namespace == a.Namespace && slices.ContainsFunc(a.Parts, func(part kinds.ObjectName) bool {
		return part == of || p.IsOwnedBy(part, nil)
	})
}

// marks are the labels by which GitOps tools and Helm mark what belongs together, and the names of these tools.
var marks = []struct{ label, by string }{
	{"app.kubernetes.io/instance", ""}, {"app.kubernetes.io/part-of", ""}, {"app.kubernetes.io/name", ""},
	{"release", "Helm release"}, {"meta.helm.sh/release-name", "Helm release"},
	{"argocd.argoproj.io/instance", "Argo CD"}, {"kustomize.toolkit.fluxcd.io/name", "Flux"}, {"helm.toolkit.fluxcd.io/name", "Flux"},
	{"app", ""}, {"k8s-app", ""},
}

// isBuiltin reports whether there is no owner, or one that Kubernetes itself has. Any other owner is an application.
func isBuiltin(x kinds.ObjectName) bool { return x.Kind == "" || refs.MakesPods(x) }

// nameOf returns the application to which an object belongs, and what says so.
func nameOf(m *kinds.Meta, kind string, owner kinds.ObjectName) (name, by string) {
	if !isBuiltin(owner) {
		return owner.Name, owner.Kind + "/" + owner.Name
	}
	for _, mark := range marks {
		if v := m.Labels.Get(mark.label); v != "" {
			if mark.by != "" {
				return v, mark.by + " " + v
			}
			return v, "label " + mark.label
		}
	}
	return m.Name, kind + "/" + m.Name
}

// Broke reports whether a fault is about a part of the application.
func (a *App) Broke(f *diagnosis.Fault) bool {
	job, ok := f.Row.(*kinds.JobRow)
	return slices.Contains(a.Parts, f.Of.NameOf(f)) || ok && slices.Contains(a.Parts, job.Owner) ||
		slices.ContainsFunc(f.Affects, func(x kinds.ObjectName) bool { return slices.Contains(a.Parts, x) })
}
