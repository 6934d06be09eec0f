package collect

import (
	"context"
	"errors"
	"hash/maphash"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/versions"
)

const (
	pageSize        = 250
	pollEvery       = time.Minute
	pollCommonEvery = 10 * time.Second
	longestBackoff  = 5 * time.Minute
	// forbiddenRetry is long, because each attempt is a denial in the audit log.
	forbiddenRetry = 30 * time.Minute
)

// stream is one resource in one scope. It belongs to the scheduler's goroutine.
type stream struct {
	versions.Stream
	watch *openWatch // nil while it is polled, or has failed

	since      time.Time // of its first list
	heard      time.Time // until when its changes are known
	version    string    // of the last list
	digest     uint64    // of the versions in that list; 0 if the stores may have others
	inMainEtcd bool
	isNewKind  bool // its CRD was installed during the collection, so objects are about to follow
	hasObjects atomic.Bool

	err        error
	failures   int
	due        time.Time
	watchAfter time.Time // it could be listed, but not watched
	took       time.Duration
}

type streamID struct {
	resource  schema.GroupVersionResource
	namespace string
}

func idOf(resource cluster.Resource, namespace string) streamID {
	return streamID{resource.GVR(), namespace}
}

func (st *stream) isKnown() bool { return !st.since.IsZero() && st.err == nil }

func (st *stream) listOptions() watchers.ListOptions {
	return watchers.ListOptions{GVR: st.Resource.GVR(), Namespace: st.Namespace, Form: formOf(st.Resource), Limit: pageSize}
}

// Explain says in a few words why a stream was interrupted.
func Explain(err error) string {
	switch {
	case apierrors.IsResourceExpired(err), apierrors.IsGone(err):
		return "the watch expired (410)"
	case apierrors.IsForbidden(err):
		return "forbidden"
	case err == errSuspended, err == errRestored, err == errReplaced, err == errUnstable:
		return err.Error()
	case watchers.Away(err), errors.Is(err, context.DeadlineExceeded):
		return "API server unreachable"
	default:
		return watchers.Explain(err)
	}
}

// gapReason is empty if no change can have been missed, as after the deletion of a CRD.
func gapReason(cause error) string {
	if cause == nil || apierrors.IsNotFound(cause) {
		return ""
	}

	return Explain(cause)
}

// lose tells the stores that a stream without a watch is unknown. Without a cause, that is no gap, because a list follows at once.
func (s *scheduler) lose(st *stream, cause error) {
	if cause != nil {
		st.err = cause
	}

	st.digest = 0
	for _, store := range s.Stores() {
		store.Lose(st.Stream, st.heard, gapReason(cause))
	}
}

// retire ends a stream that another replaces, or whose resource is gone.
func (s *scheduler) retire(st *stream) {
	if st.watch != nil {
		if st.stopWatch(); st.err == nil {
			st.heard = time.Now()
		}
	}

	s.lose(st, nil)
}

func (st *stream) backOff() {
	pause := min(time.Second<<min(st.failures, 10), longestBackoff)
	if st.since.IsZero() && apierrors.IsForbidden(st.err) {
		pause = forbiddenRetry
	}

	st.failures++
	st.due = time.Now().Add(pause)
}

// read brings a stream without a watch up to date, and then watches it if there is room.
func (s *scheduler) read(ctx context.Context, st *stream) {
	began := time.Now()

	unchanged, err := s.poll(ctx, st)
	if err == nil && !unchanged {
		err = s.list(ctx, st)
	}

	if err != nil {
		if watchers.Away(err) { // the others need not try
			s.nextDiscovery = time.Time{}
		}

		switch {
		case ctx.Err() != nil:
		case watchers.Away(err) && st.isKnown():
			s.interruptPolled(err)
		default:
			s.lose(st, err)
			st.backOff()
		}
		return
	}

	st.err, st.heard, st.took = nil, began, time.Since(began)
	if st.since.IsZero() {
		st.since = time.Now()
	}

	if !began.Before(st.watchAfter) && s.makeRoomFor(st) {
		s.startWatch(st)
		return
	}

	st.failures = 0
	st.due = time.Now().Add(s.pollInterval(st))
}

