package chart

import (
	"testing"
	"time"

	"fathom/theme"
	"fathom/ui/draw"
)

func TestHistogramShowsSingleTimesAndUnknownBins(t *testing.T) {
	start := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	minute := func(n int) time.Time { return start.Add(time.Duration(n) * time.Minute) }

	times := []time.Time{minute(-1), minute(3)}
	for range 100 {
		times = append(times, minute(4))
	}
	times = append(times, minute(7)) // from a clock that is ahead

	canvas := draw.NewCanvas(6, 2)
	bins := Bins{From: start, To: minute(6), Count: 6}
	total := Histogram(canvas.Area(), theme.New(theme.Options{}), theme.Info, bins, times, minute(2).Add(time.Second))

	if got, want := canvas.Plain(), "    █\n.. ▁█▁"; got != want || total != 102 {
		t.Errorf("%d times drawn as\n%s\nwant 102 as\n%s", total, got, want)
	}
}
