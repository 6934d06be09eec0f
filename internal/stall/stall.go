// Package stall ends a command when its reads stop advancing, however long they take in all.
package stall

import (
	"context"
	"errors"
	"sync"
	"time"
)

// Read identifies something that arrives in parts. A second attempt has the same identity.
type Read struct{ Where, What, Selection string }

// watchdog is the context of [WithLimit].
type watchdog struct {
	context.Context
	done  chan struct{}
	cause error
	limit time.Duration

	mu       sync.Mutex
	timer    *time.Timer
	holds    int
	attempts map[Read]attempt
}

type attempt struct{ reached, furthest int }

type watchdogKey struct{}

// WithLimit returns a context that ends, as after a deadline, when no read has advanced for some time.
func WithLimit(parent context.Context, limit time.Duration, cause error) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(parent)

	w := &watchdog{Context: ctx, done: make(chan struct{}), cause: cause, limit: limit, attempts: map[Read]attempt{}}
	w.timer = time.AfterFunc(limit, func() { cancel(cause) })
	context.AfterFunc(ctx, func() { close(w.done) })

	return w, func() {
		cancel(nil)
		w.timer.Stop()
	}
}

// Done has a channel of its own, so that derived contexts take their error from Err.
func (w *watchdog) Done() <-chan struct{} { return w.done }

func (w *watchdog) Err() error {
	select {
	case <-w.done:
	default:
		return nil
	}

	if errors.Is(context.Cause(w.Context), w.cause) {
		return context.DeadlineExceeded
	}
	return w.Context.Err()
}

func (w *watchdog) Value(key any) any {
	if key == (watchdogKey{}) {
		return w
	}

	return w.Context.Value(key)
}

// change does nothing without a watchdog. do reports whether the limit begins anew.
func change(ctx context.Context, do func(*watchdog) bool) {
	w, ok := ctx.Value(watchdogKey{}).(*watchdog)
	if !ok {
		return
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	if do(w) && w.holds == 0 {
		w.timer.Reset(w.limit)
	}
}

// IsWatched reports whether a context comes from [WithLimit].
func IsWatched(ctx context.Context) bool { return ctx.Value(watchdogKey{}) != nil }

// Begin starts an attempt at a read.
func Begin(ctx context.Context, read Read) {
	change(ctx, func(w *watchdog) bool {
		w.attempts[read] = attempt{furthest: w.attempts[read].furthest}
		return false
	})
}

// Advance counts only what no earlier attempt has reached, so that retries and polls are no progress.
func Advance(ctx context.Context, read Read, amount int) {
	change(ctx, func(w *watchdog) bool {
		before := w.attempts[read]
		reached := before.reached + amount
		w.attempts[read] = attempt{reached, max(reached, before.furthest)}

		return reached > before.furthest
	})
}

// Hold suspends the limit for work that has one of its own.
func Hold(ctx context.Context) (release func()) {
	change(ctx, func(w *watchdog) bool {
		w.holds++
		w.timer.Stop()
		return false
	})

	return func() {
		change(ctx, func(w *watchdog) bool {
			w.holds--
			return true
		})
	}
}
