package thrift

import (
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"
)

// Memory is returned once after many rows were removed or added, but not after a few.
func TestThrift(t *testing.T) {
	n, heap := 0, uint64(0)
	th := Keeper{free: func() { n++ }, heap: func() uint64 { return heap }}
	th.Listed(thriftRows - 1)
	th.Dropped(thriftRows - 1)
	if th.Tidy(); n != 0 {
		t.Error("a collection for a few rows")
	}
	th.Listed(1)
	if th.Tidy(); n != 1 {
		t.Errorf("%d collections after a long list", n)
	}
	th.Dropped(thriftRows)
	if th.Tidy(); n != 1 {
		t.Error("no pause between two collections")
	}
	th.last = time.Now().Add(-thriftPause)
	if th.Tidy(); n != 2 {
		t.Errorf("%d collections after rows went", n)
	}
	th.last = time.Time{}
	if th.Tidy(); n != 2 {
		t.Error("a collection for nothing")
	}
	th.held, heap, th.looked = 80<<20, 90<<20, time.Time{}
	if th.Tidy(); n != 2 {
		t.Error("a collection for a heap that has hardly grown")
	}
	heap = 96 << 20
	if th.Tidy(); n != 2 {
		t.Error("the heap was looked at again at once")
	}
	th.looked = time.Now().Add(-thriftEvery)
	if th.Tidy(); n != 3 {
		t.Error("what is done while nothing changes left its garbage")
	}
	changes := func() {
		for range thriftFew + 1 {
			th.Changed()
		}
		th.last = time.Time{}
	}
	changes()
	th.held, heap, th.looked = 80<<20, 93<<20, time.Time{}
	if th.Tidy(); n != 3 {
		t.Error("a collection while rows change, for a heap that has hardly grown")
	}
	heap = 120 << 20
	changes()
	th.looked = time.Now().Add(-thriftEvery)
	if th.Tidy(); n != 3 {
		t.Error("the heap was looked at soon while rows change")
	}
	changes()
	th.looked = time.Now().Add(-6 * thriftEvery)
	if th.Tidy(); n != 4 {
		t.Error("what changed left its garbage")
	}

	for range thriftRows {
		th.Changed()
	}
	th.last = time.Time{}
	if th.Tidy(); n != 4 {
		t.Error("a collection while rows change")
	}
	for range thriftFew {
		th.Changed()
	}
	th.busy = time.Now().Add(-thriftCalm)
	if th.Tidy(); n != 5 {
		t.Error("what many changes left was not given back when they were over")
	}
	th.last = time.Time{}
	if th.Tidy(); n != 5 {
		t.Error("a second collection for the same changes")
	}
}

func TestMemoryIsReturnedOnceMoreAfterSourcesStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		returns := 0
		k := Keeper{free: func() { returns++ }, heap: func() uint64 { return 0 }}
		k.Dropped(thriftRows)

		for range 600 {
			k.Tidy()
			<-time.After(time.Second)
		}

		if returns != 2 {
			t.Errorf("memory was returned %d times in ten minutes, want 2", returns)
		}
	})
}

func TestLargeHeapsGetLessRoomWhileListing(t *testing.T) {
	for mb, want := range map[uint64]int{0: 200, 32: 200, 50: 128, 64: 100, 500: 100} {
		if got := whileListing(mb << 20); got != want {
			t.Errorf("%d MB: GOGC %d, want %d", mb, got, want)
		}
	}
}

func TestLargeHeapsCollectGarbageSooner(t *testing.T) {
	calm, changing := &Keeper{}, &Keeper{changing: true}

	for mb, want := range map[uint64][2]int{0: {calmGC, changeGC}, 20: {calmGC, changeGC}, 40: {25, 25}, 500: {20, 20}} {
		if got := [2]int{calm.target(mb << 20), changing.target(mb << 20)}; got != want {
			t.Errorf("%d MB: GOGC %d, want %d", mb, got, want)
		}
	}
}

func TestOnlyALongListTriplesALargeHeap(t *testing.T) {
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	synctest.Test(t, func(t *testing.T) {
		var k Keeper
		want := func(when string, small, large int) {
			t.Helper()
			if s, l := k.target(5<<20), k.target(30<<20); s != small || l != large {
				t.Errorf("%s: GOGC %d for 5 MB and %d for 30 MB, want %d and %d", when, s, l, small, large)
			}
		}
		for range 2 {
			k.Running(1)
			want("at first", listGC, 33)
			<-time.After(longList)
			k.Running(2)
			want("later", listGC, listGC)
			k.Running(0)
			want("afterwards", calmGC, 33)
		}
	})
}
