package feed

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestSnapshotsAreSpacedAndIdleIsIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		store := NewStore()
		wake := make(chan struct{}, 1)
		sub := store.Subscribe(wake, Within{})
		var builds []time.Time
		done := make(chan struct{})
		urgent := make(chan struct{}, 1)
		go func() {
			defer close(done)
			Pace(ctx, 100*time.Millisecond, wake, urgent, func() {
				store.Take(sub, false)
				builds = append(builds, time.Now())
			})
		}()
		for i := range 1000 { // a thousand events in one second
			store.Put(&item{id: fmt.Sprint(i)})
			<-time.After(time.Millisecond)
		}
		<-time.After(time.Second)
		synctest.Wait()
		n := len(builds)
		if n < 9 || n > 12 {
			t.Errorf("%d snapshots in one second at 100 ms", n)
		}
		for i := 1; i < n; i++ {
			if gap := builds[i].Sub(builds[i-1]); gap < 100*time.Millisecond {
				t.Errorf("a gap of %v", gap)
			}
		}
		<-time.After(time.Hour)
		synctest.Wait()
		if len(builds) != n {
			t.Errorf("%d snapshots in an idle hour", len(builds)-n)
		}
		at := time.Now()
		urgent <- struct{}{}
		synctest.Wait()
		if len(builds) != n+1 || !builds[n].Equal(at) {
			t.Error("a new query waited")
		}
		cancel()
		<-done
	})
}
