package actions

import (
	"testing"
	"time"
)

// The expected duration of a step is computed from that of the previous steps and their sizes. Steps that failed, or
// for which nothing was expected, are ignored.
func TestExpectedFromTheStepBefore(t *testing.T) {
	var run tracker
	run.plan([]StepProgress{{Expect: 10 * time.Second}, {}, {Expect: 20 * time.Second}, {Expect: 5 * time.Second}, {Expect: 5 * time.Second}})
	want := func(when string, expected ...time.Duration) {
		t.Helper()
		for i, s := range run.get().Steps {
			if s.Expect != expected[i] {
				t.Errorf("%s: step %d is expected to take %v, want %v", when, i, s.Expect, expected[i])
			}
		}
	}
	run.end(0, Outcome{Status: Done, Took: 30 * time.Second})
	want("after one of three times the time", 10*time.Second, 0, 60*time.Second, 15*time.Second, 15*time.Second)
	run.end(1, Outcome{Status: Done, Took: time.Hour})
	want("after one of which nothing was expected", 10*time.Second, 0, 60*time.Second, 15*time.Second, 15*time.Second)
	run.end(2, Outcome{Status: Done, Took: 20 * time.Second})
	want("after one that was faster", 10*time.Second, 0, 60*time.Second, 5*time.Second, 5*time.Second)
	run.end(3, Outcome{Status: Unknown, Took: time.Hour})
	want("after one that was not done", 10*time.Second, 0, 60*time.Second, 5*time.Second, 5*time.Second)
}

// A step costs the same however many there are, and what was handed out does not change.
func TestStepsAreNotCopiedForEachChange(t *testing.T) {
	var c Confirmation
	c.track.plan(make([]StepProgress, 10_000))
	before := c.Progress()
	if n := testing.AllocsPerRun(100, func() {
		c.track.begin(0)
		c.track.end(0, Outcome{Status: Done})
		c.stopping()
	}); n > 0 {
		t.Errorf("a step allocates %v times", n)
	}
	if was, is := before.Steps[0].Phase, c.Progress().Steps[0].Phase; was != Waiting || is != Ended {
		t.Errorf("the phase was %v and is %v", was, is)
	}
}
