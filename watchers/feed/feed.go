package feed

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"fathom/internal/run"
)

// Feed is a sorted and filtered list of rows: of one resource (watchers.Hub.Open), computed from several resources
// (watchers.Hub.Join), or set by a poller ([StaticSource.Open]). Its builder goroutine publishes snapshots; reading the latest one is
// an atomic load.
type Feed struct {
	store   *Store
	state   func() State
	release func() // releases the source of the rows
	min     time.Duration
	few     func() bool // reports whether the caller may build synchronously, because there are few rows; nil: never
	wake    chan struct{}
	asked   chan struct{} // signals a new query, which is built at once
	sub     *Subscription
	cur     atomic.Pointer[Snapshot]

	mu      sync.Mutex
	query   Query
	qgen    uint64
	answers chan struct{} // closed when Wait should check again; nil if nobody waits
	closed  bool

	start func(run func(context.Context)) context.CancelFunc
	begun sync.Once
	stop  context.CancelFunc // set once the builder has started
	once  sync.Once

	building sync.Mutex // held while building; guards the fields below
	built    uint64     // qgen of the latest snapshot
	sorted   order      // all rows in the query's order, unfiltered
	sort     string     // Query.Sort of that order
}

// New opens a feed of a store. start runs the builder in a goroutine, once it is needed, and returns a function
// that stops it.
func New(store *Store, q Query, min time.Duration, state func() State, release func(), start func(func(context.Context)) context.CancelFunc) *Feed {
	f := &Feed{store: store, state: state, release: release, min: min, query: q, start: start, wake: make(chan struct{}, 1), asked: make(chan struct{}, 1)}
	first := &Snapshot{Tag: q.Tag, State: state(), At: time.Now()}
	if first.State.Phase == Live { // the source is shared and already live, but this feed has no rows yet
		first.State = State{Phase: Connecting, Since: first.At}
	}
	f.cur.Store(first)
	f.sub = store.subscribe(&Subscription{wake: f.wake, within: q.Within, hasSnapshots: true})
	return f
}

// Begin starts the builder and returns f.
func (f *Feed) Begin() *Feed {
	f.begun.Do(func() {
		f.asked <- struct{}{} // if the store already has rows, show them at once
		f.stop = f.start(f.run)
	})
	return f
}

// Snapshot returns the latest snapshot. It is never nil, and reading it is one atomic load.
func (f *Feed) Snapshot() *Snapshot { return f.cur.Load() }

// SetQuery changes which rows are shown and in what order. The next snapshot is built at once and carries the query's
// Tag. On a static source with few rows, it is ready when SetQuery returns.
func (f *Feed) SetQuery(q Query) {
	f.mu.Lock()
	f.query = q
	f.qgen++
	f.mu.Unlock()
	if f.few != nil && f.few() {
		f.Build()
		return
	}
	f.Begin()
	run.Wake(f.asked)
}

// Wait blocks until a snapshot answers the query with this tag, the feed is closed, or ctx ends.
func (f *Feed) Wait(ctx context.Context, tag string) {
	for {
		f.mu.Lock()
		if f.closed || f.cur.Load().Tag == tag {
			f.mu.Unlock()
			return
		}
		if f.answers == nil {
			f.answers = make(chan struct{})
		}
		answers := f.answers
		f.mu.Unlock()
		select {
		case <-ctx.Done():
			return
		case <-answers:
		}
	}
}

// Close ends the feed. Its last snapshot stays readable. The source keeps running for the hub's grace period.
func (f *Feed) Close() {
	f.once.Do(func() {
		f.begun.Do(func() { f.stop = func() {} })
		f.stop()
		f.mu.Lock()
		f.closed = true
		f.answeredLocked()
		f.mu.Unlock()
		f.store.Unsubscribe(f.sub)
		f.release()
	})
}

func (f *Feed) run(ctx context.Context) {
	Pace(ctx, f.min, f.wake, f.asked, f.Build)
}

// Pace calls build after wake, at most once per interval min, and immediately after urgent.
func Pace[T any](ctx context.Context, min time.Duration, wake <-chan struct{}, urgent <-chan T, build func()) {
	var last time.Time
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-urgent:
		case <-wake:
			if wait := min - time.Since(last); wait > 0 {
				timer.Reset(wait)
				select {
				case <-ctx.Done():
					return
				case <-timer.C:
				case <-urgent:
				}
			}
		}
		select { // this build also covers what arrived while we waited
		case <-wake:
		default:
		}
		last = time.Now()
		build()
	}
}

// Build publishes the next snapshot. The cost depends on how many rows have changed. Only a new filter looks at every
// row, and only a new order sorts.
func (f *Feed) Build() {
	f.building.Lock()
	defer f.building.Unlock()
	f.mu.Lock()
	q, qgen := f.query, f.qgen
	f.mu.Unlock()
	if q.Less == nil && q.Key == nil {
		q.Sort = "namespace, name"
	}
	prev := f.cur.Load()
	requery := f.built != qgen || prev.Gen == 0
	resort := prev.Gen == 0 || f.built != qgen && (q.Sort == "" || q.Sort != f.sort)
	state := f.state() // read before taking the rows: if it is live, all rows are there
	d := f.store.Take(f.sub, resort)
	if d.Empty() && state == prev.State && !requery {
		return
	}
	next := &Snapshot{
		Gen: prev.Gen + 1, Tag: q.Tag, Total: d.total, State: state, At: time.Now(), Columns: d.Columns,
		rows: prev.rows, total: prev.total, store: f.store, sub: f.sub, seq: d.seq,
	}
	if next.total == nil || requery {
		next.total = q.total()
	}
	switch {
	case d.Full:
		f.sorted, f.sort = q.sorted(d.Rows), q.Sort
		next.rows = filterOrder(f.sorted, q.Match)
	case requery:
		f.sorted = amend(f.sorted, d.Changes, next.total, nil)
		if q.Narrows != "" && q.Narrows == prev.Tag {
			next.rows = filterOrder(amend(prev.rows, d.Changes, next.total, q.Match), q.Match)
		} else {
			next.rows = filterOrder(f.sorted, q.Match)
		}
	case len(d.Changes) > 0:
		f.sorted = amend(f.sorted, d.Changes, next.total, nil)
		next.rows = f.sorted
		if q.Match != nil {
			next.rows = amend(prev.rows, d.Changes, next.total, q.Match)
		}
	}
	f.built = qgen
	f.cur.Store(next)
	if requery {
		f.mu.Lock()
		f.answeredLocked()
		f.mu.Unlock()
	}
}

func (f *Feed) answeredLocked() {
	if f.answers != nil {
		close(f.answers)
		f.answers = nil
	}
}

func filterOrder(o order, match func(Row) bool) order {
	if match == nil {
		return o
	}
	return o.filter(match)
}

// amend returns a copy of an order without the rows that were removed, and with those that were added and match.
func amend(o order, changes []change, total func(a, b Row) int, match func(Row) bool) order {
	if len(changes) == 0 {
		return o
	}
	e := o.edit(total)
	for _, c := range changes {
		after := c.After
		if after != nil && match != nil && !match(after) {
			after = nil
		}
		e.change(c.Before, after)
	}
	return e.order()
}
