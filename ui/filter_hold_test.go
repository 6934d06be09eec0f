package ui

import (
	"testing"

	tea "charm.land/bubbletea/v2"

	"fathom/theme"
	"fathom/ui/pane"
)

// acceptSlowFilter returns a screen whose pane has not applied the filter yet.
func acceptSlowFilter(t *testing.T) (*screen, *fakePane) {
	s := newScreen(t, 80, 24, theme.Options{}, pane.Ref{View: "pods", Namespace: "shop"})
	p := s.pane().(*fakePane)
	p.filterPending = true

	s.typed("/web-2")
	s.press("enter")

	return s, p
}

func finishFilter(s *screen, p *fakePane) {
	p.filterPending = false
	p.table.MoveTo("web-2")
	s.send(pane.PullMsg{})
}

func TestKeyAfterAFilterAppliesToItsRows(t *testing.T) {
	s, p := acceptSlowFilter(t)

	s.press("ctrl+d")
	s.mustNotShow(t, "shop/web-")

	finishFilter(s, p)
	s.mustShow(t, "shop/web-2")
}

func TestHeldInputKeepsItsOrder(t *testing.T) {
	s, p := acceptSlowFilter(t)

	s.typed(":a")
	s.send(tea.PasteMsg{Content: "b"})
	s.typed("c")

	finishFilter(s, p)
	s.mustShow(t, ":abc")
}

func TestHeldKeysAnswerNoConfirmation(t *testing.T) {
	s, p := acceptSlowFilter(t)

	s.press("ctrl+d", "y", "enter")
	finishFilter(s, p)
	s.seen()

	if s.mustShow(t, "shop/web-2"); len(p.env.ran) > 0 {
		t.Errorf("%v ran", p.env.ran)
	}
}

func TestFilterThatNeverEndsDropsHeldKeys(t *testing.T) {
	s, _ := acceptSlowFilter(t)

	s.press("ctrl+d")
	s.wait(longestFilterHold)
	s.mustShow(t, "keys ignored")
	s.mustNotShow(t, "shop/web-")

	s.typed(":abc")
	s.mustShow(t, ":abc")
}

func TestCtrlCDoesNotWaitForAFilter(t *testing.T) {
	s, _ := acceptSlowFilter(t)

	if s.press("ctrl+c"); !s.ended {
		t.Error("fathom has not quit")
	}
}
