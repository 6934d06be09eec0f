package stored

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"fathom/internal/moment"
)

// longestRenewal is the most time between two Lease renewals of a working cluster. Kubelets renew every 10 s.
const longestRenewal = 15 * time.Second

var errNoLeases = errors.New("cannot map a time to a revision: the history has no Leases in kube-system or " +
	"kube-node-lease. A revision still works")

// calendar maps between the revisions of a history and times. Revisions carry no time, so it goes by the newest Lease
// renewal that each one contains.
type calendar struct {
	spans []Span    // oldest first; at least one
	end   time.Time // of the history: now, or the time of a file

	// written returns zero for a revision that has been compacted or has no Leases. Those come before all others.
	written func(ctx context.Context, revision int64) (time.Time, error)
}

// datedRevision is a revision that was written between at and until. Zero times are unknown.
type datedRevision struct {
	revision  int64
	at, until time.Time
}

// outOfReachError refuses a time. Its neighbours in the history are zero if there are none.
type outOfReachError struct {
	asked         time.Time
	before, after datedRevision
}

func (e *outOfReachError) Error() string {
	now := time.Now()
	asked := moment.Format(e.asked, now)

	// It is rounded up, so that typing it works.
	after := moment.Format(e.after.at.Add(time.Second-1), now)
	if e.before.revision == 0 {
		return fmt.Sprintf("%s is out of reach: the earliest available time is %s (revision %d)",
			asked, after, e.after.revision)
	}

	return fmt.Sprintf("%s is in a gap in the history: the nearest available times are %s and %s",
		asked, moment.Format(e.before.at, now), after)
}

// bisect returns the last revision in from..to that was not written after a time, or from-1, and the one after it.
// That one is zero at the end of the range.
func (c *calendar) bisect(ctx context.Context, from, to int64, limit time.Time) (last, next datedRevision, err error) {
	last.revision = from - 1

	for high := to + 1; high-last.revision > 1; {
		middle := datedRevision{revision: last.revision + (high-last.revision)/2}
		if middle.at, err = c.written(ctx, middle.revision); err != nil {
			return last, next, err
		}

		if middle.at.After(limit) {
			next = middle
			high = middle.revision
		} else {
			last = middle
		}
	}

	last.until = next.at
	return last, next, ctx.Err()
}

// findTime returns the last revision before the first Lease renewal after a time.
func (c *calendar) findTime(ctx context.Context, asked time.Time) (datedRevision, error) {
	var after datedRevision // the earliest that is known to be too late
	var afterSpan Span

	for _, span := range slices.Backward(c.spans) {
		found, next, err := c.bisect(ctx, span.From, span.To, asked)
		if err != nil {
			return found, err
		}

		switch {
		case found.at.IsZero():
			if next.revision != 0 {
				after = next
				afterSpan = span
			}
			continue
		case next.revision != 0:
		case after.revision == 0:
			found.until = c.end
		case afterSpan.From <= span.To+1:
			found.until = after.at
		case asked.Sub(found.at) >= time.Second:
			return found, &outOfReachError{asked: asked, before: found, after: after}
		}

		return found, nil
	}

	if after.revision == 0 {
		return after, errNoLeases
	}
	return after, &outOfReachError{asked: asked, after: after}
}

// findRevision dates a revision. Its time is unknown if the Leases cannot be read.
func (c *calendar) findRevision(ctx context.Context, revision int64) (datedRevision, error) {
	span, ok := c.spanOf(revision)
	if !ok {
		return datedRevision{}, c.refuseRevision(revision)
	}

	at, err := c.written(ctx, revision)
	if errors.Is(err, errLeasesForbidden) || err == nil && at.IsZero() {
		return datedRevision{revision: revision}, nil
	}
	if err != nil {
		return datedRevision{}, err
	}

	_, next, err := c.bisect(ctx, revision+1, span.To, at)
	if next.revision == 0 && span.To == c.newest() {
		next.at = c.end
	}

	return datedRevision{revision: revision, at: at, until: next.at}, err
}

func (c *calendar) newest() int64 { return c.spans[len(c.spans)-1].To }

func (c *calendar) spanOf(revision int64) (Span, bool) {
	for _, span := range slices.Backward(c.spans) {
		if span.From <= revision && revision <= span.To {
			return span, true
		}
	}

	return Span{}, false
}

func (c *calendar) refuseRevision(revision int64) error {
	following := slices.IndexFunc(c.spans, func(s Span) bool { return s.From > revision })

	switch following {
	case -1:
		return fmt.Errorf("revision %d is in the future: the newest is %d", revision, c.newest())
	case 0:
		return fmt.Errorf("revision %d is out of reach: the earliest available is %d", revision, c.spans[0].From)
	}

	return fmt.Errorf("revision %d is in a gap in the history: the nearest available are %d and %d",
		revision, c.spans[following-1].To, c.spans[following].From)
}
