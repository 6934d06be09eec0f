package credentials

import "time"

// The pauses after failed logins. The first ones are for a passing error. After that, probably nobody is there, and each
// run may open a browser tab or count towards a lockout.
const (
	FirstPause     = 5 * time.Second
	quickAttempts  = 3
	firstLongPause = 2 * time.Minute
	lastLongPause  = 15 * time.Minute

	// attendedPause replaces a long pause while the user keeps pressing keys.
	attendedPause = time.Minute
)

// backoff counts the logins that have failed in a row. The zero value has none, and holds nothing back.
type backoff struct {
	failures int
	failedAt time.Time
	wasEarly bool // the last login began during a long pause

	kubeconfig fileStamp // as the last login has left it, since a plugin may write to it
}

// fail counts a login that has just failed.
func (b *backoff) fail(began time.Time, kubeconfig fileStamp) {
	b.wasEarly = b.isLong() && began.Before(b.failedAt.Add(b.pause()))
	b.failures++
	b.failedAt, b.kubeconfig = time.Now(), kubeconfig.now()
}

func (b *backoff) isLong() bool { return b.failures >= quickAttempts }

func (b *backoff) pause() time.Duration {
	pause := FirstPause * time.Duration(b.failures)
	if b.isLong() {
		pause = firstLongPause
	}
	for n := quickAttempts; n < b.failures && pause < lastLongPause; n++ {
		pause *= 2
	}
	return min(pause, lastLongPause)
}

// until returns when the next login may begin. A change of the kubeconfig ends any pause. A key ends a long one, but not
// every key may open a login.
func (b *backoff) until(lastKey time.Time) time.Time {
	switch {
	case b.kubeconfig.hasChanged():
		return b.failedAt
	case !b.isLong() || !lastKey.After(b.failedAt):
		return b.failedAt.Add(b.pause())
	case b.wasEarly:
		return b.failedAt.Add(attendedPause)
	default:
		return b.failedAt
	}
}
