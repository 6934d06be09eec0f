package watchers

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// A user who may not list a resource in all namespaces can often list it in some. While the cluster-wide list is
// denied, a source therefore consists of parts, one for each namespace that may be read. Each part has its own
// reflector, place in the queue for lists, and state. All parts write to the same store, but only to the rows of their
// namespace. The cluster-wide list is retried regularly (Options.DeniedRetry); once it is allowed, the parts end.

// maxParts is how many namespaces are tried, starting with those that the caller names.
const maxParts = 20

// union is a source that consists of several namespaces. Its fields are guarded by the source's lock.
type union struct {
	src   *source
	parts []*part
	total int // number of namespaces, as far as is known
}

// denied is called after an attempt that was denied, or for a resource that does not exist. Rows that may no longer be read
// are removed, because nothing would ever correct them.
func (p *part) denied(ctx context.Context, st feed.State) {
	s := p.src
	switch {
	case p != s.main:
		if p.status.isSynced() {
			p.rows.(*partRows).drop()
		}
	case st.Phase == feed.Denied:
		if !s.hasFallenBack() {
			s.store.Clear()
		}
		if p.namespace == "" && s.namespaced() {
			s.fallBack(ctx)
		}
	}
}

// hasFallenBack reports whether parts for single namespaces may be writing to the store.
func (s *source) hasFallenBack() bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.denial != nil
}

// fallBack starts parts for the namespaces that might be readable and have none yet.
func (s *source) fallBack(ctx context.Context) {
	names, total := s.hub.spaces.names(ctx, s.hub, s.key.Namespace)
	if ctx.Err() != nil {
		return
	}
	s.mu.Lock()
	s.denial = ctx
	s.mu.Unlock()
	s.addParts(names, total, maxParts)
}

// addParts starts parts for namespaces that have none, up to limit in all. It does nothing unless the cluster-wide list is denied.
// total is the number of namespaces in the selection, or 0 if that has not changed.
func (s *source) addParts(names []string, total, limit int) (added bool) {
	s.mu.Lock()
	ctx := s.denial
	if ctx == nil {
		s.mu.Unlock()
		return false
	}
	u := s.union
	if u == nil && len(names) > 0 {
		u = &union{src: s}
		s.union = u
	}
	if u != nil {
		for _, name := range names {
			if len(u.parts) < limit && !slices.ContainsFunc(u.parts, func(p *part) bool { return p.namespace == name }) {
				u.parts, added = append(u.parts, s.startPart(ctx, name)), true
			}
		}
		u.total = max(cmp.Or(total, u.total), len(u.parts))
	}
	s.mu.Unlock()
	s.status.set(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.denial == nil { // reunited meanwhile
			return
		}
		if s.status.fallback = s.union != nil; s.union != nil {
			s.status.union = s.union.state
		}
	})
	return added
}

// startPart is called with the source's lock.
func (s *source) startPart(ctx context.Context, namespace string) *part {
	if !slices.Contains(Named(s.key.Namespace), namespace) {
		ctx = asGuess(ctx)
	}

	p := newPart(s, namespace)
	ctx, p.end = context.WithCancel(ctx)
	s.hub.g.Go("source "+s.key.resource()+" in "+namespace, func(context.Context) { defer p.end(); p.run(ctx) })

	return p
}

func newPart(s *source, namespace string) *part {
	p := &part{src: s, namespace: namespace, status: newStatus(s.key.resource(), func() { s.status.set(nil) })}
	p.rows = &partRows{Store: s.store, part: p}
	p.slot = &ticket{slots: &s.hub.slots, part: p}
	p.status.health = s.hub.Health()
	p.end = func() {}
	return p
}

// reunite ends the parts, because all namespaces can be read together again.
func (s *source) reunite() {
	s.mu.Lock()
	u := s.union
	s.union, s.denial = nil, nil
	s.mu.Unlock()
	if u == nil {
		return
	}
	for _, p := range u.parts {
		p.rows.(*partRows).finish()
		p.end()
	}
	s.status.set(func() { s.status.fallback = true })
}

