package watchers

import (
	"context"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"fathom/internal/run"
	"fathom/watchers/feed"
)

// Inputs is what the build function of a [Derived] may read. It is valid only during the call.
type Inputs struct {
	stores map[Key]*feed.Store
	worst  feed.State
	deltas map[Key]feed.Delta
	states map[Key]feed.State // as of before the rows, so that a source is never live without them
	Now    time.Time
	saved  time.Time // see [Hub.Saved]
}

// Present is [Hub.Now] at the time of the build.
func (in Inputs) Present() time.Time {
	if !in.saved.IsZero() {
		return in.saved
	}
	return in.Now
}

// Changes returns what has changed in a source since the last build. Each change has the row before and after it;
// either is nil if there was none. If full is true, the build has to start over: the changes then contain every current
// row as "after". full is the same for all sources.
func (in Inputs) Changes(k Key) (full bool, each iter.Seq2[feed.Row, feed.Row]) {
	d := in.deltas[k]
	return d.Full, func(yield func(before, after feed.Row) bool) {
		for _, r := range d.Rows {
			if !yield(nil, r) {
				return
			}
		}
		for _, c := range d.Changes {
			if !yield(c.Before, c.After) {
				return
			}
		}
	}
}

// Changed reports whether a source has changed since the last build.
func (in Inputs) Changed(k Key) bool {
	d := in.deltas[k]
	return !d.Empty()
}

// Rows returns all rows of a source, in no particular order.
func (in Inputs) Rows(k Key) []feed.Row {
	if s := in.stores[k]; s != nil {
		return s.All()
	}
	return nil
}

// State returns the state of a source.
func (in Inputs) State(k Key) feed.State { return in.states[k] }

// Worst returns the worst state of all sources.
func (in Inputs) Worst() feed.State { return in.worst }

// AsOf returns until when the rows are known to be true: now, unless a source no longer answers. What depends on the time, such as a pod
// that has been starting for long, must be judged as of then.
func (in Inputs) AsOf() time.Time {
	if st := in.Worst(); st.Phase == feed.Stale && !st.Since.IsZero() && in.saved.IsZero() {
		return st.Since
	}
	return in.Present()
}

// DerivedSnapshot is an immutable value computed from several sources.
type DerivedSnapshot[T any] struct {
	Gen    uint64
	Value  *T
	State  feed.State         // the worst state of all sources
	States map[Key]feed.State // the state of each source
}

// Derived computes a value from several sources in its own goroutine, as often as a feed does. The build function is
// never called concurrently, and may keep state between calls (see [Inputs.Changes]).
type Derived[T any] struct {
	hub     *Hub
	srcs    []*source
	tracker *Tracker
	wake    chan struct{}
	fn      func(Inputs) *T
	cur     atomic.Pointer[DerivedSnapshot[T]]
	every   time.Duration
	stop    context.CancelFunc
	once    sync.Once
}

// Derive opens the sources and starts the builder, which calls build in its own goroutine. If every is positive, build
// is also called at that interval without any change, for values that depend on the time, such as "the last 15
// minutes".
func Derive[T any](h *Hub, keys []Key, every time.Duration, build func(Inputs) *T) *Derived[T] {
	return DeriveWithin(h, keys, feed.Within{}, every, build)
}

// DeriveWithin is like Derive, but [Inputs.Changes] only has the rows that an index selects.
func DeriveWithin[T any](h *Hub, keys []Key, within feed.Within, every time.Duration, build func(Inputs) *T) *Derived[T] {
	d := &Derived[T]{hub: h, fn: build, every: every, wake: make(chan struct{}, 1)}
	d.cur.Store(&DerivedSnapshot[T]{Value: new(T)})
	stores := map[Key]*feed.Store{}
	for _, k := range keys {
		if stores[k] == nil { // a key is there twice if its objects are related to each other
			src := h.acquire(k)
			d.srcs, stores[k] = append(d.srcs, src), src.store
		}
	}
	d.tracker = Track(stores, d.wake, within)
	d.stop = h.g.Start("derived", d.run)
	return d
}

// Again calls build soon, because something else that it uses has changed.
func (d *Derived[T]) Again() { run.Wake(d.wake) }

// Snapshot returns the latest snapshot. Neither it nor its Value is ever nil. Gen is 0 until the first build.
func (d *Derived[T]) Snapshot() *DerivedSnapshot[T] { return d.cur.Load() }

// Close stops the builder and releases the sources.
func (d *Derived[T]) Close() {
	d.once.Do(func() {
		d.stop()
		d.tracker.Close()
		for _, src := range d.srcs {
			d.hub.release(src)
		}
	})
}

func (d *Derived[T]) run(ctx context.Context) {
	var tick <-chan time.Time
	if d.every > 0 {
		t := time.NewTicker(d.every)
		defer t.Stop()
		tick = t.C
	}
	feed.Pace(ctx, d.hub.opt.MinPublish, d.wake, tick, d.build)
}

func (d *Derived[T]) build() {
	now, states, worst := time.Now(), make(map[Key]feed.State, len(d.srcs)), feed.State{Phase: feed.Live}
	for i, src := range d.srcs {
		st := src.status.State()
		if states[src.key] = st; i == 0 || feed.Badness(st.Phase) > feed.Badness(worst.Phase) {
			worst = st
		}
	}
	in := d.tracker.Take(now)
	in.states, in.worst, in.saved = states, worst, d.hub.Saved()
	d.cur.Store(&DerivedSnapshot[T]{Gen: d.cur.Load().Gen + 1, Value: d.fn(in), State: worst, States: states})
}

// Tracker follows the changes of several stores in step.
type Tracker struct {
	stores map[Key]*feed.Store
	subs   map[Key]*feed.Subscription
}

// Track subscribes to the stores. wake is signalled when there is something to take.
func Track(stores map[Key]*feed.Store, wake chan struct{}, within feed.Within) *Tracker {
	t := &Tracker{stores, map[Key]*feed.Subscription{}}
	for k, s := range stores {
		t.subs[k] = s.Subscribe(wake, within)
	}
	return t
}

// Take returns what has changed in each store, or all rows of all stores if any needs that, as they do the first time.
func (t *Tracker) Take(now time.Time) Inputs {
	deltas, anew := make(map[Key]feed.Delta, len(t.stores)), false
	for k, s := range t.stores {
		deltas[k] = s.Take(t.subs[k], false)
		anew = anew || deltas[k].Full
	}
	for k, part := range deltas {
		if anew && !part.Full {
			deltas[k] = t.stores[k].Take(t.subs[k], true)
		}
	}
	return Inputs{stores: t.stores, deltas: deltas, Now: now}
}

// Close ends the subscriptions.
func (t *Tracker) Close() {
	for k, s := range t.stores {
		s.Unsubscribe(t.subs[k])
	}
}
