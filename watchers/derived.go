package watchers

import (
	"context"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"fathom/watchers/feed"
)

// Inputs is what the build function of a [Derived] may read. It is valid only during the call.
type Inputs struct {
	srcs   map[Key]*source
	deltas map[Key]feed.Delta
	states map[Key]feed.State // as of before the rows, so that a source is never live without them
	Now    time.Time
}

// Changes returns what has changed in a source since the last build. Each change has the row before and after it;
// either is nil if there was none. If full is true, the build has to start over: the changes then contain every current
// row as "after". full is the same for all sources.
func (in Inputs) Changes(k Key) (full bool, each iter.Seq2[feed.Row, feed.Row]) {
	d, ok := in.deltas[k]
	if !ok {
		return true, func(yield func(before, after feed.Row) bool) {
			for _, r := range in.Rows(k) {
				if !yield(nil, r) {
					return
				}
			}
		}
	}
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
	d, ok := in.deltas[k]
	return !ok || !d.Empty()
}

// Rows returns all rows of a source, in no particular order.
func (in Inputs) Rows(k Key) []feed.Row {
	if s := in.srcs[k]; s != nil {
		return s.store.All()
	}
	return nil
}

// State returns the state of a source.
func (in Inputs) State(k Key) feed.State { return in.states[k] }

// Worst returns the worst state of all sources.
func (in Inputs) Worst() feed.State {
	worst := feed.State{Phase: feed.Live}
	first := true
	for k := range in.srcs {
		if st := in.State(k); first || feed.Badness(st.Phase) > feed.Badness(worst.Phase) {
			worst, first = st, false
		}
	}
	return worst
}

// AsOf returns until when the rows are known to be true: now, unless a source no longer answers. What depends on the time, such as a pod
// that has been starting for long, must be judged as of then.
func (in Inputs) AsOf() time.Time {
	if st := in.Worst(); st.Phase == feed.Stale && !st.Since.IsZero() {
		return st.Since
	}
	return in.Now
}

// DerivedSnapshot is an immutable value computed from several sources.
type DerivedSnapshot[T any] struct {
	Gen    uint64
	Value  *T
	State  feed.State         // the worst state of all sources
	States map[Key]feed.State // the state of each source
	At     time.Time
}

// Derived computes a value from several sources in its own goroutine, as often as a feed does. The build function is
// never called concurrently, and may keep state between calls (see [Inputs.Changes]).
type Derived[T any] struct {
	hub   *Hub
	in    Inputs
	keys  []Key
	subs  map[*source]*feed.Subscription
	wake  chan struct{}
	fn    func(Inputs) *T
	cur   atomic.Pointer[DerivedSnapshot[T]]
	every time.Duration
	stop  context.CancelFunc
	once  sync.Once
}

// Derive opens the sources and starts the builder, which calls build in its own goroutine. If every is positive, build
// is also called at that interval without any change, for values that depend on the time, such as "the last 15
// minutes".
func Derive[T any](h *Hub, keys []Key, every time.Duration, build func(Inputs) *T) *Derived[T] {
	return DeriveWithin(h, keys, feed.Within{}, every, build)
}

// DeriveWithin is like Derive, but [Inputs.Changes] only has the rows that an index selects.
func DeriveWithin[T any](h *Hub, keys []Key, within feed.Within, every time.Duration, build func(Inputs) *T) *Derived[T] {
	d := &Derived[T]{
		hub: h, fn: build, every: every, wake: make(chan struct{}, 1),
		in: Inputs{srcs: map[Key]*source{}}, subs: map[*source]*feed.Subscription{},
	}
	d.cur.Store(&DerivedSnapshot[T]{Value: new(T), At: time.Now()})
	for _, k := range keys {
		if d.in.srcs[k] != nil { // its objects are related to each other
			continue
		}
		src := h.acquire(k)
		d.keys = append(d.keys, k)
		d.in.srcs[k] = src
		d.subs[src] = src.store.Subscribe(d.wake, within)
	}
	d.stop = h.start("derived", d.run)
	return d
}

// Again calls build soon, because something else that it uses has changed.
func (d *Derived[T]) Again() {
	select {
	case d.wake <- struct{}{}:
	default: // it will be called anyway
	}
}

// Snapshot returns the latest snapshot. Neither it nor its Value is ever nil. Gen is 0 until the first build.
func (d *Derived[T]) Snapshot() *DerivedSnapshot[T] { return d.cur.Load() }

// Close stops the builder and releases the sources.
func (d *Derived[T]) Close() {
	d.once.Do(func() {
		d.stop()
		for src, sub := range d.subs {
			src.store.Unsubscribe(sub)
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
	prev := d.cur.Load()
	in := d.in
	in.Now = time.Now()
	in.states = make(map[Key]feed.State, len(d.keys))
	worst := feed.State{Phase: feed.Live}
	for i, k := range d.keys {
		st := d.in.srcs[k].status.State()
		in.states[k] = st
		if i == 0 || feed.Badness(st.Phase) > feed.Badness(worst.Phase) {
			worst = st
		}
	}
	in.deltas = d.take(prev.Gen == 0)
	d.cur.Store(&DerivedSnapshot[T]{Gen: prev.Gen + 1, Value: d.fn(in), State: worst, States: in.states, At: in.Now})
}

// take returns what has changed in each source, or all rows of all sources if full is true or any source needs it.
func (d *Derived[T]) take(full bool) map[Key]feed.Delta {
	deltas := make(map[Key]feed.Delta, len(d.keys))
	anew := full
	for _, k := range d.keys {
		src := d.in.srcs[k]
		deltas[k] = src.store.Take(d.subs[src], full)
		anew = anew || deltas[k].Full
	}
	for k, part := range deltas {
		if anew && !part.Full {
			src := d.in.srcs[k]
			deltas[k] = src.store.Take(d.subs[src], true)
		}
	}
	return deltas
}
