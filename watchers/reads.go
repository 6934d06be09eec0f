package watchers

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/watchers/kinds"
)

// Reads is what one run of a rule has read. It calls back when any of that changes, and knows the rule's deadline.
// Reads with its context come from the hub's cache, so that the next run sends no request.
//
// The order of locks is the hub's, the cache's, and then those that the callback takes.
type Reads struct {
	cache    *cache
	outdated func() // must not block, or use the hub
	waited   atomic.Int64
	uncached atomic.Bool

	// These are guarded by the cache's lock.
	deadline time.Time
	watching bool
	closed   bool
	entries  []*cacheEntry
	sources  []*source
	targets  map[schema.GroupResource][]target // of what was not read from the cache
}

type readsKey struct{}

// Record returns a context for one run of a rule. Close the Reads when its result is no longer needed.
func (h *Hub) Record(ctx context.Context, outdated func()) (context.Context, *Reads) {
	reads := &Reads{cache: h.cache, outdated: sync.OnceFunc(outdated), targets: map[schema.GroupResource][]target{}}
	return context.WithValue(ctx, readsKey{}, reads), reads
}

func readsOf(ctx context.Context) *Reads {
	reads, _ := ctx.Value(readsKey{}).(*Reads)
	return reads
}

// Uncached returns a context whose reads are always requests. Nothing reports their changes, so the rule runs again in a minute.
func Uncached(ctx context.Context) context.Context {
	RerunIn(ctx, unwatchedKept)
	return context.WithValue(ctx, readsKey{}, (*Reads)(nil))
}

// RerunIn gives the rule that runs with a context a deadline. The earliest counts.
func RerunIn(ctx context.Context, d time.Duration) {
	r := readsOf(ctx)
	if r == nil {
		return
	}

	r.cache.mu.Lock()
	defer r.cache.mu.Unlock()

	if at := time.Now().Add(d); r.deadline.IsZero() || at.Before(r.deadline) {
		r.deadline = at
	}
}

// Deadline returns when the rule has to run again although nothing has changed, or zero.
func (r *Reads) Deadline() time.Time {
	r.cache.mu.Lock()
	defer r.cache.mu.Unlock()

	return r.deadline
}

// Waited returns how long the rule has waited for the server.
func (r *Reads) Waited() time.Duration { return time.Duration(r.waited.Load()) }

// RepeatsRequests reports whether the cache could not keep something, so that each run reads it again.
func (r *Reads) RepeatsRequests() bool { return r.uncached.Load() }

func (r *Reads) addWait(since time.Time) {
	if r != nil {
		r.waited.Add(int64(time.Since(since)))
	}
}

// Watch has the lists watched from where they ended. A command that needs only one result never calls it.
func (r *Reads) Watch() {
	r.cache.mu.Lock()
	defer r.cache.mu.Unlock()

	r.watching = true
}

// Close releases what was read. The Reads may be nil.
func (r *Reads) Close() {
	if r == nil {
		return
	}

	r.cache.mu.Lock()
	sources := r.sources

	for _, entry := range r.entries {
		entry.readers.Delete(r)
		entry.lastUsed = time.Now()
	}
	for resource := range r.targets {
		r.cache.listeners[resource].Delete(r)
	}

	r.closed, r.entries, r.sources, r.targets = true, nil, nil, nil
	r.cache.mu.Unlock()

	for _, src := range sources {
		r.cache.hub.release(src)
	}
}

// hold keeps a watch open until Close, which must come after it. The Reads may be nil.
func (r *Reads) hold(key Key) {
	if r == nil {
		return
	}

	src := r.cache.hub.acquire(key)

	r.cache.mu.Lock()
	defer r.cache.mu.Unlock()

	r.sources = append(r.sources, src)
}

// listenTo makes the changes count that any watch of the hub reports. The Reads may be nil.
func (r *Reads) listenTo(gvr schema.GroupVersionResource, t target) {
	if r == nil {
		return
	}

	r.cache.mu.Lock()
	defer r.cache.mu.Unlock()

	if resource := gvr.GroupResource(); !r.closed {
		if r.cache.listeners[resource] == nil {
			r.cache.listeners[resource] = sets.New[*Reads]()
		}
		r.cache.listeners[resource].Insert(r)
		r.targets[resource] = append(r.targets[resource], t)
	}
}

// target is some objects of a resource.
type target struct {
	namespace string // a selection
	name      string
	labels    labels.Selector // may be nil
}

// mayHave is true for nil, which stands for any object.
func (t target) mayHave(o *kinds.Meta) bool {
	return o == nil || t.hasName(o.Namespace, o.Name) && (t.labels == nil || t.labels.Matches(o.Labels))
}

func (t target) hasName(namespace, name string) bool {
	return Selects(t.namespace, namespace) && (t.name == "" || t.name == name)
}
