package watchers

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"

	"fathom/cluster"
	"fathom/watchers/feed"
)

// Origin is a source of objects, such as an API server. It returns encoded objects, in
// protobuf with the prefix k8s\0 or as JSON, so that the fields that no row needs can be removed before decoding.
//
// If the API machinery has an error for a problem, such as forbidden or not found, an Origin returns that error, so
// that the source can say what is wrong.
type Origin interface {
	// Resources returns the resources that currently exist.
	Resources(ctx context.Context) (*cluster.Resources, error)
	// Get returns one object. The namespace is empty for cluster-scoped resources.
	Get(ctx context.Context, gvr schema.GroupVersionResource, namespace, name string) ([]byte, error)
	// List returns one page of objects. A page can be short, even empty, and still not be the last.
	List(ctx context.Context, opt ListOptions) (Page, error)
	// Follow sends all objects of a key to the sink, and then their changes, until ctx ends or it cannot continue. If
	// that is because of a problem, it returns an error. It is called again after a pause. An origin whose objects
	// never change waits for the end of ctx.
	Follow(ctx context.Context, key Key, to *Sink) error
}

// Sink receives the objects of a key from an origin. It must not be used concurrently.
type Sink struct {
	part      *part
	listing   bool
	rows      []feed.Row // from the list that is arriving
	reflector *reflector // used by the API server to keep its state between calls of Follow
}

// List starts a new list. Put adds the objects to it until Listed.
func (s *Sink) List() {
	s.listing, s.rows = true, nil
	s.part.status.list()
}

// Listed ends the list, which replaces all objects. Later calls of Put and Delete are changes.
func (s *Sink) Listed() {
	s.replace()
	s.part.status.opened()
}

// Put adds an object to the list or, after Listed, adds or updates it.
func (s *Sink) Put(obj []byte) error { return s.take(watch.Modified, obj) }

// Delete removes an object. obj is its last version.
func (s *Sink) Delete(obj []byte) error { return s.take(watch.Deleted, obj) }

func (s *Sink) take(kind watch.EventType, obj []byte) error {
	row, err := s.part.src.decode(obj)
	if err == nil {
		s.change(kind, row)
	}
	return err
}

func (s *Sink) change(kind watch.EventType, row feed.Row) {
	gone := kind == watch.Deleted
	switch {
	case !Selects(s.part.src.key.Namespace, row.GetNamespace()): // all namespaces are read, to see some
	case s.listing && gone:
		s.rows = slices.DeleteFunc(s.rows, func(r feed.Row) bool { return r.ID() == row.ID() })
	case s.listing:
		s.rows = append(s.rows, row)
		s.part.rows.Preview(row)
	case gone:
		s.part.rows.Remove(row)
	default:
		s.part.rows.Put(row)
	}
	s.part.status.event()
}

func (s *Sink) replace() {
	s.part.rows.Replace(s.rows)
	s.listing, s.rows = false, nil
}

// Origin returns where the objects come from, or nil.
func (h *Hub) Origin() Origin { return h.origin }

// Resources returns the resources that currently exist.
func (h *Hub) Resources(ctx context.Context) (*cluster.Resources, error) {
	if h.origin == nil {
		return nil, ErrNoKube
	}
	return h.origin.Resources(ctx)
}

// Object reads one object.
func (h *Hub) Object(ctx context.Context, gvr schema.GroupVersionResource, namespace, name string) (*unstructured.Unstructured, error) {
	if h.origin == nil {
		return nil, ErrNoKube
	}
	data, err := h.origin.Get(ctx, gvr, namespace, name)
	if err != nil {
		return nil, err
	}
	return unstructuredOf(data, schema.GroupVersionKind{})
}

// GVR names a resource.
func GVR(group, version, resource string) schema.GroupVersionResource {
	return schema.GroupVersionResource{Group: group, Version: version, Resource: resource}
}
