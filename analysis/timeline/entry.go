// Package timeline lists what changed in a cluster. It combines etcd's history, which has every version, with what the
// current objects still show: managedFields, ReplicaSets, statuses and events. A change that several sources know is
// listed once.
package timeline

import (
	"cmp"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/watchers/kinds"
)

// Type says what happened. The values appear in JSON.
type Type string

// The types of entries.
const (
	Creation   Type = "creation"
	Update     Type = "update"
	Deletion   Type = "deletion"
	Rollout    Type = "rollout"
	Scaling    Type = "scaling"
	Restart    Type = "restart"
	PodChurn   Type = "pods" // a controller's pods and ReplicaSets come and go
	NodeStatus Type = "node"
	Helm       Type = "helm"
	Election   Type = "election"
	Action     Type = "action"
	Gap        Type = "gap"
)

// IsSymptom reports whether entries of a type follow from changes. They are never a fault's suspect, are not counted as
// changes, have no version to restore, and are limited apart.
func (t Type) IsSymptom() bool { return t == Restart || t == PodChurn }

// Source says where an entry comes from. The values appear in JSON.
type Source string

// The sources.
const (
	FromEtcd                Source = "etcd"
	FromReplicaSets         Source = "ReplicaSet"
	FromControllerRevisions Source = "ControllerRevision"
	FromMetadata            Source = "metadata"
	FromStatus              Source = "status"
	FromEvents              Source = "event"
	FromJournal             Source = "journal"
	FromManagedFields       Source = "managedFields"
)

// Object identifies what an entry is about. GVR is zero for what is not an API object, such as an etcd member.
type Object struct {
	kinds.ObjectName
	GVR schema.GroupVersionResource
	UID string // empty if unknown
}

// Entry is one row of a timeline. It is immutable once it is in a [Timeline]. Its texts are untrusted, and masked.
type Entry struct {
	Key       string
	At        time.Time
	Estimated bool
	Type      Type
	Object    Object
	Summary   string
	Manager   string // empty if unknown
	Source    Source
	Revision  int64 // 0 unless etcd's history has the change
	Warning   bool

	// Before and After are encoded and not masked. Each is nil if the version does not exist or is unknown.
	Before, After []byte
	// Details say what is known besides the versions.
	Details []string
	// Steps are the entries that this one stands for, oldest first.
	Steps []*Entry

	workload kinds.ObjectName // of a pod or a ReplicaSet
	// window is how long before At the change may have happened, if that is more than the sources' clocks differ.
	window time.Duration
	// opaque means that the source knows that the object was written, but not its metadata.
	opaque bool
	// ownsTemplate means that the field manager owns a part of the pod template.
	ownsTemplate bool
	scaled       *replicaSetScaling
	mergedKeys   []string // of the other reports of this change
}

func (e *Entry) versionBytes() int { return len(e.Before) + len(e.After) }

// Compare orders entries from the oldest to the newest. Times have whole seconds, so revisions break ties.
func Compare(a, b *Entry) int {
	return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Revision, b.Revision), cmp.Compare(a.Key, b.Key))
}

// clockSlack is how far the times of one change may differ between sources.
const clockSlack = 10 * time.Second

func objectOf(resource kinds.Resource, meta metav1.Object) Object {
	return objectNamed(resource, meta.GetNamespace(), meta.GetName(), string(meta.GetUID()))
}

func objectNamed(resource kinds.Resource, namespace, name, uid string) Object {
	return Object{
		ObjectName: kinds.ObjectName{Group: resource.GVR.Group, Kind: resource.Kind, Namespace: namespace, Name: name},
		GVR:        resource.GVR,
		UID:        uid,
	}
}

// keyOf names a fact about an object, so that reading it again adds no second entry.
func keyOf(o Object, fact string) string {
	return o.Kind + "." + o.Group + " " + o.Namespace + "/" + o.Name + " " + o.UID + " " + fact
}

func controllerOf(meta metav1.Object) kinds.ObjectName {
	owner := metav1.GetControllerOfNoCopy(meta)
	if owner == nil {
		return kinds.ObjectName{}
	}

	return kinds.NameIn(meta.GetNamespace(), owner.APIVersion, owner.Kind, owner.Name)
}
