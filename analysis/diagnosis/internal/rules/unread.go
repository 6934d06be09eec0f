package rules

import (
	"context"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Unread says why the judge lacks objects of a resource.
type Unread struct {
	coverage.Gap
	Loading bool // its first list is still arriving
}

// NoteState records the coverage of a watch. One that RBAC limits to some namespaces is complete in those.
func (j *Index) NoteState(in watchers.Inputs, key watchers.Key) (changed bool) {
	state := in.State(key)
	before, hadAllNodes, hadAllPods, wasTenant := j.Unread[key.GVR], j.Capacity.allNodes, j.Capacity.allPods, j.PodNamespaces != nil

	switch key.GVR {
	case kinds.Nodes():
		j.Capacity.allNodes = state.Conclusive()
	case kinds.Pods():
		j.Capacity.allPods = state.Conclusive() && key.Namespace == ""
	}

	if state.Conclusive() || state.Partial && state.Lacks != coverage.NotCollected {
		delete(j.Unread, key.GVR)
	} else {
		j.Unread[key.GVR] = Unread{Gap: state.Gap(key.GVR.GroupResource().String()), Loading: state.Loading()}
	}

	switch {
	case key.GVR != kinds.Pods():
	case !state.Partial || state.Lacks < coverage.Forbidden:
		j.PodNamespaces = nil
	case j.PodNamespaces == nil:
		j.PodNamespaces = namespacesOf(in.Rows(key))
		j.podsElsewhere = state.Gap("pods")
	}

	return before != j.Unread[key.GVR] || hadAllNodes != j.Capacity.allNodes || hadAllPods != j.Capacity.allPods || wasTenant != (j.PodNamespaces != nil)
}

// IsLoading reports whether the first list of a watch is still arriving.
func (j *Index) IsLoading() bool {
	for _, u := range j.Unread {
		if u.Loading {
			return true
		}
	}

	return false
}

// ReadFirstPage lists rows without opening a watch, and records a failure.
func (j *Index) ReadFirstPage(ctx context.Context, r watchers.Reader, q watchers.Query) (rows []feed.Row, all bool) {
	q.From = watchers.FromOpenWatch
	q.FirstPage = true

	rows, read := watchers.ListRows[feed.Row](ctx, r, q)
	if read.Level() > coverage.NotServed {
		j.Unread[q.GVR] = Unread{Gap: GapOf(read)}
	}

	return rows, read.Conclusive()
}

// Missing returns the gap of the first resource that could not be listed in a namespace, or none. Loading is no gap.
func (j *Index) Missing(namespace string, resources ...schema.GroupVersionResource) coverage.Gap {
	for _, resource := range resources {
		if u, ok := j.Unread[resource]; ok && !u.Loading && !u.Collected.Covered.Has(namespace) {
			return u.Gap
		}
	}

	return coverage.Gap{}
}

func (j *Index) MissingPods(namespace string) coverage.Gap {
	if j.PodNamespaces != nil && !j.PodNamespaces.Has(namespace) {
		return j.podsElsewhere
	}

	return j.Missing(namespace, kinds.Pods())
}

func (j *Index) EventCoverage(namespace string) coverage.Level {
	if j.IgnoresEvents {
		return coverage.NotServed
	}

	return j.Missing(namespace, kinds.Events()).Level
}

// GapOf returns the zero gap for a resource that was read, or is not served.
func GapOf(read coverage.Read) coverage.Gap {
	if read.Level() <= coverage.NotServed {
		return coverage.Gap{}
	}

	return watchers.GapOf(read.Resource, read.Err)
}

func IsGap(gap coverage.Gap) bool { return gap.Level > coverage.NotServed }

func UnknownWithout(gap coverage.Gap) finding.Verdict {
	unknown := finding.Is(finding.Unknown, "")
	unknown.Why = Sentence(gap.String())

	return unknown
}

// UnlessMissing withdraws a pass if data is missing that could have shown a fault.
func UnlessMissing(verdict finding.Verdict, gap coverage.Gap) finding.Verdict {
	if IsGap(gap) && (verdict.Health == finding.Fine || verdict.Health == finding.Progressing) {
		return UnknownWithout(gap)
	}

	return verdict
}

func namespacesOf[R feed.Row](rows []R) sets.Set[string] {
	namespaces := sets.New[string]()
	for _, row := range rows {
		namespaces.Insert(row.GetNamespace())
	}

	return namespaces
}

// CompleteIn returns a test for the namespaces whose objects a read has all delivered.
func CompleteIn[R feed.Row](read coverage.Read, rows []R) func(namespace string) bool {
	if conclusive := read.Conclusive(); conclusive || read.Level() == coverage.Failed {
		return func(string) bool { return conclusive }
	}

	if covered := coverage.CoveredBy(read.Err); covered != nil {
		return covered.Has
	}

	return namespacesOf(rows).Has // access is granted by namespace
}

// BeyondSelection is for reads outside the selected namespaces. A tenant is not warned that these are forbidden.
// Call record after them.
func (s *Facts) BeyondSelection(ctx context.Context) (_ context.Context, record func()) {
	tracked, ledger := coverage.Track(ctx)

	return tracked, func() {
		for _, gap := range ledger.Gaps() {
			if s.Namespace == "" || gap.Level != coverage.Forbidden {
				coverage.Record(ctx, gap)
			}
		}
	}
}

// WarnOf reports gaps without failing a command. A tenant is not warned of what is forbidden.
func (s *Facts) WarnOf(ctx context.Context, ledger *coverage.Ledger) {
	for _, gap := range ledger.Gaps() {
		if gap.Optional = true; s.Namespace == "" || gap.Level != coverage.Forbidden {
			coverage.Record(ctx, gap)
		}
	}
}

// Checking is the verdict while something that it depends on is being read.
var Checking = finding.Is(finding.Unknown, watchers.Checking)
