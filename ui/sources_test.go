package ui

import (
	"context"
	"slices"
	"testing"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/config/remember"
	"fathom/theme"
	"fathom/ui/pane"
)

const firstContext = "prod-eu"

type fakeSources struct {
	first  *fakeWorld
	reach  func(context string) error // may be nil
	closed []string
}

type fakeSource struct {
	*fakeWorld
	all   *fakeSources
	shown *pane.Source
}

func (all *fakeSources) add(w *fakeWorld, name pane.SourceName, present *pane.Source) *pane.Source {
	s := &fakeSource{fakeWorld: w, all: all}
	s.shown = &pane.Source{Opener: s, Name: name, Present: present, Memory: &remember.Memory{}, Namespace: "shop", Lifecycle: s}
	if w != all.first {
		s.shown.Label = name.Context + name.State
	}

	return s.shown
}

func (s *fakeSource) Connect(_ context.Context, name string) (*pane.Source, error) {
	if s.all.reach != nil {
		if err := s.all.reach(name); err != nil {
			return nil, err
		}
	}

	return s.all.add(&fakeWorld{t: s.t, th: s.th}, pane.SourceName{Context: name}, nil), nil
}

func (s *fakeSource) Choose(_ context.Context, word string) (*pane.Source, string, error) {
	present := presentOf(s.shown)
	if word == "api" {
		return present, "", nil
	}

	return s.all.add(&fakeWorld{t: s.t, th: s.th}, pane.SourceName{Context: present.Name.Context, State: word}, present), "", nil
}

func (s *fakeSource) Adapt(r pane.Ref, _ string) (pane.Ref, bool) { return r, r.View != "logs" }
func (s *fakeSource) Saved(view string) bool                      { return s.shown.Present != nil && view != "members" }
func (s *fakeSource) Start() tea.Cmd                              { return nil }
func (s *fakeSource) Focus()                                      {}
func (s *fakeSource) Close() {
	s.all.closed = append(s.all.closed, s.shown.Name.Context+s.shown.Name.State)
}

// switchedTo returns the shared context, or "" if that is still the first.
func (s *screen) switchedTo() string {
	if s.shared.Name.Context == firstContext {
		return ""
	}

	return s.shared.Name.Context
}

func (s *screen) mustHaveSources(t *testing.T, want ...string) {
	t.Helper()

	var got []string
	for p, b := range s.visible {
		got = append(got, b.shown.Name.Context+b.shown.Name.State)
		if p.(*fakePane).env != b.shown.Opener.(*fakeSource).fakeWorld {
			t.Errorf("a pane under the name %v is of another source", b.shown.Name)
		}
	}
	if !slices.Equal(got, want) {
		t.Fatalf("the panes show %q, want %q", got, want)
	}
}

func (s *screen) mustHaveClosed(t *testing.T, want ...string) {
	t.Helper()
	if !slices.Equal(s.all.closed, want) {
		t.Fatalf("closed %q, want %q", s.all.closed, want)
	}
}

func besideStage(t *testing.T) *screen {
	s := newScreen(t, 120, 40, theme.Options{})
	s.send(pane.BesideMsg{Commands: []string{"pods", "pods"}, Sources: [pane.MaxPanes]pane.SourceName{1: {Context: "stage"}}})
	s.mustHaveSources(t, "prod-eu", "stage")
	return s
}

func TestOnlyFollowersSwitch(t *testing.T) {
	s := besideStage(t)
	s.send(pane.OpenMsg{Ref: pane.Ref{View: "pods", Filter: "web"}})

	s.send(pane.SourceMsg{Word: "/a.db"})
	s.mustHaveSources(t, "prod-eu/a.db", "stage")
	s.mustShow(t, "prod-eu/a.db", "@stage")

	s.send(pane.OpenMsg{Ref: pane.Ref{View: "members"}})
	s.mustHaveSources(t, "prod-eu", "stage")
	s.press("esc")

	s.send(pane.SourceMsg{Word: "api"})
	s.mustHaveSources(t, "prod-eu", "stage")
	s.mustHaveClosed(t, "prod-eu/a.db")

	s.send(pane.ContextMsg{Context: "dev"})
	s.mustHaveSources(t, "dev", "stage")
	s.mustHaveClosed(t, "prod-eu/a.db", "prod-eu")
	if got := s.pane().Ref().Filter; got != "web" {
		t.Errorf("the filter is %q, want web", got)
	}

	s.press("esc", "tab", "enter")
	s.mustHaveSources(t, "dev", "stage")
	s.press("X")
	s.mustHaveClosed(t, "prod-eu/a.db", "prod-eu", "stage")
}

func TestLateActionStaysInItsCluster(t *testing.T) {
	s := besideStage(t)
	s.press("tab")
	stage := s.pane().(*fakePane).env

	_, reading := s.Update(tea.KeyPressMsg{Code: 'd', Mod: tea.ModCtrl})
	s.wait(longestHold)
	s.press("tab")
	s.run(reading)

	d, ok := s.overlay.(*dialog)
	if !ok || s.source().Name.Context != "stage" {
		t.Fatalf("want a confirmation under the header of stage, got %v:\n%s", s.source().Name, s.Frame())
	}
	s.run(d.run(s.Model, ""))
	if len(stage.ran) != 1 || len(s.w.ran) != 0 {
		t.Errorf("ran %q in stage and %q in prod-eu, want one action in stage", stage.ran, s.w.ran)
	}
}

func TestLateActionOfAClosedSourceIsCancelled(t *testing.T) {
	s := newScreen(t, 120, 40, theme.Options{})
	_, reading := s.Update(tea.KeyPressMsg{Code: 'd', Mod: tea.ModCtrl})
	s.send(pane.ContextMsg{Context: "stage"})
	s.run(reading)

	s.mustShow(t, "its source has been closed")
	if s.overlay != nil {
		t.Error("a confirmation has opened in another context")
	}
}

func TestSessionKeepsItsContextOpen(t *testing.T) {
	s := besideStage(t)
	status := pane.SessionStatus{Lost: pane.Closes}
	s.o.Sessions.Begin(pane.Session{What: "port-forward", Context: "stage", Status: func() pane.SessionStatus { return status }})

	s.press("tab", "X")
	s.mustHaveClosed(t)

	status.Over = true
	s.press("j")
	s.mustHaveClosed(t, "stage")
}
