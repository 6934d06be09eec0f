package watchers

import (
	"sync/atomic"
	"time"

	"fathom/cluster"
)

const (
	// recoveryTime is how long a server may take to settle after it has begun to answer.
	recoveryTime = time.Minute

	soonestRetry = 2 * time.Second
	latestRetry  = 15 * time.Second
)

// recovery knows when an API server's failures say little about the next request. One that has just started forbids
// everything until its RBAC caches are filled, and may not serve its CRDs yet. Behind a load balancer no request need fail
// at a restart, so an answer that contradicts an earlier one counts like an outage. It is safe for concurrent use.
type recovery struct {
	began atomic.Pointer[time.Time]
}

// begin notes an outage, or a sign that the user's permissions have changed.
func (r *recovery) begin() { r.began.Store(new(time.Now())) }

// retryAfter returns how long a failure at some time holds, if that was before the end of the latest recovery.
// The pauses grow, so that a user with few permissions repeats each review only a few times.
func (r *recovery) retryAfter(failedAt time.Time) (pause time.Duration, isRecovering bool) {
	began := r.began.Load()
	if began == nil {
		return 0, false
	}

	elapsed := failedAt.Sub(*began)
	return min(max(elapsed, soonestRetry), latestRetry), elapsed < recoveryTime
}

// isRetryDue reports whether a failure at some time no longer holds because of a recovery.
func (r *recovery) isRetryDue(failedAt time.Time) bool {
	pause, isRecovering := r.retryAfter(failedAt)
	return isRecovering && time.Since(failedAt) >= pause
}

// RetryAfter returns when a read that has just failed is worth repeating, if the API server may be starting. That is so for
// a minute after an outage, and after it has forbidden what it had allowed, or the reverse.
func (h *Hub) RetryAfter() (pause time.Duration, isRecovering bool) {
	if api, isAPI := h.Origin().(*apiServer); isAPI {
		return api.refusals.recovery.retryAfter(time.Now())
	}

	return 0, false
}

// isOutage leaves out the requests that were not sent for lack of a login.
func isOutage(err error) bool {
	return cluster.IsDisconnected(err) && cluster.FailureOf(err) != cluster.LoginNeeded
}
