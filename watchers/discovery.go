package watchers

import (
	"context"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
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
}

// Resources implements Origin. Background reads share one discovery; all others ask anew.
func (a *apiServer) Resources(ctx context.Context) (*cluster.Resources, error) {
	d := &a.discovery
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

	return known, err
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

	isSame := func(a, b cluster.Resource) bool { return a.GVR() == b.GVR() }
	changed = d.known != nil && known != nil && !slices.EqualFunc(d.known.List, known.List, isSame)

	d.known, d.until = known, time.Now().Add(discoveryKept)
	if known != nil && len(known.Partial) > 0 { // an aggregated server may be back soon
		d.until = time.Now().Add(discoveryKept / 5)
	}

	return changed
}
