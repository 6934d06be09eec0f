package watchers

import (
	"fmt"
	goruntime "runtime"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/watchers/encoded"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// decoder decodes an object from an origin. kind is that of the list, for objects that do not name theirs.
type decoder[T any] func(obj []byte, kind schema.GroupVersionKind) (T, error)

// page calls do with each object of a page.
func (decode decoder[T]) page(page Page, of ListOptions, do func(T)) error {
	for _, obj := range page.Items {
		o, err := decode(obj, of.GVR.GroupVersion().WithKind(page.Kind))
		if err != nil {
			return fmt.Errorf("listing %s: %w", of.GVR.Resource, err)
		}
		do(o)

		// Sixteen lists that each use up their time slice would keep a key waiting for longer than a frame.
		goruntime.Gosched()
	}
	return nil
}

// Unstructured decodes an object as an origin returns it.
func Unstructured(obj []byte) (*unstructured.Unstructured, error) {
	return unstructuredOf(obj, schema.GroupVersionKind{})
}

// unstructuredOf decodes a whole object.
func unstructuredOf(obj []byte, kind schema.GroupVersionKind) (*unstructured.Unstructured, error) {
	return allFields.object(obj, kind)
}

// detail is how much of an object's managedFields is decoded.
type detail uint8

const (
	allFields detail = iota
	withoutFieldSets
)

var omitsFieldSets = encoded.Omit{"metadata": encoded.FieldSets}

// object decodes all of an object.
func (d detail) object(obj []byte, kind schema.GroupVersionKind) (o *unstructured.Unstructured, err error) {
	o = &unstructured.Unstructured{}
	if encoded.IsJSON(obj) {
		o.Object, err = encoded.Tree(obj, d.omit())
		if o.GetKind() == "" && kind.Kind != "" {
			o.SetGroupVersionKind(kind)
		}
		return o, err
	}

	typed, _, err := scheme.Codecs.UniversalDeserializer().Decode(obj, nil, nil)
	if err != nil {
		return o, err
	}
	if meta, ok := typed.(metav1.Object); ok {
		d.trim(meta.GetManagedFields())
	}

	o.Object, err = runtime.DefaultUnstructuredConverter.ToUnstructured(typed)
	return o, err
}

func (d detail) omit() encoded.Omit {
	if d == withoutFieldSets {
		return omitsFieldSets
	}
	return nil
}

func (d detail) trim(entries []metav1.ManagedFieldsEntry) {
	if d == withoutFieldSets {
		for i := range entries {
			entries[i].FieldsV1 = nil
		}
	}
}

// metadata decodes the metadata of an object, and nothing else that the origin may have sent.
func (d detail) metadata(obj []byte, _ schema.GroupVersionKind) (*unstructured.Unstructured, error) {
	if encoded.IsJSON(obj) {
		meta, err := encoded.Tree(encoded.MetadataInJSON(obj), d.omit()["metadata"])
		return &unstructured.Unstructured{Object: map[string]any{"metadata": meta}}, err
	}

	var m metav1.PartialObjectMetadata
	if err := encoded.Cut(nil).DecodeObject(obj, &m); err != nil {
		return nil, err
	}
	d.trim(m.ManagedFields)

	meta, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&m.ObjectMeta)
	return &unstructured.Unstructured{Object: map[string]any{"metadata": meta}}, err
}

// Object is an object of any kind, typed or unstructured.
type Object interface {
	metav1.Object
	runtime.Object
}

// ofKind returns a decoder for a built-in kind, which removes some fields first.
func ofKind(kind schema.GroupVersionKind, c encoded.Cut) decoder[Object] {
	return func(obj []byte, _ schema.GroupVersionKind) (Object, error) {
		o, err := scheme.Scheme.New(kind)
		if err != nil {
			return nil, err
		}
		return o.(Object), c.DecodeObject(obj, o.(encoded.Message))
	}
}

// rowsOf returns a decoder for the rows of a kind.
func rowsOf(k *kinds.Kind) decoder[feed.Row] {
	p := kinds.NewProjector()
	return func(obj []byte, _ schema.GroupVersionKind) (feed.Row, error) { return k.Decode(p, obj) }
}

// decode turns an encoded object into a row.
func (s *source) decode(obj []byte) (feed.Row, error) {
	if s.kind == nil {
		row, err := plainRow(s.proj, obj)
		if err == nil && encoded.IsJSON(obj) {
			s.proj.KeepFields(row, obj, s.fields.Load())
		}
		return row, err
	}
	row, err := s.kind.Decode(s.proj, obj)
	if err != nil {
		return nil, fmt.Errorf("decode %s: %w", s.key.resource(), err)
	}
	s.proj.KeepFields(row, obj, s.fields.Load())
	return row, nil
}

// plainRow returns the row of an object that has neither a typed row nor a Table.
func plainRow(p *kinds.Projector, obj []byte) (feed.Row, error) {
	m, err := encoded.CutMeta.DecodeMetadata(obj)
	if err != nil {
		return nil, fmt.Errorf("cannot decode object: %w", err)
	}
	return &TableRow{Meta: p.Meta(m), Cells: []any{m.Name}}, nil
}

// TextAt returns the string at a path in an object, or "" if there is none.
func TextAt(o map[string]any, path ...string) string {
	s, _, _ := unstructured.NestedString(o, path...)
	return s
}

// ObjectsAt returns the objects of the list at a path in an object. They are not copied.
func ObjectsAt(o map[string]any, path ...string) (all []map[string]any) {
	list, _, _ := unstructured.NestedFieldNoCopy(o, path...)
	items, _ := list.([]any)
	for _, item := range items {
		if m, ok := item.(map[string]any); ok {
			all = append(all, m)
		}
	}
	return all
}