// each calls f with the status of the source and of each part.
func (s *source) each(f func(*status)) {
	f(s.status)
	s.mu.Lock()
	var parts []*part
	if s.union != nil {
		parts = slices.Clone(s.union.parts)
	}
	s.mu.Unlock()
	for _, p := range parts {
		f(p.status)
	}
}

// state returns the worst state of the namespaces that may be read or, if there are none, own, the state of the
// cluster-wide list.
func (u *union) state(own feed.State) feed.State {
	if own.Phase != feed.Denied {
		own = feed.State{Phase: feed.Denied, Since: own.Since, Why: own.Why, Verb: "list", Resource: u.src.status.resource}
	}
	u.src.mu.Lock()
	parts, total := slices.Clone(u.parts), u.total
	u.src.mu.Unlock()
	var out feed.State
	var names, refused []string
	loaded := 0
	unlisted := false
	for _, p := range parts {
		st := p.status.State()
		if st.Phase == feed.Denied || st.Phase == feed.Unsupported {
			refused = append(refused, p.namespace)
			continue
		}
		loaded += st.Loaded
		unlisted = unlisted || st.Phase == feed.Connecting
		if names = append(names, p.namespace); len(names) == 1 || worse(st, out) {
			out = st
		}
	}
	if len(names) == 0 {
		return own
	}
	switch out.Phase {
	case feed.Connecting:
		out.Loaded = loaded
	case feed.Live, feed.Stale:
		trouble := out.Why
		of, resource := u.src.key.Namespace, u.src.key.GVR.Resource
		out.Partial = true
		switch {
		case of == "" || total > len(parts):
			out.Why = unionNote(resource, names, len(parts), total)
		case len(refused) > 0:
			out.Why = "only " + figure.Some(names, maxNamed) + ": forbidden to list " + resource + " in " + figure.Some(refused, maxNamed)
		case strings.Contains(of, "*") && !u.src.hub.spaces.known.Load():
			out.Why = "only " + figure.Some(names, maxNamed) + ": forbidden to list namespaces, so other matches may be missing"
		default:
			out.Partial = false
		}
		if out.Partial {
			out.Lacks = coverage.Forbidden
			out.SomeNamespaces, out.ReadIn = true, coverage.ReadableOf(names)
		}
		if unlisted { // and another namespace is stale
			out.Lacks = coverage.Failed
			out.Partial = true
		}
		if out.Phase == feed.Stale { // old rows are no more complete than they were, but why they are old matters more
			out.Why = trouble
		}
	}
	return out
}

// worse reports whether a is a worse state than b, for the purpose of summarising the namespaces.
func worse(a, b feed.State) bool {
	rank := func(s feed.State) int {
		return slices.Index([]feed.Phase{feed.Live, feed.Connecting, feed.Stale}, s.Phase)
	}
	if ra, rb := rank(a), rank(b); ra != rb {
		return ra > rb
	}
	return a.Phase == feed.Stale && a.Since.Before(b.Since) || a.Phase == feed.Live && a.Since.After(b.Since)
}

// unionNote says how many of the namespaces are shown, and which.
func unionNote(resource string, names []string, tried, total int) string {
	list := figure.Some(names, maxNamed)
	if total > tried {
		list += fmt.Sprintf(" (%d of %d namespaces tried)", tried, total)
	}
	return "only " + list + ": forbidden to list " + resource + " cluster-wide"
}

// maxNamed is how many namespaces a note names.
const maxNamed = 3

// wholeRows writes rows to the store for the part that reads all namespaces.
type wholeRows struct {
	*feed.Store
	src *source
}

// Replace replaces all rows. The other parts have ended before.
func (w wholeRows) Replace(list []feed.Row) {
	w.src.reunite()
	w.Store.Replace(list)
}

