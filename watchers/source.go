package watchers

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// source is one watched resource: a store, its state, and the part that keeps it up to date. While listing all
// namespaces together is denied, parts for single namespaces do that instead; see parts.go.
type source struct {
	hub    *Hub
	key    Key
	kind   *kinds.Kind // nil if its rows are TableRows
	proj   *kinds.Projector
	store  *feed.Store
	status *status
	stop   context.CancelFunc
	main   *part
	fields atomic.Pointer[kinds.Fields] // nil if its rows keep no others than always

	// Guarded by the hub's lock.
	refs int
	idle time.Time

	// opened is when the source was last opened, since epoch, or 0 while it is not shown.
	opened atomic.Int64

	mu    sync.Mutex
	kicks chan struct{} // closed and replaced by kick
	union *union        // nil while all namespaces are read together
	// denial is the source's own context while the list of all namespaces is denied, and otherwise nil.
	denial context.Context
	// other ends when everything has to be read again, and is then replaced.
	other   context.Context
	changed context.CancelFunc
}

func newSource(h *Hub, key Key) *source {
	s := &source{hub: h, key: key, kind: key.kindOf(), proj: kinds.NewProjector(), store: feed.NewStore(), kicks: make(chan struct{})}
	s.other, s.changed = context.WithCancel(context.Background())
	s.status = newStatus(key.resource(), s.store.PokeAll)
	s.main = &part{src: s, namespace: key.Namespace, status: s.status, rows: wholeRows{s.store, s}}
	if Several(key.Namespace) { // the list of all is cheaper than one for each, and notices new ones
		s.main.namespace = ""
		s.status.fallback = s.namespaced()
	}
	if key.As != nil && key.As.Index != nil { // the index lasts as long as the source, so that the next question finds it ready
		s.store.KeepIndex(key.As.Index)
	}
	s.main.slot = &ticket{slots: &h.slots, part: s.main}
	s.store.OnSync = func(rows int) { s.status.whole(); h.thrift.Listed(rows) }
	s.store.Same = sameVersion
	s.store.OnChange = h.thrift.Changed
	s.status.beat(h.Health())
	if h.Origin() == nil {
		s.status.failed(ErrNoKube)
	}
	return s
}

// namespaced reports whether the resource may have namespaces. For resources without typed rows this is not known, and
// the origin answers 404 if it has none.
func (s *source) namespaced() bool { return s.kind == nil || s.kind.Namespaced }

// kick ends any wait of the source, except one that the server has asked for.
func (s *source) kick() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.kicks)
	s.kicks = make(chan struct{})
}

func (s *source) kicked() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.kicks
}

func (s *source) run(ctx context.Context) {
	if s.hub.Origin() != nil {
		s.main.run(ctx)
	}
}

// part keeps the rows of one namespace, or of all namespaces, up to date.
type part struct {
	src       *source
	namespace string // empty: all
	status    *status
	rows      rowStore
	slot      *ticket
	end       context.CancelFunc // ends the part of a single namespace
}

// rowStore is how a part writes to the store.
type rowStore interface {
	Put(feed.Row)
	Remove(feed.Row)
	Replace([]feed.Row)
	Preview(feed.Row)
	SetColumns([]feed.TableColumn)
}

// errNewDenial keeps the rows of a source, as stale, until it is clear that the server is not just starting.
var errNewDenial = errors.New("the API server has refused what it allowed before; retrying")

// run follows the origin until ctx ends. Pauses between attempts grow while attempts end immediately. A kick ends a
// pause.
func (p *part) run(ctx context.Context) {
	defer p.slot.give()
	hub, to := p.src.hub, &Sink{part: p}
	opt := hub.opt
	pause := opt.BackoffMin
	for {
		begun, kicked := time.Now(), p.src.kicked()
		follow, again, end := p.src.sameFields(ctx)
		err := hub.Origin().Follow(follow, Key{GVR: p.src.key.GVR, Namespace: p.namespace, Name: p.src.key.Name, Fields: p.src.key.Fields}, to)
		end()
		p.slot.give()
		if ctx.Err() != nil {
			return
		}
		if again() {
			to = &Sink{part: p}
			p.status.closed()
			continue
		}
		retryAfter, isRecovering := hub.RetryAfter()
		if isDenied(err) && isRecovering && p.status.noteDenial(opt.DeniedRetry/3) {
			err = errNewDenial
		}
		if err != nil {
			p.status.failed(err)
		}
		limit := opt.BackoffMax
		_, untaken := errors.AsType[*cluster.AnswerError](err)
		switch st := p.status.own(); {
		case p.status.isPolling():
			limit = opt.Poll
		case st.Phase == feed.Denied || st.Phase == feed.Unsupported:
			limit = opt.DeniedRetry
			if isRecovering {
				limit = min(limit, retryAfter)
			}
			p.denied(ctx, st)
		default:
			p.status.closed()
			if untaken { // an endless answer costs both sides hundreds of megabytes each time
				limit = opt.DeniedRetry
			}
		}
		if time.Since(begun) > 2*opt.BackoffMax && !untaken {
			pause = opt.BackoffMin
		}
		pause = min(pause, limit)
		if !run.Sleep(ctx, jitter(pause), kicked) {
			return
		}
		if pause *= 2; kicked != p.src.kicked() {
			pause = opt.BackoffMin
		}
		if again() {
			to = &Sink{part: p}
		}
	}
}

// jitter returns d, changed by up to a quarter at random.
func jitter(d time.Duration) time.Duration { return d*3/4 + rand.N(d/2+1) }

// pause waits for about d, varied at random so that sources do not retry all at once. A kick ends it.
func (p *part) pause(ctx context.Context, d time.Duration) error {
	run.Sleep(ctx, jitter(d), p.src.kicked())
	return ctx.Err()
}

// sameVersion reports whether two rows of an object come from the same version of it, and therefore contain the same
// data. The cells of a server-side Table may differ all the same.
func sameVersion(a, b feed.Row) bool {
	if _, ok := a.(*TableRow); ok {
		return false
	}
	return kinds.MetaOf(a).SameVersion(kinds.MetaOf(b))
}
