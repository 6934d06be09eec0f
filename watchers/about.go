package watchers

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// These functions read what is known about one object: its events, its pods, the end of a log. They run on request.
// Each sends one request with a bounded answer.

const (
	maxEventsAbout = 500
	maxAbout       = 200
	maxShortPages  = 4
)

// ErrOnlyAPI is returned for reads that other origins do not support.
var ErrOnlyAPI = errors.New("requires an API server")

// EventsAbout returns the events of an object, newest first. For a namespace, these are the warnings in it.
func (h *Hub) EventsAbout(ctx context.Context, kind, namespace, name, uid string) ([]*kinds.EventRow, error) {
	about := fields.Set{"involvedObject.uid": uid}
	switch {
	case uid == "", kind == "Node": // the kubelet gives the node's name as its UID
		about = fields.Set{"involvedObject.kind": kind, "involvedObject.name": name}
	case kind == "Namespace":
		namespace, about = name, fields.Set{"type": corev1.EventTypeWarning}
	}
	// Events about cluster-scoped objects are in the default namespace.
	opt := ListOptions{GVR: kinds.Events(), Namespace: cmp.Or(namespace, metav1.NamespaceDefault), Fields: about.String(), Form: Compact, Limit: maxEventsAbout}
	events, _, err := firstPage(ctx, h, opt, maxShortPages, rowsOf(kinds.Of(kinds.Events())))
	if err != nil {
		recordGap(ctx, opt.GVR, err)
		return nil, err
	}
	rows := make([]*kinds.EventRow, len(events))
	for i, e := range events {
		rows[i] = e.(*kinds.EventRow)
	}
	slices.SortStableFunc(rows, func(a, b *kinds.EventRow) int { return b.Last.Compare(a.Last) })
	return rows, nil
}

// awaitRows returns the rows of a watch once it has answered or failed. With an error, they are incomplete or old.
func (h *Hub) awaitRows(ctx context.Context, key Key) ([]feed.Row, error) {
	src := h.acquire(key)
	defer h.release(src)

	if !src.awaitList(ctx) {
		return nil, ctx.Err()
	}

	readsOf(ctx).hold(key)
	readsOf(ctx).listenTo(key.GVR, target{namespace: key.Namespace})
	state := src.status.State()

	var err error
	switch level := state.Gap("").Level; {
	case level == coverage.Forbidden:
		err = apierrors.NewForbidden(key.GVR.GroupResource(), "", errors.New("cannot list all "+key.resource()))
		err = coverage.ReadOnlyIn(state.ReadIn, err)
	case level == coverage.NotServed:
		err = apierrors.NewNotFound(key.GVR.GroupResource(), "")
	case level == coverage.NotCollected:
		err = state.Collected.Mark(errors.New(state.Why))
	case state.Phase != feed.Live:
		err = errors.New(state.Why)
	}

	if state.Phase == feed.Stale { // a watch may resume without a change
		RerunIn(ctx, unreachedKept)
	}

	return src.store.All(), err
}

// awaitList returns false if ctx ends before the source has answered or failed.
func (s *source) awaitList(ctx context.Context) bool {
	defer readsOf(ctx).addWait(time.Now())

	for s.status.State().Loading() {
		if !run.Sleep(ctx, 20*time.Millisecond, nil) {
			return false
		}
	}

	return true
}

// OpenRows is [Hub.Watched], but a rule waits for a watch that is starting, rather than list the same objects beside it.
func (h *Hub) OpenRows(ctx context.Context, gvr schema.GroupVersionResource, namespace string) (rows []feed.Row, watched bool) {
	reads := readsOf(ctx)
	if reads == nil {
		return h.Watched(gvr, namespace)
	}

	if sources := h.sourcesOf(gvr, namespace); len(sources) > 0 && h.LiveStore(gvr, namespace) == nil {
		src := h.acquire(sources[0].key)
		defer h.release(src)
		src.awaitList(ctx)
	}

	reads.listenTo(gvr, target{namespace: namespace})
	return h.Watched(gvr, namespace)
}

// Listed returns the row of an object in a list that is open or was closed a moment ago, or nil.
func (h *Hub) Listed(gvr schema.GroupVersionResource, namespace, id string) feed.Row {
	for _, src := range h.sourcesOf(gvr, namespace) {
		if r := src.store.Row(id); r != nil {
			return r
		}
	}
	return nil
}

// Watched returns the rows of a resource, if a list keeps those of the namespace up to date. There may be others among them.
func (h *Hub) Watched(gvr schema.GroupVersionResource, namespace string) ([]feed.Row, bool) {
	if store := h.LiveStore(gvr, namespace); store != nil {
		return store.All(), true
	}
	return nil, false
}

// LiveStore returns the store behind [Hub.Watched], or nil.
func (h *Hub) LiveStore(gvr schema.GroupVersionResource, namespace string) *feed.Store {
	for _, src := range h.sourcesOf(gvr, namespace) {
		if st := src.status.State(); st.Phase == feed.Live && !st.Partial {
			return src.store
		}
	}
	return nil
}

// sourcesOf returns the sources that have the rows of a resource in a namespace, those with the fewest others first.
func (h *Hub) sourcesOf(gvr schema.GroupVersionResource, namespace string) []*source {
	all := slices.DeleteFunc(h.list(), func(s *source) bool {
		return s.key.GVR != gvr || !s.key.hasAllRows() || !covers(s.key.Namespace, namespace)
	})
	slices.SortFunc(all, func(a, b *source) int { return cmp.Compare(a.store.Count(), b.store.Count()) })
	return all
}
