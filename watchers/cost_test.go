package watchers

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// The cost of a change must not depend on the number of rows. This test limits allocations and bytes, because unlike
// times they do not depend on the machine.
func TestCostOfAChange(t *testing.T) {
	const n, changed = 20_000, 30 // 300 changes per second, ten snapshots per second
	f, store := still(t, feed.Within{})
	over, placed := newOverviewBuilder(""), newPlacementBuilder("")
	in := inputs(t, time.Now(), map[Key][]feed.Row{})
	for _, k := range over.keys.all() {
		in.srcs[k] = &source{store: feed.NewStore()}
	}
	in.srcs[over.keys.pods] = &source{store: store}
	d := Derived[Overview]{in: in, keys: over.keys.all(), subs: map[*source]*feed.Subscription{}}
	for _, s := range in.srcs {
		d.subs[s] = s.store.Subscribe(make(chan struct{}, 1), feed.Within{})
	}
	pod := func(i, restarts int) *kinds.PodRow {
		p := somePod(fmt.Sprintf("pod-%05d", i), fmt.Sprintf("node-%03d", i%1000), "Running", "Running", kinds.PodRunning)
		p.Restarts = int32(restarts)
		return p
	}
	for i := range n {
		store.Put(pod(i, 0))
	}
	f.Build()
	in.deltas = d.take(true)
	over.build(in)
	placed.build(in)

	serial := 0
	change := func(rows []*kinds.PodRow) {
		for _, r := range rows {
			store.Put(r)
		}
	}
	fresh := func() []*kinds.PodRow {
		rows := make([]*kinds.PodRow, changed)
		for i := range rows {
			serial++
			rows[i] = pod(serial*997%n, serial)
		}
		return rows
	}
	for _, c := range []struct {
		what          string
		build         func()
		allocs, bytes uint64
	}{
		// A chunk of 256 rows is 4 KB; 30 changes touch about 30 of 79 chunks.
		{"snapshot", f.Build, 60, 192 << 10},
		{"overview", func() { in.deltas = d.take(false); over.build(in) }, 60, 16 << 10},
		// A node's list of 50 pods, and of its zone's nodes.
		{"placement", func() { in.deltas = d.take(false); placed.build(in) }, 160, 96 << 10},
	} {
		const rounds = 40
		var allocs, bytes uint64
		var took time.Duration
		for range rounds {
			rows := fresh()
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			begun := time.Now()
			change(rows)
			c.build()
			took += time.Since(begun)
			runtime.ReadMemStats(&after)
			allocs, bytes = allocs+after.Mallocs-before.Mallocs, bytes+after.TotalAlloc-before.TotalAlloc
		}
		allocs, bytes = allocs/rounds, bytes/rounds
		t.Logf("%s: %v, %d B, %d allocations for %d changed of %d", c.what, took/rounds, bytes, allocs, changed, n)
		if allocs > c.allocs || bytes > c.bytes {
			t.Errorf("%s: %d allocations of %d B, at most %d of %d", c.what, allocs, bytes, c.allocs, c.bytes)
		}
	}
}
