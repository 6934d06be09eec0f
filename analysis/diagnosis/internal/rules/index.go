package rules

import (
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/internal/coverage"
	"fathom/internal/kube/ownership"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Index has the watched rows that rules need. It grows with the number of objects in trouble, not with that of all
// objects, except for the workloads. It is not safe for concurrent use.
type Index struct {
	events     map[kinds.ObjectName]map[string]*kinds.EventRow // by their object and [eventKey]
	Pods       kinds.Groups[*kinds.PodRow]                     // in trouble, by what they belong to
	Owners     map[kinds.ObjectName]feed.Row                   // workloads and Jobs
	Nodes      map[kinds.ObjectName]*kinds.NodeRow             // in trouble
	Namespaces map[kinds.ObjectName]*kinds.NamespaceRow        // that are being deleted
	Runs       kinds.Groups[*kinds.JobRow]                     // of each CronJob
	Unread     map[schema.GroupVersionResource]Unread          // the resources that may have objects without a row

	PodNamespaces sets.Set[string] // in which pods were seen; nil unless only some namespaces could be read
	podsElsewhere coverage.Gap

	replicas map[replicaKey]replicas // computed on demand, and forgotten at each change

	unobservedSince map[string]time.Time // by UID; see [Index.NoteChange]

	Capacity        capacity
	statusesRemoved bool // see [Index.LacksStatus]
	IgnoresEvents   bool // nobody has asked for them
}

// NewIndex returns an empty index for the objects of a hub, which may be nil.
func NewIndex(h *watchers.Hub) *Index {
	return &Index{
		events: map[kinds.ObjectName]map[string]*kinds.EventRow{}, Pods: kinds.Groups[*kinds.PodRow]{},
		Owners: map[kinds.ObjectName]feed.Row{}, Runs: kinds.Groups[*kinds.JobRow]{},
		Nodes: map[kinds.ObjectName]*kinds.NodeRow{}, Namespaces: map[kinds.ObjectName]*kinds.NamespaceRow{},
		Unread: map[schema.GroupVersionResource]Unread{}, Capacity: newCapacity(), statusesRemoved: StatusesRemoved(h),
		replicas: map[replicaKey]replicas{}, unobservedSince: map[string]time.Time{},
	}
}

// Insert ignores nil, and the rows that no rule needs.
func (j *Index) Insert(row feed.Row) {
	clear(j.replicas)

	switch r := row.(type) {
	case *kinds.PodRow:
		if j.PodNamespaces != nil {
			j.PodNamespaces.Insert(r.Namespace)
		}
		if j.Capacity.watched.add(r); Suspicious(r) {
			j.Pods.Change(r.BelongsTo(), r, 1)
		}
	case *kinds.EventRow:
		j.insertEvent(r)
	case *kinds.WorkloadRow:
		j.Owners[OwnerID(r)] = r
	case *kinds.JobRow:
		if j.Owners[OwnerID(r)] = r; r.Owner.Kind == "CronJob" {
			j.Runs.Change(r.Owner, r, 1)
		}
	case *kinds.NodeRow:
		if j.Capacity.nodes[r.Name] = r; r.IsTroubled() {
			j.Nodes[NodeNamed(r.Name)] = r
		}
	case *kinds.NamespaceRow:
		if r.Phase == "Terminating" {
			j.Namespaces[NamespaceResource.NameOf(r)] = r
		}
	}
}

func (j *Index) insertEvent(e *kinds.EventRow) {
	if !ExplainsFaults(e) && !offersNode(e) && !refusesNode(e) && !reportsSuccess(e) {
		return
	}

	if j.events[e.About] == nil {
		j.events[e.About] = map[string]*kinds.EventRow{}
	}
	j.events[e.About][eventKey(e)] = e
}

// Remove undoes [Index.Insert].
func (j *Index) Remove(row feed.Row) {
	clear(j.replicas)

	switch r := row.(type) {
	case *kinds.PodRow:
		if j.Capacity.watched.remove(r); Suspicious(r) {
			j.Pods.Change(r.BelongsTo(), r, -1)
		}
	case *kinds.EventRow:
		if DeleteIfSame(j.events[r.About], eventKey(r), r); len(j.events[r.About]) == 0 {
			delete(j.events, r.About)
		}
	case *kinds.WorkloadRow:
		DeleteIfSame(j.Owners, OwnerID(r), row)
	case *kinds.JobRow:
		if DeleteIfSame(j.Owners, OwnerID(r), row); r.Owner.Kind == "CronJob" {
			j.Runs.Change(r.Owner, r, -1)
		}
	case *kinds.NodeRow:
		DeleteIfSame(j.Capacity.nodes, r.Name, r)
		DeleteIfSame(j.Nodes, NodeNamed(r.Name), r)
	case *kinds.NamespaceRow:
		DeleteIfSame(j.Namespaces, NamespaceResource.NameOf(r), r)
	}
}

// DeleteIfSame spares a newer object that has taken the name.
func DeleteIfSame[K, V comparable](m map[K]V, key K, value V) {
	if m[key] == value {
		delete(m, key)
	}
}

// Suspicious reports whether a pod can have a fault, now or later.
func Suspicious(p *kinds.PodRow) bool {
	return p.Class != kinds.PodRunning && p.Class != kinds.PodCompleted || p.Loops || p.LoopRestarts > 0
}

func OwnerID(r feed.Row) kinds.ObjectName {
	switch r := r.(type) {
	case *kinds.WorkloadRow:
		return r.ObjectName()
	case *kinds.JobRow:
		return JobResource.NameOf(r)
	}
	return kinds.ObjectName{}
}

// PodsOf returns the pods of a workload or job that are in trouble.
func (j *Index) PodsOf(id kinds.ObjectName) []*kinds.PodRow {
	pods := slices.Collect(maps.Keys(j.Pods[id]))
	for _, above := range ownership.Namesakes(ownership.Ref(id)) { // see [kinds.PodTemplate.Workload]
		for p := range j.Pods[kinds.ObjectName(above)] {
			if p.Owner == id {
				pods = append(pods, p)
			}
		}
	}
	return pods
}
