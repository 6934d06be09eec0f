package ui

import (
	"context"
	"testing"
	"time"

	"fathom/internal/moment"
	"fathom/theme"
	"fathom/ui/pane"
)

// Travel names a state by its distance from the present.
func (s *fakeSource) Travel(_ context.Context, target moment.Target) (*pane.Source, string, error) {
	present := presentOf(s.shown)
	offset, _ := time.ParseDuration(s.shown.Name.State)

	offset += target.Step - time.Duration(target.Revision)*time.Second
	if offset >= 0 {
		return present, "back in the present", nil
	}

	name := pane.SourceName{Context: present.Name.Context, State: offset.String()}
	past := s.all.add(&fakeWorld{t: s.t, th: s.th}, name, present)
	past.Past = true
	return past, name.State, nil
}

func TestStepsKeepTheFilterAndEndInThePresent(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{ASCII: true, NoColor: true}, pane.Ref{View: "pods", Filter: "web"})

	s.press("<", ",")
	s.mustHaveSources(t, "prod-eu-1m10s")
	s.mustHaveClosed(t, "prod-eu-1m0s")
	s.mustShow(t, "fathom PAST", "=====", "10s earlier: -1m10s")
	if filter := s.pane().Ref().Filter; filter != "web" {
		t.Errorf("filter = %q", filter)
	}

	s.wait(time.Minute)
	s.mustShow(t, "< 1m earlier", "> 1m later")

	s.press(">", ">")
	s.mustHaveSources(t, "prod-eu")
	s.mustNotShow(t, "PAST")
	s.mustNotShow(t, "=====")
}

func TestStepsTypedWhileOneOpensAddUp(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})

	_, first := s.Update(keyPress("<"))
	s.press("<", "<", "<", ".")
	s.mustHaveSources(t, "prod-eu")

	s.run(first)
	s.mustHaveSources(t, "prod-eu-3m50s")
	s.mustShow(t, "2m50s earlier")
}

func TestEscCancelsAllSteps(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})

	_, first := s.Update(keyPress("<"))
	s.press("<", "esc")
	s.run(first)

	s.mustHaveSources(t, "prod-eu")
	s.mustHaveClosed(t, "prod-eu-1m0s")
}

func TestViewOpenedInThePastMovesAlone(t *testing.T) {
	s := newScreen(t, 120, 40, theme.Options{})

	s.send(pane.TravelMsg{To: moment.Target{Revision: 30}, Command: "pods"})
	s.mustHaveSources(t, "prod-eu-30s")

	s.press("<")
	s.mustHaveSources(t, "prod-eu-1m30s")

	s.press("esc")
	s.mustHaveSources(t, "prod-eu")
	s.mustHaveClosed(t, "prod-eu-30s", "prod-eu-1m30s")
}
