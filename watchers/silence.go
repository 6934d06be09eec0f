package watchers

import (
	"errors"
	"fmt"
	"time"
)

// errSilent ends a watch that has received nothing for [Options.Silence].
var errSilent = errors.New("the watch stalled")

const (
	// atOnce is how soon a new watch delivers events from before it was opened.
	atOnce = time.Second
	// maxKept is how many consecutive watches must have held events back before the rows count as stale.
	maxKept = 2
)

// silence detects watches that receive nothing although their connection works, for example because a proxy holds back
// their answers but passes everything else.
//
// A watch that has been silent for a long time is reopened where it ended. This costs one request, is invisible to the
// user, and delivers anything that was held back. Silence alone does not prove a fault: the API server sends a bookmark
// every minute, but only once there is something newer than the version at which the watch started (k8s.io/apiserver,
// pkg/storage/cacher: nextBookmarkTime and cacheWatcher.process), and some servers never send any. A watch has held
// events back if it received a bookmark before it fell silent, or if the next watch receives events as soon as it is
// open.
type silence struct {
	limit    time.Duration // Options.Silence of the last watch that fell silent
	opened   time.Time     // when the last watch was opened
	since    time.Time     // when a watch that was ended for its silence last received anything; zero once the next one is known to work
	promised bool          // this watch has received a bookmark
	after    bool          // this watch has received nothing yet, and the last one fell silent, perhaps for a good reason
	kept     int           // consecutive watches that held events back
}

func (w *silence) open() { w.opened, w.since, w.promised = time.Now(), time.Time{}, false }

// fell records that the watch has fallen silent.
func (w *silence) fell(limit time.Duration, last time.Time) {
	if w.limit, w.since, w.after = limit, last, !w.promised; w.promised {
		w.kept++
	}
}

// came records that the watch has received something. It returns whether that changes the state.
func (w *silence) came(bookmark bool) bool {
	w.promised = w.promised || bookmark
	if !w.after && w.kept == 0 {
		return false
	}
	before := w.stale()
	switch age := time.Since(w.opened); {
	case age > w.limit/3: // watches work again
		w.kept = 0
	case w.after && !bookmark && age < atOnce:
		w.kept++
	}
	w.after = false
	return w.stale() != before
}

func (w *silence) stale() bool { return w.kept >= maxKept }

func (w *silence) why() string {
	return fmt.Sprintf("updates are delayed: a proxy between fathom and the API server may be buffering the watch. Reconnecting every %v", w.limit)
}

// silent records that a watch was ended because it received nothing. last is when it last received anything.
func (s *status) silent(limit time.Duration, last time.Time) {
	s.set(func() {
		s.silence.fell(limit, last)
		s.open, s.lost = false, time.Now() // not last: the next watch is open immediately, so the user should not see a change
	})
}

// bookmark records a bookmark that does not end a list.
func (s *status) bookmark() {
	s.mu.Lock()
	tell := s.silence.came(true)
	s.mu.Unlock()
	if tell {
		s.set(nil)
	}
}

// isHeldBack reports whether something between fathom and the API server delays the events of this source's watches.
func (s *status) isHeldBack() bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.silence.stale()
}
