package thrift

import (
	"os"
	"runtime/debug"
	"sync/atomic"
)

var isBrief atomic.Bool

// ExitsSoon is for a command that writes one answer and exits. It collects garbage seldom, and returns no memory.
func ExitsSoon() {
	isBrief.Store(true)

	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(whileBrief(0))
	}
}

// whileBrief returns the collector's target for a live heap. A small one gets the room that lists get, and a large one half of its size.
func whileBrief(live uint64) int { return int(min(listGC, max(calmGC, 100*listGarbage/max(live, 1)))) }
