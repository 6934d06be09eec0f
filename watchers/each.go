package watchers

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"fathom/internal/run"
	"fathom/watchers/encoded"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// These functions read all objects of a resource in some namespaces, in pages, and call a function with each. The objects are not masked.

const (
	pageSize   = 200                   // objects that are read at once
	metasPage  = 500                   // the same, if only their metadata is
	typedPage  = 2000                  // and of kinds with very many: for each page, the API server goes through all that follow
	pageTime   = 30 * time.Second      // how long the origin may take for them
	metasPause = 25 * time.Millisecond // between pages, so that searching many kinds does not burden the API server
)

// Each reads whole objects.
func (h *Hub) Each(ctx context.Context, gvr schema.GroupVersionResource, selection string, do func(*unstructured.Unstructured)) error {
	return h.EachLabelled(ctx, gvr, selection, "", do)
}

// EachLabelled reads the whole objects that a label selector matches.
func (h *Hub) EachLabelled(ctx context.Context, gvr schema.GroupVersionResource, selection, labels string, do func(*unstructured.Unstructured)) error {
	return each(ctx, h, ListOptions{GVR: gvr, Namespace: selection, Labels: labels, Limit: pageSize}, 0, unstructuredOf, do)
}

// EachWithFields reads the whole objects of all namespaces that a field selector matches.
func (h *Hub) EachWithFields(ctx context.Context, gvr schema.GroupVersionResource, fields string, do func(*unstructured.Unstructured)) error {
	return each(ctx, h, ListOptions{GVR: gvr, Fields: fields, Limit: pageSize}, 0, unstructuredOf, do)
}

// EachMeta reads only the metadata of the objects, so that secrets stay where they are.
func (h *Hub) EachMeta(ctx context.Context, gvr schema.GroupVersionResource, selection string, do func(*unstructured.Unstructured)) error {
	return each(ctx, h, ListOptions{GVR: gvr, Namespace: selection, Form: OnlyMeta, Limit: metasPage}, 0, metadataOf, do)
}

// EachOfKind reads whole objects of a built-in kind, several times as fast as [Hub.Each]. It is a [cluster.Lister].
func (h *Hub) EachOfKind(ctx context.Context, kind schema.GroupVersionKind, selection string, do func(runtime.Object)) error {
	gvr, _ := meta.UnsafeGuessKindToResource(kind)
	return each(ctx, h, ListOptions{GVR: gvr, Namespace: selection, Form: Compact, Limit: h.opt.PageSize}, 0, ofKind(kind, nil), func(o Object) { do(o) })
}

// EachForReferences reads objects of a built-in kind, without their managed fields. There may be 150,000 pods, so these only
// have the fields that tell what they use.
func (h *Hub) EachForReferences(ctx context.Context, of kinds.Resource, selection string, do func(Object)) error {
	return h.EachCut(ctx, of, selection, kinds.CutFor(of), do)
}

// EachCut reads objects of a built-in kind of which there may be very many, without the fields that a cut removes.
func (h *Hub) EachCut(ctx context.Context, of kinds.Resource, selection string, c encoded.Cut, do func(Object)) error {
	kind := of.GVR.GroupVersion().WithKind(of.Kind)
	return each(ctx, h, ListOptions{GVR: of.GVR, Namespace: selection, Form: Compact, Limit: typedPage}, 0, ofKind(kind, c), do)
}

// EachRow reads the rows of a key that has typed ones, without watching it.
func (h *Hub) EachRow(ctx context.Context, k Key, do func(feed.Row)) error {
	return each(ctx, h, ListOptions{GVR: k.GVR, Namespace: k.Namespace, Fields: k.Fields, Form: Compact, Limit: typedPage}, 0, rowsOf(k.kindOf()), do)
}

