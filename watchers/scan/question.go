package scan

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"fathom/analysis/finding"
	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Question is answered from watched lists, again and again. The cluster need not have all their resources.
type Question struct {
	Watches []Watch
	// Answer may read. If it keeps something between calls, see [Question.InTurn].
	Answer func(context.Context, Lists) Answer
}

// InTurn returns a question whose answers wait for each other. One may still be at work when the question has been asked anew.
func (q Question) InTurn() Question {
	var mu sync.Mutex
	answer := q.Answer
	q.Answer = func(ctx context.Context, l Lists) Answer {
		mu.Lock()
		defer mu.Unlock()
		return answer(ctx, l)
	}
	return q
}

// Watch is a list that an answer depends on.
type Watch struct {
	Resource          string // its full name, in whichever version the cluster prefers
	Namespace, Fields string
	As                *kinds.Projection
	Needed            bool // without it, there is no answer; without any other, the answer is incomplete
}

// Answer is rows, and what they come to. Its texts are untrusted.
type Answer struct {
	Rows    []feed.Row
	Says    string         // the answer in a few sentences; may be empty
	Health  finding.Health // how good that news is
	Note    string         // how far it can be trusted
	Err     error          // why the question has no answer, such as a name that nothing has
	Columns []feed.TableColumn
	Doing   string    // what is still being read; the next answer then follows soon
	ReadAt  time.Time // when the oldest was read of what is not watched; may be zero
}

// Lists are the lists of a question at one moment.
type Lists struct {
	Now    time.Time
	Known  *cluster.Resources
	Afresh bool       // the user wants everything read again
	Away   bool       // the API server does not answer
	Group  *run.Group // owns the reads that outlast an answer
	in     watchers.Inputs
	keys   map[string]watchers.Key
	once   map[string][]feed.Row // instead of in; see [Scanner.Lists]
}

// Rows returns the rows of a resource, in no particular order. There are none if the cluster does not have it.
func Rows[R feed.Row](l Lists, resource string) []R {
	rows := l.once[resource]
	if l.once == nil {
		rows = l.in.Rows(l.keys[resource])
	}
	all := make([]R, 0, len(rows))
	for _, r := range rows {
		if typed, ok := r.(R); ok {
			all = append(all, typed)
		}
	}
	return all
}

// Served reports whether the cluster has a resource.
func (l Lists) Served(resource string) bool { _, ok := l.keys[resource]; return ok }

// Unread reports whether the cluster has a resource, and not all of its objects are known.
func (l Lists) Unread(resource string) bool {
	st := l.in.State(l.keys[resource])
	return l.once == nil && l.Served(resource) && (st.Partial || st.Phase == feed.Denied || st.Phase == feed.Connecting)
}

// The pace of answers.
const (
	answerShare = 20 // the pause after one is this many times as long as it took
	discoverGap = 2 * time.Second
)

// Asked keeps the answer to a question current.
type Asked struct {
	board        *feed.StaticSource
	latest       atomic.Pointer[Answer]
	known        atomic.Pointer[cluster.Resources]
	news, afresh atomic.Bool
	stop         context.CancelFunc
}

// Ask starts to answer a question. discovered returns the resources of the cluster, without a request if they are known.
func Ask(g *run.Group, h *watchers.Hub, discovered func(context.Context) (*cluster.Resources, error), q Question) *Asked {
	a := &Asked{board: feed.NewStaticSource(g)}
	a.latest.Store(&Answer{})
	a.stop = g.Start("answering", func(ctx context.Context) {
		var keys map[string]watchers.Key
		end := func() {}
		defer func() { end() }()
		for again := true; again; again = run.Sleep(ctx, discoverGap, nil) {
			known, err := discovered(ctx)
			if err != nil && keys == nil {
				a.board.Mark(feed.State{Phase: feed.Connecting, Why: watchers.Explain(err)})
			}
			if err == nil {
				a.known.Store(known)
			}
			if now := q.keys(known); err == nil && (keys == nil || !maps.Equal(now, keys)) {
				end()
				keys, end = now, a.follow(ctx, g, h, q, now)
			}
		}
	})
	return a
}

