// Package find looks for objects of all kinds by their names or labels. It reads one kind after the other, only the
// metadata of its objects, and watches nothing.
package find

import (
	"context"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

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

// Progress says how far a search is.
type Progress struct {
	Read, All int      // kinds
	Unread    []string // kinds that could not be read, or only in part, and API groups that do not answer
	Cut       bool     // there are more than maxHits objects
	Done      bool
	At        time.Time // when it was done
}

const (
	maxHits = 5000
	pause   = 25 * time.Millisecond // between two kinds
)

// Search is a search that can be interrupted. Its rows are [Hit]s.
type Search struct {
	hub    *watchers.Hub
	group  *run.Group
	wanted Wanted
	board  *feed.StaticSource

	end context.CancelFunc // interrupts it

	running sync.Mutex // held while it runs; guards kinds and found
	kinds   []cluster.Resource
	found   map[string]bool // IDs

	mu sync.Mutex
	at Progress
}

// New returns a search. It does not begin before Continue.
func New(g *run.Group, h *watchers.Hub, w Wanted) *Search {
	return &Search{hub: h, group: g, wanted: w, board: feed.NewStaticSource(g), found: map[string]bool{}, end: func() {}}
}

// Continue begins the search, or continues it after Close.
func (s *Search) Continue() {
	s.Close()
	if s.Progress().Done || s.wanted.Match == nil {
		return
	}
	ctx, cancel := context.WithCancel(s.group.Context())
	s.end = cancel
	s.group.Go("looking for objects", func(context.Context) { defer cancel(); s.run(ctx) })
}

// Close interrupts the search. What was found stays.
func (s *Search) Close() { s.end() }

// Feed opens a list of what was found.
func (s *Search) Feed(q feed.Query) *feed.Feed { return s.board.Open(q) }

// Progress returns how far the search is.
func (s *Search) Progress() Progress {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.at
}

func (s *Search) run(ctx context.Context) {
	s.running.Lock() // the goroutine that Close interrupted may not have ended yet
	defer s.running.Unlock()
	if s.Progress().All == 0 { // until the server has said which kinds it has
		s.board.Mark(feed.State{Phase: feed.Connecting, Since: time.Now()})
	}
	for !s.Progress().Done && run.Sleep(ctx, pause, nil) {
		if s.Progress().All == 0 {
			all, err := s.hub.Resources(ctx)
			if err != nil {
				s.board.Mark(feed.State{Phase: feed.Connecting, Why: cluster.Explain(err)})
				run.Sleep(ctx, time.Second, nil)
				continue
			}
			order := order
			if !s.wanted.Only.Empty() {
				order.Only = func(r cluster.Resource) bool { return r.FullName() == s.wanted.Only.String() }
			}
			kinds, hidden := order.Kinds(all, s.wanted.Namespace)
			s.kinds = kinds
			s.tell(func(p *Progress) { p.All, p.Done, p.Unread = len(kinds), len(kinds) == 0, hidden })
			continue
		}
		s.look(ctx, s.Progress().Read)
	}
}

// look reads the kind with this place.
func (s *Search) look(ctx context.Context, place int) {
	r := s.kinds[place]
	of := kinds.Discovered(r)
	in := s.wanted.Namespace
	if !r.Namespaced {
		in = ""
	}
	var hits []feed.Row
	put := func() {
		if len(hits) > 0 {
			s.board.Put(feed.State{Phase: feed.Live}, hits...)
			hits = nil
		}
	}
	reading, enough := context.WithCancel(ctx)
	defer enough()
	err := s.hub.Metas(reading, r.GVR(), in, s.wanted.Labels, func(m *kinds.Meta) {
		switch {
		case len(s.found) == maxHits:
			enough()
		case !s.found[m.ID()] && s.wanted.Match(m):
			s.found[m.ID()] = true
			if hits = append(hits, &Hit{Meta: *m, Of: of, Place: place}); len(hits) == 100 {
				put()
			}
		}
	})
	put()
	if ctx.Err() != nil {
		return // it is read again when the search continues
	}
	s.tell(func(p *Progress) {
		p.Read++
		if p.Cut = reading.Err() != nil; err != nil && !p.Cut {
			p.Unread = append(slices.Clip(p.Unread), r.FullName())
		}
		if p.Done = p.Read == p.All || p.Cut; p.Done {
			p.At = time.Now()
		}
	})
}

func (s *Search) tell(change func(*Progress)) {
	s.mu.Lock()
	change(&s.at)
	s.mu.Unlock()
	s.board.Mark(feed.State{Phase: feed.Live})
}

// order begins with the kinds that people look for most, and ends with those whose objects belong to others with the same name.
// Events are never read: they are named after the object that they are about.
var order = scan.Order{
	First: []string{"deployments.apps", "statefulsets.apps", "daemonsets.apps", "cronjobs.batch", "jobs.batch", "pods", "services", "ingresses.networking.k8s.io",
		"configmaps", "secrets", "persistentvolumeclaims", "persistentvolumes", "namespaces", "nodes", "serviceaccounts"},
	Last:  []string{"replicasets.apps", "endpoints", "endpointslices.discovery.k8s.io", "controllerrevisions.apps", "leases.coordination.k8s.io", "csinodes.storage.k8s.io"},
	Never: []string{"events", "events.events.k8s.io", "componentstatuses"},
}
