package watchers

import (
	"context"
	"encoding/json"
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"

	"fathom/cluster"
	"fathom/internal/stall"
	"fathom/watchers/encoded"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Origin is a source of objects, such as an API server. It returns encoded objects, in
// protobuf with the prefix k8s\0 or as JSON, so that the fields that no row needs can be removed before decoding.
//
// If the API machinery has an error for a problem, such as forbidden or not found, an Origin returns that error, so
// that the source can say what is wrong.
type Origin interface {
	// Offers declares what the origin can do by itself.
	Offers() Capabilities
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
	read      stall.Read // the list
	rows      []feed.Row // from the list that is arriving
	reflector *reflector // used by the API server to keep its state between calls of Follow
	dates     dates      // of the columns that an origin has declared
	// Revision is for an origin to note where the next call of Follow goes on.
	Revision int64
}

// List starts a new list. Put adds the objects to it until Listed.
func (s *Sink) List() {
	s.listing, s.rows = true, nil
	s.part.status.list()

	s.read = stall.Read{What: fmt.Sprintf("%p", s.part)}
	stall.Begin(s.part.src.hub.g.Context(), s.read)
}

// Listed ends the list, which replaces all objects. Later calls of Put and Delete are changes.
func (s *Sink) Listed() {
	s.replace()
	s.part.status.opened()
}

// Resumed says that changes arrive, from where the rows are. doubt says why these may be behind all the same; it may be empty.
func (s *Sink) Resumed(doubt string) {
	s.part.status.doubted(doubt)
	s.part.status.opened()
}

// Lacks says why the list that is arriving has not all objects, or with nil that it has. Call it before Listed.
func (s *Sink) Lacks(why error) { s.part.status.set(func() { s.part.status.lacking = why }) }

// Typed reports whether the objects get typed rows. If not, an origin can give them columns.
func (s *Sink) Typed() bool { return s.part.src.kind != nil }

// Columns declares the columns of the list that begins.
func (s *Sink) Columns(columns []feed.TableColumn) {
	s.dates = datesAt(columns, describedPaths(columns))
	s.part.rows.SetColumns(s.dates.columns)
}

// PutCells is like Put, for an object with a cell for each of the columns. Dates are in RFC 3339.
func (s *Sink) PutCells(obj []byte, cells []Cell) error {
	row, err := s.part.src.decode(obj)
	var o wireObject
	if err == nil && encoded.IsJSON(obj) {
		err = json.Unmarshal(obj, &o)
	}
	if err != nil {
		return err
	}
	s.dates.apply(cells, &o, time.Now())
	maskCells(cells, &o, &s.dates, s.part.src.hub.whole)
	row.(*TableRow).Cells = cells
	s.change(watch.Modified, row)
	return nil
}

// Put adds an object to the list or, after Listed, adds or updates it.
func (s *Sink) Put(obj []byte) error { return s.take(watch.Modified, obj) }

// PutAll is like Put for many objects, which it decodes on several cores. It returns the indexes of those that it could not decode.
func (s *Sink) PutAll(objects [][]byte) (failed []int) {
	const share, mostCores = 16, 4 // neighbours have much in common, and all cores wait for one projector
	src, rows := s.part.src, make([]feed.Row, len(objects))
	var taken atomic.Int64
	decode := func(context.Context) {
		for end := 0; end < len(objects); {
			end = int(taken.Add(share))
			for i := end - share; i < min(end, len(objects)); i++ {
				rows[i], _ = src.decode(objects[i])
			}
		}
	}
	others := src.hub.Group()
	for range min(runtime.GOMAXPROCS(0), mostCores) - 1 {
		others.Go("decoding", decode)
	}
	decode(others.Context())
	others.Stop()
	for i, row := range rows {
		if row == nil {
			failed = append(failed, i)
		} else {
			s.change(watch.Modified, row)
		}
	}
	return failed
}

// Delete removes an object. obj is its last version.
func (s *Sink) Delete(obj []byte) error { return s.take(watch.Deleted, obj) }

func (s *Sink) take(kind watch.EventType, obj []byte) error {
	row, err := s.part.src.decode(obj)
	if err == nil {
		s.change(kind, row)
		s.report(kind, row, obj)
	}
	return err
}

// report tells of a deletion. With a field selector, objects also leave a list that are not deleted.
func (s *Sink) report(kind watch.EventType, row feed.Row, obj []byte) {
	if src := s.part.src; kind == watch.Deleted && src.hub.opt.Deleted != nil && src.key.Fields == "" && src.key.Name == "" && src.key.As == nil {
		src.hub.opt.Deleted(Deletion{src.key, row, obj})
	}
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
	if s.listing {
		stall.Advance(s.part.src.hub.g.Context(), s.read, 1)
	} else {
		s.tellCache(kinds.MetaOf(row))
	}
	s.part.status.event()
}

func (s *Sink) tellCache(changed *kinds.Meta) {
	s.part.src.hub.cache.changed(s.part.src.key.GVR.GroupResource(), changed)
}

func (s *Sink) replace() {
	s.part.rows.Replace(s.rows)
	s.tellCache(nil)
	s.listing, s.rows = false, nil
}

// Resources returns the resources that currently exist.
func (h *Hub) Resources(ctx context.Context) (*cluster.Resources, error) {
	return read(ctx, h, func(ctx context.Context, o Origin) (*cluster.Resources, error) { return o.Resources(ctx) })
}

// GVR names a resource.
func GVR(group, version, resource string) schema.GroupVersionResource {
	return schema.GroupVersionResource{Group: group, Version: version, Resource: resource}
}
