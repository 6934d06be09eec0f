package etcd

import (
	"context"
	"slices"
	"sync"
	"time"

	"fathom/internal/run"
)

const (
	// latencySpan is how long a latency counts for the deadlines, and for [Snapshot.OwnDelay].
	latencySpan = 30 * time.Second
	// latencyMargin leaves room for the long tail that latencies have on a busy machine.
	latencyMargin = 3
)

type latency struct {
	at   time.Time
	took time.Duration
}

// latencies are the measurements of the last [latencySpan], oldest first.
type latencies []latency

func (l *latencies) add(at time.Time, took time.Duration) {
	*l = slices.DeleteFunc(*l, func(old latency) bool { return at.Sub(old.at) > latencySpan })
	*l = append(*l, latency{at, took})
}

// high returns the 90th percentile, so that a single pause does not count.
func (l latencies) high() time.Duration {
	if len(l) == 0 {
		return 0
	}

	var all []time.Duration
	for _, one := range l {
		all = append(all, one.took)
	}

	slices.Sort(all)
	return all[(len(all)-1)*9/10]
}

// expected also allows for the latest answer, which may be the first of many slow ones.
func (l latencies) expected() time.Duration {
	if len(l) == 0 {
		return 0
	}

	return max(l.high(), l[len(l)-1].took)
}

// deadline returns when a request to an endpoint is overdue. It is never less than least, which suits a quick member.
func (w *Watcher) deadline(c *conn, least time.Duration, ownKind *latencies) time.Duration {
	w.model.mu.Lock()
	defer w.model.mu.Unlock()

	expected := max(c.statusTimes.expected(), ownKind.expected()) + w.model.wakeDelays.high()
	return max(least, min(latencyMargin*expected, w.timing.patience/2)).Round(time.Millisecond)
}

// awaitLate sends a request, and lets it run beyond its deadline, because a late answer is an answer and a measurement.
// From the deadline on, it calls overdue once in each poll interval. It makes no such call after it has returned.
func (w *Watcher) awaitLate(ctx context.Context, deadline time.Duration, overdue func(waited time.Duration), request func(context.Context)) {
	ctx, cancel := context.WithTimeout(ctx, max(deadline, w.timing.patience))
	defer cancel()

	var mu sync.Mutex
	var timer *time.Timer
	asked := time.Now()
	due := asked.Add(deadline)
	isOver, hadGrace := false, false

	mu.Lock()
	timer = time.AfterFunc(deadline, func() {
		mu.Lock()
		defer mu.Unlock()

		wait := w.timing.poll
		switch ownDelay := time.Since(due); {
		case isOver:
			return
		case ownDelay > SlowAnswer && !hadGrace: // fathom has not run, so the answer may be waiting in its socket
			hadGrace = true
			wait = min(ownDelay, deadline)
		default:
			overdue(time.Since(asked))
		}

		due = time.Now().Add(wait)
		timer.Reset(wait)
	})
	mu.Unlock()

	request(ctx)

	mu.Lock()
	defer mu.Unlock()
	isOver = true
	timer.Stop()
}

// until waits for a point in time, and measures how late fathom wakes up. It returns false if ctx ended first.
func (w *Watcher) until(ctx context.Context, t time.Time) bool {
	isAhead := time.Until(t) > 0
	if !run.Sleep(ctx, time.Until(t), nil) {
		return false
	}

	if now := time.Now(); isAhead {
		w.model.with(func() { w.model.wakeDelays.add(now, now.Sub(t)) })
	}
	return true
}
