package ui

import (
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/ui/pane"
)

// question is something that people come with, and the views that answer it.
type question struct {
	text  string
	views []string // the best answer first
}

// questions are the most urgent first, because a low screen drops the last ones.
var questions = []question{
	{"What is broken?", []string{"faults", "apps", "overview", "dashboard"}},
	{"What changed?", []string{"timeline", "history", "deleted", "journal"}},
	{"Does it fit?", []string{"capacity", "placement", "lose", "rightsize"}},
	{"Why can't it connect?", []string{"routes", "path", "dns", "reach", "mesh"}},
	{"What is running for me?", []string{"sessions", "forwards"}},
	{"Where is this object?", []string{"find"}},
	{"Why is the API server slow?", []string{"apiserver"}},
	{"Is etcd healthy?", []string{"members"}},
}

const (
	nextViewIntent     keymap.Intent = "global.next-view"
	previousViewIntent keymap.Intent = "global.previous-view"
)

// tabsOf returns the views that answer the same question as one, itself included, or nil.
func tabsOf(view string) []string {
	for _, q := range questions {
		if len(q.views) > 1 && slices.Contains(q.views, view) {
			return q.views
		}
	}

	return nil
}

// answering returns those of a question's views that this cluster offers, as they are typed here.
func answering(q question, directory []pane.Named) (all []pane.Named) {
	for _, view := range q.views {
		if named, ok := findOwn(directory, view); ok {
			all = append(all, named)
		}
	}

	return all
}

func findOwn(directory []pane.Named, view string) (pane.Named, bool) {
	for _, named := range directory {
		isOwn := named.Category != pane.Resource && named.Category != pane.UserAlias
		if isOwn && strings.TrimSuffix(strings.TrimPrefix(named.Name, "etcd "), ".fathom") == view {
			return named, true
		}
	}

	return pane.Named{}, false
}

// moveToTab replaces the view by the next one in a direction, so that Esc still leads to the same place. It passes over
// those that need an argument which the selection does not give.
func (m *Model) moveToTab(step int) tea.Cmd {
	s := m.root.focusedSlot()
	if s.top() == nil {
		return nil
	}

	from, directory := s.top().Ref(), m.directory()
	tabs := tabsOf(from.View)

	var selected pane.Object
	if leader, ok := m.pane().(pane.Leader); ok {
		selected, _, _ = leader.Object()
	}

	for i := 1; i < len(tabs); i++ {
		view := tabs[(slices.Index(tabs, from.View)+i*step+len(tabs))%len(tabs)]

		named, isOffered := findOwn(directory, view)
		if view == "lose" && selected.Kind == "Node" {
			named.Name, named.NeedsArguments = named.Name+" "+selected.Name, false
		}
		if isOffered && !named.NeedsArguments {
			return m.replaceTop(s, named.Name, selected)
		}
	}

	m.Say(pane.ToastMsg{Text: safe.Lit("no other view answers the same question; ? lists them")})
	return nil
}

func (m *Model) replaceTop(s *slot, command string, selected pane.Object) tea.Cmd {
	b := s.binding()

	r, err := b.chosen.Resolve(command, b.namespace())
	if err != nil {
		m.failed(err)
		return nil
	}
	r.Select = selected

	before := s.top()
	cmd := m.openIn(s, b, r, true)
	if n := len(s.stack); n > 1 && s.stack[n-2] == before {
		s.remove(n - 2)
	}

	return cmd
}
