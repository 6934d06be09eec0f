package engine

import (
	"cmp"
	"iter"
	"maps"
	"runtime"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// capacityRest is how often Pending pods are explained again while other pods come and go.
const capacityRest = 5 * time.Second

// judge stores the faults of what is watched. Its subjects are workloads, Jobs, nodes, namespaces, and the pods of any other
// owner. It judges one again when a row changes that the rules read for it, or at its deadline. It is not safe for concurrent use.
type judge struct {
	*rules.Index
	hub       *watchers.Hub // may be nil
	namespace string        // a selection
	isCluster bool          // nodes and namespaces are subjects
	doomed    *doomedStarts

	found     map[kinds.ObjectName][]*rules.Fault
	restated  map[kinds.ObjectName]*restatement
	deadlines map[kinds.ObjectName]time.Time
	clock     rules.Clock // with the earliest deadline

	troubled map[types.NamespacedName]*kinds.PodRow // the index's pods, to which events lead
	due      sets.Set[kinds.ObjectName]
	allDue   bool
	// isProvisional means that the faults were found before all of their inputs had arrived.
	isProvisional bool

	capacityChanged bool
	capacityJudged  time.Time
}

func newJudge(h *watchers.Hub, namespace string) *judge {
	j := &judge{hub: h, namespace: namespace, isCluster: namespace == "", found: map[kinds.ObjectName][]*rules.Fault{}}
	j.restated = map[kinds.ObjectName]*restatement{}
	j.reset()

	return j
}

// reset keeps the faults until they are judged again, for their start.
func (j *judge) reset() {
	j.Index, j.troubled = rules.NewIndex(j.hub), map[types.NamespacedName]*kinds.PodRow{}
	j.deadlines, j.due, j.allDue = map[kinds.ObjectName]time.Time{}, sets.New[kinds.ObjectName](), true
}

// take takes over what has changed in some watches.
func (j *judge) take(in watchers.Inputs, keys []watchers.Key) {
	for i, key := range keys {
		full, changes := in.Changes(key)
		if full && i == 0 { // all are, if one is
			j.reset()
		}

		if j.NoteState(in, key) {
			j.allDue = true
		}
		for before, after := range changes {
			j.change(before, after)
		}
	}

	j.IgnoresEvents = !slices.ContainsFunc(keys, func(key watchers.Key) bool { return key.GVR == kinds.Events() })
}

func (j *judge) add(row feed.Row) { j.change(nil, row) }

// change replaces a row. Either may be nil.
func (j *judge) change(before, after feed.Row) {
	if pod, ok := before.(*kinds.PodRow); ok {
		rules.DeleteIfSame(j.troubled, types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name}, pod)
	}
	if pod, ok := after.(*kinds.PodRow); ok && rules.Suspicious(pod) {
		j.troubled[types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name}] = pod
	}
	if after != nil && j.PodNamespaces != nil && !j.PodNamespaces.Has(after.GetNamespace()) {
		_, showsAccess := after.(*kinds.PodRow)
		j.allDue = j.allDue || showsAccess
	}

	j.Remove(before)
	j.Insert(after)
	j.NoteChange(before, after, j.hub.Now)

	// Which subject a pod or a ReplicaSet counts towards depends on the workloads that exist.
	_, isWorkload := cmp.Or(before, after).(*kinds.WorkloadRow)
	j.allDue = j.allDue || isWorkload && (before == nil || after == nil)

	if !j.allDue {
		j.markReaders(before)
		j.markReaders(after)
	}
}

// markReaders makes the subjects due whose rules read a row.
func (j *judge) markReaders(row feed.Row) {
	switch r := row.(type) {
	case *kinds.PodRow:
		if j.capacityChanged = true; rules.Suspicious(r) {
			j.markOwnersOf(r)
		}
	case *kinds.EventRow:
		isAboutPod := r.About.Kind == rules.PodResource.Kind
		if pod := j.troubled[types.NamespacedName{Namespace: r.About.Namespace, Name: r.About.Name}]; pod != nil && isAboutPod {
			j.markOwnersOf(pod)
		} else if rules.ExplainsFaults(r) && !isAboutPod {
			j.due.Insert(r.About, kinds.OwnerOf(j.Owners[r.About]))
		}
	case *kinds.WorkloadRow:
		j.due.Insert(r.ObjectName(), r.Owner)
	case *kinds.JobRow:
		j.due.Insert(rules.OwnerID(r), r.Owner)
		for run := range j.Runs[r.Owner] {
			j.due.Insert(rules.OwnerID(run))
		}
	case *kinds.NodeRow:
		if j.capacityChanged = true; r.IsTroubled() {
			j.due.Insert(rules.NodeNamed(r.Name))
			j.markPods(func(pod *kinds.PodRow) bool { return pod.Node == r.Name })
		}
	case *kinds.NamespaceRow:
		j.due.Insert(rules.NamespaceResource.NameOf(r))
	}
}

func (j *judge) markOwnersOf(pod *kinds.PodRow) { j.due.Insert(pod.BelongsTo(), pod.Owner) }

