package views

import (
	"testing"
	"time"

	"fathom/analysis/rollout"
)

func TestOutcomeStaysUntilItHasBeenSeen(t *testing.T) {
	earlier := time.Now().Add(-time.Minute)

	for _, c := range []struct {
		end                     *rollout.Step
		badge                   string
		goesWithKey, goesIfOpen bool
	}{
		{nil, "2/3", false, false},
		{&rollout.Step{Outcome: rollout.Complete, Time: time.Now().Add(time.Minute)}, "complete", false, true},
		{&rollout.Step{Outcome: rollout.Complete, Time: earlier}, "complete", true, true},
		{&rollout.Step{Outcome: rollout.Complete, Time: earlier, Warnings: []string{"a port"}}, "has warnings", false, true},
		{&rollout.Step{Outcome: rollout.Failed, Time: earlier}, "failed", false, true},
	} {
		r := &Rollout{}
		r.state.Store(&RolloutState{State: rollout.State{Done: 2, Total: 3}, End: c.end})

		r.glance()
		if got := r.status(); got.Badge.Text != c.badge || got.Over != c.goesWithKey {
			t.Errorf("%+v after a key: %+v", c.end, got)
		}

		r.MarkSeen()
		if r.IsOver() != c.goesIfOpen {
			t.Errorf("%+v on its screen: over is %t", c.end, r.IsOver())
		}
	}
}
