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

// listedSource infers changes from the current objects of one resource. A second call of changes skips the objects that
// have not changed, and reports those that are gone.
type listedSource struct {
	withoutReach
	reader   watchers.Reader
	resource kinds.Resource
	last     listing // the last complete one
}

func (s *listedSource) changes(ctx context.Context, r request) error {
	resource, previous := s.resource, s.last
	current := listing{at: s.reader.Now(), objects: map[types.UID]listedObject{}}
	conclusive := true

	for _, namespace := range r.scope.namespacesOf(resource) {
		var workloads []*unstructured.Unstructured

		query := watchers.Query{GVR: resource.GVR, Namespace: namespace, EachNamespace: resource.Namespaced}
		read := s.reader.List(ctx, query, watchers.AsMetadata(func(meta *unstructured.Unstructured) {
			if !r.scope.mayHave(resource, meta.GetNamespace(), meta.GetName()) {
				return
			}

			listed := listedObject{meta.GetNamespace(), meta.GetName(), meta.GetResourceVersion(), isRoutine(resource, meta)}
			current.objects[meta.GetUID()] = listed
			if listed.version != "" && previous.objects[meta.GetUID()] == listed {
				return
			}

			r.add(metadataEntries(resource, meta, r.since(false))...)
			if isWorkload(objectOf(resource, meta).ObjectName) {
				workloads = append(workloads, withoutAnnotations(meta))
			}
		}))

		conclusive = conclusive && read.Conclusive()
		if !s.readRollouts(ctx, r, namespace, workloads) {
			forgetVersions(current, workloads)
		}
		if resource.GVR == kinds.Nodes() && read.Err == nil {
			s.readNodeConditions(ctx, r)
		}
	}

	if conclusive && ctx.Err() == nil {
		s.addDisappearances(r, current)
		s.last = current
	}

	return nil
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

func (s *listedSource) addDisappearances(r request, current listing) {
	resource, previous := s.resource, s.last

	for uid, listed := range previous.objects {
		_, exists := current.objects[uid]
		_, _, isHelm := helmRevisionOf(resource, listed.namespace, listed.name)

		if !exists && !listed.routine && !isHelm {
			object := objectNamed(resource, listed.namespace, listed.name, string(uid))
			r.add(disappearanceEntry(object, previous.at, s.reader.Now()))
		}
	}
}

// readRollouts adds the rollouts of workloads that have changed, and reports whether it could read them.
func (s *listedSource) readRollouts(ctx context.Context, r request, namespace string, workloads []*unstructured.Unstructured) bool {
	if len(workloads) == 0 {
		return true
	}

	kind, gvr := "ControllerRevision", watchers.GVR("apps", "v1", "controllerrevisions")
	if s.resource.GVR == kinds.Deployments() {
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

	query := watchers.Query{GVR: gvr, Namespace: namespace, EachNamespace: true}
	read := s.reader.List(ctx, query, watchers.AsObjects(func(o *unstructured.Unstructured) {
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

	events := s.scalingEventsByOwner(ctx, namespace)
	for _, workload := range workloads {
		kept := byOwner[workload.GetUID()]
		r.add(kept.rolloutEntries(s.resource, workload, events[string(workload.GetUID())], r.isNew)...)
	}

	return read.Err == nil
}

// scalingEventsByOwner returns the events that date rollbacks, newest first, by the UID of their Deployment.
func (s *listedSource) scalingEventsByOwner(ctx context.Context, namespace string) map[string][]*kinds.EventRow {
	query := watchers.Query{GVR: kinds.Events(), Namespace: namespace, From: watchers.FromOpenWatch}
	events, _ := watchers.ListRows[*kinds.EventRow](coverage.Untracked(ctx), s.reader, query) // eventSource reports the gap

	events = slices.DeleteFunc(events, func(event *kinds.EventRow) bool { return event.Reason != "ScalingReplicaSet" })
	slices.SortFunc(events, func(a, b *kinds.EventRow) int { return b.Last.Compare(a.Last) })

	byOwner := map[string][]*kinds.EventRow{}
	for _, event := range events {
		byOwner[event.ObjectUID] = append(byOwner[event.ObjectUID], event)
	}

	return byOwner
}

func (s *listedSource) readNodeConditions(ctx context.Context, r request) {
	s.reader.List(ctx, watchers.Query{GVR: kinds.Nodes()}, watchers.AsTyped("Node", nodeCut, func(o watchers.Object) {
		r.add(conditionEntries(o.(*corev1.Node), nil)...)
	}))
}
