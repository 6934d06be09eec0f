package faults

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Once judges one object without watching anything. row is nil if its kind has no typed rows; without o, only the rules
// for rows are applied. known are the rows that the caller has read: the events about it, and its pods.
// It reads what else the verdict depends on, but of Secrets only metadata. The fault is nil if there is none.
func Once(ctx context.Context, h *watchers.Hub, of kinds.Resource, row feed.Row, o *unstructured.Unstructured, now time.Time, known ...feed.Row) (finding.Verdict, *Fault) {
	if row == nil {
		row = &watchers.TableRow{Meta: kinds.MetaFrom(o)}
	}

	one := &single{Finder: NewFinder(h, row.GetNamespace()), of: of, row: row, now: now, scanned: map[string]scan.Result[Scanned]{}}
	one.KeepAll, one.forOne = true, true

	one.take(append(known, row))
	one.readDependents(ctx)
	if o != nil {
		one.runPasses(ctx, o)
	}
	one.readExplanations(ctx)

	verdicts := one.Verdicts(now, one.scanned)
	return verdicts.Of(of, row), verdicts.faultOf(of, row)
}

// single reads for one object what the watches and scans of its list would deliver.
type single struct {
	Finder
	of      kinds.Resource
	row     feed.Row
	now     time.Time
	pods    []*kinds.PodRow
	scanned map[string]scan.Result[Scanned]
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

	rows, _ := s.readFirstPage(ctx, s.Hub, q)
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
		counts := func(run feed.Row) bool { return s.jobHealth(run.(*kinds.JobRow)).Health != finding.Resting }
		if slices.ContainsFunc(s.readJobsOf(ctx, s.of.NameOf(r)), counts) {
			s.read(ctx, watchers.Query{GVR: kinds.Pods(), Labels: batchv1.JobNameLabel})
		}
	}
}

// errTooMany stands for what follows the first page, because a preview follows the cursor and reads no more.
var errTooMany = errors.New("too many for a preview")

func (s *single) runPasses(ctx context.Context, o *unstructured.Unstructured) {
	scanned, name := s.of, scannedWith(s.of)
	if name != fullName(s.of) {
		scanned = kinds.ResourceOf(schema.ParseGroupResource(name).WithVersion("v1"))
	}

	objects := []*unstructured.Unstructured{o}
	if planFor(s.of).siblings {
		siblings, read := watchers.ListObjects(ctx, s.Hub, watchers.Query{GVR: scanned.GVR, Namespace: s.Namespace, FirstPage: true})

		switch {
		case read.Conclusive():
			objects = siblings
		case scanned != s.of:
			s.scanned[name] = scan.Result[Scanned]{Err: cmp.Or(read.Err, errTooMany)}
			return
		default:
			s.lacksSiblings = true
		}
	}

	found, err := s.JudgeObjects(ctx, scanned, func(take func(watchers.Object)) error {
		for _, object := range objects {
			take(object)
		}
		return nil
	})
	s.scanned[name] = scan.Result[Scanned]{Found: found, Err: err}
}

func (s *single) currentFault() *Fault { return s.Verdicts(s.now, s.scanned).fault(s.of, s.row) }

// readExplanations reads what only gives the cause of a fault.
func (s *single) readExplanations(ctx context.Context) {
	isStopping := func(p *kinds.PodRow) bool { return p.Class == kinds.PodTerminating }
	if i := slices.IndexFunc(s.pods, isStopping); i >= 0 && s.currentFault() == nil { // see [Judge.isStranded]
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
		if fault.Cause == NoNodeFits {
			s.readCapacity(ctx, s.Hub, pod)
		}
	}

	if fault.reason.noVolume != "" || fault.mayAwaitVolume() {
		found, err := s.ScanKind(ctx, kinds.Resource{GVR: claims.WithVersion("v1"), Kind: "PersistentVolumeClaim", Namespaced: true})
		s.scanned[claims.Resource] = scan.Result[Scanned]{Found: found, Err: err}
		s.readEvents(ctx, "type=Warning,involvedObject.kind=PersistentVolumeClaim")
	}
}

func (s *single) readNode(ctx context.Context, name string) {
	if name != "" {
		isIt := func(node feed.Row) bool { return node.GetName() == name }
		s.read(ctx, watchers.Query{GVR: kinds.Nodes(), Fields: "metadata.name=" + name, Match: isIt})
	}
}

// add takes a row that was read once.
func (j *Judge) add(r feed.Row) {
	switch r.(type) {
	case *kinds.PodRow:
		j.pod(nil, r)
	case *kinds.EventRow:
		j.event(nil, r)
	case *kinds.WorkloadRow, *kinds.JobRow:
		j.owner(nil, r)
	case *kinds.NodeRow:
		j.node(nil, r)
	}
}
