package stall

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestExcludedTimeDoesNotCount(t *testing.T) {
	const limit, login = 10 * time.Second, time.Minute
	type limiter func(context.Context, time.Duration, error) (context.Context, context.CancelFunc)

	for name, with := range map[string]limiter{"stall": WithLimit, "timeout": WithTimeout} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			ctx, stop := with(t.Context(), limit, errors.New("late"))
			defer stop()

			time.AfterFunc(login, Exclude(ctx))
			<-ctx.Done()

			if took := time.Since(began); took != login+limit || !errors.Is(ctx.Err(), context.DeadlineExceeded) {
				t.Errorf("%s: %v after %v", name, ctx.Err(), took)
			}
			if end, ok := ctx.Deadline(); ok == IsWatched(ctx) || ok && !end.Equal(time.Now()) {
				t.Errorf("%s: deadline %v, %v", name, end, ok)
			}
		})
	}
}
