package stall

import (
	"context"
	"time"
)

// timeout is the context of [WithTimeout].
type timeout struct {
	*watchdog
	end time.Time // guarded by the watchdog's lock
}

type timeoutKey struct{}

// WithTimeout is like context.WithTimeoutCause, but [Exclude] can postpone the deadline. Progress does not.
func WithTimeout(parent context.Context, limit time.Duration, cause error) (context.Context, context.CancelFunc) {
	ctx, cancel := WithLimit(parent, limit, cause)
	return &timeout{watchdog: ctx.(*watchdog), end: time.Now().Add(limit)}, cancel
}

func (t *timeout) Deadline() (time.Time, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if outer, ok := t.Context.Deadline(); ok && outer.Before(t.end) {
		return outer, true
	}
	return t.end, true
}

func (t *timeout) Value(key any) any {
	if key == (timeoutKey{}) {
		return t
	}

	return t.Context.Value(key) // not the watchdog's, which reads would advance
}

// CanExclude reports whether [Exclude] has an effect on a context.
func CanExclude(ctx context.Context) bool { return IsWatched(ctx) || ctx.Value(timeoutKey{}) != nil }

// Exclude suspends the limit of [WithLimit] or [WithTimeout] while a command waits for its user. The limit begins anew
// afterwards. Contexts that were derived with a deadline of their own keep that.
func Exclude(ctx context.Context) (release func()) {
	t, ok := ctx.Value(timeoutKey{}).(*timeout)
	if !ok {
		return Hold(ctx)
	}

	resume := Hold(t.watchdog)
	return func() {
		t.mu.Lock()
		t.end = time.Now().Add(t.limit)
		t.mu.Unlock()

		resume()
	}
}
