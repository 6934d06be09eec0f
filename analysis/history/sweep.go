package history

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"fathom/analysis/revisions"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// readTimeout ends a list that a server neither answers nor refuses.
const readTimeout = 2 * time.Minute

// listing is what the last list of a resource had.
type listing struct {
	at      time.Time
	objects map[types.UID]listedObject
}

type listedObject struct {
	namespace, name, version string
	routine                  bool
}

// isSwept reports whether a resource's metadata is listed. Pods are watched, and ReplicaSets are read with their Deployments.
func isSwept(resource kinds.Resource) bool {
	return !isNoise(resource.GVR.GroupResource()) && resource.GVR != kinds.Pods() && resource.GVR != kinds.ReplicaSets()
}

// sweepResource infers changes from the current objects of one resource. It skips those that have not changed since
// the last sweep.
func (t *Tracker) sweepResource(ctx context.Context, resource kinds.Resource) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()

	ctx, ledger := coverage.Track(ctx)
	name := resource.GVR.GroupResource().String()

	previous := t.listings[name]
	current := listing{at: t.sources.Hub.Now(), objects: map[types.UID]listedObject{}}
	conclusive := true

	for _, namespace := range t.scope.namespacesOf(resource) {
		var workloads []*unstructured.Unstructured

		query := watchers.Query{GVR: resource.GVR, Namespace: namespace}
		read := t.sources.Hub.List(ctx, query, watchers.AsMetadata(func(meta *unstructured.Unstructured) {
			if !t.scope.mayHave(resource, meta.GetNamespace(), meta.GetName()) {
				return
			}

			listed := listedObject{meta.GetNamespace(), meta.GetName(), meta.GetResourceVersion(), isRoutine(resource, meta)}
			current.objects[meta.GetUID()] = listed
			if listed.version != "" && previous.objects[meta.GetUID()] == listed {
				return
			}

			t.add(metadataEntries(resource, meta, t.oldestWanted(false))...)
			if isWorkload(objectOf(resource, meta).ObjectName) {
				workloads = append(workloads, withoutAnnotations(meta))
			}
		}))

		conclusive = conclusive && read.Conclusive()
		if !t.readRollouts(ctx, resource, namespace, workloads) {
			forgetVersions(current, workloads)
		}
		if resource.GVR == kinds.Nodes() && read.Err == nil {
			t.readNodeConditions(ctx)
		}
	}

	if context.Cause(ctx) == context.Canceled {
		return
	}

	if conclusive {
		t.addDisappearances(resource, previous, current)
		t.listings[name] = current
	}
	t.setGaps(name, ledger.Gaps())
}

// withoutAnnotations saves memory, because an annotation may hold a whole manifest.
func withoutAnnotations(meta *unstructured.Unstructured) *unstructured.Unstructured {
	meta.SetAnnotations(nil)
	return meta
}

// forgetVersions makes the next sweep treat objects as changed.
func forgetVersions(l listing, objects []*unstructured.Unstructured) {
	for _, meta := range objects {
		listed := l.objects[meta.GetUID()]
		listed.version = ""
		l.objects[meta.GetUID()] = listed
	}
}

func (t *Tracker) addDisappearances(resource kinds.Resource, previous, current listing) {
	for uid, listed := range previous.objects {
		_, exists := current.objects[uid]
		_, _, isHelm := helmRevisionOf(resource, listed.namespace, listed.name)

		if !exists && !listed.routine && !isHelm {
			object := objectNamed(resource, listed.namespace, listed.name, string(uid))
			t.add(disappearanceEntry(object, previous.at, t.sources.Hub.Now()))
		}
	}
}

// readRollouts adds the rollouts of workloads that have changed, and reports whether it could read them.
func (t *Tracker) readRollouts(ctx context.Context, resource kinds.Resource, namespace string, workloads []*unstructured.Unstructured) bool {
	if len(workloads) == 0 {
		return true
	}

	kind, gvr := "ControllerRevision", watchers.GVR("apps", "v1", "controllerrevisions")
	if resource.GVR == kinds.Deployments() {
		kind, gvr = "ReplicaSet", kinds.ReplicaSets()
	}

	byOwner := map[types.UID]*templates{}
	sameNamespace := true
	for _, workload := range workloads {
		byOwner[workload.GetUID()] = &templates{}
		sameNamespace = sameNamespace && workload.GetNamespace() == workloads[0].GetNamespace()
	}
	if sameNamespace {
		namespace = workloads[0].GetNamespace()
	}

	query := watchers.Query{GVR: gvr, Namespace: namespace}
	read := t.sources.Hub.List(ctx, query, watchers.AsObjects(func(o *unstructured.Unstructured) {
		owner := metav1.GetControllerOfNoCopy(o)
		if owner == nil || byOwner[owner.UID] == nil {
			return
		}

		if revision := revisions.RevisionIn(kind, o); revision.Template != nil {
			byOwner[owner.UID].add(revision)
		}
	}))
	if read.Level() == coverage.Failed { // with some revisions missing, the diffs would be wrong
		return false
	}

	events := t.scalingEventsByOwner(ctx, namespace)
	for _, workload := range workloads {
		kept := byOwner[workload.GetUID()]
		t.add(kept.rolloutEntries(resource, workload, events[string(workload.GetUID())], t.isNew)...)
	}

	return read.Err == nil
}

// scalingEventsByOwner returns the events that date rollbacks, newest first, by the UID of their Deployment.
func (t *Tracker) scalingEventsByOwner(ctx context.Context, namespace string) map[string][]*kinds.EventRow {
	query := watchers.Query{GVR: kinds.Events(), Namespace: namespace, From: watchers.FromOpenWatch}
	events, _ := watchers.ListRows[*kinds.EventRow](coverage.Untracked(ctx), t.sources.Hub, query) // readEvents reports the gap

	events = slices.DeleteFunc(events, func(event *kinds.EventRow) bool { return event.Reason != "ScalingReplicaSet" })
	slices.SortFunc(events, func(a, b *kinds.EventRow) int { return b.Last.Compare(a.Last) })

	byOwner := map[string][]*kinds.EventRow{}
	for _, event := range events {
		byOwner[event.ObjectUID] = append(byOwner[event.ObjectUID], event)
	}

	return byOwner
}

func (t *Tracker) readNodeConditions(ctx context.Context) {
	t.sources.Hub.List(ctx, watchers.Query{GVR: kinds.Nodes()}, watchers.AsTyped("Node", nodeCut, func(o watchers.Object) {
		t.add(conditionEntries(o.(*corev1.Node), nil)...)
	}))
}
