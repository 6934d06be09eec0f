// Package thrift tunes the garbage collector to what the watchers do, and gives memory back to the operating system.
package thrift

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// thriftRows is how many rows must have been removed, or have arrived in lists, to make returning memory
	// worthwhile: about 2 MB of rows, or 50 MB of decoded objects.
	thriftRows = 3000
	// thriftPause is the shortest time between two returns of memory. Each needs a full garbage collection.
	thriftPause = 5 * time.Second
	// thriftEvery is how often to check whether the heap has grown while few rows change. While many rows change, it is
	// six times as long.
	thriftEvery = 5 * time.Second
	// thriftAgain is when memory is returned once more after sources were stopped. What was derived from their rows goes
	// later, and is too little to count as growth.
	thriftAgain = 25 * time.Second
	// thriftCalm is how long it must have been quiet after many changes, and thriftFew how many changes between two
	// checks still count as quiet.
	thriftCalm = 5 * time.Second
	thriftFew  = 20
)

// Keeper returns memory to the operating system after a source was stopped, after a long list was turned into rows, and
// after a period of many changes. The runtime alone does this late: garbage stays until the heap has doubled, or for
// two minutes, and an idle fathom on a large cluster allocates next to nothing.
type Keeper struct {
	rows atomic.Int64 // removed since memory was last returned
	came atomic.Int64 // arrived in lists since then
	news atomic.Int64 // total number of rows added, replaced or removed

	mu                sync.Mutex
	listing, changing bool
	began             time.Time // since when lists have been running
	percent           int       // the collector's target; 0 until it is set

	counting sync.Mutex
	lists    int // of all hubs

	tidying sync.Mutex // guards the rest
	seen    int64      // news, when it was looked at last
	since   int64      // news, when memory was given back
	busy    time.Time  // when much was changing
	last    time.Time  // when memory was given back
	again   time.Time  // see thriftAgain; zero if nothing is due
	looked  time.Time  // when the heap was looked at
	held    uint64     // the heap after the last time

	free func()        // nil: debug.FreeOSMemory; replaced in tests
	heap func() uint64 // nil: held; replaced in tests
}

// listGC is the garbage collector's target (GOGC) while lists arrive. Nearly everything that they allocate is garbage
// at once, and collecting it while the heap is still small took a fifth of their time. While many rows change it is
// changeGC: they are allocated among garbage, and the less garbage there is between two collections, the fewer holes
// remain that cannot be returned. Otherwise it is calmGC.
const (
	listGC   = 200
	changeGC = 30
	calmGC   = 50
)

// listGarbage is how much garbage is enough to make collections rare while lists arrive.
const listGarbage = 64 << 20

// whileListing returns the collector's target for a live heap: listGC for a small one, down to the runtime's default for a large one.
func whileListing(live uint64) int { return int(min(listGC, max(100, 100*listGarbage/max(live, 1)))) }

func liveHeap() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// Running is called with the number of running lists.
func (t *Keeper) Running(n int) { t.tune(&t.listing, n > 0) }

// ListCounter returns [Keeper.Running] for one of several hubs.
func (t *Keeper) ListCounter() func(n int) {
	last := 0

	return func(n int) {
		t.counting.Lock()
		defer t.counting.Unlock()

		t.lists += n - last
		last = n
		t.Running(t.lists)
	}
}

func (t *Keeper) tune(what *bool, is bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if isBrief.Load() || os.Getenv("GOGC") != "" {
		return
	}
	if !t.listing {
		t.began = time.Now()
	}
	*what = is
	if target := t.target(liveHeap()); target != t.percent { // setting it stops the world
		t.percent = target
		debug.SetGCPercent(target)
	}
}

// Beside a heap that is not small, only a long list gets room. A short one would save no time, and the runtime never returns the
// records that it needed for its largest heap.
const (
	smallHeap = 16 << 20
	longList  = time.Second
)

// target returns the collector's target. The caller holds the lock.
func (t *Keeper) target(live uint64) int {
	switch {
	case t.listing && (live < smallHeap || time.Since(t.began) >= longList):
		return whileListing(live)
	case t.changing:
		return min(changeGC, forLargeHeap(live))
	}
	return min(calmGC, forLargeHeap(live))
}

// forLargeHeap returns the target that leaves about 10 MB of garbage, but no less than leastGC. Outside of lists fathom
// allocates so little that a large heap would only fill its room with idle garbage.
func forLargeHeap(live uint64) int {
	const garbage, leastGC = 10 << 20, 20
	return int(max(leastGC, 100*garbage/max(live, 1)))
}

func (t *Keeper) Dropped(rows int) { t.rows.Add(int64(rows)) }

func (t *Keeper) Listed(rows int) { t.came.Add(int64(rows)) }

func (t *Keeper) Changed() { t.news.Add(1) }

// calmed reports whether many rows have changed since memory was last returned, and few are changing now.
func (t *Keeper) calmed() bool {
	news := t.news.Load()
	if news-t.seen > thriftFew {
		t.busy = time.Now()
	}
	t.seen = news
	t.tune(&t.changing, time.Since(t.busy) < thriftCalm)
	return news-t.since >= thriftRows && time.Since(t.busy) >= thriftCalm
}

// Tidy returns memory if there is enough to return. It is called by the janitor of each hub.
func (t *Keeper) Tidy() {
	t.tidying.Lock()
	defer t.tidying.Unlock()

	gone, calmed := t.rows.Load() >= thriftRows, t.calmed()
	switch {
	case isBrief.Load(), time.Since(t.last) < thriftPause:
		return
	case gone:
		t.again = time.Now().Add(thriftAgain)
	case !t.again.IsZero() && !time.Now().Before(t.again):
		t.again = time.Time{}
	case calmed || t.came.Load() >= thriftRows:
	case !t.grown():
		return
	}
	t.rows.Store(0)
	t.came.Store(0)
	t.since = t.seen
	if t.free == nil {
		if calmed { // the buffers that pools have kept only go with the second collection
			runtime.GC()
		}
		debug.FreeOSMemory()
		t.held = held()
	} else {
		t.free()
	}
	t.last = time.Now()
	t.looked = t.last
}

// grown reports whether the heap holds noticeably more than after memory was last returned. Idle garbage takes minutes
// to add that much. While many rows change, returned memory would soon be needed again.
func (t *Keeper) grown() bool {
	const share, least = 8, 4 << 20

	every := thriftEvery
	if time.Since(t.busy) < thriftCalm {
		every *= 6
	}
	if time.Since(t.looked) < every {
		return false
	}
	now := t.heap
	if now == nil {
		now = held
	}
	t.looked = time.Now()
	return now() > t.held+t.held/share+least
}

// held returns how many bytes of heap we have from the operating system.
func held() uint64 {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapSys - m.HeapReleased
}
