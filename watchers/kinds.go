package watchers

import (
	"maps"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/cluster"
	"fathom/watchers/feed"
)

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

// decode returns the row of an encoded object.
func (k *kind) decode(p *Projector, obj []byte) (feed.Row, error) {
	o := k.empty()
	if err := k.cut.decodeObject(obj, o); err != nil {
		return nil, err
	}
	return k.row(p, o), nil
}

// Projection makes other rows than the usual ones of the objects of a built-in kind; see [Key].
type Projection struct {
	Kind  *kind
	index feed.Index // by which its rows are asked for
}

// Project declares a projection. Of a pod, row gets what [Hub.EachPod] reads. share returns a string that rows can share.
func Project(of Resource, index feed.Index, row func(o runtime.Object, m Meta, share func(string) string) feed.Row) *Projection {
	return &Projection{&kind{Resource: of, cut: maps.Clone(cutFor(of)).into(metadata, cutMeta), empty: of.empty, row: func(p *Projector, o message) feed.Row {
		return row(o.(runtime.Object), p.meta(o.(metav1.ObjectMetaAccessor).GetObjectMeta().(*metav1.ObjectMeta)), p.share)
	}}, index}
}

// cutFor returns the fields that need not be decoded to tell what the objects of a resource refer to.
func cutFor(r Resource) cut {
	if r.GVR == Pods() {
		return cutToUses
	}
	return cut{metadata: drop(17)} // managedFields
}

// empty returns a new object of a built-in kind.
func (r Resource) empty() message {
	o, _ := scheme.Scheme.New(r.GVR.GroupVersion().WithKind(r.Kind))
	return o.(message)
}

// kindOf returns the declaration of a resource, or nil if it has no typed rows.
func kindOf(gvr schema.GroupVersionResource) *kind {
	for _, k := range kinds {
		if k.GVR == gvr {
			return k
		}
	}
	return nil
}

// ResourceOf returns the Resource for a GroupVersionResource that has typed rows.
func ResourceOf(gvr schema.GroupVersionResource) Resource { return kindOf(gvr).Resource }

// cutToUses leaves of a pod what [UsesOf] needs, its commands, its node, and its metadata.
var (
	cutToUses = cut{metadata: drop(4, 17), 3: nil, // status
		2: drop(3, 4, 5, 6, 7, 14, 18, 19, 22, 23, 25, 26, 33).into(2, cutContainerToUses).into(20, cutContainerToUses)}
	cutContainerToUses = drop(2, 5, 6, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 20, 21, 22, 23, 25)
)

// RowOf returns the row of an object that was read on its own, and the typed object, such as a *corev1.Pod. Both are
// nil if the resource has no typed rows.
func RowOf(o *unstructured.Unstructured, r Resource) (row feed.Row, typed any) {
	k := kindOf(r.GVR)
	if k == nil {
		return nil, nil
	}
	obj := k.empty()
	if runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, obj) != nil {
		return nil, nil
	}
	return k.row(NewProjector(), obj), obj
}
