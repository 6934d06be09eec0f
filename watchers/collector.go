package watchers

import (
	"cmp"
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/watchers/encoded"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Collector says how much of each object a list needs, and receives the objects.
type Collector struct {
	request    func(context.Context, *Hub, Query) (more int, err error)
	takeRow    func(feed.Row) // nil if a watch's rows will not do
	projection *kinds.Projection
}

// AsObjects collects whole objects.
func AsObjects(do func(*unstructured.Unstructured)) Collector {
	return Collector{request: func(ctx context.Context, h *Hub, q Query) (int, error) {
		return requestList(ctx, h, q, Whole, cmp.Or(h.wholePage, pageSize), q.detail.object, do)
	}}
}

// AsMetadata collects objects with only their metadata, so that secrets stay where they are.
func AsMetadata(do func(*unstructured.Unstructured)) Collector {
	return Collector{request: func(ctx context.Context, h *Hub, q Query) (int, error) {
		return requestList(ctx, h, q, OnlyMeta, metasPage, q.detail.metadata, do)
	}}
}

// WithoutFieldSets makes [AsObjects] or [AsMetadata] leave out the fieldsV1 of managedFields, which take as long to decode as
// all the rest. The entries keep their manager and their time.
func (c Collector) WithoutFieldSets() Collector {
	request := c.request
	c.request = func(ctx context.Context, h *Hub, q Query) (int, error) {
		q.detail = withoutFieldSets
		return request(ctx, h, q)
	}

	return c
}

// AsTyped collects objects of a built-in kind, several times as fast as [AsObjects]. cut may be nil.
func AsTyped(kind string, cut encoded.Cut, do func(Object)) Collector {
	return Collector{request: func(ctx context.Context, h *Hub, q Query) (int, error) {
		limit := int64(typedPage)
		if cut == nil {
			limit = h.opt.PageSize
		}

		return requestList(ctx, h, q, Compact, limit, ofKind(q.GVR.GroupVersion().WithKind(kind), cut), do)
	}}
}

// AsEncoded collects objects of a built-in kind as the origin has them: in protobuf or JSON. They must not be modified.
// The query has to be for one namespace, or for all.
func AsEncoded(do func([]byte) error) Collector {
	return Collector{request: func(ctx context.Context, h *Hub, q Query) (int, error) {
		seen := &metav1.ObjectMeta{}
		decode := func(obj []byte, _ schema.GroupVersionKind) (*metav1.ObjectMeta, error) { return seen, do(obj) }

		return requestList(ctx, h, q, Compact, typedPage, decode, func(*metav1.ObjectMeta) {})
	}}
}

// AsRows collects the rows of a projection or, if that is nil, the resource's own typed rows.
func AsRows[R feed.Row](projection *kinds.Projection, do func(R)) Collector {
	take := func(row feed.Row) { do(row.(R)) } // the wrong type must not look like an empty list

	return Collector{takeRow: take, projection: projection, request: func(ctx context.Context, h *Hub, q Query) (int, error) {
		kind := Key{GVR: q.GVR, As: projection}.kindOf()
		if kind == nil {
			return 0, fmt.Errorf("%s are not supported as typed rows", q.GVR.Resource)
		}

		return requestList(ctx, h, q, Compact, typedPage, rowsOf(kind), q.filtered(take))
	}}
}

// AsMetas collects the metadata that rows keep. Of encrypted objects, and of Secrets in etcd, that is only the name.
func AsMetas(do func(*kinds.Meta)) Collector {
	take := func(row feed.Row) {
		if meta := kinds.MetaOf(row); meta != nil {
			do(meta)
		}
	}

	return Collector{takeRow: take, request: func(ctx context.Context, h *Hub, q Query) (int, error) {
		projector := kinds.NewProjector()
		decode := func(obj []byte, _ schema.GroupVersionKind) (feed.Row, error) { return plainRow(projector, obj) }

		return requestList(ctx, h, q, OnlyName, metasPage, decode, q.filtered(take))
	}}
}

func (q Query) filtered(take func(feed.Row)) func(feed.Row) {
	return func(row feed.Row) {
		if q.Match == nil || q.Match(row) {
			take(row)
		}
	}
}

func requestList[T namespaced](ctx context.Context, h *Hub, q Query, form Form, limit int64, decode decoder[T], do func(T)) (int, error) {
	options := ListOptions{GVR: q.GVR, Namespace: q.Namespace, Labels: q.Labels, Fields: q.Fields, Form: form, Limit: limit}
	if !q.FirstPage {
		return 0, each(ctx, h, options, decode, do)
	}

	options.Limit = cmp.Or(q.SampleSize, maxAbout)
	if Several(q.Namespace) {
		options.Namespace = ""
	}

	objects, more, err := firstPage(ctx, h, options, maxShortPages, decode)
	for _, o := range objects {
		if Selects(q.Namespace, o.GetNamespace()) {
			do(o)
		}
	}

	return more, err
}
