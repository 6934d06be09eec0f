package collect

import (
	"context"
	"errors"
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
	read  *listRead  // nil unless a list is in progress

	since      time.Time // of its first list
	heard      time.Time // until when its changes are known
	version    string    // of the last list
	digest     uint64    // of the versions in that list; 0 if the stores may have others
	inMainEtcd bool
	isNewKind  bool // its CRD was installed during the collection, so objects are about to follow
	hasObjects atomic.Bool

	err          error
	failures     int
	failedSlowly bool
	due          time.Time
	watchAfter   time.Time // it could be listed, but not watched
	took         time.Duration
}

type streamID struct {
	resource  schema.GroupVersionResource
	namespace string
}

func idOf(resource cluster.Resource, namespace string) streamID {
	return streamID{resource.GVR(), namespace}
}

func (st *stream) isKnown() bool { return !st.since.IsZero() && st.err == nil }

// isUntried reports whether no list of the stream has ended yet.
func (st *stream) isUntried() bool { return st.since.IsZero() && st.err == nil }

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
	case err == errSuspended, err == errRestored, err == errReplaced, err == errUnstable, err == errNoResponse:
		return err.Error()
	case cluster.FailureOf(err) == cluster.LoginNeeded, cluster.IsDisconnected(err), errors.Is(err, context.DeadlineExceeded):
		return cluster.FailureOf(err).OfAPIServer()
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

	st.abandonRead()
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

// endRead watches a stream that is now up to date if there is room, and otherwise says when to read it again.
func (s *scheduler) endRead(ctx context.Context, st *stream, began time.Time, err error) {
	st.failedSlowly = err != nil && time.Since(began) > slowAfter

	if err != nil {
		if cluster.IsDisconnected(err) { // the others need not try
			s.nextDiscovery = time.Time{}
		}

		switch {
		case ctx.Err() != nil:
		case cluster.IsDisconnected(err) && st.isKnown():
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
			round += min(other.took, slowAfter) // a slow kind only lengthens its own interval
		}
	}

	return max(pollEvery, 10*round, 10*st.took)
}
