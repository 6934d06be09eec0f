package podlogs

import "testing"

func TestALineThatArrivesDuringADrainWaitsForTheNext(t *testing.T) {
	q := newLineQueue(10, 1000)
	q.put(Line{Text: "early"})

	out := make([]Line, 0, q.attend())
	q.put(Line{Text: "late"})

	if out = q.drainUntil(out, endOfTime); cap(out) != 1 || out[0].Text != "early" {
		t.Errorf("got %v with capacity %d, want the early line in the same slice", out, cap(out))
	}
	if out = q.drainUntil(out[:0], endOfTime); len(out) != 1 || out[0].Text != "late" {
		t.Errorf("then got %v, want the late line", out)
	}
}
