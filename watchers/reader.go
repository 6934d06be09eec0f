package watchers

import (
	"context"
	"errors"
	"reflect"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/mask"
	"fathom/watchers/encoded"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Reader is how a rule reads objects. They are not masked.
//
// Each read returns its coverage, and records a gap in the context's [coverage.Ledger]. So a rule need not report a
// failed read, but it must not conclude "missing", "unused" or "fine" from one.
type Reader interface {
	// Get reads one object. The namespace is empty for a cluster-scoped resource.
	Get(ctx context.Context, gvr schema.GroupVersionResource, namespace, name string) Lookup
	// List delivers objects to a collector, in the caller's goroutine. It may have delivered some when it fails.
	List(ctx context.Context, q Query, into Collector) coverage.Read
	// Resources returns the resources that are served.
	Resources(ctx context.Context) (*cluster.Resources, error)
	// Now returns the time as of which ages and verdicts are.
	Now() time.Time
}

// Lookup is the answer of [Reader.Get]: found, absent or unknown.
type Lookup struct {
	Object *unstructured.Unstructured // nil unless found
	Err    error                      // nil if found
}

// Found reports whether the object exists.
func (l Lookup) Found() bool { return l.Err == nil }

// Absent reports whether the object is known not to exist.
func (l Lookup) Absent() bool {
	return apierrors.IsNotFound(l.Err) && coverage.LevelOf(l.Err) == coverage.NotServed
}

// Unknown reports whether the read has told nothing.
func (l Lookup) Unknown() bool { return !l.Found() && !l.Absent() }

// Query selects the objects of a list.
type Query struct {
	GVR            schema.GroupVersionResource
	Namespace      string // a selection; see [Several]
	Labels, Fields string // selectors as in a list request

	// Match is the selectors' condition for rows. A watch is used in spite of selectors only if it is set.
	Match func(feed.Row) bool
	// From says whether rows may come from a watch. It applies to [AsRows] and [AsMetas].
	From From
	// FirstPage reads a sample of at most 200 objects. The rest is no gap, so the caller has to look at Read.More.
	FirstPage bool
	// SampleSize replaces the 200 of FirstPage.
	SampleSize int64
	// EachNamespace tries the namespaces one by one if listing all at once is forbidden. The read stays forbidden.
	EachNamespace bool

	detail detail // see [Collector.WithoutFieldSets]
}

// From is where the rows of a list come from.
type From uint8

// The choices.
const (
	FromRequest   From = iota
	FromOpenWatch      // or from a request, if no complete watch is open
	FromWatch          // which is opened and awaited; for a resource that is watched anyway
)

// ListRows returns the typed rows of a query.
func ListRows[R feed.Row](ctx context.Context, r Reader, q Query) ([]R, coverage.Read) {
	var rows []R
	read := r.List(ctx, q, AsRows(nil, func(row R) { rows = append(rows, row) }))

	return rows, read
}

// ListObjects returns the whole objects of a query.
func ListObjects(ctx context.Context, r Reader, q Query) ([]*unstructured.Unstructured, coverage.Read) {
	var objects []*unstructured.Unstructured
	read := r.List(ctx, q, AsObjects(func(o *unstructured.Unstructured) { objects = append(objects, o) }))

	return objects, read
}

// ListTyped returns the objects of a built-in kind in a selection of namespaces, without their managedFields.
func ListTyped[O Object](ctx context.Context, r Reader, selection string) (all []O, _ coverage.Read) {
	const managedFields = 17

	of := ResourceOfType[O]()
	cut := encoded.Cut{encoded.Metadata: encoded.Drop(managedFields)}
	read := r.List(ctx, Query{GVR: of.GVR, Namespace: selection}, AsTyped(of.Kind, cut, func(o Object) { all = append(all, o.(O)) }))

	return all, read
}

// EachTyped calls do with the whole objects of a built-in kind. The type stands for the query's GVR.
func EachTyped[O Object](ctx context.Context, r Reader, q Query, do func(O)) coverage.Read {
	of := ResourceOfType[O]()
	q.GVR = of.GVR

	return r.List(ctx, q, AsTyped(of.Kind, nil, func(o Object) { do(o.(O)) }))
}

// BuiltInGVR returns the v1 resource of a built-in kind, as the default REST mapper names it. Custom kinds need discovery.
func BuiltInGVR(group, kind string) schema.GroupVersionResource {
	gvr, _ := meta.UnsafeGuessKindToResource(schema.GroupVersionKind{Group: group, Version: "v1", Kind: kind})
	return gvr
}

// ResourceOfType returns the resource and the kind of a built-in type, but not its scope. It panics for any other type.
func ResourceOfType[O Object]() kinds.Resource {
	known, _, err := scheme.Scheme.ObjectKinds(reflect.New(reflect.TypeFor[O]().Elem()).Interface().(O))
	if err != nil {
		panic(err)
	}

	gvr, _ := meta.UnsafeGuessKindToResource(known[0])
	return kinds.Resource{GVR: gvr, Kind: known[0].Kind}
}

// GapOf describes the outcome of a read for users.
func GapOf(resource string, err error) coverage.Gap {
	gap := coverage.Gap{Resource: resource, Level: coverage.LevelOf(err), Collected: collectedOf(err), ReadIn: coverage.ReadableBy(err)}
	gap.IsCancelled = errors.Is(err, context.Canceled)

	if gap.Level == coverage.Forbidden {
		gap.Why = "forbidden"
	} else if err != nil {
		gap.Why = Explain(err)
	}

	return gap
}

// collectedOf masks the cause, as [Explain] does.
func collectedOf(err error) coverage.Collected {
	collected := coverage.CollectedOf(err)
	collected.Cause = maskedLine(collected.Cause)

	return collected
}

// recordGap leaves out reads that the caller has cancelled, because it had enough.
func recordGap(ctx context.Context, gvr schema.GroupVersionResource, err error) {
	if err != nil && !errors.Is(ctx.Err(), context.Canceled) {
		coverage.Record(ctx, GapOf(gvr.GroupResource().String(), err))
	}
}

// Get implements [Reader].
func (h *Hub) Get(ctx context.Context, gvr schema.GroupVersionResource, namespace, name string) Lookup {
	o, err := h.Object(ctx, gvr, namespace, name)
	return Lookup{Object: o, Err: err}
}

// Object is [Hub.Get] for a view that shows the object, and fails without it.
func (h *Hub) Object(ctx context.Context, gvr schema.GroupVersionResource, namespace, name string) (*unstructured.Unstructured, error) {
	var o *unstructured.Unstructured

	get := func(emit func(Page) error) error {
		began := time.Now()
		data, err := read(ctx, h, func(ctx context.Context, o Origin) ([]byte, error) { return o.Get(ctx, gvr, namespace, name) })
		if readsOf(ctx).addWait(began); err != nil {
			return err
		}
		return emit(Page{Items: [][]byte{data}})
	}

	q := request{ListOptions: ListOptions{GVR: gvr, Namespace: namespace}, name: name}
	if name == "" { // the origin refuses that, and the cache would take it for a list
		ctx = Uncached(ctx)
	}

	err := h.cache.read(ctx, q, get, func(page Page) (err error) {
		if len(page.Items) > 0 {
			o, err = unstructuredOf(page.Items[0], gvr.GroupVersion().WithKind(page.Kind))
		}
		return err
	})
	if err == nil && o == nil { // a cached list lacks it
		err = apierrors.NewNotFound(gvr.GroupResource(), name)
	}
	if err != nil {
		recordGap(ctx, gvr, err)
		return nil, err
	}

	mask.Learn(ctx, o.Object)
	return o, nil
}

// List implements [Reader].
func (h *Hub) List(ctx context.Context, q Query, into Collector) coverage.Read {
	result := coverage.Read{Resource: q.GVR.GroupResource().String()}

	if rows, watched, err := h.listFromWatch(ctx, q, into); watched {
		result.Err = err
		for _, row := range rows {
			if Selects(q.Namespace, row.GetNamespace()) && (q.Match == nil || q.Match(row)) {
				into.takeRow(row)
			}
		}
	} else {
		result.More, result.Err = h.listByRequest(ctx, q, into)
	}

	recordGap(ctx, q.GVR, result.Err)
	return result
}

func (h *Hub) listFromWatch(ctx context.Context, q Query, into Collector) (rows []feed.Row, watched bool, err error) {
	selects := q.Labels != "" || q.Fields != ""

	switch {
	case into.takeRow == nil || q.From == FromRequest || selects && q.Match == nil:
		return nil, false, nil
	case q.From == FromWatch:
		rows, err = h.awaitRows(ctx, Key{GVR: q.GVR, Namespace: q.Namespace, As: into.projection})
		return rows, true, err
	case into.projection != nil:
		return nil, false, nil
	default:
		rows, watched = h.OpenRows(ctx, q.GVR, q.Namespace)
		return rows, watched, nil
	}
}

func (h *Hub) listByRequest(ctx context.Context, q Query, into Collector) (more int, err error) {
	more, err = into.request(ctx, h, q)
	if !q.EachNamespace || q.Namespace != "" || coverage.LevelOf(err) != coverage.Forbidden || q.GVR == kinds.Namespaces() {
		return more, err
	}

	var readable []string
	for _, q.Namespace = range h.Namespaces(ctx) {
		switch _, inOne := into.request(asGuess(ctx), h, q); coverage.LevelOf(inOne) {
		case coverage.Failed:
			return 0, inOne
		case coverage.Complete:
			readable = append(readable, q.Namespace)
		}
	}

	return 0, coverage.ReadOnlyIn(coverage.ReadableOf(readable), err)
}
