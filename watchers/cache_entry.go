package watchers

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/watchers/encoded"
	"fathom/watchers/kinds"
)

// largestEntry limits the compressed bytes of an entry. A larger list is requested for each run.
const largestEntry = 8 << 20

// cacheEntry is the response to one request. The cache's lock guards it.
type cacheEntry struct {
	request
	wanted target

	// These do not change after loaded is closed.
	loaded      chan struct{}
	loadedAt    time.Time
	head        Page // without items
	err         error
	isTooLarge  bool
	isAbandoned bool // its reader was cancelled

	objects  packedObjects
	readers  sets.Set[*Reads]
	lastUsed time.Time

	expires      time.Time          // unless it is watched or covered then
	isCovered    bool               // another watch reports the changes of its objects
	isWatchable  bool               // it has a watch, or will get one that begins where its list ended; never both with isCovered
	stopWatch    context.CancelFunc // nil unless it has a watch
	hasLostWatch bool
}

func newCacheEntry(q request) *cacheEntry {
	return &cacheEntry{request: q, wanted: q.target(), loaded: make(chan struct{}), readers: sets.New[*Reads]()}
}

func (e *cacheEntry) isLoaded() bool {
	select {
	case <-e.loaded:
		return true
	default:
		return false
	}
}

// hasFailed is false for an object that does not exist.
func (e *cacheEntry) hasFailed() bool {
	isAbsent := e.name != "" && apierrors.IsNotFound(e.err)
	return e.err != nil && !isAbsent
}

// isUsableFor is true of a wider entry that is still loading, because waiting costs less than a request.
func (e *cacheEntry) isUsableFor(q request) bool {
	lacksObjects := e.isLoaded() && (e.err != nil || e.isTooLarge)
	return e.request == q || e.answers(q) && !lacksObjects
}

func (e *cacheEntry) tellReaders() {
	for reads := range e.readers {
		reads.outdated()
	}
}

// load fills an entry while it passes on the response.
func (c *cache) load(ctx context.Context, e *cacheEntry, from fetch, emit func(Page) error) error {
	var objects packedObjects
	var head Page
	isTooLarge := false

	err := from(func(page Page) error {
		head = Page{ListMeta: page.ListMeta, Kind: page.Kind}

		for i := 0; i < len(page.Items) && !isTooLarge; i++ {
			meta, item, err := e.identify(page.Items[i])
			if err != nil {
				return fmt.Errorf("listing %s: %w", e.GVR.Resource, err)
			}

			if objects.put(meta, item); objects.bytes > largestEntry {
				objects, isTooLarge = packedObjects{}, true
			}
		}

		return emit(page)
	})

	c.mu.Lock()
	defer c.mu.Unlock()
	defer close(e.loaded)

	e.objects, e.head, e.err, e.isTooLarge = objects, head, err, isTooLarge
	e.loadedAt = time.Now()
	e.isAbandoned = err != nil && ctx.Err() != nil
	c.plan(e)

	if e.isAbandoned {
		e.readers.Clear() // the others ask again by themselves
		c.drop(e.GVR.GroupResource(), func(other *cacheEntry) bool { return other == e })
	}

	return err
}

// identify returns an object's metadata, and what may be kept of it. A Secret's annotations can hold its values.
func (e *cacheEntry) identify(item []byte) (*kinds.Meta, []byte, error) {
	o, err := onlyIdentity.DecodeMetadata(item)
	if err != nil {
		return nil, nil, err
	}

	meta := &kinds.Meta{Namespace: o.Namespace, Name: o.Name, ResourceVersion: o.ResourceVersion, Labels: kinds.Labels(labels.Set(o.Labels).String())}
	if !e.isForSecrets() {
		return meta, item, nil
	}

	o.Annotations, o.ManagedFields = nil, nil
	item, err = json.Marshal(&metav1.PartialObjectMetadata{ObjectMeta: *o})

	return meta, item, err
}

// onlyIdentity drops annotations and managedFields.
var onlyIdentity = encoded.Drop(12, 17)

// replay passes on the objects of a request, in the order of a list.
func (c *cache) replay(e *cacheEntry, q request, emit func(Page) error) error {
	wanted := target{} // the server has selected
	if e.request != q {
		wanted = q.target()
	}

	c.mu.Lock()
	objects, dictionary := e.objects.named(wanted), e.objects.dictionary
	c.mu.Unlock()

	slices.SortFunc(objects, func(a, b packedObject) int { return strings.Compare(a.path, b.path) })

	page := e.head
	for i, object := range objects {
		item, err := object.unpack(dictionary)
		if err != nil {
			return err
		}
		if wanted.labels != nil {
			if meta, _, _ := e.identify(item); !wanted.mayHave(meta) { // it was decoded before
				continue
			}
		}

		if q.Limit > 0 && e.request != q && len(page.Items) == int(q.Limit) {
			page.Continue, page.RemainingItemCount = "more", new(int64(len(objects)-i))
			break
		}
		if page.Items = append(page.Items, item); q.Limit == 0 && len(page.Items) == pageSize {
			if err := emit(page); err != nil {
				return err
			}
			page.Items = nil
		}
	}

	return cmp.Or(emit(page), e.err)
}
