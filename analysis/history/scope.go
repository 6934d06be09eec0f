package history

import (
	"cmp"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/helm"
	"fathom/watchers"
	"fathom/watchers/collect"
	"fathom/watchers/kinds"
)

// Query says what a timeline is about. With neither Object nor App, that is everything in Namespace.
type Query struct {
	Namespace string // a selection; see [watchers.Several]
	Object    Object
	App       string // the name of an application in Namespace, with what it depends on
	// Dependencies adds what Object depends on.
	Dependencies bool
	Since        time.Time // zero for as far back as the sources reach
	// Unasked is for a timeline that follows the cursor. It reads no Secrets and no etcd history, and lists less, and less often.
	Unasked bool
}

// Selection returns what must be collected for the query.
func (q Query) Selection() string {
	if q.Object.Name == "" {
		return q.Namespace
	}

	return cmp.Or(q.Object.Namespace, collect.ClusterScoped)
}

// skips reports whether a resource is left unread. The events of a workload's nodes still say when one has failed.
func (q Query) skips(resource kinds.Resource) bool {
	isOtherNode := resource.GVR == kinds.Nodes() && q.Object.GVR != kinds.Nodes()
	return q.Unasked && (IsSecret(resource.GVR) || isOtherNode)
}

// scope decides which objects belong to a timeline.
type scope struct {
	namespace string
	members   sets.Set[kinds.ObjectName] // nil for everything in the namespace
}

func (s scope) hasObject(name kinds.ObjectName) bool {
	switch {
	case s.members != nil:
		return s.members.Has(name)
	case name.Group == "" && name.Kind == "Namespace":
		return watchers.Selects(s.namespace, name.Name)
	default:
		return s.namespace == "" || name.Namespace != "" && watchers.Selects(s.namespace, name.Namespace)
	}
}

func (s scope) hasEntry(entry *Change) bool {
	return s.hasObject(entry.Object.ObjectName) || s.members.Has(entry.workload)
}

// mayHave reports whether an object can yield entries, before it is decoded and its owner is known.
func (s scope) mayHave(resource kinds.Resource, namespace, name string) bool {
	if release, _, ok := helmRevisionOf(resource, namespace, name); ok && s.hasObject(release.ObjectName) {
		return true
	}
	if s.hasObject(objectNamed(resource, namespace, name, "").ObjectName) {
		return true
	}

	isChurn := resource.GVR == kinds.Pods() || resource.GVR == kinds.ReplicaSets()
	return isChurn && namespace == s.namespace && s.hasPods()
}

// hasPods reports whether the scope can have pods. Any kind of another group than the core may be a pod's controller.
func (s scope) hasPods() bool {
	for member := range s.members {
		if member.Kind == "Pod" || member.Kind == "ReplicationController" || member.Group != "" && member.Namespace != "" {
			return true
		}
	}

	return s.members == nil
}

// namespacesOf returns where to list a resource. There are none if the scope has no such objects.
func (s scope) namespacesOf(resource kinds.Resource) []string {
	switch {
	case s.members == nil && resource.Namespaced:
		return []string{s.namespace}
	case s.members == nil && (s.namespace == "" || resource.GVR == kinds.Namespaces()):
		return []string{""}
	}

	namespaces := sets.New[string]()
	for member := range s.members {
		isKind := member.Group == resource.GVR.Group && member.Kind == resource.Kind
		if isKind || member.Kind == helm.Releases.Kind && IsSecret(resource.GVR) {
			namespaces.Insert(member.Namespace)
		}
	}

	return sets.List(namespaces)
}