func (j *judge) markPods(which func(*kinds.PodRow) bool) {
	for _, pod := range j.troubled {
		if which(pod) {
			j.markOwnersOf(pod)
		}
	}
}

// useRequests takes the result of [rules.Facts.ScanRequests].
func (j *judge) useRequests(requests rules.NodeRequests) {
	if !maps.Equal(requests, j.Capacity.Scanned) {
		j.Capacity.Scanned, j.allDue = requests, true
	}
}

// refresh judges the subjects that are due, and returns them. all means that any verdict may have changed.
func (j *judge) refresh(now time.Time) (judged sets.Set[kinds.ObjectName], all bool) {
	if all = j.allDue || now.Before(j.clock.Now); all {
		j.markAll()

		if j.isProvisional { // their start would depend on which list came first
			clear(j.found)
		}
		j.isProvisional = j.IgnoresEvents || j.IsLoading()
	}
	if all || j.capacityChanged && now.Sub(j.capacityJudged) >= capacityRest {
		j.Capacity.Invalidate()
		j.capacityChanged, j.capacityJudged = false, now
		j.markPods(func(pod *kinds.PodRow) bool { return pod.Unscheduled != "" })
	}
	if j.clock.IsOver(now) {
		j.markExpired(now)
	}

	j.clock.Now = now
	yielded := time.Now()
	for id := range j.due {
		j.store(id, now)

		// Beside the garbage collector, this can occupy the last core, and a key would wait for a whole time slice.
		if time.Since(yielded) > time.Millisecond {
			runtime.Gosched()
			yielded = time.Now()
		}
	}

	judged, j.due, j.allDue = j.due, sets.New[kinds.ObjectName](), false
	return judged, all
}

func (j *judge) markAll() {
	for _, ids := range []iter.Seq[kinds.ObjectName]{
		maps.Keys(j.found), maps.Keys(j.Pods), maps.Keys(j.Owners), maps.Keys(j.Nodes), maps.Keys(j.Namespaces),
	} {
		for id := range ids {
			j.due.Insert(id)
		}
	}
}

func (j *judge) markExpired(now time.Time) {
	j.clock = rules.Clock{Now: now}

	for id, deadline := range j.deadlines {
		if now.Before(deadline) {
			j.clock.RerunAt(deadline)
		} else {
			j.due.Insert(id)
		}
	}
}

func (j *judge) store(id kinds.ObjectName, now time.Time) {
	clock := &rules.Clock{Now: now}

	var found []*rules.Fault
	for _, row := range j.rowsOf(id) {
		if fault := judgeRow(j.Index, row, clock); fault != nil {
			continues(fault, j.found[id])
			found = append(found, fault)
		}
	}

	delete(j.restated, id)
	if delete(j.found, id); found != nil {
		j.found[id] = found
	}
	if delete(j.deadlines, id); !clock.Next.IsZero() {
		j.deadlines[id] = clock.Next
		j.clock.RerunAt(clock.Next)
	}
}

// rowsOf returns the objects that a subject stands for.
func (j *judge) rowsOf(id kinds.ObjectName) (rows []feed.Row) {
	switch {
	case j.isPartOfWorkload(j.Owners[id]):
		return nil
	case j.Owners[id] != nil:
		return []feed.Row{j.Owners[id]}
	case j.Nodes[id] != nil && j.isCluster:
		rows = append(rows, j.Nodes[id])
	case j.Namespaces[id] != nil:
		rows = append(rows, j.Namespaces[id])
	}

	for pod := range j.Pods[id] {
		hasSubject := j.Owners[pod.Owner] != nil // a ReplicaSet that only has a name like those of a Deployment
		mayBeRetried := pod.Ended() && id.Kind == "Job" && rules.IsGap(j.Missing(pod.Namespace, kinds.Jobs()))

		if !hasSubject && !mayBeRetried {
			rows = append(rows, pod)
		}
	}

	return rows
}

// isPartOfWorkload is true of a ReplicaSet for which its Deployment stands.
func (j *judge) isPartOfWorkload(row feed.Row) bool {
	set, ok := row.(*kinds.WorkloadRow)
	if ok {
		_, ok = j.Owners[set.Owner].(*kinds.WorkloadRow)
	}

	return ok
}

// faultOf returns the stored fault of a subject, or nil. The pods and ReplicaSets of a workload are too many to be stored,
// and are judged when they are asked for.
func (j *judge) faultOf(row feed.Row, now time.Time) *rules.Fault {
	id := rules.OwnerID(row)
	if j.Owners[id] != row || j.allDue || j.due.Has(id) || j.isPartOfWorkload(row) {
		return judgeRow(j.Index, row, &rules.Clock{Now: now})
	}

	for _, fault := range j.found[id] {
		return fault
	}
	return nil
}

// continues keeps since when an object has had a fault, although its pods were replaced meanwhile.
func continues(f *rules.Fault, before []*rules.Fault) {
	for _, was := range before {
		if was.ID() == f.ID() && was.Symptom() == f.Symptom() && !was.Since.IsZero() && was.Since.Before(f.Since) {
			f.Since = was.Since
		}
	}
}
