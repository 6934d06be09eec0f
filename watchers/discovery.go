package watchers

import (
	"context"
	"reflect"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/cluster"
	"fathom/internal/run"
)

// discoveryKept is how old a discovery may be for a background read. Scanners ask every minute, so they notice a new kind
// within five.
const discoveryKept = 3*time.Minute + 30*time.Second

// discoveryResource is what a rule depends on that asks which kinds there are.
var discoveryResource = schema.GroupVersionResource{Resource: "API resources"}

// discovery is the last answer on which resources an API server has.
type discovery struct {
	mu     sync.Mutex
	known  *cluster.Resources
	until  time.Time
	asking chan struct{} // closed when the latest request has ended

	replaced chan struct{} // see [Hub.Rediscovered]
	doubted  chan struct{} // wakes [apiServer.rediscover]
}

func newDiscovery() *discovery {
	return &discovery{replaced: make(chan struct{}), doubted: make(chan struct{}, 1)}
}

// Resources implements Origin. Background reads share one discovery; all others ask anew.
func (a *apiServer) Resources(ctx context.Context) (*cluster.Resources, error) {
	d := a.discovery
	readsOf(ctx).listenTo(discoveryResource, target{})

	if isInBackground(ctx) {
		if known := d.recent(ctx); known != nil {
			return known, nil
		}
	}

	asking := make(chan struct{})
	defer close(asking)

	d.mu.Lock()
	d.asking = asking
	d.mu.Unlock()

	known, err := cluster.Discover(ctx, a.rest)
	if err != nil {
		RerunIn(ctx, unwatchedKept)
	} else if d.keep(known) {
		a.hub.cache.changed(discoveryResource.GroupResource(), nil)
	}

	// A server that is starting may not have named all of its groups.
	_, isRecovering := a.hub.RetryAfter()
	if hasAnswered := err == nil || answered(err); isRecovering && hasAnswered {
		run.Wake(d.doubted)
	}

	return known, err
}

// Rediscovered returns a channel that is closed when the API server next has other resources, or prefers another version
// of one. It is nil without an API server.
func (h *Hub) Rediscovered() <-chan struct{} {
	if h.api == nil {
		return nil
	}

	d := h.api.discovery
	d.mu.Lock()
	defer d.mu.Unlock()

	return d.replaced
}

// Preferred returns a resource in the version of the last discovery, or unchanged if that lacks it. It does no I/O.
func (h *Hub) Preferred(gvr schema.GroupVersionResource) schema.GroupVersionResource {
	if api, isAPI := h.Origin().(*apiServer); isAPI {
		if resource, ok := api.discovery.lookup(gvr.GroupResource()); ok {
			return resource.GVR()
		}
	}

	return gvr
}

func (d *discovery) lookup(resource schema.GroupResource) (cluster.Resource, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	return d.known.Find(resource)
}

// noteFailure takes the error of a list or a watch. When a CRD changes, the API server ends its watches. The next one is
// answered with 404 if its version is no longer served, and otherwise with 410, because the watch cache is new.
func (d *discovery) noteFailure(gvr schema.GroupVersionResource, err error) {
	if apierrors.IsNotFound(err) || isExpired(err) {
		d.doubtCRD(gvr)
	}
}

// noteEnd takes a watch that the server has ended without an error, after a number of events. A watch outlasts a change of its
// CRD by a second. An event in that second lets the next watch resume from the new cache, so the early end is the only sign.
func (d *discovery) noteEnd(gvr schema.GroupVersionResource, events int, timesOut time.Time) {
	const slack = 2 * time.Second // timeoutSeconds is rounded down

	if events > 0 && time.Until(timesOut) > slack {
		d.doubtCRD(gvr)
	}
}

// doubtCRD has discovery repeated, if a resource is a custom one in its preferred version.
func (d *discovery) doubtCRD(gvr schema.GroupVersionResource) {
	if scheme.Scheme.IsGroupRegistered(gvr.Group) {
		return
	}

	if resource, ok := d.lookup(gvr.GroupResource()); ok && resource.GVR() == gvr {
		run.Wake(d.doubted)
	}
}

// rediscover asks again whenever the last answer is in doubt, until ctx ends.
func (a *apiServer) rediscover(ctx context.Context) {
	const (
		lag  = time.Second // of discovery behind a CRD
		rest = 10 * time.Second
	)

	for {
		select {
		case <-a.discovery.doubted:
		case <-ctx.Done():
			return
		}

		if run.Sleep(ctx, lag, nil) {
			_, _ = a.Resources(ctx) // the last answer stays, and those who need a new one report the failure
			run.Sleep(ctx, rest, nil)
		}
	}
}

// recent waits for a request that is under way. It returns nil if another is needed.
func (d *discovery) recent(ctx context.Context) *cluster.Resources {
	d.mu.Lock()
	asking := d.asking
	d.mu.Unlock()

	if asking != nil {
		select {
		case <-asking:
		case <-ctx.Done():
		}
	}

	d.mu.Lock()
	defer d.mu.Unlock()

	if time.Now().Before(d.until) {
		return d.known
	}
	return nil
}

// keep with nil forgets the answer.
func (d *discovery) keep(known *cluster.Resources) (changed bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	isSameGroup := func(a, b cluster.GroupFailure) bool { return a.GroupVersion == b.GroupVersion }
	if d.known != nil && known != nil {
		changed = !reflect.DeepEqual(d.known.List, known.List) || !slices.EqualFunc(d.known.Partial, known.Partial, isSameGroup)
	}
	if changed {
		close(d.replaced)
		d.replaced = make(chan struct{})
	}

	d.known, d.until = known, time.Now().Add(discoveryKept)
	if known != nil && len(known.Partial) > 0 { // an aggregated server may be back soon
		d.until = time.Now().Add(discoveryKept / 5)
	}

	return changed
}
