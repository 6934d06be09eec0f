package faults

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

// unread says why the judge lacks objects of a resource.
type unread struct {
	coverage.Gap
	loading bool // its first list is still arriving
}

// noteState records the coverage of a watch. One that RBAC limits to some namespaces is complete in those.
func (j *Judge) noteState(in watchers.Inputs, key watchers.Key) {
	state := in.State(key)

	if state.Conclusive() || state.Partial && state.Lacks != coverage.NotCollected {
		delete(j.unread, key.GVR)
	} else {
		j.unread[key.GVR] = unread{Gap: state.Gap(key.GVR.GroupResource().String()), loading: state.Loading()}
	}

	switch {
	case key.GVR != kinds.Pods():
	case !state.Partial || state.Lacks < coverage.Forbidden:
		j.podNamespaces = nil
	case j.podNamespaces == nil:
		j.podNamespaces = namespacesOf(in.Rows(key))
		j.podsElsewhere = state.Gap("pods")
	}
}

// IsLoading reports whether the first list of a watch is still arriving.
func (j *Judge) IsLoading() bool {
	for _, u := range j.unread {
		if u.loading {
			return true
		}
	}

	return false
}

// readFirstPage lists rows without opening a watch, and records a failure.
func (j *Judge) readFirstPage(ctx context.Context, r watchers.Reader, q watchers.Query) (rows []feed.Row, all bool) {
	q.From = watchers.FromOpenWatch
	q.FirstPage = true

	rows, read := watchers.ListRows[feed.Row](ctx, r, q)
	if read.Level() > coverage.NotServed {
		j.unread[q.GVR] = unread{Gap: gapOf(read)}
	}

	return rows, read.Conclusive()
}

// missing returns the gap of the first resource that could not be listed in a namespace, or none. Loading is no gap.
func (j *Judge) missing(namespace string, resources ...schema.GroupVersionResource) coverage.Gap {
	for _, resource := range resources {
		if u, ok := j.unread[resource]; ok && !u.loading && !u.Covered.Has(namespace) {
			return u.Gap
		}
	}

	return coverage.Gap{}
}

func (j *Judge) missingPods(namespace string) coverage.Gap {
	if j.podNamespaces != nil && !j.podNamespaces.Has(namespace) {
		return j.podsElsewhere
	}

	return j.missing(namespace, kinds.Pods())
}

func (j *Judge) eventCoverage(namespace string) coverage.Level {
	return j.missing(namespace, kinds.Events()).Level
}

// gapOf returns the zero gap for a resource that was read, or is not served.
func gapOf(read coverage.Read) coverage.Gap {
	if read.Level() <= coverage.NotServed {
		return coverage.Gap{}
	}

	return watchers.GapOf(read.Resource, read.Err)
}

func isGap(gap coverage.Gap) bool { return gap.Level > coverage.NotServed }

func unknownWithout(gap coverage.Gap) finding.Verdict {
	unknown := finding.Is(finding.Unknown, "")
	unknown.Why = sentence(gap.String())

	return unknown
}

// unlessMissing withdraws a pass if data is missing that could have shown a fault.
func unlessMissing(verdict finding.Verdict, gap coverage.Gap) finding.Verdict {
	if isGap(gap) && (verdict.Health == finding.Fine || verdict.Health == finding.Progressing) {
		return unknownWithout(gap)
	}

	return verdict
}

// Confirm withdraws the pass of a group of workloads, unless all workloads and the scanned resources could be read.
// A kind that a dump just omits does not count: kubectl get all shows no kind without objects, and the view names the gap.
func (v *Verdicts) Confirm(verdict finding.Verdict, namespace string, scanned []string) finding.Verdict {
	for _, resource := range workloads {
		if gap := v.judge.missing(namespace, resource); !gap.IsOmission() {
			verdict = unlessMissing(verdict, gap)
		}
	}

	isTenant := v.judge.podNamespaces != nil // whose lists of all namespaces are always forbidden
	for _, resource := range scanned {
		gap := v.scanGaps[resource].In(namespace)
		if expected := gap.IsOmission() || isTenant && gap.Level == coverage.Forbidden; !expected {
			verdict = unlessMissing(verdict, gap)
		}
	}

	return verdict
}

// ForOwner returns what a pod's verdict says about its workload, if that was not read: other replicas may be missing.
func (v *Verdicts) ForOwner(verdict finding.Verdict, owner kinds.ObjectName) finding.Verdict {
	return unlessMissing(verdict, v.judge.missing(owner.Namespace, workloadGVR(owner.Kind)))
}

func namespacesOf[R feed.Row](rows []R) sets.Set[string] {
	namespaces := sets.New[string]()
	for _, row := range rows {
		namespaces.Insert(row.GetNamespace())
	}

	return namespaces
}

// completeIn returns a test for the namespaces whose objects a read has all delivered.
func completeIn[R feed.Row](read coverage.Read, rows []R) func(namespace string) bool {
	if conclusive := read.Conclusive(); conclusive || read.Level() == coverage.Failed {
		return func(string) bool { return conclusive }
	}

	if covered := coverage.CoveredBy(read.Err); covered != nil {
		return covered.Has
	}

	return namespacesOf(rows).Has // access is granted by namespace
}

// beyondSelection is for reads outside the selected namespaces. A tenant is not warned that these are forbidden.
// Call record after them.
func (s *sweep) beyondSelection(ctx context.Context) (_ context.Context, record func()) {
	tracked, ledger := coverage.Track(ctx)

	return tracked, func() {
		for _, gap := range ledger.Gaps() {
			if s.Namespace == "" || gap.Level != coverage.Forbidden {
				coverage.Record(ctx, gap)
			}
		}
	}
}

// warnOf reports gaps without failing a command. A tenant is not warned of what is forbidden.
func (s *sweep) warnOf(ctx context.Context, ledger *coverage.Ledger) {
	for _, gap := range ledger.Gaps() {
		if gap.Optional = true; s.Namespace == "" || gap.Level != coverage.Forbidden {
			coverage.Record(ctx, gap)
		}
	}
}
