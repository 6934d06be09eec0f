package watchers

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/watchers/kinds"
)

// cache keeps the responses that rules have read from the API server; see [Reads]. An entry stays current in one of three ways:
//
//   - a watch of its own applies each change;
//   - another watch covers its objects, and drops it when one of them changes;
//   - it expires.
type cache struct {
	hub *Hub

	mu        sync.Mutex
	entries   map[schema.GroupResource][]*cacheEntry
	listeners map[schema.GroupResource]sets.Set[*Reads]
	turns     map[schema.GroupResource]int   // see [cache.nextTurn]
	busy      sets.Set[request]              // lists whose objects have changed soon after they were read
	inUse     sets.Set[schema.GroupResource] // custom kinds that have had objects
}

func newCache(h *Hub) *cache {
	return &cache{
		hub: h, busy: sets.New[request](), inUse: sets.New[schema.GroupResource](), entries: map[schema.GroupResource][]*cacheEntry{},
		listeners: map[schema.GroupResource]sets.Set[*Reads]{}, turns: map[schema.GroupResource]int{},
	}
}

// request is a read in one namespace or in all.
type request struct {
	ListOptions        // Limit is 0 unless only the first objects are wanted
	name        string // for a get
}

func (q request) target() target {
	t := target{namespace: q.Namespace, name: cmp.Or(q.name, onlyName(q.Fields))}
	if selector, err := labels.Parse(q.Labels); err == nil && !selector.Empty() {
		t.labels = selector
	}

	return t
}

func (q request) selects() bool {
	return q.Labels != "" || q.Fields != "" || q.name != "" || q.Limit > 0
}

func (q request) isForSecrets() bool { return q.GVR.GroupResource() == corev1.Resource("secrets") }

// includes reports whether a response has every object that another request could return.
func (q request) includes(other request) bool {
	return !q.selects() && q.GVR == other.GVR && covers(q.Namespace, other.Namespace)
}

// answers reports whether the response to another request can be picked out of this one's.
func (q request) answers(other request) bool {
	canSelect := other.Fields == "" || onlyName(other.Fields) != ""
	hasEnough := min(q.Form, OnlyMeta) <= other.Form

	return q.includes(other) && canSelect && hasEnough
}

// fetch sends a request, and passes on the pages of its response.
type fetch func(emit func(Page) error) error

// read answers a request of a rule from the cache, or fetches and keeps it. Any other request is just fetched.
func (c *cache) read(ctx context.Context, q request, from fetch, emit func(Page) error) error {
	reads := readsOf(ctx)
	if reads == nil || !c.hub.Offers().Has(Watch) {
		return from(emit)
	}

	_, isAPI := c.hub.Origin().(*apiServer)
	hasSecretValues := q.isForSecrets() && q.Form < OnlyMeta

	for isAPI && !hasSecretValues {
		entry, isNew := c.use(reads, q, c.hub.LiveStore(q.GVR, q.Namespace) != nil)
		if isNew {
			return c.load(ctx, entry, from, emit)
		}

		began := time.Now()
		select {
		case <-entry.loaded:
			reads.addWait(began)
		case <-ctx.Done():
			return ctx.Err()
		}

		if entry.isAbandoned || !entry.isUsableFor(q) {
			continue
		}
		if !entry.isTooLarge {
			return c.replay(entry, q, emit)
		}
		break
	}

	reads.uncached.Store(true)
	reads.listenTo(q.GVR, q.target())
	RerunIn(ctx, unwatchedKept)

	return from(emit)
}

// use returns the entry for a request. The caller has to load a new one.
func (c *cache) use(reads *Reads, q request, hasRows bool) (entry *cacheEntry, isNew bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	resource := q.GVR.GroupResource()
	if i := slices.IndexFunc(c.entries[resource], func(e *cacheEntry) bool { return e.isUsableFor(q) }); i >= 0 {
		entry = c.entries[resource][i]
	} else {
		entry, isNew = newCacheEntry(q), true

		// A few objects are quickly read again, and pods are too many to be watched twice. But a busy list would be read all the time.
		suitsCover := q.selects() || q.GVR == kinds.Pods()
		entry.isCovered = suitsCover && !c.busy.Has(q) && (hasRows || c.hasWatchFor(q))
		c.entries[resource] = append(c.entries[resource], entry)
	}

	if !reads.closed && !entry.readers.Has(reads) {
		entry.readers.Insert(reads)
		reads.entries = append(reads.entries, entry)
	}

	return entry, isNew
}

// hasWatchFor needs the lock.
func (c *cache) hasWatchFor(q request) bool {
	return slices.ContainsFunc(c.entries[q.GVR.GroupResource()], func(e *cacheEntry) bool { return e.isWatchable && e.includes(q) })
}

// changed takes a change that a watch has seen, or with nil a new list.
func (c *cache) changed(resource schema.GroupResource, o *kinds.Meta) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for reads := range c.listeners[resource] {
		if slices.ContainsFunc(reads.targets[resource], func(t target) bool { return t.mayHave(o) }) {
			reads.outdated()
		}
	}

	c.drop(resource, func(e *cacheEntry) bool {
		willSeeItself := e.isWatchable || !e.isLoaded() && !e.isCovered
		isRefusal := apierrors.IsForbidden(e.err) && o != nil // only a new list may mean new rights

		isOutdated := !willSeeItself && !isRefusal && (e.wanted.mayHave(o) || e.objects.has(o))
		if isOutdated && e.isCovered && e.name == "" {
			c.noteIfBusy(e)
		}

		return isOutdated
	})
}

// noteIfBusy needs the lock.
func (c *cache) noteIfBusy(e *cacheEntry) {
	if len(c.busy) > mostCacheWatches { // those that are still busy come back
		c.busy.Clear()
	}
	if !e.isLoaded() || time.Now().Before(e.expires) {
		c.busy.Insert(e.request)
	}
}

// drop removes entries, and has their readers run again. It needs the lock.
func (c *cache) drop(resource schema.GroupResource, which func(*cacheEntry) bool) {
	if len(c.entries[resource]) == 0 {
		return
	}

	c.entries[resource] = slices.DeleteFunc(c.entries[resource], func(e *cacheEntry) bool {
		if !which(e) {
			return false
		}

		if e.stopWatch != nil {
			e.stopWatch()
		}
		e.tellReaders()

		return true
	})
}

func (c *cache) dropAll(which func(*cacheEntry) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for resource := range c.entries {
		c.drop(resource, which)
	}
}

// Reread makes rules send their requests again for what is not watched of a resource. Without a resource that is
// everything, because a proxy may be holding back the events of a watch.
func (h *Hub) Reread(resource schema.GroupResource) {
	h.cache.dropAll(func(e *cacheEntry) bool {
		isUnwatched := e.stopWatch == nil && e.GVR.GroupResource() == resource
		return isUnwatched || resource.Empty()
	})
}
