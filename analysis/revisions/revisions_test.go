package revisions

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

var now = time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC)

// The images went 1, 2, 3 and back to 2. There was no rollout from 1 to 3.
func TestRenumberedRevisionLeavesNoPredecessor(t *testing.T) {
	steps := rollouts([]Revision{{Number: 1}, {Number: 3}, {Number: 4}})
	if steps[1].From != nil || steps[2].From == nil || steps[2].From.Number != 3 {
		t.Errorf("revision 3 follows %v, and revision 4 follows %v", steps[1].From, steps[2].From)
	}
}

// A ReplicaSet that was used again has several numbers, and going back to it has no time of its own.
func TestRollouts(t *testing.T) {
	again := map[string]string{"deployment.kubernetes.io/revision-history": "1"}
	var got []string
	for _, r := range rollouts(everyUse([]Revision{
		{Number: 2, Created: now.Add(time.Minute)}, {Number: 3, Created: now, Annotations: again}, {Number: 4, Created: now.Add(time.Hour)}, {Created: now},
	})) {
		got = append(got, fmt.Sprint(r.Number, " ", r.At.Format("15:04"), " ", r.Back, r.From != nil))
	}
	if want := []string{"1 10:00 false false", "2 10:01 false true", "3 10:01 true true", "4 11:00 false true"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
