package ui

import (
	"testing"
	"time"

	"fathom/actions"
	"fathom/actions/registry"
	"fathom/theme"
	"fathom/ui/pane"
)

const busyName = "Key /service/status"

func (s *screen) answerWith(word string) {
	s.typed(word)
	s.press("enter")
	s.wait(time.Second)
}

func (s *screen) confirmMove() {
	move, _ := registry.Lookup("keys.move")
	s.send(pane.ActMsg{Action: move, Targets: []actions.Target{{Kind: "Key", Resource: "keys", Name: "/service/"}}})
	s.wait(time.Second)
}

func TestRepeatedConfirmationOffersAWayOn(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.w.outcome = actions.OutcomeOf(actions.OutdatedBy(actions.BusyParts([]string{busyName}, actions.Skip, actions.Include), "", busyName+" was written meanwhile."))
	s.w.outcome.Target = actions.Target{Kind: "Key", Resource: "keys", Name: "/service/"}

	s.confirmMove()
	s.answerWith("include") // there is nothing to choose yet
	s.mustShow(t, "Type y to continue")
	s.press("ctrl+u")
	s.wait(time.Second)

	s.answerWith("y")
	s.mustShow(t, "Changed meanwhile: "+busyName, "type skip to leave out what changes, or include to", "Type y to continue")

	s.answerWith("include")
	s.mustShow(t, "Instead, you can type skip", "Type y to continue")
	if len(s.w.ran) != 1 {
		t.Fatalf("a choice has confirmed: %q", s.w.ran)
	}

	s.w.outcome = actions.Outcome{Status: actions.Done, Message: "21 keys moved"}
	s.answerWith("y")
	if s.mustShow(t, "21 keys moved"); !s.w.asked.Action.Busy().Includes(busyName) {
		t.Errorf("the choice is %q", s.w.asked.Action.Busy().Choice)
	}
}

func TestRefusalOfAChangedKeyOffersToIncludeIt(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.w.denied = "No key would change."
	s.w.busy = actions.BusyParts([]string{busyName}, actions.Include)

	s.confirmMove()
	s.answerWith("y")
	s.mustShow(t, "No key would change.", "type include to take it as it then is")

	s.w.denied = ""
	s.answerWith("include")
	if s.mustShow(t, "Type y to continue"); len(s.w.ran) > 0 || !s.w.asked.Action.Busy().Includes(busyName) {
		t.Errorf("ran %q with the choice %q", s.w.ran, s.w.asked.Action.Busy().Choice)
	}
}
