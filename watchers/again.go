package watchers

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/watchers/kinds"
)

// KeepFields says which fields the rows of a resource keep for columns of the user's, as JSONPaths such as
// ".spec.nodeName". of must return quickly. Lists whose fields are others than before are read again.
func (h *Hub) KeepFields(of func(schema.GroupResource) []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.keep = of
	for key, s := range h.sources {
		if f := h.fieldsLocked(key); !slices.Equal(f.Paths(), s.fields.Load().Paths()) {
			s.fields.Store(f)
			s.again()
		}
	}
}

// ReadAgain reads all lists anew. Call it when the API server is that of another cluster: a watch would continue from a
// version that means nothing there, and rows of the old cluster would stay.
func (h *Hub) ReadAgain() {
	if h.api != nil {
		h.api.refusals.forget()
		h.api.discovery.keep(nil)
	}
	h.Reread(schema.GroupResource{})
	for _, s := range h.list() {
		s.again()
	}
}

// again ends what the source reads, and begins with a list.
func (s *source) again() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changed()
	s.other, s.changed = context.WithCancel(context.Background())
	close(s.kicks) // it may be waiting to continue its watch
	s.kicks = make(chan struct{})
}

// sameFields returns a context that also ends when everything has to be read again, such as with other fields.
// again reports whether that is so, also after end.
func (s *source) sameFields(ctx context.Context) (same context.Context, again func() bool, end context.CancelFunc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	other := s.other
	stop := context.AfterFunc(other, cancel)
	return ctx, func() bool { return other.Err() != nil }, func() { stop(); cancel() }
}

// fieldsLocked returns the fields for a key, or nil if there are none.
func (h *Hub) fieldsLocked(key Key) *kinds.Fields {
	if h.keep == nil || key.Name != "" || key.As != nil {
		return nil
	}
	return kinds.NewFields(key.GVR, h.keep(key.GVR.GroupResource()))
}
