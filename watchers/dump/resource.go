package dump

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"unique"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
)

// Resource is what a dump has of one resource. Objects may also be in namespaces that are not covered.
type Resource struct {
	cluster.Resource
	Objects []Object // sorted by namespace and name

	Complete bool                // all objects of the cluster are there
	Covered  coverage.Namespaces // otherwise: the namespaces of which all are there, sorted
	Why      string              // why some are missing, if that is known
}

// Object is the name of an object, and where [Dump.Read] finds it.
type Object struct {
	Namespace, Name string

	text     extent
	kind     unique.Handle[schema.GroupVersionKind] // in which it was collected
	kindless bool                                   // its text does not name that
}

// Lacks returns nil if all objects of a namespace, or for "" of the cluster, were collected. Otherwise the error matches
// [coverage.ErrNotCollected], and an object that is missing is unknown.
func (r *Resource) Lacks(namespace string) error {
	if r.Complete || r.Covered.Has(namespace) {
		return nil
	}

	collected := coverage.Uncollected(r.Why)
	collected.Extent, collected.Covered = r.Extent(namespace), &r.Covered

	switch {
	case collected.Extent == coverage.SomeObjects:
		collected.Summary = "only partly collected"
	case collected.Extent == coverage.NoObjects:
	case len(r.Covered) > 2:
		collected.Summary = "collected in only " + figure.Plural(len(r.Covered), "namespace")
	default:
		collected.Summary = "collected only in " + figure.Some(r.Covered, 2)
	}

	return collected.Err()
}

// Extent says how much was collected of a namespace or, for "", of the cluster, provided that something is missing there.
func (r *Resource) Extent(namespace string) coverage.Extent {
	switch {
	case namespace == "" && len(r.Covered) > 0:
		return coverage.SomeNamespaces
	case r.HasAny(namespace):
		return coverage.SomeObjects
	default:
		return coverage.NoObjects
	}
}

// HasAny reports whether there is an object in a namespace or, for "", anywhere.
func (r *Resource) HasAny(namespace string) bool {
	first, _ := slices.BinarySearchFunc(r.Objects, Object{Namespace: namespace}, compareNames)
	return first < len(r.Objects) && (namespace == "" || r.Objects[first].Namespace == namespace)
}

// ErrInvalid is the error of [Dump.Read] for an object that cannot be converted.
var ErrInvalid = errors.New("an object is invalid or unsupported")

// Read returns an object as JSON in its resource's version, unmasked. It may use buffer for that.
func (d *Dump) Read(buffer []byte, o Object) ([]byte, error) {
	kind := o.kind.Value()
	text := slices.Grow(buffer[:0], int(o.text.size))[:o.text.size]

	if _, err := d.spool.file.ReadAt(text, o.text.at); err != nil {
		return nil, fmt.Errorf("reading the dump's temporary copy: %w", err)
	}

	if o.kindless { // last, where it wins over an empty one
		fields, _ := json.Marshal(metav1.TypeMeta{Kind: kind.Kind, APIVersion: kind.GroupVersion().String()}) // it has only strings
		text[len(text)-1] = ','
		text = append(text, fields[1:]...)
	}

	text, err := d.sharedUIDs.distinguish(text)

	switch {
	case err != nil:
		return nil, err
	case kind == secretKind && d.Format == MustGather:
		return markElidedValues(text)
	case kind == routeKind:
		return markElidedKey(text), nil
	default:
		return upgrade(kind, text)
	}
}
