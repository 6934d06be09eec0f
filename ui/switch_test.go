package ui

import (
	"errors"
	"testing"
	"time"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/pane"
)

// The message that fathom is connecting to another context stays until the outcome is known, and returns after other
// messages.
func TestConnectingIsSaidUntilTheOutcomeIsKnown(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	answer := make(chan error, 1)
	s.all.reach = func(string) error { return <-answer }
	const waiting = "connecting to context slow… Esc"
	_, cmd := s.Update(pane.ContextMsg{Context: "slow"})
	for range 9 {
		s.mustShow(t, waiting)
		s.wait(time.Second)
	}
	s.send(pane.ToastMsg{Text: safe.Lit("other news")})
	s.mustShow(t, "other news")
	s.wait(5 * time.Second)
	s.mustShow(t, waiting)
	answer <- errors.New("no answer in time")
	s.run(cmd)
	s.mustShow(t, "cannot switch to context slow: no answer in time")
	s.wait(time.Minute)
	s.mustNotShow(t, "connecting")

	// Esc cancels the connection and does nothing else.
	s.press("enter") // the logs of a pod
	_, cmd = s.Update(pane.ContextMsg{Context: "slow"})
	before := s.pane()
	s.press("esc")
	s.mustShow(t, "switch to context slow cancelled")
	answer <- nil
	if s.run(cmd); s.switchedTo() != "" || s.pane() != before {
		t.Errorf("after Esc it goes to %q, and shows %v", s.switchedTo(), s.pane().Ref())
	}
	// Once keys are no longer held for it, every other key cancels it too, and still does what it always does.
	_, cmd = s.Update(pane.ContextMsg{Context: "slow"})
	s.wait(longestHold)
	s.press("j")
	s.mustShow(t, "switch to context")
	answer <- nil
	if s.run(cmd); s.switchedTo() != "" {
		t.Errorf("after a key it goes to %q", s.switchedTo())
	}
}
