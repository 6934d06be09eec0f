// Package kinds turns objects into rows. Each kind with a row type of its own is declared in one file: the resource, the fields
// that can be cut before decoding, and the function that makes the row. A row takes a few hundred bytes.
package kinds

import (
	"maps"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/cluster"
	"fathom/watchers/encoded"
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

// Kind declares a resource whose objects have a typed row. All other objects become a *TableRow. To add a kind, write a
// file like node.go, with the declaration, the row type and the function that makes a row, and add it to all.
type Kind struct {
	Resource
	Cut   encoded.Cut // the fields that rows do not need; see package encoded
	Empty func() encoded.Message
	Row   func(*Projector, encoded.Message) feed.Row
}

// all lists all declarations.
var all = []*Kind{
	podKind, nodeKind, namespaceKind, eventKind, serviceKind, endpointSliceKind, ingressKind,
	deploymentKind, replicaSetKind, statefulSetKind, daemonSetKind, jobKind, cronJobKind,
}

// declare completes a declaration with the function that turns an object into a row.
func declare[O any, P interface {
	*O
	encoded.Message
}, R feed.Row](k Kind, row func(*Projector, P) R) *Kind {
	k.Empty = func() encoded.Message { return P(new(O)) }
	k.Row = func(p *Projector, o encoded.Message) feed.Row { return row(p, o.(P)) }
	if k.Cut == nil {
		k.Cut = encoded.Cut{}
	}
	if k.Cut[encoded.Metadata] == nil {
		k.Cut[encoded.Metadata] = encoded.CutMeta
	}
	return &k
}

// Decode returns the row of an encoded object.
func (k *Kind) Decode(p *Projector, obj []byte) (feed.Row, error) {
	row, err := k.decodeCut(p, obj)

	// A message may repeat a secret of the pod template, which the cut has removed.
	if workload, ok := row.(*WorkloadRow); ok && workload.Problem != "" {
		withTemplate := *k
		withTemplate.Cut = k.Cut.Keeping(encoded.Spec)
		return withTemplate.decodeCut(p, obj)
	}

	pod, isPod := row.(*PodRow)
	if !isPod || k != podKind {
		return row, err
	}
	if mayHaveTrouble(pod.PodState, pod.Restarts) || pod.quotes() || pod.isResizing {
		return decodeTroubledPod(p, obj)
	}

	return row, err
}

func (k *Kind) decodeCut(p *Projector, obj []byte) (feed.Row, error) {
	if k == podKind && !encoded.IsJSON(obj) {
		return decodePod(p, obj)
	}
	o := k.Empty()
	if err := k.Cut.DecodeObject(obj, o); err != nil {
		return nil, err
	}
	return k.Row(p, o), nil
}

// Projection makes other rows than the usual ones of the objects of a built-in kind; see [Key].
type Projection struct {
	Kind  *Kind
	Index feed.Index // by which its rows are asked for; may be nil
}

// Project declares a projection. Of a pod, row gets what [CutFor] leaves. share returns a string that rows can share.
func Project(of Resource, index feed.Index, row func(o runtime.Object, m Meta, share func(string) string) feed.Row) *Projection {
	return &Projection{&Kind{Resource: of, Cut: maps.Clone(CutFor(of)).Into(encoded.Metadata, encoded.CutMeta), Empty: of.empty, Row: func(p *Projector, o encoded.Message) feed.Row {
		return row(o.(runtime.Object), p.Meta(o.(metav1.ObjectMetaAccessor).GetObjectMeta().(*metav1.ObjectMeta)), p.share)
	}}, index}
}

// CutFor returns the fields that need not be decoded to tell what the objects of a resource refer to.
func CutFor(r Resource) encoded.Cut {
	if r.GVR == Pods() {
		return cutToUses
	}

	cut := encoded.Cut{encoded.Metadata: encoded.Drop(17)} // managedFields
	if template, ok := templateFields[r.GVR.GroupResource()]; ok {
		cut[encoded.Spec] = encoded.Cut{template: {encoded.Spec: cutToUses[encoded.Spec]}}
	}
	return cut
}

// empty returns a new object of a built-in kind.
func (r Resource) empty() encoded.Message {
	o, _ := scheme.Scheme.New(r.GVR.GroupVersion().WithKind(r.Kind))
	return o.(encoded.Message)
}

// Of returns the declaration of a resource, or nil if it has no typed rows.
func Of(gvr schema.GroupVersionResource) *Kind {
	for _, k := range all {
		if k.GVR == gvr {
			return k
		}
	}
	return nil
}

// ResourceOf returns the Resource for a GroupVersionResource that has typed rows.
func ResourceOf(gvr schema.GroupVersionResource) Resource { return Of(gvr).Resource }

// cutToUses leaves of a pod what it uses, its commands, its node, and its metadata.
var (
	cutToUses = encoded.Cut{encoded.Metadata: encoded.Drop(4, 17), 3: nil, // status
		2: encoded.Drop(3, 4, 5, 6, 7, 14, 18, 19, 22, 23, 25, 26, 33).Into(2, cutContainerToUses).Into(20, cutContainerToUses)}
	cutContainerToUses = encoded.Drop(2, 5, 6, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 20, 21, 22, 23, 25)
)

// RowOf returns the row of an object that was read on its own, and the typed object, such as a *corev1.Pod. Both are
// nil if the resource has no typed rows.
func RowOf(o *unstructured.Unstructured, r Resource) (row feed.Row, typed any) {
	k := Of(r.GVR)
	if k == nil {
		return nil, nil
	}
	obj := k.Empty()
	if runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, obj) != nil {
		return nil, nil
	}
	return k.Row(NewProjector(), obj), obj
}
