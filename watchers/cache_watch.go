package watchers

import (
	"cmp"
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

const (
	unwatchedKept = time.Minute
	unreachedKept = 5 * time.Second
	// emptyKept is for custom resources that never had objects. A cluster may have hundreds, which are not worth their watches.
	emptyKept = 4*time.Minute + 45*time.Second
	// unusedObjectKept is for one object whose changes a watch reports. It outlasts the minute between two examinations of a fault.
	unusedObjectKept = 2 * time.Minute

	mostCacheWatches = 150
)

// cacheWatchLimits are long, because quiet kinds get no bookmarks, and renewing their watches would be most of the idle
// requests. A proxy that holds back events is noticed by the watches of rows; see [cache.tidy].
func cacheWatchLimits() watchLimits {
	lifetime := 10*time.Minute + rand.N(50*time.Minute)
	return watchLimits{lifetime: lifetime, silence: lifetime + time.Minute}
}

// plan decides how an entry that was just loaded stays current. It needs the lock.
func (c *cache) plan(e *cacheEntry) {
	now := time.Now()
	e.expires = now.Add(unwatchedKept)

	isCustom := !scheme.Scheme.IsGroupRegistered(e.GVR.Group)
	if isCustom && e.objects.bytes > 0 {
		c.inUse.Insert(e.GVR.GroupResource()) // it stays watched if a list falls between a deletion and a creation
	}

	switch {
	case apierrors.IsForbidden(e.err):
		e.expires, e.isCovered = now.Add(refusalsKept), false
	case cluster.IsDisconnected(e.err):
		e.expires, e.isCovered = now.Add(unreachedKept), false
	case e.hasFailed(), e.isTooLarge:
		e.isCovered = false
	case e.isCovered, e.name != "":
	case isCustom && !c.inUse.Has(e.GVR.GroupResource()):
		e.expires = c.nextTurn(e.GVR.GroupResource(), now)
	default:
		e.isWatchable = e.head.ResourceVersion != "" && e.head.Continue == ""
	}
}

// nextTurn spreads the lists of empty kinds over [emptyKept]. Multiples of the golden ratio are even for any number of kinds.
func (c *cache) nextTurn(resource schema.GroupResource, now time.Time) time.Time {
	const leastPause = 10 * time.Second

	if c.turns[resource] == 0 {
		c.turns[resource] = len(c.turns) + 1
	}

	_, fraction := math.Modf(float64(c.turns[resource]) * math.Phi)
	turn := now.Truncate(emptyKept).Add(time.Duration(fraction * float64(emptyKept)))
	for turn.Sub(now) < leastPause {
		turn = turn.Add(emptyKept)
	}

	return turn
}

// tidy starts the watches that are wanted, and drops what has expired or is unused. The hub's janitor calls it.
func (c *cache) tidy() {
	var live []Key
	watchesLag := false
	for _, src := range c.hub.list() {
		watchesLag = watchesLag || src.status.isHeldBack()
		if state := src.status.State(); src.key.hasAllRows() && state.Phase == feed.Live && !state.Partial {
			live = append(live, src.key)
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	watches := 0
	var unwatched []*cacheEntry

	for _, entries := range c.entries {
		for _, e := range entries {
			if e.isCovered {
				hasRows := slices.ContainsFunc(live, func(k Key) bool { return k.GVR == e.GVR && covers(k.Namespace, e.Namespace) })
				e.isCovered = hasRows || c.hasWatchFor(e.request)
			}

			if e.stopWatch != nil {
				watches++
			} else if e.isWatchable && e.isWanted() {
				unwatched = append(unwatched, e)
			}
		}
	}

	for _, e := range unwatched {
		if e.isWatchable = watches < mostCacheWatches; e.isWatchable {
			e.stopWatch = c.hub.g.Start("cache of "+e.GVR.Resource, func(ctx context.Context) { c.follow(InBackground(ctx), e) })
			watches++
		}
	}

	now := time.Now()
	api, isAPI := c.hub.Origin().(*apiServer)
	for resource := range c.entries {
		c.drop(resource, func(e *cacheEntry) bool {
			if !e.isLoaded() {
				return false
			}

			needsRetry := e.hasFailed() || e.hasLostWatch
			isRetryDue := isAPI && needsRetry && api.refusals.recovery.isRetryDue(e.loadedAt)
			return isRetryDue || e.isOver(now, c.hub.opt.Grace, watchesLag)
		})
	}
}

func (e *cacheEntry) isWanted() bool {
	for reads := range e.readers {
		if reads.watching {
			return true
		}
	}

	return false
}

func (e *cacheEntry) isOver(now time.Time, grace time.Duration, watchesLag bool) bool {
	if isOneObject := e.name != ""; isOneObject && e.isCovered {
		grace = max(grace, unusedObjectKept)
	}

	isKeptCurrent := e.stopWatch != nil || e.isCovered
	isUnused := len(e.readers) == 0 && now.Sub(e.lastUsed) > grace

	if isUnused && (isKeptCurrent || e.objects.bytes > 0) { // a refusal or an empty list costs nothing
		return true
	}
	return (!isKeptCurrent || watchesLag) && now.After(e.expires)
}

// follow applies changes until a watch fails. The entry then expires within seconds if a watch has worked, or once an outage
// is noticed, which may be later. Otherwise it expires as if it had never had one, so a server that cannot watch is listed
// only once a minute.
func (c *cache) follow(ctx context.Context, e *cacheEntry) {
	version := e.head.ResourceVersion
	hasWorked := false

	for throttles := 0; ctx.Err() == nil; {
		began, before := time.Now(), version
		err := c.hub.api.watch(ctx, e.ListOptions, version, cacheWatchLimits(), func(event watch.EventType, item []byte) error {
			meta, item, err := e.identify(item)
			if err != nil {
				return err
			}

			if version = cmp.Or(meta.ResourceVersion, version); event != watch.Bookmark {
				err = c.apply(e, event, meta, item)
				c.changed(e.GVR.GroupResource(), meta)
			}
			return err
		})

		c.hub.api.discovery.noteFailure(e.GVR, err)

		if apierrors.IsTooManyRequests(err) && throttles < throttleSteps { // as from the watch cache of a CRD that has just changed
			run.Sleep(ctx, pauseAfter429(err, throttles), nil)
			throttles++
			continue
		}
		if endedAtOnce := version == before && time.Since(began) < time.Second; err != nil || endedAtOnce {
			break
		}
		hasWorked, throttles = true, 0
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	e.stopWatch, e.isWatchable, e.hasLostWatch = nil, false, true
	if hasWorked {
		e.expires = e.loadedAt.Add(unreachedKept)
	}
}

var errTooLarge = errors.New("too many objects to keep")

func (c *cache) apply(e *cacheEntry, event watch.EventType, meta *kinds.Meta, item []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	if event == watch.Deleted {
		e.objects.remove(meta)
	} else {
		e.objects.put(meta, item)
	}
	e.tellReaders()

	if e.objects.bytes > largestEntry {
		return errTooLarge
	}
	return nil
}
