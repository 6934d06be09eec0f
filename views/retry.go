package views

import (
	"time"

	"fathom/watchers/feed"
)

const firstPause, longestPause = 2 * time.Second, time.Minute

// Retry says when a pane repeats a first read that failed, so that "connecting" in its frame is true. The pauses grow, because the server
// may be overloaded. The zero value is never due.
type Retry struct {
	at    time.Time
	pause time.Duration
}

// Ended takes the state in which a read has left the pane.
func (r *Retry) Ended(st feed.State, now time.Time) {
	if r.at = (time.Time{}); st.Phase == feed.Connecting {
		r.pause = min(max(2*r.pause, firstPause), longestPause)
		r.at = now.Add(r.pause)
	}
}

// Due reports true once, when it is time to read again.
func (r *Retry) Due(now time.Time) bool {
	due := !r.at.IsZero() && !now.Before(r.at)
	if due {
		r.at = time.Time{}
	}
	return due
}
