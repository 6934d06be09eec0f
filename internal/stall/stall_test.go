package stall

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyNewDataPostponesTheLimit(t *testing.T) {
	const limit = 10 * time.Second
	read, stalled := Read{What: "pods"}, errors.New("stalled")

	for name, c := range map[string]struct {
		step func(context.Context) // after each 4 s, five times
		want time.Duration
	}{
		"silence": {func(context.Context) {}, limit},
		"pages":   {func(ctx context.Context) { Advance(ctx, read, 1) }, 20*time.Second + limit},
		"retries": {func(ctx context.Context) { Begin(ctx, read); Advance(ctx, read, 1) }, 4*time.Second + limit},
		"held":    {func(ctx context.Context) { time.AfterFunc(time.Minute, Hold(ctx)) }, 80*time.Second + limit},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			watched, stop := WithLimit(t.Context(), limit, stalled)
			defer stop()
			ctx, cancel := context.WithCancel(watched)
			defer cancel()

			for i := range time.Duration(5) {
				time.AfterFunc((i+1)*4*time.Second, func() { c.step(ctx) })
			}
			<-ctx.Done()

			if time.Since(began) != c.want || !errors.Is(ctx.Err(), context.DeadlineExceeded) || !errors.Is(context.Cause(ctx), stalled) {
				t.Errorf("%s: %v (%v) after %v, want %v", name, ctx.Err(), context.Cause(ctx), time.Since(began), c.want)
			}
		})
	}
}