func (q Question) keys(known *cluster.Resources) map[string]watchers.Key {
	keys := map[string]watchers.Key{}
	for _, w := range q.Watches {
		if known == nil {
			break
		}
		if r, ok := known.Lookup(w.Resource); ok && r.FullName() == w.Resource {
			keys[w.Resource] = watchers.Key{GVR: r.GVR(), Namespace: w.Namespace, Fields: w.Fields, As: w.As}
		}
	}
	return keys
}

// follow answers whenever the lists have changed, until end is called.
func (a *Asked) follow(ctx context.Context, g *run.Group, h *watchers.Hub, q Question, keys map[string]watchers.Key) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	var watched []watchers.Key
	for _, w := range q.Watches {
		if k, ok := keys[w.Resource]; ok {
			watched = append(watched, k)
		}
	}
	var was feed.State
	var last, until time.Time
	due := true
	live := watchers.Derive(h, watched, findPause, func(in watchers.Inputs) *struct{} {
		l := Lists{Now: in.AsOf(), Known: a.known.Load(), Group: g, in: in, keys: keys}
		state := q.state(l)
		due = a.news.Swap(false) || due || in.Now.Sub(last) >= findAgain || slices.ContainsFunc(watched, in.Changed)
		switch {
		case ctx.Err() != nil:
		case state.Phase != feed.Live && state.Phase != feed.Stale:
			a.board.Mark(state)
		case state != was || due && !in.Now.Before(until):
			l.Afresh, l.Away = a.afresh.Swap(false), state.Phase == feed.Stale || h.APIHealth().Down
			answer, shown := q.Answer(ctx, l), state
			if ctx.Err() != nil {
				return nil
			}
			shown.Doing = answer.Doing
			a.latest.Store(&answer)
			a.board.SetColumns(answer.Columns)
			a.board.Set(shown, answer.Rows...)
			due, last, until = false, in.Now, time.Now().Add(min(findAgain, answerShare*time.Since(in.Now)))
			if answer.Doing != "" {
				due, until = true, time.Time{}
			}
		}
		was = state
		return nil
	})
	live.Again()
	return func() { cancel(); live.Close() }
}

// state returns the state of the answer. A list that is not needed and fails only makes it incomplete.
func (q Question) state(l Lists) feed.State {
	state := feed.State{Phase: feed.Live}
	var unread []string
	for _, w := range q.Watches {
		switch st := l.in.State(l.keys[w.Resource]); {
		case !l.Served(w.Resource) && w.Needed:
			return feed.State{Phase: feed.Unsupported, Resource: w.Resource, Why: "this cluster has no " + w.Resource}
		case !l.Served(w.Resource), st.Phase == feed.Live && !st.Partial, st.Phase == feed.Unsupported && !w.Needed:
		case st.Phase == feed.Stale:
			if state.Phase == feed.Live {
				state = st
			}
		case st.Phase == feed.Connecting && st.Why == "", st.Phase != feed.Live && w.Needed:
			return st
		default:
			unread = append(unread, w.Resource)
		}
	}
	if len(unread) > 0 && state.Phase == feed.Live {
		state.Partial, state.Why = true, "could not read all "+kindNames(unread)
	}
	return state
}

// Feed opens a list of the rows that match a query.
func (a *Asked) Feed(q feed.Query) *feed.Feed { return a.board.Open(q) }

// Latest returns the latest answer. It is never nil.
func (a *Asked) Latest() *Answer { return a.latest.Load() }

// Again answers again soon, because something else than the lists has changed.
func (a *Asked) Again() { a.news.Store(true) }

// Afresh answers again soon, and has what is not watched read again.
func (a *Asked) Afresh() { a.afresh.Store(true); a.Again() }

// Close stops answering.
func (a *Asked) Close() { a.stop() }
