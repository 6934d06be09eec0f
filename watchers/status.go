package watchers

import (
	"fmt"
	"sync"
	"time"

	"fathom/internal/coverage"
	"fathom/watchers/feed"
)

// reopenGrace is how long a watch may be closed before its data counts as stale. Servers end every watch after some
// minutes, and the next one is open within milliseconds.
const reopenGrace = 2 * time.Second

// status tracks the condition of a source and computes its State. The source's goroutines and the heartbeat update it.
type status struct {
	resource string
	changed  func() // called without the lock when the state has changed

	mu        sync.Mutex
	synced    bool      // a complete list has arrived at least once
	open      bool      // a watch is open, or the last poll was answered
	lost      time.Time // when the watch was closed
	listing   bool      // a list is arriving
	listed    time.Time // when a complete list arrived whose watch is not open yet; zero otherwise
	waiting   bool      // waiting for a slot to list
	throttled time.Time // the server has asked not to be contacted before this time
	loaded    int
	note      string        // what a live source has to say
	doubt     string        // why it may be behind, although it is live
	lacking   error         // why its origin has not all objects
	watched   bool          // a watch has been open at least once
	refusals  int           // of watches, since then
	polling   time.Duration // if the source has no watch verb: how often it is listed
	silence   silence
	err       error
	deniedAt  time.Time // when a list was first forbidden, since the last complete one
	health    Health
	fallback  bool                            // listing all namespaces is denied, so they are tried one by one
	union     func(own feed.State) feed.State // while namespaces are read one by one: computes their combined state
	cur       feed.State
}

func newStatus(resource string, changed func()) *status {
	return &status{resource: resource, changed: changed, cur: feed.State{Phase: feed.Connecting, Since: time.Now()}}
}

// State returns the current state.
func (s *status) State() feed.State {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cur.Phase == feed.Connecting && s.union == nil {
		s.cur.Loaded = s.loaded
	}
	return s.cur
}

// own returns the state of the source's own requests, ignoring those for single namespaces.
func (s *status) own() feed.State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.compute(time.Now())
}

func (s *status) isSynced() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.synced
}

// set changes the status and computes the state again.
func (s *status) set(f func()) {
	s.mu.Lock()
	if f != nil {
		f()
	}
	now := time.Now()
	next := s.compute(now)
	switch {
	case s.union != nil:
		next = s.union(next)
	case s.fallback && next.Phase == feed.Denied:
		next = feed.State{Phase: feed.Connecting, Since: now, Why: next.Why}
	}
	if next.Phase == s.cur.Phase && next.Phase != feed.Stale {
		next.Since = s.cur.Since
	}
	diff := next != s.cur
	s.cur = next
	s.mu.Unlock()
	if diff && s.changed != nil {
		s.changed()
	}
}

func (s *status) compute(now time.Time) feed.State {
	switch {
	case s.err != nil && isDenied(s.err):
		return feed.State{Phase: feed.Denied, Since: now, Why: Explain(s.err), Verb: "list", Resource: s.resource, Lacks: s.lacks()}
	case s.err != nil && isUnsupported(s.err):
		return feed.State{
			Phase: feed.Unsupported, Since: now, Why: Explain(s.err), Verb: "list", Resource: s.resource,
			Lacks: s.lacks(), Collected: collectedOf(s.err),
		}
	case !s.synced:
		return feed.State{
			Phase: feed.Connecting, Since: now, Why: s.trouble(), Loaded: s.loaded, Resource: s.resource,
			Lacks: s.lacks(), Collected: collectedOf(s.err),
		}
	case s.health.Down:
		since := s.health.LastOK
		if s.lost.Before(since) && !s.lost.IsZero() && !s.open {
			since = s.lost
		}
		if s.health.EtcdFails {
			return feed.State{Phase: feed.Stale, Since: since, Why: s.health.Why + "; showing cached data"}
		}
		return feed.State{Phase: feed.Stale, Since: since, Why: s.health.Why}
	case s.err != nil, !s.throttled.IsZero() && !s.open, !s.open && now.Sub(s.lost) > reopenGrace:
		st := feed.State{Phase: feed.Stale, Since: s.lost, Why: s.trouble()}
		if st.Why == "" && s.listing {
			st.Why = fmt.Sprintf("relisting, %d loaded so far", s.loaded)
		} else if st.Why == "" {
			st.Why = "the watch closed and has not reconnected yet"
		}
		if last := s.silence.since; !last.IsZero() && last.Before(st.Since) {
			st.Since = last
		}
		return st
	case s.silence.stale():
		return feed.State{Phase: feed.Stale, Since: s.silence.opened, Why: s.silence.why()}
	case s.polling == 0 && !s.listed.IsZero() && now.Sub(s.listed) > reopenGrace:
		return feed.State{Phase: feed.Stale, Since: s.listed, Why: "the watch is not established yet: showing the last list result"}
	case s.lacking != nil:
		return feed.State{
			Phase: feed.Live, Since: now, Why: s.lacking.Error(), Resource: s.resource,
			Partial: true, Lacks: coverage.NotCollected, Collected: collectedOf(s.lacking),
		}
	case s.doubt != "":
		return feed.State{Phase: feed.Live, Since: now, Why: s.doubt, Partial: true}
	case s.polling > 0:
		return feed.State{Phase: feed.Live, Since: now, Why: fmt.Sprintf("watch unavailable: polling every %v", s.polling)}
	}
	return feed.State{Phase: feed.Live, Since: now, Why: s.note}
}

