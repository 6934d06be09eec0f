package watchers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	utilnet "k8s.io/apimachinery/pkg/util/net"

	"fathom/cluster"
	"fathom/cluster/credentials"
	"fathom/internal/figure"
	"fathom/internal/run"
)

// errHung marks a source as stale when the server's address accepts connections but nothing answers.
var errHung = errors.New("the API server is not responding")

// errStorage describes an API server that works, except for what it needs etcd for.
var errStorage = errors.New("the API server is up, but etcd is failing")

// Health is the heartbeat's view of the API server.
type Health struct {
	Down   bool          // no heartbeat has been answered for a while
	Why    string        // why it is down; untrusted text
	Sick   bool          // it is down, but answers: its own health check fails, such as that of its etcd
	Silent bool          // it is down because it does not answer in time, so it may only be slow
	LastOK time.Time     // when the last answered heartbeat was sent
	RTT    time.Duration // round trip of the last answered heartbeat

	// Rejections counts the latest heartbeats that were answered with 401. After one, a credential plugin may still help.
	Rejections int
}

// heartbeat regularly requests /livez from the API server. A stopped process leaves its TCP connections open, and a
// watch on such a connection looks alive for minutes; only a request with its own deadline detects it. The heartbeat
// shares the connections of the watches, so that it tests them.
type heartbeat struct {
	api *apiServer

	mu  sync.Mutex
	cur Health
}

func (b *heartbeat) health() Health {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.cur
}

func (b *heartbeat) run(ctx context.Context) {
	opt := b.api.hub.opt
	started := time.Now()
	rotated := started
	for ctx.Err() == nil {
		sent := time.Now()
		code, err := b.ask(ctx, "/livez", opt.BeatTimeout)
		if ctx.Err() != nil {
			return
		}
		prev := b.health()
		next := prev
		switch silent := min(time.Since(prev.LastOK), time.Since(started)); {
		case err == nil:
			next, rotated = Health{LastOK: sent, RTT: time.Since(sent)}, time.Now()
			if code == http.StatusUnauthorized {
				next.Rejections = prev.Rejections + 1
			}
		case errors.Is(err, context.DeadlineExceeded) && b.api.heard.since(sent, prev.Down):
			// Something else has arrived on the same connection, so the server is not down: a long list is holding up a
			// slow line, or the server is slow.
			next, rotated = Health{LastOK: sent, RTT: prev.RTT}, time.Now()
		case silent > 2*opt.Beat+opt.BeatTimeout/3:
			next.Down = true
			next.Silent = errors.Is(err, context.DeadlineExceeded)
			next.Why, next.Sick = b.why(ctx, err, silent)
		}
		b.mu.Lock()
		b.cur = next
		b.mu.Unlock()
		for _, src := range b.api.hub.list() {
			h := b.api.hub.Health()
			if src.each(func(s *status) { s.beat(h) }); h.Sick && !prev.Sick && !src.status.isSynced() {
				src.again() // its list waits for etcd, and the cache can answer
			}
		}
		if prev.Down && !next.Down {
			b.api.hub.Kick()
		}
		// If the other end disappeared without closing the connection, requests on it would hang for a long time. Use
		// new ones.
		if next.Down && time.Since(rotated) > 10*opt.Beat && !utilnet.IsConnectionRefused(err) {
			b.api.conns.CloseAll()
			rotated = time.Now()
		}
		wait := opt.Beat
		if err != nil {
			wait /= 2
		}
		run.Sleep(ctx, wait, nil)

		if err == nil && b.waitWhilePaused(ctx) {
			started = time.Now()
			rotated = started
		}
	}
}

// waitWhilePaused reports whether the hub was paused. The health is then unknown, as before the first heartbeat.
func (b *heartbeat) waitWhilePaused(ctx context.Context) bool {
	resumed, paused := b.api.hub.Paused()
	if !paused {
		return false
	}

	b.mu.Lock()
	b.cur = Health{}
	b.mu.Unlock()

	select {
	case <-resumed:
	case <-ctx.Done():
	}
	return true
}

// ask returns no error if the server has answered. A refusal is an answer, with its status code; an internal error is not.
func (b *heartbeat) ask(ctx context.Context, path string, timeout time.Duration) (refusal int, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	body, err := b.api.raw.Get().AbsPath(path).MaxRetries(0).Stream(ctx)
	if body != nil {
		defer body.Close()
		_, _ = io.CopyN(io.Discard, body, 4096)
	}
	if code := statusCode(err); code != 0 && code < http.StatusInternalServerError {
		return int(code), nil
	}
	return 0, err
}

// why distinguishes an API server that hangs from one that answers, but whose etcd fails. silent is for how long it has not answered.
func (b *heartbeat) why(ctx context.Context, err error, silent time.Duration) (why string, answers bool) {
	if _, unsent := errors.AsType[*credentials.PluginError](err); unsent || utilnet.IsConnectionRefused(err) {
		return Explain(err), false
	}
	if _, failed := b.ask(ctx, "/livez/ping", b.api.hub.opt.BeatTimeout/3); failed == nil {
		if cluster.Classify(err) == cluster.FaultStorage || errors.Is(err, context.DeadlineExceeded) { // which is what it waits for
			return errStorage.Error(), true
		}
		return "the API server is up, but its health check is failing: " + shorten(err), true
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Sprintf("%v (for %s)", errHung, figure.Age(silent)), false
	}
	return Explain(err), false
}
