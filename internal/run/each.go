package run

import (
	"context"
	"sync/atomic"
)

// Each calls do with the items, in their order and at most atOnce at a time, until ctx ends. It then stops the group,
// which waits for the calls.
func Each[T any](ctx context.Context, g *Group, atOnce int, items []T, do func(T)) {
	defer g.Stop()

	var next atomic.Int64
	for range min(atOnce, len(items)) {
		g.Go("worker", func(context.Context) {
			for i := int(next.Add(1)) - 1; i < len(items) && ctx.Err() == nil; i = int(next.Add(1)) - 1 {
				do(items[i])
			}
		})
	}
}
