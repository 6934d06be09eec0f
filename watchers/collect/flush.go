package collect

import (
	"context"
	"time"

	"fathom/internal/run"
)

const (
	flushEvery = 2 * time.Second
	// longestDelay is how long the process or the connection may stand still before the time of an event counts as unknown.
	longestDelay = 7 * time.Second
	// longestPause is how late a timer may fire before the process counts as having been suspended.
	longestPause = 15 * time.Second
)

// wallClock is for measuring pauses, since the monotonic clock stands still while a machine sleeps.
func wallClock() time.Time { return time.Now().Round(0) }

// flushRegularly also notices when the watches were held up.
func (s *scheduler) flushRegularly(ctx context.Context) {
	current := wallClock()
	caughtUp := false // the watches have had one round to deliver what was held up

	for {
		s.currentAt.Store(new(current))

		before := wallClock()
		if !run.Sleep(ctx, flushEvery, nil) {
			return
		}
		if time.Since(before) > longestPause {
			s.suspendedAt.Store(&before)
			run.Wake(s.wake)
		}

		switch now := wallClock(); {
		case s.options.API != nil && s.options.API.IsSilent():
			current, caughtUp = earlier(current, s.options.API.LastHeard().Round(0)), false
		case now.Sub(current) <= longestDelay:
			current, caughtUp = now, false
		case !caughtUp:
			caughtUp = true
		default:
			for _, store := range s.Stores() {
				store.Delayed(current, now)
			}
			current, caughtUp = now, false
		}

		for _, store := range s.Stores() {
			if current.After(s.began) {
				store.Flush(current)
			}
		}
		s.recording.Load().check()
	}
}

// delayedSince returns since when the events of a watch may have been held up, or zero.
func (s *scheduler) delayedSince(w *openWatch) time.Time {
	if current := s.currentAt.Load(); current != nil && time.Since(*current) > longestDelay && w.began.Before(*current) {
		return *current
	}

	return time.Time{}
}