// pollInterval keeps polling below a tenth of the time.
func (s *scheduler) pollInterval(st *stream) time.Duration {
	if IsCommon(st.Resource.FullName()) {
		return max(pollCommonEvery, 10*st.took)
	}

	var round time.Duration
	for _, other := range s.streams {
		if other.watch == nil {
			round += other.took
		}
	}

	return max(pollEvery, 10*round)
}

var digestSeed = maphash.MakeSeed()

// emptyDigest is that of a list without objects. The digests of objects are added to it.
const emptyDigest = 1

func digestOf(object versions.Object) uint64 {
	return maphash.Comparable(digestSeed, [3]string{object.Namespace, object.Name, object.UID}) ^ object.Version
}

// poll lists only the metadata, to find out whether the objects are needed.
func (s *scheduler) poll(ctx context.Context, st *stream) (unchanged bool, err error) {
	if st.digest == 0 {
		return false, nil
	}

	options := st.listOptions()
	options.Form = watchers.OnlyMeta

	digest, err := s.eachListed(ctx, st, options, func() error { return nil }, func(versions.Object) {})
	return digest == st.digest, err
}

// list replaces a stream's objects in the stores.
func (s *scheduler) list(ctx context.Context, st *stream) error {
	// Streams of single namespaces end first, so that they cannot be ahead of the list that replaces them.
	for _, narrow := range s.streams {
		if st.Namespace == "" && narrow.Namespace != "" && narrow.Resource.GVR() == st.Resource.GVR() {
			s.retire(narrow)
			narrow.due = time.Time{}
		}
	}

	began := time.Now()
	var listings []*versions.Listing

	begin := func() (err error) {
		listings, err = s.beginListings(ctx, st, began)
		return err
	}
	digest, err := s.eachListed(ctx, st, st.listOptions(), begin, func(object versions.Object) {
		for _, listing := range listings {
			listing.Add(object, time.Now())
		}
	})
	if err != nil {
		return err
	}

	for _, listing := range listings {
		listing.End(time.Now())
	}

	st.digest = digest
	st.hasObjects.Store(digest != emptyDigest)
	return nil
}

func (s *scheduler) beginListings(ctx context.Context, st *stream, began time.Time) (listings []*versions.Listing, err error) {
	revision := parseRevision(st.version)
	if st.since.IsZero() {
		if st.inMainEtcd, err = s.revisions.includes(ctx, s.options.API, st.listOptions(), revision); err != nil {
			return nil, err
		}
	}
	if !st.inMainEtcd {
		revision = 0
	}
	s.checkRewound(revision, began)

	s.lose(st, nil)
	for _, store := range s.Stores() {
		listings = append(listings, store.BeginList(st.Stream, revision, s.began))
	}

	return listings, nil
}

// eachListed reads all pages, and returns their digest. It calls begin once the list's version is known.
func (s *scheduler) eachListed(
	ctx context.Context,
	st *stream,
	options watchers.ListOptions,
	begin func() error,
	do func(versions.Object),
) (digest uint64, _ error) {
	for digest = emptyDigest; ; {
		request, cancel := context.WithTimeout(ctx, requestTimeout)
		page, err := s.options.API.List(request, options)
		cancel()

		if err == nil && options.Continue == "" {
			st.version = page.ResourceVersion
			err = begin()
		}
		if err != nil {
			return 0, err
		}

		for _, item := range page.Items {
			object, err := st.describe(item)
			if err != nil {
				return 0, err
			}

			digest += digestOf(object)
			do(object)
		}

		if options.Continue = page.Continue; page.Continue == "" {
			return digest, nil
		}
	}
}
