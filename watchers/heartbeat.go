package watchers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"sync"
	"sync/atomic"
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

// errNoConnection marks a source as stale when nothing accepts or refuses a connection, as without the VPN.
var errNoConnection = errors.New("connecting timed out")

// Health is the heartbeat's view of the API server.
type Health struct {
	// Failure is empty while the server can be asked. What is shown to users follows from it, never from Down.
	Failure cluster.Failure
	Why     string // about the failure; untrusted text
	Cause   string // if Down: Why without the failure's name and its duration

	Down      bool          // no heartbeat has been answered for a while, for whatever reason, so data may be stale
	Sick      bool          // it is down, but answers: its own health check fails, such as that of its etcd
	EtcdFails bool          // it is Sick because of its etcd
	Silent    bool          // the server or the credential plugin does not answer in time, so it may only be slow
	LastOK    time.Time     // when the last answered heartbeat was sent
	RTT       time.Duration // round trip of the last answered heartbeat

	// Rejections counts the latest heartbeats that were answered with 401. After one, a credential plugin may still help.
	Rejections int
}

// Name is the word for the failure, wherever it is shown.
func (h Health) Name() string {
	if h.Sick {
		return "failing"
	}

	return string(h.Failure)
}

// Summary says in a few words why the API server cannot be asked, as part of a sentence.
func (h Health) Summary() string {
	switch {
	case h.Failure == cluster.LoginNeeded:
		return "a login is needed"
	case h.Failure == cluster.Throttled:
		return "the API server is throttling requests"
	default:
		return "the API server is " + cmp.Or(h.Name(), string(cluster.Unreachable))
	}
}

// heartbeat regularly requests /livez from the API server. A stopped process leaves its TCP connections open, and a
// watch on such a connection looks alive for minutes; only a request with its own deadline detects it. The heartbeat
// shares the connections of the watches, so that it tests them.
type heartbeat struct {
	api  *apiServer
	wake chan struct{}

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
	timeout := opt.BeatTimeout
	for ctx.Err() == nil {
		sent := time.Now()
		code, err := b.ask(ctx, "/livez", timeout)
		if ctx.Err() != nil {
			return
		}
		timeout = nextTimeout(opt.BeatTimeout, time.Since(sent), err, b.health().Silent)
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
		case silent > 2*opt.Beat+opt.BeatTimeout/3, hasPluginFailed(err):
			next.Down, next.Failure = true, cluster.Down
			next.Silent = errors.Is(err, context.DeadlineExceeded) || isPluginRunning(err)
			b.explainOutage(ctx, &next, err, silent)
			if suspectsEtcd := next.Sick && next.Silent && !prev.Sick; suspectsEtcd && b.answersAgain(ctx) {
				next, rotated = Health{LastOK: sent, RTT: prev.RTT}, time.Now()
				break
			}
			if failure := failureOf(err); !next.Sick && (failure == cluster.LoginNeeded || failure == cluster.Unreachable) {
				next.Failure = failure
			}
		}
		if !next.Down {
			next.Failure, next.Why = b.refusal(next.Rejections)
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
		if loggedIn := prev.Failure == cluster.LoginNeeded && next.Failure != cluster.LoginNeeded; loggedIn || prev.Down && !next.Down {
			b.api.refusals.recovery.begin()
			b.api.hub.Kick()
		}
		// If the other end disappeared without closing the connection, requests on it would hang for a long time. Use
		// new ones.
		if next.Down && next.Failure != cluster.LoginNeeded && time.Since(rotated) > 10*opt.Beat && !utilnet.IsConnectionRefused(err) {
			b.api.conns.CloseAll()
			rotated = time.Now()
		}
		wait := opt.Beat
		if err != nil {
			wait /= 2
		}
		run.Sleep(ctx, wait, b.wake)

		if err == nil && b.waitWhilePaused(ctx) {
			started = time.Now()
			rotated = started
		}
	}
}

