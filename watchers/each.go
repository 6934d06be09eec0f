package watchers

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/run"
	"fathom/watchers/feed"
)

// These functions read all objects of a resource in some namespaces, in pages, and call a function with each. The objects are not masked.

const (
	pageSize   = 200                   // objects that are read at once
	metasPage  = 500                   // the same, if only their metadata is
	pageTime   = 30 * time.Second      // how long the origin may take for them
	metasPause = 25 * time.Millisecond // between pages, so that searching many kinds does not burden the API server
)

// Each reads whole objects.
func (h *Hub) Each(ctx context.Context, gvr schema.GroupVersionResource, selection string, do func(*unstructured.Unstructured)) error {
	return each(ctx, h, ListOptions{GVR: gvr, Namespace: selection, Limit: pageSize}, 0, unstructuredOf, do)
}

// EachMeta reads only the metadata of the objects, so that secrets stay where they are.
func (h *Hub) EachMeta(ctx context.Context, gvr schema.GroupVersionResource, selection string, do func(*unstructured.Unstructured)) error {
	return each(ctx, h, ListOptions{GVR: gvr, Namespace: selection, Form: OnlyMeta, Limit: metasPage}, 0, metadataOf, do)
}

// Typed is a pointer to an object of a built-in kind, such as a *corev1.Pod.
type Typed[O any] interface {
	*O
	message
	namespaced
}

// EachOf reads whole objects of a built-in kind, which is several times as fast as [Hub.Each]. labels may be empty.
func EachOf[O any, P Typed[O]](ctx context.Context, h *Hub, gvr schema.GroupVersionResource, selection, labels string, do func(P)) error {
	return each(ctx, h, ListOptions{GVR: gvr, Namespace: selection, Labels: labels, Form: Compact, Limit: pageSize}, 0, typed[O, P](nil), do)
}

// cutToUses leaves of a pod what [UsesOf] needs, its commands, its node, and its metadata.
var (
	cutToUses = cut{metadata: drop(4, 17), 3: nil, // status
		2: drop(3, 4, 5, 6, 7, 14, 18, 19, 22, 23, 25, 26, 33).into(2, cutContainerToUses).into(20, cutContainerToUses)}
	cutContainerToUses = drop(2, 5, 6, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 20, 21, 22, 23, 25)
)

// EachPod reads pods, without the fields that do not tell what they use. There may be 150,000 of them.
func (h *Hub) EachPod(ctx context.Context, selection string, do func(*corev1.Pod)) error {
	return each(ctx, h, ListOptions{GVR: Pods(), Namespace: selection, Form: Compact, Limit: pageSize}, 0, typed[corev1.Pod](cutToUses), do)
}

// Metas calls do with the metadata that rows keep. It comes from an open list if there is one. labels may be empty. Who
// may not list all namespaces gets those that can be read, and the error.
func (h *Hub) Metas(ctx context.Context, gvr schema.GroupVersionResource, selection, labels string, do func(*Meta)) error {
	if rows, ok := h.watched(gvr, selection); ok && labels == "" {
		for _, r := range rows {
			if m := MetaOf(r); m != nil && Selects(selection, m.Namespace) {
				do(m)
			}
		}
		return nil
	}
	p := NewProjector()
	read := func(selection string) error {
		return each(ctx, h, ListOptions{GVR: gvr, Namespace: selection, Labels: labels, Form: OnlyMeta, Limit: metasPage}, metasPause,
			func(obj []byte, _ schema.GroupVersionKind) (feed.Row, error) { return p.plain(obj) }, func(r feed.Row) { do(MetaOf(r)) })
	}
	err := read(selection)
	if selection == "" && apierrors.IsForbidden(err) {
		names, _ := h.spaces.names(ctx, h, "")
		for _, name := range names {
			if err := read(name); err != nil && !apierrors.IsForbidden(err) {
				return err
			}
		}
	}
	return err
}

type namespaced interface{ GetNamespace() string }

// each reads a list to its end, with a pause between its pages. opt.Namespace is a selection here.
func each[T namespaced](ctx context.Context, h *Hub, opt ListOptions, pause time.Duration, decode decoder[T], do func(T)) error {
	selection := opt.Namespace
	return h.inEach(ctx, selection, func(namespace string) error {
		for opt.Namespace = namespace; ; {
			objects, list, err := readPage(ctx, h, opt, decode)
			for _, o := range objects {
				if Selects(selection, o.GetNamespace()) {
					do(o)
				}
			}
			if opt.Continue = list.Continue; err != nil || opt.Continue == "" {
				return err
			}
			if !run.Sleep(ctx, pause, nil) {
				return ctx.Err()
			}
		}
	})
}

// readPage reads and decodes one page. An aggregated API server that never answers must not keep other kinds waiting.
func readPage[T any](ctx context.Context, h *Hub, opt ListOptions, decode decoder[T]) (objects []T, list metav1.ListMeta, err error) {
	if h.origin == nil {
		return nil, list, ErrNoKube
	}
	ctx, cancel := context.WithTimeout(ctx, pageTime)
	defer cancel()
	page, err := h.origin.List(ctx, opt)
	if err != nil {
		return nil, list, err
	}
	for _, obj := range page.Items {
		o, err := decode(obj, opt.GVR.GroupVersion().WithKind(page.Kind))
		if err != nil {
			return nil, list, fmt.Errorf("read the list of %s: %w", opt.GVR.Resource, err)
		}
		objects = append(objects, o)
	}
	return objects, page.ListMeta, nil
}
