package kube

import (
	tea "charm.land/bubbletea/v2"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/actions"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers/feed"
)

// found is a list whose rows are looked for while it is open.
type found struct {
	*views.ListPane
	search search
	begin  func() search
	paused bool // the search was closed, and can be continued
}

type search interface {
	Feed(feed.Query) *feed.Feed
	Close()
}

// list completes the declaration of the list, and creates its pane.
func (p *found) list(env *views.Env, r pane.Ref, l views.List) (err error) {
	l.Rows, l.Missing = func(q feed.Query) *feed.Feed { return p.search.Feed(q) }, env.NoAPI
	p.ListPane, err = views.NewList(env, r, l)
	return err
}

// nothingFound returns the text of an empty list. That is only none once everything has been read.
func nothingFound(none string) func(feed.State) string {
	return func(st feed.State) string {
		switch {
		case st.Phase != feed.Live:
			return "waiting for the API server…"
		case st.Doing != "":
			return "Nothing so far."
		case st.Partial:
			return "Nothing was found in what could be read."
		}
		return none
	}
}

// resumable is a search that keeps what it has found when it is closed.
type resumable interface{ Continue() }

// Open implements Pane.
func (p *found) Open() {
	switch s, ok := p.search.(resumable); {
	case ok && p.paused:
		s.Continue()
	case p.search == nil && p.Env.Hub != nil:
		p.search = p.begin()
	}
	p.paused = false
	p.ListPane.Open()
}

// Close implements Pane.
func (p *found) Close() {
	p.ListPane.Close()
	if p.search != nil && !p.paused {
		p.search.Close()
	}
	if _, p.paused = p.search.(resumable); !p.paused {
		p.search = nil
	}
}

// Acted implements Acted. Kinds that nobody watches are read again soon when something has changed.
func (p *found) Acted(outs []actions.Outcome) tea.Cmd {
	for _, o := range outs {
		if s, ok := p.search.(interface{ Reread(schema.GroupResource) }); ok {
			s.Reread(schema.GroupResource{Group: o.Target.Group, Resource: o.Target.Resource})
		}
	}
	return p.ListPane.Acted(outs)
}

// Print implements Printer. It waits until every kind has been read.
func (p *found) Print(wide bool) (views.Printed, bool, error) {
	out, ok, err := p.ListPane.Print(wide)
	return out, ok && p.State().Doing == "", err
}
