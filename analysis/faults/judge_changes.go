package faults

import (
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// patience is how long something may take before it counts as a fault, such as a pod that is not ready after its start.
const patience = time.Minute

// Judge finds the faults of what is watched: pods, workloads, nodes and namespaces. What it keeps grows with the number
// of objects in trouble, not with that of all objects, except for the workloads. It is not safe for concurrent use.
type Judge struct {
	events map[kinds.ObjectName]map[string]*kinds.EventRow // see [warnings]
	pods   kinds.Groups[*kinds.PodRow]                     // pods in trouble, by what they belong to
	owners map[kinds.ObjectName]feed.Row                   // workloads and jobs
	nodes  map[kinds.ObjectName]*kinds.NodeRow             // in trouble
	spaces map[kinds.ObjectName]*kinds.NamespaceRow        // that are being deleted
	runs   kinds.Groups[*kinds.JobRow]                     // of each cron job
	unread map[schema.GroupVersionResource]unread          // the resources that may have objects without a row
	parts  map[watchers.Key]func(before, after feed.Row)   // what to do with the changes of each source

	podNamespaces sets.Set[string] // in which pods were seen; nil unless only some namespaces could be read
	podsElsewhere coverage.Gap

	capacity        capacity
	statusesRemoved bool // see [Judge.lacksStatus]

	cluster bool                          // nodes are judged, too
	changed map[kinds.ObjectName]struct{} // workloads and pods that have to be judged again
	found   map[kinds.ObjectName][]*Fault // what was wrong with them
	judged  time.Time                     // when all were judged
}

// NewJudge returns a judge of a namespace, or of the whole cluster if it is empty.
func NewJudge(namespace string) *Judge {
	j := &Judge{cluster: namespace == "", unread: map[schema.GroupVersionResource]unread{}}
	in := func(k watchers.Key) watchers.Key { k.Namespace = namespace; return k }
	j.parts = map[watchers.Key]func(before, after feed.Row){
		in(watchers.Key{GVR: kinds.Pods()}):   j.pod,
		in(watchers.Key{GVR: kinds.Events()}): j.event,
	}
	for _, gvr := range workloads {
		j.parts[in(watchers.Key{GVR: gvr})] = j.owner
	}
	j.parts[watchers.Key{GVR: kinds.Nodes()}] = j.node // also for a namespace, because they explain what is wrong with pods
	if j.cluster {
		j.parts[watchers.Key{GVR: kinds.Namespaces()}] = j.space
	}
	j.reset()
	return j
}

// Keys returns the sources that the judge needs.
func (j *Judge) Keys() []watchers.Key { return slices.Collect(maps.Keys(j.parts)) }

func (j *Judge) reset() {
	j.events, j.pods = map[kinds.ObjectName]map[string]*kinds.EventRow{}, kinds.Groups[*kinds.PodRow]{}
	j.owners, j.nodes, j.spaces = map[kinds.ObjectName]feed.Row{}, map[kinds.ObjectName]*kinds.NodeRow{}, map[kinds.ObjectName]*kinds.NamespaceRow{}
	j.capacity = newCapacity()
	j.runs = kinds.Groups[*kinds.JobRow]{}
	j.changed, j.judged = map[kinds.ObjectName]struct{}{}, time.Time{}
}

// Take takes over what has changed in the sources.
func (j *Judge) Take(in watchers.Inputs) {
	first := true
	for key, take := range j.parts {
		full, changes := in.Changes(key)
		if full && first { // all are, if one is
			j.reset()
		}
		first = false

		wasLoading := j.unread[key.GVR].loading
		j.noteState(in, key)
		if wasLoading && !j.unread[key.GVR].loading { // pods may have been judged without their events
			j.judgeAllAgain()
		}
		j.noteCapacity(key, in.State(key).Conclusive())
		for before, after := range changes {
			take(before, after)
		}
	}
}

// noteCapacity records whether the judge sees all nodes and all pods.
func (j *Judge) noteCapacity(key watchers.Key, complete bool) {
	switch c := &j.capacity; {
	case key.GVR == kinds.Nodes() && c.allNodes != complete:
		c.allNodes = complete
		j.judgeAllAgain()
	case key.GVR == kinds.Pods() && j.cluster && c.allPods != complete:
		c.allPods = complete
		j.judgeAllAgain()
	}
}

func (j *Judge) judgeAllAgain() {
	j.judged = time.Time{}
	j.capacity.invalidate()
}

func (j *Judge) event(before, after feed.Row) {
	for _, r := range []feed.Row{before, after} {
		if e, ok := r.(*kinds.EventRow); ok && e.Type == "Warning" && e.About.Kind != "Pod" { // what pods say is looked at when they change
			j.changed[e.About] = struct{}{}
		}
	}
	if e, ok := before.(*kinds.EventRow); ok && explainsFaults(e) {
		id, key := e.About, eventKey(e)
		if j.events[id][key] == e {
			if delete(j.events[id], key); len(j.events[id]) == 0 {
				delete(j.events, id)
			}
		}
	}
	if e, ok := after.(*kinds.EventRow); ok && explainsFaults(e) {
		id, key := e.About, eventKey(e)
		if j.events[id] == nil {
			j.events[id] = map[string]*kinds.EventRow{}
		}
		if was := j.events[id][key]; was == nil || !e.Last.Before(was.Last) {
			j.events[id][key] = e
		}
	}
}

func (j *Judge) pod(before, after feed.Row) {
	if j.podNamespaces != nil && after != nil {
		j.podNamespaces.Insert(after.GetNamespace())
	}

	if p, ok := before.(*kinds.PodRow); ok && j.cluster {
		j.capacity.watched.remove(p)
	}
	if p, ok := after.(*kinds.PodRow); ok && j.cluster {
		j.capacity.watched.add(p)
	}

	if p, ok := before.(*kinds.PodRow); ok && suspicious(p) {
		j.changed[p.BelongsTo()], j.changed[p.Owner] = struct{}{}, struct{}{}
		j.pods.Change(p.BelongsTo(), p, -1)
	}
	if p, ok := after.(*kinds.PodRow); ok && suspicious(p) {
		j.changed[p.BelongsTo()], j.changed[p.Owner] = struct{}{}, struct{}{}
		j.pods.Change(p.BelongsTo(), p, 1)
	}
}

// suspicious reports whether a pod can have a fault, now or later.
func suspicious(p *kinds.PodRow) bool {
	return p.Class != kinds.PodRunning && p.Class != kinds.PodCompleted || p.Loops || p.LoopRestarts > 0
}

func (j *Judge) owner(before, after feed.Row) {
	if before != nil {
		id := ownerID(before)
		j.changed[id] = struct{}{}
		if j.owners[id] == before {
			delete(j.owners, id)
		}
		j.run(before, -1)
	}
	if after != nil {
		id := ownerID(after)
		j.changed[id], j.owners[id] = struct{}{}, after
		j.run(after, 1)
	}
}

// run counts a job among those of its cron job, or no longer if n is -1.
func (j *Judge) run(r feed.Row, n int) {
	if job, ok := r.(*kinds.JobRow); ok && job.Owner.Kind == "CronJob" {
		j.runs.Change(job.Owner, job, n)
	}
}

func ownerID(r feed.Row) kinds.ObjectName {
	switch r := r.(type) {
	case *kinds.WorkloadRow:
		return r.ObjectName()
	case *kinds.JobRow:
		return jobResource.NameOf(r)
	}
	return kinds.ObjectName{}
}

func (j *Judge) node(before, after feed.Row) {
	if before != nil {
		delete(j.nodes, nodeResource.NameOf(before))
		delete(j.capacity.nodes, before.GetName())
	}
	if n, ok := after.(*kinds.NodeRow); ok {
		j.capacity.nodes[n.Name] = n
	}
	if n, ok := after.(*kinds.NodeRow); ok && len(n.Conditions) > 0 {
		j.nodes[nodeResource.NameOf(n)] = n
	}
}

func (j *Judge) space(before, after feed.Row) {
	if before != nil {
		delete(j.spaces, spaceResource.NameOf(before))
	}
	if n, ok := after.(*kinds.NamespaceRow); ok && n.Phase == "Terminating" {
		j.spaces[spaceResource.NameOf(n)] = n
	}
}
