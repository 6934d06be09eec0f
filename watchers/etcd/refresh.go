package etcd

import (
	"context"
	"slices"
	"time"

	"fathom/internal/run"
)

// refreshTimeout is longer than that of a poll, because a change is refused if a member misses it.
const refreshTimeout = 3 * time.Second

// Refresh asks every member now, and returns a snapshot in which the status, the linearizable read and the member list of
// each responding member are newer than the call. Pods have none of these, so their watcher returns its latest snapshot.
func (w *Watcher) Refresh(ctx context.Context) (*Snapshot, error) {
	if w.etcd == nil {
		return w.Snapshot(), nil
	}

	var asked []*conn
	for ctx.Err() == nil { // a member list may name further members
		w.adopt()
		next := w.model.connsWhere(func(c *conn) bool { return !slices.Contains(asked, c) })
		if len(next) == 0 {
			break
		}

		asked = append(asked, next...)
		run.Each(ctx, len(next), next, func(_ int, c *conn) { w.refresh(ctx, c) })
	}

	// A lag is measured against what was committed before the member was asked, so it takes a second status.
	responding := w.model.connsWhere(func(c *conn) bool { return c.ok })
	run.Each(ctx, len(responding), responding, func(_ int, c *conn) { w.refreshStatus(ctx, c) })

	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if s := w.model.snapshot(time.Now()); s != nil {
		return s, nil
	}
	return w.Snapshot(), nil
}

// refresh lists the members after the read, because the member has then applied every committed change of the membership.
func (w *Watcher) refresh(ctx context.Context, c *conn) {
	if !w.refreshStatus(ctx, c) {
		return
	}

	isLearner := w.model.isLearner(c)
	w.askRead(ctx, c, isLearner, w.awaitOnce)
	if !isLearner {
		w.list(ctx, c, refreshTimeout)
	}
}

// refreshStatus first waits for a poll that is under way.
func (w *Watcher) refreshStatus(ctx context.Context, c *conn) (hasResponded bool) {
	patience := max(refreshTimeout, w.deadline(c, w.timing.pollTimeout, &c.statusTimes))

	select {
	case c.asking <- struct{}{}:
		defer func() { <-c.asking }()
		return w.askStatus(ctx, c, w.awaitOnce)
	case <-time.After(patience):
		w.model.failed(c, time.Now(), Explain(context.DeadlineExceeded, patience), TimedOut)
	case <-ctx.Done():
	}

	return false
}

// awaitOnce ends a request at its deadline, because somebody waits for the result.
func (w *Watcher) awaitOnce(ctx context.Context, deadline time.Duration, _ func(time.Duration), request func(context.Context)) {
	ctx, cancel := context.WithTimeout(ctx, max(deadline, refreshTimeout))
	defer cancel()

	request(ctx)
}

func (m *model) connsWhere(keep func(*conn) bool) []*conn {
	m.mu.Lock()
	defer m.mu.Unlock()

	return slices.DeleteFunc(slices.Clone(m.conns), func(c *conn) bool { return !keep(c) })
}