// partRows writes rows to the store for the part of one namespace.
type partRows struct {
	*feed.Store
	part *part

	mu    sync.Mutex
	ended bool
	whole bool // a complete list of the namespace has arrived
}

// finish makes all later writes do nothing.
func (r *partRows) finish() {
	r.mu.Lock()
	r.ended = true
	r.mu.Unlock()
}

func (r *partRows) do(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.ended {
		f()
	}
}

func (r *partRows) Put(row feed.Row)    { r.do(func() { r.Store.Put(row) }) }
func (r *partRows) Remove(row feed.Row) { r.do(func() { r.Store.Remove(row) }) }

// Replace replaces all rows of the namespace.
func (r *partRows) Replace(list []feed.Row) {
	r.do(func() {
		r.whole = true
		r.ReplaceNamespace(r.part.namespace, list)
	})
	r.part.status.whole()
}

// drop removes the rows of the namespace.
func (r *partRows) drop() { r.do(func() { r.ReplaceNamespace(r.part.namespace, nil) }) }

func (r *partRows) Preview(row feed.Row) {
	r.do(func() {
		if !r.whole {
			r.Store.Put(row)
		}
	})
}

func (r *partRows) SetColumns(c []feed.TableColumn) { r.do(func() { r.Store.SetColumns(c) }) }

// spaces caches which namespaces could be read one by one.
type spaces struct {
	turn  chan struct{} // a lock that is held during a request
	asked time.Time
	list  []string
	more  int         // how many there are beyond the list
	known atomic.Bool // the list has all

	remembered atomic.Pointer[[]string] // see [Hub.SetRemembered]
}

// maxSpaces is how many namespaces are searched for those that match a pattern.
const maxSpaces = 2000

// names returns the namespaces of a selection that should be tried, at most maxParts: first those that it names, then
// those in the options and the remembered ones, then as many as can be listed. total is the number of namespaces in the
// selection, as far as is known. All sources together ask the server at most once per Options.DeniedRetry.
func (n *spaces) names(ctx context.Context, h *Hub, selection string) (names []string, total int) {
	ctx = Uncached(ctx) // the list is kept here

	n.turn <- struct{}{}
	defer func() { <-n.turn }()
	if n.asked.IsZero() || time.Since(n.asked) > h.opt.DeniedRetry/2 {
		ctx, cancel := context.WithTimeout(ctx, spacesTimeout)
		defer cancel()
		all, more, err := firstPage(ctx, h, ListOptions{GVR: kinds.Namespaces(), Form: Compact, Limit: maxSpaces}, 1, rowsOf(kinds.Of(kinds.Namespaces())))
		n.list, n.more, n.asked = nil, more, time.Now()
		for _, r := range all {
			n.list = append(n.list, r.GetName())
		}
		n.known.Store(err == nil && n.more == 0)
	}
	isDeleted := func(name string) bool { return n.known.Load() && !slices.Contains(n.list, name) }
	remembered := slices.DeleteFunc(h.Remembered(), isDeleted)
	for _, name := range slices.Concat(Named(selection), h.opt.FallbackNamespaces, remembered, n.list) {
		if name != "" && Selects(selection, name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if total = len(names); selection == "" {
		total = max(total, len(n.list)+n.more)
	}
	return names[:min(len(names), maxParts)], total
}

// InEachNamespace calls read with each namespace of a selection. If there are too many, or unlisted ones may match its pattern, it
// calls read once for all namespaces; others are then among what is read.
func (h *Hub) InEachNamespace(ctx context.Context, selection string, read func(namespace string) error) error {
	if selection == "" || !Several(selection) {
		return read(selection)
	}
	names, total := h.spaces.names(ctx, h, selection)
	mayMatchOthers := strings.Contains(selection, "*") && !h.spaces.known.Load()
	if total > len(names) || mayMatchOthers {
		return read("")
	}
	for _, name := range names {
		if err := read(name); err != nil {
			return err
		}
	}
	return nil
}

// spacesTimeout is the timeout for listing namespaces.
const spacesTimeout = 5 * time.Second
