package ui

import (
	"testing"

	tea "charm.land/bubbletea/v2"

	"fathom/theme"
	"fathom/ui/pane"
)

type expiredSource struct {
	*fakeSource
	logins int
}

func (s *expiredSource) Identity() pane.Identity {
	id := s.fakeSource.Identity()
	id.NeedsLogin = s.logins == 0
	return id
}

func (s *expiredSource) LogIn() tea.Cmd {
	s.logins++
	return func() tea.Msg { return pane.LoggedInMsg{} }
}

func TestLoggingInKeepsAnOpenDialog(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.press("ctrl+d")
	opened, isOpen := s.overlay.(*dialog)

	source := &expiredSource{fakeSource: s.shared.Opener.(*fakeSource)}
	s.shared.Opener = source
	s.press("ctrl+r", "ctrl+r")

	if !isOpen || s.overlay != opened || source.logins != 1 {
		t.Errorf("%d logins; the dialog was %v, and is %v", source.logins, opened, s.overlay)
	}
}

// unfinishedLogins never delivers the outcome of a login.
type unfinishedLogins struct{ expiredSource }

func (s *unfinishedLogins) LogIn() tea.Cmd {
	s.logins++
	return func() tea.Msg { return nil }
}

func TestLoginKeyWorksAsSoonAsTheScreenIsBack(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	source := &unfinishedLogins{expiredSource{fakeSource: s.shared.Opener.(*fakeSource)}}
	s.shared.Opener = source

	s.press("ctrl+r", "ctrl+r")
	if source.logins != 1 {
		t.Fatalf("a repeated key started %d logins, want 1", source.logins)
	}

	s.send(tea.ResumeMsg{})
	s.press("ctrl+r")
	if source.logins != 2 {
		t.Fatalf("%d logins after the screen was back, want 2", source.logins)
	}

	s.send(pane.LoggedInMsg{})
	s.press("ctrl+r")
	if source.logins != 2 {
		t.Errorf("%d logins after the first one's late outcome, want 2", source.logins)
	}
}

func TestOtherKeysResumePausedLogins(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.shared.Opener = &expiredSource{fakeSource: s.shared.Opener.(*fakeSource)}
	keys := 0
	s.o.OnKey = func() { keys++ }

	s.press("j", "ctrl+r")
	if keys != 1 {
		t.Errorf("%d keys were reported, want only j", keys)
	}
}
