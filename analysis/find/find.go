// Package find looks for objects of all kinds by their names or labels. It reads one kind after the other, only the
// metadata of its objects, and watches nothing.
package find

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Hit is an object that was found.
type Hit struct {
	kinds.Meta
	Of    kinds.Resource
	Place int // of its kind among all kinds
}

// Wanted says what to look for.
type Wanted struct {
	Namespace string                 // a selection; see [watchers.Several]
	Labels    string                 // a label selector, or empty
	Only      schema.GroupResource   // if it is not empty, no other kind is read
	Match     func(*kinds.Meta) bool // if it is nil, nothing is read
}

const maxHits = 5000

// Search is a search that can be interrupted. Its rows are [Hit]s.
type Search struct {
	scanner scan.Scanner[struct{}]
	group   *run.Group
	wanted  Wanted
	board   *feed.StaticSource
	end     context.CancelFunc // interrupts it
	done    atomic.Pointer[time.Time]

	// Only the scanner uses these.
	found map[string]bool // IDs
	cut   bool            // there are more than maxHits objects
}

// New returns a search. It does not begin before Continue.
func New(g *run.Group, h *watchers.Hub, w Wanted) *Search {
	s := &Search{group: g, wanted: w, board: feed.NewStaticSource(g), found: map[string]bool{}, end: func() {}}
	s.scanner.Hub, s.scanner.Namespace, s.scanner.Order, s.scanner.Scan = h, w.Namespace, order, s.look
	s.scanner.Seldom = func(struct{}) bool { return true } // it continues where it was
	if !w.Only.Empty() {
		s.scanner.Only = func(r cluster.Resource) bool { return r.FullName() == w.Only.String() }
	}
	return s
}

// Continue begins the search, or continues it after Close.
func (s *Search) Continue() {
	s.Close()
	if s.done.Load() != nil || s.wanted.Match == nil {
		return
	}
	if s.scanner.Progress().All == 0 { // until the server has said which kinds it has
		s.board.Mark(feed.State{Phase: feed.Connecting, Since: time.Now()})
	}
	ctx, cancel := context.WithCancel(s.group.Context())
	s.end = cancel
	s.group.Go("looking for objects", func(context.Context) {
		s.scanner.Run(ctx, func() {
			st := s.state()
			if st.Phase == feed.Live && st.Doing == "" {
				s.done.Store(new(time.Now()))
				cancel()
			}
			s.board.Mark(st)
		})
	})
}

// Close interrupts the search. What was found stays.
func (s *Search) Close() { s.end() }

// Feed opens a list of what was found. Its state says how far the search is, and what could not be read.
func (s *Search) Feed(q feed.Query) *feed.Feed { return s.board.Open(q) }

// DoneAt returns when the search ended, or zero.
func (s *Search) DoneAt() time.Time { return ptr.Deref(s.done.Load(), time.Time{}) }

func (s *Search) state() feed.State {
	p := s.scanner.Progress()
	st := p.State(feed.State{Phase: feed.Live})
	switch {
	case p.Err != nil:
		return feed.State{Phase: feed.Connecting, Why: cluster.Explain(p.Err)}
	case s.cut:
		return feed.State{Phase: feed.Live, Partial: true, Why: fmt.Sprintf("there are more than %d: write more of the name, or -n NAMESPACE", maxHits-1)}
	case st.Partial && s.wanted.Namespace == "":
		st.Why += "; -n NAMESPACE looks in one namespace"
	}
	return st
}

// look reads a kind, and shows what it finds at once.
func (s *Search) look(ctx context.Context, r cluster.Resource) (struct{}, error) {
	of, place, st := kinds.Discovered(r), s.scanner.Progress().Read, s.state()
	var hits []feed.Row
	ctx, enough := context.WithCancel(ctx)
	defer enough()
	err := s.scanner.Hub.CachedMetas(ctx, r.GVR(), s.wanted.Namespace, s.wanted.Labels, func(m *kinds.Meta) {
		switch {
		case len(s.found) == maxHits:
			s.cut = true
			enough()
		case !s.found[m.ID()] && s.wanted.Match(m):
			s.found[m.ID()] = true
			if hits = append(hits, &Hit{Meta: *m, Of: of, Place: place}); len(hits) == 100 {
				s.board.Put(st, hits...)
				hits = nil
			}
		}
	})
	s.board.Put(st, hits...)
	return struct{}{}, err
}

// order begins with the kinds that people look for most, and ends with those whose objects belong to others with the same name.
// Events are never read: they are named after the object that they are about.
var order = scan.Order{
	First: []string{"deployments.apps", "statefulsets.apps", "daemonsets.apps", "cronjobs.batch", "jobs.batch", "pods", "services", "ingresses.networking.k8s.io",
		"configmaps", "secrets", "persistentvolumeclaims", "persistentvolumes", "namespaces", "nodes", "serviceaccounts"},
	Last:  []string{"replicasets.apps", "endpoints", "endpointslices.discovery.k8s.io", "controllerrevisions.apps", "leases.coordination.k8s.io", "csinodes.storage.k8s.io"},
	Never: []string{"events", "events.events.k8s.io", "componentstatuses"},
}
