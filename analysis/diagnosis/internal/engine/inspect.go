package engine

import (
	"cmp"
	"context"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/workloadrules"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Object is one that a caller has read.
type Object struct {
	Of    kinds.Resource
	Row   feed.Row                   // nil if its kind has no typed rows
	Whole *unstructured.Unstructured // without it, only the rules for rows are applied
	Known []feed.Row                 // the events about it, and its pods, as far as the caller has them
}

// Inspect returns the stored fault of an object. Without one, it applies the rules to that object alone, and opens no watch,
// because a preview follows the cursor through all namespaces. Of Secrets it reads only metadata.
func (e *Engine) Inspect(ctx context.Context, o Object, now time.Time) (finding.Verdict, *rules.Fault) {
	row := o.Row
	if row == nil {
		row = &watchers.TableRow{Meta: kinds.MetaFrom(o.Whole)}
	}
	if fault := e.storedFault(o.Of, row); fault != nil {
		return fault.Verdict, fault
	}

	one := &single{judge: newJudge(e.hub, row.GetNamespace()), of: o.Of, row: row, scanned: map[string]scan.Result[rules.Scanned]{}}
	one.Facts, one.now = rules.NewFacts(e.hub, row.GetNamespace()), now
	one.ForOne = true

	one.take(append(o.Known, row))
	one.readDependents(ctx)
	if o.Whole != nil {
		one.runPasses(ctx, o.Whole)
	}
	one.readExplanations(ctx)

	verdicts := one.Verdicts(now, one.scanned)
	return verdicts.Of(o.Of, row), verdicts.faultOf(o.Of, row)
}

// single reads for one object what the watches and scans of its list would deliver.
type single struct {
	*judge
	*rules.Facts
	of      kinds.Resource
	row     feed.Row
	now     time.Time
	pods    []*kinds.PodRow
	scanned map[string]scan.Result[rules.Scanned]
}

func (s *single) take(rows []feed.Row) {
	for _, row := range rows {
		if pod, ok := row.(*kinds.PodRow); ok {
			s.pods = append(s.pods, pod)
		}
		s.add(row)
	}
}

// read takes the first page of a list.
func (s *single) read(ctx context.Context, q watchers.Query) []feed.Row {
	if q.GVR != kinds.Nodes() {
		q.Namespace = s.Namespace
	}

	rows, _ := s.ReadFirstPage(ctx, s.Hub, q)
	s.take(rows)

	return rows
}

func (s *single) readJobsOf(ctx context.Context, cronJob kinds.ObjectName) []feed.Row {
	return s.read(ctx, watchers.Query{GVR: kinds.Jobs(), Match: func(r feed.Row) bool { return kinds.OwnerOf(r) == cronJob }})
}

func (s *single) readEvents(ctx context.Context, fields string) {
	s.read(ctx, watchers.Query{GVR: kinds.Events(), Fields: fields})
}

// readDependents reads the pods and Jobs that decide about a workload.
func (s *single) readDependents(ctx context.Context) {
	switch r := s.row.(type) {
	case *kinds.WorkloadRow:
		if len(s.pods) == 0 && r.Desired > 0 {
			s.read(ctx, watchers.Query{GVR: kinds.Pods(), Labels: r.Selector})
		}

	case *kinds.JobRow:
		if len(s.pods) == 0 && r.Finished.IsZero() {
			s.read(ctx, watchers.Query{GVR: kinds.Pods(), Labels: r.Selector})
		}
		if r.Owner.Kind == "CronJob" && r.Status == "Failed" {
			s.readJobsOf(ctx, r.Owner)
		}

	case *kinds.CronJobRow:
		counts := func(run feed.Row) bool {
			return workloadrules.JobHealth(s.Index, run.(*kinds.JobRow)).Health != finding.Resting
		}
		if slices.ContainsFunc(s.readJobsOf(ctx, s.of.NameOf(r)), counts) {
			s.read(ctx, watchers.Query{GVR: kinds.Pods(), Labels: batchv1.JobNameLabel})
		}
	}
}

func (s *single) runPasses(ctx context.Context, o *unstructured.Unstructured) {
	scanned, name := s.of, scannedWith(s.of)
	if name != rules.FullName(s.of) {
		scanned = kinds.ResourceOf(schema.ParseGroupResource(name).WithVersion("v1"))
	}

	objects := []*unstructured.Unstructured{o}
	if planFor(s.of).Siblings {
		siblings, read := watchers.ListObjects(ctx, s.Hub, watchers.Query{GVR: scanned.GVR, Namespace: s.Namespace, FirstPage: true})

		switch {
		case read.Conclusive():
			objects = siblings
		case scanned != s.of:
			s.scanned[name] = scan.Result[rules.Scanned]{Err: cmp.Or(read.Err, rules.ErrTooMany)}
			return
		default:
			s.LacksSiblings = true
		}
	}

	found, err := judgeObjects(ctx, s.Facts, scanned, func(take func(watchers.Object)) error {
		for _, object := range objects {
			take(object)
		}
		return nil
	})
	s.scanned[name] = scan.Result[rules.Scanned]{Found: found, Err: err}
}

func (s *single) currentFault() *rules.Fault { return s.Verdicts(s.now, s.scanned).fault(s.of, s.row) }

// readExplanations reads what only gives the cause of a fault.
func (s *single) readExplanations(ctx context.Context) {
	isStopping := func(p *kinds.PodRow) bool { return p.Class == kinds.PodTerminating }
	if i := slices.IndexFunc(s.pods, isStopping); i >= 0 && s.currentFault() == nil { // its node may be lost
		s.readNode(ctx, s.pods[i].Node)
	}

	if len(s.pods) > 1 && s.currentFault() != nil { // events tell which pods have the same fault
		s.readEvents(ctx, "type=Warning,involvedObject.kind=Pod")

		if slices.ContainsFunc(s.pods, func(p *kinds.PodRow) bool { return p.Restarts > 0 }) {
			s.readEvents(ctx, "reason=Killing")
		}
	}

	fault := s.currentFault()
	if fault == nil {
		return
	}

	if pod := fault.PodRow; pod != nil {
		if pod != s.row {
			events, _ := s.Hub.EventsAbout(ctx, "Pod", pod.Namespace, pod.Name, pod.EventUID()) // without them, it says less
			s.take(feed.AsRows(events))
		}

		s.readNode(ctx, pod.Node)
		if fault.Cause == rules.NoNodeFits {
			s.ReadCapacity(ctx, s.Hub, pod)
		}
	}

	if fault.Reason.NoVolume != "" || fault.MayAwaitVolume() {
		found, err := scanKind(ctx, s.Facts, kinds.Resource{GVR: rules.Claims.WithVersion("v1"), Kind: "PersistentVolumeClaim", Namespaced: true})
		s.scanned[rules.Claims.Resource] = scan.Result[rules.Scanned]{Found: found, Err: err}
		s.readEvents(ctx, "type=Warning,involvedObject.kind=PersistentVolumeClaim")
	}
}

func (s *single) readNode(ctx context.Context, name string) {
	if name != "" {
		isIt := func(node feed.Row) bool { return node.GetName() == name }
		s.read(ctx, watchers.Query{GVR: kinds.Nodes(), Fields: "metadata.name=" + name, Match: isIt})
	}
}
