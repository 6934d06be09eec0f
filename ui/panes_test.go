package ui

import (
	"fmt"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/pane"
)

// Panes release everything while they are not visible. Going back opens them again.
func TestPanesAreOpenOnlyWhileVisible(t *testing.T) {
	s := newScreen(t, 100, 24, theme.Options{})
	s.press("enter")
	opens := func() (n []int) {
		for _, p := range s.w.panes {
			n = append(n, p.opens)
		}
		return n
	}
	if got := fmt.Sprint(opens()); got != "[0 1]" {
		t.Errorf("open counts after a drill-down: %s", got)
	}
	s.press("esc")
	if got := fmt.Sprint(opens()); got != "[1 0]" {
		t.Errorf("open counts after going back: %s", got)
	}
	s.press("|")
	s.press("X")
	s.Close()
	for i, p := range s.w.panes {
		if p.opens != 0 {
			t.Errorf("pane %d was opened %d times more than closed", i, p.opens)
		}
	}
}

func TestPanicInAPaneEndsInOrder(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	var where string
	s.o.Recover = func(w string, _ any) { where = w }
	s.w.panes[0].boom = true
	s.press("j")
	if where != "draw" {
		t.Fatalf("the panic was reported from %q", where)
	}
	if _, cmd := s.Update(tickMsg(s.ticker)); cmd == nil || cmd() != tea.Quit() {
		t.Error("the screen continues after a panic")
	}
}

func TestSplitAndFocus(t *testing.T) {
	s := newScreen(t, 120, 30, theme.Options{}, pane.Ref{View: "pods"}, pane.Ref{View: "nodes"})
	s.mustShow(t, "pods", "nodes")
	s.press("tab", "z")
	s.mustNotShow(t, " pods ")
	s.press("z", "_")
	s.mustShow(t, "pods", "nodes")
}

func TestErrorsOfPanesAreToasts(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.send(pane.ToastMsg{Text: safe.String("opening logs: \x1b[2J gone"), Bad: true})
	s.mustShow(t, "␛[2J gone")
	s.wait(time.Minute)
	s.mustNotShow(t, "gone")
}

func TestWarningOfASuccessHasItsOwnRow(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.send(pane.ToastMsg{Text: safe.Lit("web complete"), Style: theme.Good, Warning: safe.Lit("warning: a port")})
	s.wait(9 * time.Second)
	s.mustShow(t, "✓ web complete", "! warning: a port")
	s.mustNotShow(t, "✗ web")
}

// If a key needs another goroutine, the screen waits for the result and draws it when it is ready. Otherwise it does
// not wait.
func TestScreenWaitsForAnswer(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	p := s.w.panes[0]
	s.press("j")
	if p.awaits != 1 {
		t.Fatalf("Await was called %d times for one key", p.awaits)
	}
	p.answer = func() { p.dirty = true } // what the feed does before the command returns
	n := s.frames
	s.press("/", "w") // each key: a frame of its own, and one for the answer
	if got := s.frames - n; got != 4 {
		t.Errorf("%d frames for two keys with an answer each", got)
	}
	s.send(tea.PasteMsg{Content: "eb"})
	if got := p.flt; got != "web" || p.awaits != 4 {
		t.Errorf("after a paste the filter is %q and Await was called %d times", got, p.awaits)
	}
}

// A covered pane releases memory after 30 s, once, unless it becomes visible before.
func TestCoveredPanesAreTrimmedOnce(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	first := s.w.panes[0]
	s.press("enter")
	s.wait(20 * time.Second)
	s.press("esc", "enter") // looked at again: the time starts anew
	s.wait(20 * time.Second)
	if first.trims != 0 {
		t.Fatal("trimmed 20 s after it was last seen")
	}
	s.wait(11 * time.Second)
	s.wait(time.Hour)
	if first.trims != 1 || s.w.panes[2].trims != 0 {
		t.Errorf("the covered pane was trimmed %d times, the visible one %d times", first.trims, s.w.panes[2].trims)
	}
	s.press("esc", "enter")
	s.wait(trimAfter)
	if first.trims != 2 {
		t.Errorf("covered again, it was trimmed %d times in all, want 2", first.trims)
	}
	wasNext := first.next
	s.send(pane.OpenMsg{Ref: pane.Ref{View: "nodes"}})
	s.wait(trimAfter)
	if first.trims != 3 || !wasNext || first.next {
		t.Errorf("covered twice, it was trimmed %d times in all, as the next one: %v, then %v", first.trims, wasNext, first.next)
	}
}

func TestBulkyPanesAreTrimmedSooner(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	first := s.w.panes[0]
	first.bulky = true
	if s.wait(trimAfter); first.trims != 0 {
		t.Fatal("it was trimmed while it was visible")
	}
	s.press("enter")
	s.send(pane.OpenMsg{Ref: pane.Ref{View: "nodes"}})
	if s.wait(trimBulkyAfter); first.trims != 1 || !first.next {
		t.Errorf("at first it was trimmed %d times, to a screenful: %v", first.trims, first.next)
	}
	if s.wait(trimAfter); first.trims != 2 || first.next {
		t.Errorf("in the end it was trimmed %d times, to a screenful: %v", first.trims, first.next)
	}
}

// Esc first dismisses a message about something that went wrong, and goes back after that.
func TestEscDismissesErrors(t *testing.T) {
	s := newScreen(t, 100, 24, theme.Options{})
	s.send(pane.OpenMsg{Ref: pane.Ref{View: "nodes"}})
	s.send(pane.ToastMsg{Text: safe.Lit("no shell"), Bad: true})
	s.press("esc")
	if s.toast.Bad || s.pane().Ref().View != "nodes" {
		t.Errorf("after one Esc: %+v on %s", s.toast, s.pane().Ref().View)
	}
	s.press("esc")
	if s.pane().Ref().View == "nodes" {
		t.Error("after two, it is still there")
	}
}
