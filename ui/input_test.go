package ui

import (
	"errors"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/theme"
	"fathom/ui/pane"
	"fathom/watchers/feed"
)

// acceptSlowFilter returns a screen whose pane has not applied the filter yet.
func acceptSlowFilter(t *testing.T) (*screen, *fakePane) {
	s := newScreen(t, 80, 24, theme.Options{}, pane.Ref{View: "pods", Namespace: "shop"})
	p := s.pane().(*fakePane)
	p.queryPending = true

	s.typed("/web-2")
	s.press("enter")

	return s, p
}

func finishFilter(s *screen, p *fakePane) {
	p.queryPending = false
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
	s.wait(longestHold)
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

func TestEscDropsHeldKeys(t *testing.T) {
	s, p := acceptSlowFilter(t)

	s.press("enter", "j", "esc")
	finishFilter(s, p)

	if id, _ := p.table.Cursor(); id != "web-2" || s.pane() != pane.Pane(p) || p.Filter() != "" {
		t.Errorf("the cursor is on %s in %s, with the filter %q", id, s.pane().Ref().View, p.Filter())
	}
}

func TestClickDropsHeldKeys(t *testing.T) {
	s, p := acceptSlowFilter(t)

	s.press("ctrl+d")
	s.send(tea.MouseClickMsg{X: 5, Y: 8, Button: tea.MouseLeft})
	finishFilter(s, p)

	s.mustNotShow(t, "shop/web-")
}

// The rest of ":deploy" would open YAML, an editor and logs.
func TestDroppedLineIsDroppedWhole(t *testing.T) {
	s, p := acceptSlowFilter(t)

	s.typed(":")
	s.wait(longestHold - settle/2)
	s.typed("d")
	s.wait(settle / 2)
	s.mustShow(t, "keys ignored")

	finishFilter(s, p)
	s.press("enter")
	if s.pane() != pane.Pane(p) {
		t.Errorf("the end of the line has opened %s", s.pane().Ref().View)
	}

	s.wait(settle)
	s.press("enter")
	s.mustShow(t, "logs")
}

func TestKeyWaitsForTheViewThatTheLastKeyOpens(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})

	_, open := s.Update(keyPress("enter"))
	s.press("j")
	s.run(open)

	below, _ := s.w.panes[0].table.Cursor()
	above, _ := s.w.panes[1].table.Cursor()
	if below != "web-0" || above != "web-1" {
		t.Errorf("the cursors are on %s and %s", below, above)
	}
}

// openLoading returns a screen whose pane has just begun to read.
func openLoading(t *testing.T) (*screen, *fakePane) {
	s := newScreen(t, 80, 24, theme.Options{})
	p := s.w.panes[0]
	p.state = feed.State{Phase: feed.Connecting}
	s.send(pane.PullMsg{})

	return s, p
}

func TestOnlyKeysOfThePaneWaitForItsRows(t *testing.T) {
	s, p := openLoading(t)

	s.typed(":nod")
	s.mustShow(t, ":nod")

	s.press("esc", "ctrl+d")
	s.mustNotShow(t, "shop/web-0")

	p.state = feed.State{Phase: feed.Live}
	s.send(pane.PullMsg{})
	s.mustShow(t, "shop/web-0")
}

func TestKeysWaitForTheVerdictsThatAFilterNeeds(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	p := s.w.panes[0]
	p.awaitsMatch = true
	s.send(pane.PullMsg{})

	s.press("ctrl+d")
	s.mustNotShow(t, "shop/web-0")

	p.awaitsMatch = false
	s.send(pane.PullMsg{})
	s.mustShow(t, "shop/web-0")
}

func TestPaneThatKeepsLoadingGetsItsKeys(t *testing.T) {
	s, p := openLoading(t)

	s.wait(longestHold)
	s.press("j", "j")

	if id, _ := p.table.Cursor(); id != "web-2" {
		t.Errorf("the cursor is on %s", id)
	}
}

func TestKeysAfterAContextSwitchActOnlyInThatContext(t *testing.T) {
	for name, failure := range map[string]error{"reachable": nil, "unreachable": errors.New("no answer in time")} {
		t.Run(name, func(t *testing.T) {
			s := newScreen(t, 80, 24, theme.Options{})
			s.all.reach = func(string) error { return failure }

			_, connect := s.Update(pane.ContextMsg{Context: "stage"})
			s.press("ctrl+d")
			s.run(connect)

			d, asks := s.overlay.(*dialog)
			asksElsewhere := asks && d.from.shown.Name.Context != "stage"
			if asks != (failure == nil) || asksElsewhere {
				t.Errorf("the screen:\n%s", s.Frame())
			}
		})
	}
}

func TestTitleSaysWhenTheScreenIsIdle(t *testing.T) {
	s, p := acceptSlowFilter(t)
	usual := s.title()

	s.send(tea.KeyPressMsg{Code: tea.KeyF12, Mod: tea.ModCtrl | tea.ModAlt | tea.ModShift})
	s.wait(time.Minute)
	if s.title() != usual {
		t.Errorf("the title is %q before the filter is applied", s.title())
	}

	finishFilter(s, p)
	if s.title() != usual+" [idle 1]" {
		t.Errorf("the title is %q", s.title())
	}

	s.press("j")
	if s.title() != usual {
		t.Errorf("the title is %q after another key", s.title())
	}
}

// In an outage, the first view has no rows for seconds.
func TestHelpDoesNotWaitForTheFirstView(t *testing.T) {
	s, _ := openLoading(t)

	s.press("?")
	if s.overlay == nil {
		t.Error("the help has not opened")
	}
}