// CachedMetas calls do with the metadata that rows keep. It comes from an open list if there is one. labels may be empty. Who
// may not list all namespaces gets those that can be read, and the error.
func (h *Hub) CachedMetas(ctx context.Context, gvr schema.GroupVersionResource, selection, labels string, do func(*kinds.Meta)) error {
	if rows, ok := h.Watched(gvr, selection); ok && labels == "" {
		for _, r := range rows {
			if m := kinds.MetaOf(r); m != nil && Selects(selection, m.Namespace) {
				do(m)
			}
		}
		return nil
	}
	p := kinds.NewProjector()
	read := func(selection string) error {
		return each(ctx, h, ListOptions{GVR: gvr, Namespace: selection, Labels: labels, Form: OnlyName, Limit: metasPage}, metasPause,
			func(obj []byte, _ schema.GroupVersionKind) (feed.Row, error) { return plainRow(p, obj) }, func(r feed.Row) { do(kinds.MetaOf(r)) })
	}
	err := read(selection)
	if selection == "" && apierrors.IsForbidden(err) {
		for _, name := range h.Namespaces(ctx) {
			if err := read(name); err != nil && !apierrors.IsForbidden(err) {
				return err
			}
		}
	}
	return err
}

// Namespaces returns the namespaces that are worth a try for somebody who may not list something in all at once.
func (h *Hub) Namespaces(ctx context.Context) []string {
	names, _ := h.spaces.names(ctx, h, "")
	return names
}

type unaskedKey struct{}

// Unasked marks reads that fathom begins by itself, for an analysis.
func Unasked(ctx context.Context) context.Context { return context.WithValue(ctx, unaskedKey{}, true) }

// IsUnasked reports whether a context was marked by [Unasked].
func IsUnasked(ctx context.Context) bool { return ctx.Value(unaskedKey{}) != nil }

type namespaced interface{ GetNamespace() string }

// each reads a list to its end, with a pause between its pages. opt.Namespace is a selection here. While one page is decoded, the next
// one is read, but no more.
func each[T namespaced](ctx context.Context, h *Hub, opt ListOptions, pause time.Duration, decode decoder[T], do func(T)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	pages, failed := make(chan Page), context.Canceled
	if !h.g.Go("list of "+opt.GVR.Resource, func(hub context.Context) {
		defer close(pages)
		defer context.AfterFunc(hub, cancel)()
		failed = h.inEach(ctx, opt.Namespace, func(namespace string) error { return h.pages(ctx, opt, namespace, pause, pages) })
	}) {
		return failed
	}
	for page := range pages {
		err := decode.page(page, opt, func(o T) {
			if Selects(opt.Namespace, o.GetNamespace()) {
				do(o)
			}
		})
		if err != nil {
			return err
		}
	}
	return failed
}

// pages sends the pages of a list in one namespace, or in all.
func (h *Hub) pages(ctx context.Context, opt ListOptions, namespace string, pause time.Duration, to chan<- Page) error {
	for opt.Namespace = namespace; ; {
		page, err := h.page(ctx, opt)
		if err != nil {
			return err
		}
		select {
		case to <- page:
		case <-ctx.Done():
			return ctx.Err()
		}
		if opt.Continue = page.Continue; opt.Continue == "" {
			return nil
		}
		if !run.Sleep(ctx, pause, nil) {
			return ctx.Err()
		}
	}
}

// page reads one page. An aggregated API server that never answers must not keep other kinds waiting.
func (h *Hub) page(ctx context.Context, opt ListOptions) (Page, error) {
	ctx, cancel := context.WithTimeout(ctx, pageTime)
	defer cancel()
	return read(ctx, h, func(ctx context.Context, o Origin) (Page, error) { return o.List(ctx, opt) })
}

// firstPage reads and decodes one page. more is how many objects follow, as far as the origin says.
func firstPage[T any](ctx context.Context, h *Hub, opt ListOptions, decode decoder[T]) (objects []T, more int, err error) {
	page, err := h.page(ctx, opt)
	if err != nil {
		return nil, 0, err
	}
	if page.Continue != "" {
		more = int(ptr.Deref(page.RemainingItemCount, 1))
	}
	err = decode.page(page, opt, func(o T) { objects = append(objects, o) })
	return objects, more, err
}
