package term

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// On a local terminal, the median time until a key is on screen is at most 8 ms, because fathom does not wait for a timer.
func BenchmarkKeyToPaint(b *testing.B) {
	x := start(b, nil, "")
	pause := time.NewTicker(37 * time.Millisecond) // in step with no clock
	defer pause.Stop()
	var all []time.Duration
	for b.Loop() {
		for range 60 {
			<-pause.C
			sent := time.Now()
			_ = x.Send("a")
			at, err := x.WaitText(time.Minute, fmt.Sprintf("typed %d:", len(all)+1))
			if err != nil {
				b.Fatal(err)
			}
			all = append(all, at.Sub(sent))
		}
	}
	slices.Sort(all)
	median := all[len(all)/2]
	b.ReportMetric(float64(median), "ns/key")
	if median > 8*time.Millisecond {
		b.Errorf("a key was on the screen after %v (the median)", median)
	}
}