// nextTimeout follows the latency of the last answer. While the server is silent, it allows for one that has only become slow.
func nextTimeout(least, took time.Duration, err error, isSilent bool) time.Duration {
	const margin, longest = 3, 4

	isLate := errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, errNoConnection)
	if err == nil || isLate && isSilent {
		return min(max(least, margin*took), longest*least)
	}

	return least
}

// answersAgain repeats a heartbeat that timed out before a ping was answered. That sequence fits a failing etcd, but also
// a server or a network that stalled and has recovered in between.
func (b *heartbeat) answersAgain(ctx context.Context) bool {
	_, err := b.ask(ctx, "/livez", b.api.hub.opt.BeatTimeout/3)
	return err == nil
}

// refusal says why a server that answers does not serve requests, if that is so.
func (b *heartbeat) refusal(rejections int) (_ cluster.Failure, why string) {
	switch {
	case rejections > 1:
		return cluster.LoginNeeded, whyRejected
	case b.api.throttling.isActive():
		return cluster.Throttled, "throttled by the API server (429)"
	default:
		return "", ""
	}
}

func failureOf(err error) cluster.Failure {
	if errors.Is(err, errNoConnection) {
		return cluster.Unreachable
	}

	return cluster.FailureOf(err)
}

func isPluginRunning(err error) bool {
	plugin, ok := errors.AsType[*credentials.PluginError](err)
	return ok && plugin.Running
}

func hasPluginFailed(err error) bool {
	plugin, ok := errors.AsType[*credentials.PluginError](err)
	return ok && !plugin.Running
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

	var connecting, connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		DNSStart:     func(httptrace.DNSStartInfo) { connecting.Store(true) },
		ConnectStart: func(_, _ string) { connecting.Store(true) },
		ConnectDone:  func(_, _ string, err error) { connected.CompareAndSwap(false, err == nil) },
	})

	body, err := b.api.raw.Get().AbsPath(path).MaxRetries(0).Stream(ctx)
	if body != nil {
		defer body.Close()
		_, _ = io.CopyN(io.Discard, body, 4096)
	}

	// A proxy may answer the cancellation itself, and net/http can still return that answer.
	if isAnswered := err == nil || statusCode(err) != 0; isAnswered && ctx.Err() != nil {
		return 0, ctx.Err()
	}
	if code := statusCode(err); code != 0 && code < http.StatusInternalServerError {
		return int(code), nil
	}
	if errors.Is(err, context.DeadlineExceeded) && connecting.Load() && !connected.Load() {
		return 0, fmt.Errorf("%w: %w", errNoConnection, err)
	}
	return 0, err
}

// explainOutage distinguishes an API server that hangs from one that answers, but whose etcd fails. silent is for how long it has not answered.
func (b *heartbeat) explainOutage(ctx context.Context, h *Health, err error, silent time.Duration) {
	isUnconnected, isLate := errors.Is(err, errNoConnection), errors.Is(err, context.DeadlineExceeded)
	isPingPointless := isUnconnected || cluster.FailureOf(err) == cluster.LoginNeeded || utilnet.IsConnectionRefused(err)

	h.Sick = !isPingPointless && b.answersPing(ctx)
	h.EtcdFails = h.Sick && (isLate || cluster.IsStorageFailure(err)) // a late check waits for etcd

	switch {
	case isUnconnected:
		h.Cause = errNoConnection.Error()
		h.Why = fmt.Sprintf("%s: %s (for %s)", cluster.Unreachable.OfAPIServer(), h.Cause, figure.Age(silent))
	case h.EtcdFails:
		h.Cause = errStorage.Error()
		h.Why = h.Cause
	case h.Sick:
		h.Cause = "the API server is up, but its health check is failing: " + shorten(err)
		h.Why = h.Cause
	case isLate && !isPingPointless:
		h.Cause = errHung.Error()
		h.Why = fmt.Sprintf("%s (for %s)", h.Cause, figure.Age(silent))
	default:
		h.Cause, h.Why = ExplainCause(err), Explain(err)
	}
}

func (b *heartbeat) answersPing(ctx context.Context) bool {
	_, err := b.ask(ctx, "/livez/ping", b.api.hub.opt.BeatTimeout/3)
	return err == nil
}
