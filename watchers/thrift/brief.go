package thrift

import (
	"os"
	"runtime"
	"runtime/debug"
	"sync/atomic"
)

var isBrief atomic.Bool

// ExitsSoon is for a command that writes one answer and exits. It collects garbage seldom, and returns no memory.
func ExitsSoon() {
	if !isBrief.Swap(true) && os.Getenv("GOGC") == "" {
		retune(struct{}{})
	}
}

// retune runs again after each collection, because the heap also grows while no hub looks at it, as when a dump is opened.
func retune(struct{}) {
	debug.SetGCPercent(whileBrief(liveHeap()))
	runtime.AddCleanup(new(*int), retune, struct{}{})
}

// whileBrief returns the collector's target for a live heap: listGC for a small one, down to calmGC for a large one.
func whileBrief(live uint64) int {
	const garbage = 24 << 20

	return int(min(listGC, max(calmGC, 100*garbage/max(live, 1))))
}
