package peaks

import (
	"maps"
	"math"
	"runtime"
	"slices"
	"testing"
	"time"
)

// shape writes a history with one character for each run of steps: # where something was measured, and a blank for a gap.
func shape(values []float64) string {
	out := make([]byte, len(values))
	for i, v := range values {
		if out[i] = '#'; math.IsNaN(v) {
			out[i] = ' '
		}
	}
	return string(slices.Compact(out))
}

func heapInUse() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// A week fits into the same steps as an hour, with its spike and its gap.
func TestHistoryIsMerged(t *testing.T) {
	const week = 7 * 24 * 3600
	s := &series{}
	for at := int64(0); at <= week; at += 15 {
		switch {
		case at == 15_000:
			s.add(at, peak{900, 1}, mostSteps)
		case at < week/2 || at > week/2+8*3600:
			s.add(at, peak{100, 1}, mostSteps)
		}
	}
	hs := Store{all: map[uint64]*series{1: s}}
	got := hs.Of(1, time.Unix(week, 0))
	if n := len(got.MilliCPU); n > mostSteps || time.Duration(n)*got.Step < week*time.Second || shape(got.MilliCPU) != "# #" || !slices.Contains(got.MilliCPU, 900) {
		t.Errorf("%+v", got)
	}
	if got := shape(hs.Of(1, time.Unix(week+300, 0)).Memory); got != "# # " {
		t.Errorf("five minutes after the last measurement, the history is %q", got)
	}
	s.add(5, peak{1, 1}, mostSteps)
	if got := shape(hs.Of(1, time.Unix(5, 0)).Memory); got != "# #" {
		t.Errorf("after the clock was set back, the history is %q", got)
	}
}

// However many pods come and go, the histories stay within their budget, and those of what is still there stay whole.
func TestHistoriesAreBounded(t *testing.T) {
	var hs Store
	before := heapInUse()
	const minutes = 600
	for minute := range minutes {
		answer := map[uint64]Sample{0: {Rank: Workload}}
		for pod := range 2000 {
			answer[uint64(1+minute*100+pod)] = Sample{}
		}
		hs.Record(time.Unix(int64(minute)*60, 0), maps.All(answer), false)
	}
	size := int64(heapInUse()) - int64(before)
	t.Logf("%d histories in %d KiB", len(hs.all), size>>10)
	got := hs.Of(0, time.Unix(minutes*60, 0))
	if size > budget*5/4 || time.Duration(len(got.Memory))*got.Step < minutes*time.Minute {
		t.Errorf("%d bytes; the workload has %d steps of %v", size, len(got.Memory), got.Step)
	}
	runtime.KeepAlive(&hs)
}

func TestOneHistoryOverTheBudgetIsDropped(t *testing.T) {
	hs := Store{all: map[uint64]*series{1: {peaks: make([]peak, budget/8)}}}
	if hs.trim(0); len(hs.all) > 0 {
		t.Error("it was counted as dropped, and is still there")
	}
}
