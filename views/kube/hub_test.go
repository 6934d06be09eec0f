package kube

import (
	"context"
	"testing"
	"time"

	"fathom/watchers/feed"
)

// synced waits until the pane is live and has n rows.
func synced(t *testing.T, p *Resource, n int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for {
		p.Sync()
		if p.Shown.Len() == n && p.State().Phase == feed.Live {
			return
		}
		select {
		case <-ctx.Done():
			t.Fatalf("%d rows, %+v, want %d", p.Shown.Len(), p.State(), n)
		case <-tick.C:
		}
	}
}
