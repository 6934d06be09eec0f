package watchers

import (
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/watchers/feed"
)

// Key identifies what a source watches: a resource, in one namespace, in several, or in all (see [Several]). With a Name,
// it is a single object. Of a pod, the row is then a [PodContainers].
type Key struct {
	GVR       schema.GroupVersionResource
	Namespace string
	Name      string
	Uses      bool // its rows are a [User] each, instead of the usual ones
}

// resource returns "pods" or "deployments.apps", the form that authorization errors use.
func (k Key) resource() string { return k.GVR.GroupResource().String() }

// Resource is a resource together with the kind of its objects.
type Resource struct {
	GVR        schema.GroupVersionResource
	Kind       string // "Pod"
	Namespaced bool
}

// Discovered returns the Resource for one that discovery has found.
func Discovered(r cluster.Resource) Resource {
	return Resource{GVR: r.GVR(), Kind: r.Kind, Namespaced: r.Namespaced}
}

// kind declares a resource whose objects have a typed row. All other objects become a *TableRow. To add a kind, write a
// file like kind_node.go, with the declaration, the row type and the function that makes a row, and add it to kinds.
type kind struct {
	Resource
	cut   cut // the fields that rows do not need; see encoded.go
	empty func() message
	row   func(*Projector, message) feed.Row
}

// kinds lists all declarations.
var kinds = []*kind{
	podKind, nodeKind, namespaceKind, eventKind, serviceKind, endpointSliceKind, ingressKind,
	deploymentKind, replicaSetKind, statefulSetKind, daemonSetKind, jobKind, cronJobKind,
}

// declare completes a declaration with the function that turns an object into a row.
func declare[O any, P interface {
	*O
	message
}, R feed.Row](k kind, row func(*Projector, P) R) *kind {
	k.empty = func() message { return P(new(O)) }
	k.row = func(p *Projector, o message) feed.Row { return row(p, o.(P)) }
	if k.cut == nil {
		k.cut = cut{}
	}
	k.cut[metadata] = cutMeta
	return &k
}

// kindOf returns the declaration of a resource, or nil if it has no typed rows.
func kindOf(gvr schema.GroupVersionResource) *kind { return kindIn(kinds, gvr) }

func kindIn(all []*kind, gvr schema.GroupVersionResource) *kind {
	for _, k := range all {
		if k.GVR == gvr {
			return k
		}
	}
	return nil
}

// kind returns the declaration for the objects of a key, or nil if they have no typed rows.
func (k Key) kind() *kind {
	switch {
	case k.Uses:
		return kindIn(userKinds, k.GVR)
	case k.Name != "" && k.GVR == Pods():
		return podContainersKind
	}
	return kindOf(k.GVR)
}

// ResourceOf returns the Resource for a GroupVersionResource that has typed rows.
func ResourceOf(gvr schema.GroupVersionResource) Resource { return kindOf(gvr).Resource }
