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
