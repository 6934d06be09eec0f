package kube

import (
	tea "charm.land/bubbletea/v2"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/actions"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers/feed"
	"fathom/watchers/scan"
)

// Found is a list whose rows are looked for while it is open.
type Found struct {
	*list.Pane
	Search Search
	Begin  func() Search
	paused bool // the search was closed, and can be continued
}

// Search looks for the rows of a [Found] list until it is closed. Only a [scan.Asked] is continued afterwards.
type Search interface {
	Feed(feed.Query) *feed.Feed
	Close()
}

// rereader is a search that reads some kinds only now and then.
type rereader interface {
	Reread(schema.GroupResource)
	Afresh()
}

// List completes the declaration of the list, and creates its pane.
func (p *Found) List(env *views.Env, r pane.Ref, l list.Spec) (err error) {
	l.Rows = func(q feed.Query) *feed.Feed { return p.Search.Feed(q) }
	p.Pane, err = list.New(env, r, l)
	return err
}

// NothingFound returns the text of an empty list. That is only none once everything has been read.
func NothingFound(none string) func(feed.State) string {
	return func(st feed.State) string {
		switch {
		case st.Phase != feed.Live:
			return "loading…"
		case st.Doing != "":
			return "No results yet."
		case st.Partial:
			return "No results, but some resources could not be read."
		}
		return none
	}
}

// Open implements Pane.
func (p *Found) Open() {
	switch s, ok := p.Search.(*scan.Asked); {
	case ok && p.paused:
		s.Continue()
	case p.Search == nil:
		p.Search = p.Begin()
	}
	p.paused = false
	p.Pane.Open()
}

// Close implements Pane.
func (p *Found) Close() {
	p.Pane.Close()
	if p.Search != nil && !p.paused {
		p.Search.Close()
	}
	if _, p.paused = p.Search.(*scan.Asked); !p.paused {
		p.Search = nil
	}
}

// Acted implements Acted. Kinds that nobody watches are read again soon when something has changed.
func (p *Found) Acted(outs []actions.Outcome) tea.Cmd {
	for _, o := range outs {
		if s, ok := p.Search.(rereader); ok {
			s.Reread(schema.GroupResource{Group: o.Target.Group, Resource: o.Target.Resource})
		}
	}
	return p.Pane.Acted(outs)
}

// Refresh implements Refresher.
func (p *Found) Refresh() tea.Cmd {
	if s, ok := p.Search.(rereader); ok {
		s.Afresh()
	}
	return p.Pane.Refresh()
}

// Print implements Printer. It waits until every kind has been read.
func (p *Found) Print(wide bool) (views.Printed, bool, error) {
	if st := p.State(); st.Phase == feed.Live && st.Doing != "" {
		return views.Printed{}, false, nil // it is asked 50 times a second, and there may be very many rows
	}
	return p.Pane.Print(wide)
}
