package scan

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// The pace of an [Analysis]. There may be 150,000 pods to look at.
const (
	findPause = time.Second     // between two searches at least
	findShare = 60              // and this many times as long as the last one took
	findAgain = 5 * time.Second // also without any change, because much depends on the time
)

// Row is a row of an [Analysis].
type Row[T any] interface {
	feed.Row
	// Same reports whether it looks the same as an earlier version of it.
	Same(T) bool
}

// Analyzer finds the rows of an [Analysis]. Take and Each are never called at the same time; Keys may be called at any.
type Analyzer[T Row[T]] interface {
	Keys() []watchers.Key          // the sources that are watched for it
	Take(watchers.Inputs)          // takes over what has changed in them
	Each(watchers.Inputs, func(T)) // calls the function with everything that is found
}

// Analysis is a list of what is found in watched sources, and in other kinds of objects that are read in turn.
// What has been found stays when it is closed, so that the user comes back to the same rows.
type Analysis[T Row[T]] struct {
	hub      *watchers.Hub
	owner    *run.Group
	analyzer Analyzer[T]
	scanner  scanner
	board    *feed.StaticSource
	end      func() // ends the present search
	closed   atomic.Bool
	news     atomic.Bool // there is something new in the kinds that are read in turn

	searching sync.Mutex   // guards the fields below, and the analyzer: the search that Close has ended may still be at work
	found     map[string]T // by ID
	due       bool         // something has changed since the last search
	last      time.Time
	until     time.Time // when the next search may begin
}

// scanner is a [Scanner], whatever it keeps.
type scanner interface {
	Run(ctx context.Context, changed func())
	Soon(schema.GroupResource)
	Progress() Progress
	resume()
	afresh()
}

// Analyze starts a list of findings. It runs the scanner, whose results the analyzer reads.
func Analyze[T Row[T], S any](g *run.Group, analyzer Analyzer[T], s *Scanner[S]) *Analysis[T] {
	f := &Analysis[T]{hub: s.Hub, owner: g, analyzer: analyzer, scanner: s, board: feed.NewStaticSource(g)}
	f.Continue()
	return f
}

// Continue searches again after Close. Kinds that were read a moment ago are not read again before their turn.
func (f *Analysis[T]) Continue() {
	f.closed.Store(false)
	ctx, cancel := context.WithCancel(f.owner.Context())
	f.scanner.resume()
	live := watchers.Derive(f.hub, f.analyzer.Keys(), findPause, func(in watchers.Inputs) *struct{} {
		f.searching.Lock()
		defer f.searching.Unlock()
		if ctx.Err() == nil {
			f.build(in)
		}
		if ctx.Err() != nil && f.closed.Load() { // Close may have come before the rows were set
			f.board.Mark(feed.State{Phase: feed.Connecting, Since: time.Now()})
		}
		return nil
	})
	f.owner.Go("reading kinds in turn", func(context.Context) {
		f.scanner.Run(ctx, func() { f.news.Store(true); live.Again() })
	})
	f.end = func() { cancel(); live.Close() }
}

// build searches if it is time to. Until all sources are there it only waits, because the worst must come first, and not after the user has
// begun to read.
func (f *Analysis[T]) build(in watchers.Inputs) {
	f.analyzer.Take(in)
	news := f.news.Swap(false) // before asking for the progress, so that it never runs ahead of the rows
	state, was := f.state(in), f.board.State()
	f.due = f.due || news || state != was || in.Now.Sub(f.last) >= findAgain
	for _, k := range f.analyzer.Keys() {
		f.due = f.due || in.Changed(k)
	}
	switch {
	case state.Phase == feed.Connecting:
		f.board.Mark(state)
		return
	case state.Phase != was.Phase, state.Doing == "" && was.Doing != "": // somebody waits for that
	case !f.due, in.Now.Before(f.until):
		return
	}
	f.search(in, state)
	f.due, f.last = false, in.Now
	f.until = time.Now().Add(max(findPause, findShare*time.Since(in.Now)))
}

// state returns the worst state of the sources. If pods may not be read (without them: the first key), the list is denied. Any other such kind only makes it
// incomplete, except for nodes and namespaces if the list is limited to some namespaces anyway.
func (f *Analysis[T]) state(in watchers.Inputs) feed.State {
	st, keys := in.Worst(), f.analyzer.Keys()
	p := f.scanner.Progress()
	if feed.Badness(st.Phase) == feed.Badness(feed.Denied) {
		st = in.State(keys[max(0, slices.IndexFunc(keys, func(k watchers.Key) bool { return k.GVR == kinds.Pods() }))])
		some := st.Partial || slices.ContainsFunc(keys, func(k watchers.Key) bool { return k.Namespace != "" })
		for _, k := range keys {
			if in.State(k).Phase == feed.Denied && !(some && (k.GVR == kinds.Nodes() || k.GVR == kinds.Namespaces())) {
				p.Unread = append(p.Unread, k.GVR.GroupResource().String())
			}
		}
	}
	slices.Sort(p.Unread)
	p.Unread = slices.Compact(p.Unread)
	return p.State(st)
}

// search sets the rows. What looks the same as before stays the same row.
func (f *Analysis[T]) search(in watchers.Inputs, state feed.State) {
	found, rows := make(map[string]T, len(f.found)), make([]feed.Row, 0, len(f.found))
	f.analyzer.Each(in, func(x T) {
		id := x.ID()
		if was, ok := f.found[id]; ok && was.Same(x) {
			x = was
		}
		found[id] = x
		rows = append(rows, x)
	})
	f.found = found
	f.board.Set(state, rows...)
}

// Feed opens a list of the findings that match a query.
func (f *Analysis[T]) Feed(q feed.Query) *feed.Feed { return f.board.Open(q) }

// Reread reads a kind again soon, because one of its objects was changed.
func (f *Analysis[T]) Reread(r schema.GroupResource) {
	f.scanner.Soon(r)
}

// Afresh reads all kinds again that are not watched.
func (f *Analysis[T]) Afresh() { f.scanner.afresh() }

// Close ends the search. It does not wait for the goroutines, because the screen calls it; their owner does.
func (f *Analysis[T]) Close() {
	f.closed.Store(true)
	f.end()
	f.board.Mark(feed.State{Phase: feed.Connecting, Since: time.Now()})
}
