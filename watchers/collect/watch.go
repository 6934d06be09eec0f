package collect

import (
	"context"
	"errors"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/watch"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers/versions"
)

const (
	// deliverySlack is how long before an event arrives a later one may have been written.
	deliverySlack = 2 * time.Second
	// settled is how long a watch must last to count as working.
	settled = 2 * time.Second
	// mostShortWatches may end at once, or be throttled, before the stream is listed again.
	mostShortWatches = 8
)

var errUnstable = errors.New("the watch keeps ending")

// openWatch is a series of watch requests, each from where the last one ended. Its fields belong to its goroutine until
// done is closed.
type openWatch struct {
	stop  context.CancelFunc
	done  chan struct{}
	began time.Time

	version string
	heard   time.Time
	changed bool
	worked  bool
	err     error // nil if it was stopped
}

// rank says which streams get the watches.
func (st *stream) rank() int {
	switch {
	case readOrder(st.Resource) != 0:
		return 3
	case st.hasObjects.Load():
		return 2
	case st.isNewKind, slices.Contains(usualGroups, st.Resource.Group):
		return 1
	default:
		return 0
	}
}

// makeRoomFor takes the watch of a less important stream if all are in use.
func (s *scheduler) makeRoomFor(st *stream) bool {
	var least *stream
	open := 0

	for _, other := range s.streams {
		if other.watch != nil {
			open++
			if least == nil || other.rank() <= least.rank() {
				least = other
			}
		}
	}

	if open < MaxWatches {
		return true
	}
	if least.rank() >= st.rank() {
		return false
	}

	least.stopWatch()
	least.due = time.Now().Add(s.pollInterval(least))
	return true
}

func (s *scheduler) startWatch(st *stream) {
	ctx, stop := context.WithCancel(s.group.Context())
	w := &openWatch{stop: stop, done: make(chan struct{}), began: wallClock(), version: st.version, heard: st.heard}
	st.watch = w

	started := s.group.Go("watching "+st.Resource.FullName(), func(context.Context) {
		defer run.Wake(s.wake)
		defer close(w.done)

		if w.err = s.follow(ctx, st, w); w.err != nil && !w.isUnsupported() {
			for _, store := range s.Stores() { // at once, because the scheduler may be waiting for a request
				store.Lose(st.Stream, w.heard, gapReason(w.err))
			}
		}
	})
	if !started {
		close(w.done)
	}
}

// isUnsupported reports whether the resource can be listed, but not watched.
func (w *openWatch) isUnsupported() bool {
	return !w.worked && (apierrors.IsForbidden(w.err) || apierrors.IsMethodNotSupported(w.err))
}

// follow ends with the first request that fails. Resuming after that could hide a restore of etcd, which only a list shows.
func (s *scheduler) follow(ctx context.Context, st *stream, w *openWatch) error {
	take := func(kind watch.EventType, value []byte) error { return s.take(st, w, kind, value) }

	var connected time.Time // until when the last watch had a working connection

	for short := 0; short < mostShortWatches; {
		opened, from := time.Now(), w.version
		err := s.options.API.Watch(ctx, st.listOptions(), from, take)

		switch {
		case ctx.Err() != nil:
			return nil
		case cluster.IsDisconnected(err): // the connection has ended the last watch, so that was not behind
			w.hear(connected.Add(-deliverySlack))
			return err
		case err != nil && !apierrors.IsTooManyRequests(err): // a watch cache answers with 429 while it starts
			return err
		case err == nil && (w.version != from || time.Since(opened) >= settled):
			w.hear(opened)
			connected = s.options.API.LastHeard()
			short = 0
		default:
			short++
			run.Sleep(ctx, time.Duration(short)*200*time.Millisecond, nil)
		}
	}

	return errUnstable
}

func (w *openWatch) hear(at time.Time) {
	w.worked = true
	if at.After(w.heard) {
		w.heard = at
	}
}

func (s *scheduler) take(st *stream, w *openWatch, kind watch.EventType, value []byte) error {
	now := time.Now()
	object, err := st.describe(value)
	if err != nil {
		return err
	}

	w.version = object.ResourceVersion
	w.hear(now.Add(-deliverySlack))
	if kind == watch.Bookmark {
		return nil
	}

	w.changed = true
	st.hasObjects.Store(true)

	event := versions.Event{Object: object, Added: kind == watch.Added, Deleted: kind == watch.Deleted, At: now, Since: s.delayedSince(w)}
	for _, store := range s.Stores() {
		store.Observe(st.Stream, event)
	}

	if st.Resource.FullName() == definitions {
		s.definedAt.Store(&now)
		run.Wake(s.wake)
	}
	return nil
}

// stopWatch ends the watch, if there is one, and waits for it.
func (st *stream) stopWatch() {
	if st.watch != nil {
		st.watch.stop()
		<-st.watch.done
		st.reapWatch()
	}
}

// reapWatch takes over from a watch that has ended, and reports whether that has failed.
func (st *stream) reapWatch() (failed bool) {
	w := st.watch
	if w == nil {
		return false
	}

	select {
	case <-w.done:
	default:
		return false
	}

	w.stop()
	st.watch, st.heard = nil, w.heard
	if w.changed {
		st.digest = 0
	}
	if w.worked {
		st.failures = 0
	}

	switch {
	case w.isUnsupported():
		st.watchAfter = time.Now().Add(forbiddenRetry)
		st.due = time.Now().Add(pollCommonEvery)
	case w.err != nil:
		st.err, st.digest = w.err, 0
		st.backOff()
	}

	return st.err != nil
}