// lacks returns why there is no complete list. It is Complete while the list is only loading.
func (s *status) lacks() coverage.Level {
	if s.err == nil && s.health.Down {
		return coverage.Failed
	}

	return coverage.LevelOf(s.err)
}

// trouble returns what keeps a source from being live, or "" if nothing does.
func (s *status) trouble() string {
	switch {
	case !s.throttled.IsZero():
		return "throttled by the API server (429) until " + s.throttled.Format(time.TimeOnly)
	case s.err != nil:
		return Explain(s.err)
	case s.health.Down:
		return s.health.Why
	case s.waiting:
		return waitingWhy
	}
	return ""
}

// list records that a list begins, and resets the count of its objects.
func (s *status) list() {
	s.set(func() { s.loaded, s.listing, s.note, s.silence.after = 0, true, "", false })
}

// wait records whether the next list is waiting for its turn.
func (s *status) wait(on bool) { s.set(func() { s.waiting = on }) }

// throttle records that the server has asked not to be contacted before until, or, with the zero time, that this is
// over.
func (s *status) throttle(until time.Time) {
	s.set(func() {
		if s.throttled = until; until.IsZero() {
			return
		}
		if s.open || s.lost.IsZero() {
			s.lost = s.lastTrue()
		}
		s.open, s.err = false, nil
	})
}

// opened records that a watch is open that continues from the current rows, so that they are up to date.
func (s *status) opened() {
	s.set(func() {
		s.polling, s.watched, s.refusals = 0, true, 0
		s.silence.open()
		s.open, s.listing, s.err, s.listed = true, false, nil, time.Time{}
	})
}

// event records that an object has arrived.
func (s *status) event() {
	s.mu.Lock()
	s.loaded++
	listing := s.listing
	// The number of loaded objects is published with the rows (see State), so that the fifty thousand objects of a list
	// do not each compute the state.
	tell := listing && (s.loaded == 1 || s.err != nil)
	if listing {
		s.err = nil // the problem is over
	} else {
		tell = s.silence.came(false)
	}
	s.mu.Unlock()
	if tell {
		s.set(nil)
	}
}

// remark sets what a live source says about itself until it is listed again.
func (s *status) remark(note string) { s.set(func() { s.note = note }) }

// doubted sets why a live source may be behind, or "".
func (s *status) doubted(why string) { s.set(func() { s.doubt = why }) }

// turned records that the objects come from another origin from now on.
func (s *status) turned(h Health) {
	s.set(func() {
		if s.open {
			s.open, s.lost = false, s.lastTrue()
		}
		s.health = h
		s.doubt = ""
		s.lacking = nil
		s.silence = silence{}
	})
}

// whole records that a complete list has arrived.
func (s *status) whole() {
	s.set(func() {
		s.synced, s.open, s.listing, s.err, s.union, s.listed = true, true, false, nil, nil, time.Now()
		s.deniedAt = time.Time{}
	})
}

// closed records that the watch ended, for whatever reason.
func (s *status) closed() {
	s.set(func() {
		if s.open {
			s.open, s.lost = false, s.lastTrue()
		}
	})
}

// failed records that a request got an error or no answer.
func (s *status) failed(err error) {
	s.set(func() {
		if s.open || s.lost.IsZero() {
			s.lost = s.lastTrue()
		}
		s.open, s.err = false, err
	})
}

// noteDenial reports whether the source has had a list, and has been forbidden for less than some time since.
func (s *status) noteDenial(patience time.Duration) (isNew bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.deniedAt.IsZero() {
		s.deniedAt = time.Now()
	}
	return s.synced && time.Since(s.deniedAt) < patience
}

// polled records that a watch was refused although the list was not, so the source has to be listed repeatedly. A
// source that has been watched before is not downgraded at once, because a server that has just started refuses
// everything for a moment.
func (s *status) polled(every time.Duration) {
	s.set(func() {
		if s.refusals++; !s.watched || s.refusals > 3 {
			s.polling = every
		}
	})
}

func (s *status) isPolling() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.polling > 0 && s.err == nil
}

// beat applies the result of a heartbeat.
func (s *status) beat(h Health) {
	s.set(func() { s.health = h })
}

// lastTrue returns when the rows were last known to be true. That is now, unless the server had stopped responding
// before, or they have only been listed so far.
func (s *status) lastTrue() time.Time {
	if !s.listed.IsZero() {
		return s.listed
	}
	if s.health.Down && !s.health.LastOK.IsZero() {
		return s.health.LastOK
	}
	return time.Now()
}
