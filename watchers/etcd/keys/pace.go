package keys

import (
	"fmt"
	"math"
	"time"

	"fathom/internal/figure"
)

// Pace limits the load on a member while many keys are read from it.
type Pace struct {
	// Page is the maximum number of keys in one read, and PageBytes the desired size of an answer.
	Page, PageBytes int
	// BytesPerSecond is the maximum rate, averaged over a page and the pause after it.
	BytesPerSecond int
	// Share is the maximum fraction of the time in which the member is busy with the reads. With 0.25, a page that took
	// 5 ms is followed by a pause of 15 ms.
	Share float64
	// Patience is how long to wait for a member that has become slow before giving up.
	Patience time.Duration
}

// The paces for reading on request. Values are only read if their size is needed. Before etcd 3.7, members read values
// from disk even if only keys are requested.
var (
	searchPace = Pace{Page: 1000, PageBytes: 1 << 20, BytesPerSecond: 32 << 20, Share: 0.5, Patience: 10 * time.Second}
	spacePace  = Pace{Page: 500, PageBytes: 512 << 10, BytesPerSecond: 16 << 20, Share: 0.34, Patience: 10 * time.Second}
)

const (
	firstPage = 16                    // number of keys in the first page, because the size of the values is not known yet
	longPage  = 40 * time.Millisecond // after a page that keeps a member busy for longer, the next one is smaller
	idealPage = 30 * time.Millisecond // pages grow until they take this long
	quickPage = 10 * time.Millisecond
	slowProbe = 200 * time.Millisecond // a member is overloaded if a small read takes this long, and slowTimes as long as before
	slowTimes = 10
)

// pacer determines the size of the next page and the pause before it.
type pacer struct {
	Pace
	limit int
	rtt   time.Duration // the fastest small read: the time of an answer that needs no work
	slow  time.Time     // since when the member has been slow; zero if it is not
}

func newPacer(p Pace) *pacer { return &pacer{Pace: p, limit: min(firstPage, p.Page)} }

// paged records a page and returns how long to pause.
func (p *pacer) paged(n, bytes int, took time.Duration) (rest time.Duration) {
	busy := max(0, took-p.rtt)
	switch {
	case bytes > p.PageBytes:
		p.limit = max(1, min(p.limit/2, n*p.PageBytes/bytes))
	case busy > longPage:
		p.limit = max(1, p.limit/2)
	case busy < quickPage && bytes < p.PageBytes/2:
		p.limit = min(p.Page, p.limit*2)
	case busy < idealPage && bytes < p.PageBytes/2:
		// Much of the time may not depend on the page, so it is at worst proportional to the keys.
		fitting := int(math.Ceil(float64(n) * float64(idealPage) / float64(busy)))
		p.limit = min(p.Page, p.limit*2, max(p.limit, fitting))
	}
	rest = time.Duration(float64(busy) * (1/p.Share - 1))
	if p.BytesPerSecond > 0 {
		rest = max(rest, time.Duration(float64(bytes)/float64(p.BytesPerSecond)*float64(time.Second))-took)
	}
	return max(rest, time.Millisecond)
}

// careful reduces the page size where a new resource begins, because its values may be larger.
func (p *pacer) careful() { p.limit = min(p.limit, 4*firstPage) }

// halve reduces the page size after an answer that was too large or too late. It returns false if the page cannot be
// smaller.
func (p *pacer) halve() bool {
	if p.limit == 1 {
		return false
	}
	p.limit /= 2
	return true
}

// probed records how long a small read took. wait says that the member is slow and reading is paused. err means that it
// has been slow for too long.
func (p *pacer) probed(now time.Time, took time.Duration) (wait string, err error) {
	if p.rtt == 0 || took < p.rtt {
		p.rtt = took
	}
	if took < slowProbe || took < slowTimes*p.rtt {
		p.slow = time.Time{}
		return "", nil
	}
	if p.slow.IsZero() {
		p.slow = now
	}
	why := fmt.Sprintf("read latency is %s, up from %s", figure.Short(took), figure.Short(p.rtt))
	if now.Sub(p.slow) >= p.Patience {
		return "", fmt.Errorf("aborted to avoid overloading the member: %s (elevated for the last %s)", why, figure.Short(now.Sub(p.slow)))
	}
	return why, nil
}

// LeastScan estimates the minimum duration of a space scan with this many keys, assuming small values and a fast
// network.
func LeastScan(keys int64) time.Duration {
	return time.Duration(keys) * 25 * time.Microsecond
}
