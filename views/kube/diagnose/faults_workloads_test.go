package diagnose

import (
	"testing"
	"time"

	"fathom/watchers/feed"
)

func TestHomeIsAsOldAsItsOldestRows(t *testing.T) {
	now := time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC)
	live := feed.State{Phase: feed.Live, Since: now.Add(-time.Hour)}
	staleFor := func(d time.Duration) feed.State {
		return feed.State{Phase: feed.Stale, Since: now.Add(-d), Why: d.String()}
	}

	for name, c := range map[string]struct{ incidents, deployments, want feed.State }{
		"all live":            {live, live, live},
		"stale workloads":     {live, staleFor(time.Minute), staleFor(time.Minute)},
		"older workloads":     {staleFor(time.Second), staleFor(time.Minute), staleFor(time.Minute)},
		"older incidents":     {staleFor(time.Minute), staleFor(time.Second), staleFor(time.Minute)},
		"forbidden workloads": {live, feed.State{Phase: feed.Denied}, live},
	} {
		in := workloadInputs{incidents: &feed.Snapshot{State: c.incidents}}
		in.workloads = [...]*feed.Snapshot{{State: c.deployments}, {State: live}, {State: live}}

		if got := in.state(); got.Phase != c.want.Phase || !got.Since.Equal(c.want.Since) || got.Why != c.want.Why {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}
