package watchers

import (
	"context"
	"io"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"fathom/internal/run"
)

// epoch is the reference for times stored in atomics, so that they are monotonic. Zero is long ago, also on the clock of a test.
var epoch = time.Now().Add(-100 * 365 * 24 * time.Hour)

// tap observes a running request in the transport, like net/http/httptrace: when data last arrived, and how long a
// throttling server wants us to wait. client-go reports neither.
type tap struct {
	api        *apiServer
	heard      atomic.Int64 // when data last arrived, or when the request was sent; since epoch
	retryAfter atomic.Int64 // Retry-After of an answer, in seconds; 0 if it had none
	list       atomic.Bool  // the answer is read from storage now, rather than waited for
}

// heard is when anything last arrived from the server, for any request and for lists alone; since epoch.
type heard struct{ any, list atomic.Int64 }

// since reports whether anything has arrived since then. With listOnly it counts only answers to lists. These prove
// more than events of a watch, which may have waited in the API server while its etcd was down.
func (h *heard) since(then time.Time, listOnly bool) bool {
	at := &h.any
	if listOnly {
		at = &h.list
	}
	return epoch.Add(time.Duration(at.Load())).After(then)
}

type tapKey struct{}

// withTap returns a context that makes the transport observe the request.
func (a *apiServer) withTap(ctx context.Context) (context.Context, *tap) {
	t := &tap{api: a}
	t.heard.Store(int64(time.Since(epoch)))
	return context.WithValue(ctx, tapKey{}, t), t
}

func (t *tap) hear(good bool) {
	now := int64(time.Since(epoch))
	t.heard.Store(now)
	if good {
		t.api.heard.any.Store(now)
		if t.list.Load() {
			t.api.heard.list.Store(now)
		}
	}
}

// last returns when data last arrived.
func (t *tap) last() time.Time { return epoch.Add(time.Duration(t.heard.Load())) }

// tapped is the transport to an API server.
type tapped struct {
	next       http.RoundTripper
	line       *line
	throttling *throttling
}

// RoundTrip implements http.RoundTripper.
func (r *tapped) RoundTrip(req *http.Request) (*http.Response, error) {
	res, err := r.next.RoundTrip(r.line.measured(req))
	if err == nil {
		r.throttling.observe(req, res)
	}
	t, ok := req.Context().Value(tapKey{}).(*tap)
	if err != nil || !ok {
		return res, err
	}
	good := res.StatusCode < http.StatusMultipleChoices
	t.hear(good)
	t.retryAfter.Store(retryAfter(res.Header.Get("Retry-After"), time.Now()))
	res.Body = &tapBody{ReadCloser: res.Body, tap: t, good: good}
	return res, nil
}

// WrappedRoundTripper lets client-go find the underlying transport, to close idle connections.
func (r *tapped) WrappedRoundTripper() http.RoundTripper { return r.next }

// retryAfter parses the header (RFC 9110, 10.2.3): seconds, or a date.
func retryAfter(header string, now time.Time) int64 {
	if n, err := strconv.ParseInt(header, 10, 32); err == nil {
		return max(0, n)
	}
	if at, err := http.ParseTime(header); err == nil {
		return max(0, int64(at.Sub(now)/time.Second))
	}
	return 0
}

type tapBody struct {
	io.ReadCloser
	tap  *tap
	good bool // not the body of an error
}

// Read implements io.Reader.
func (b *tapBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if n > 0 {
		b.tap.hear(b.good)
	}
	return n, err
}

// guard calls stalled once if the request has received nothing for the limit. stop ends the guard.
func (a *apiServer) guard(t *tap, limit time.Duration, stalled func()) (stop func()) {
	return a.hub.g.Start("stall guard", func(ctx context.Context) {
		for quiet := time.Duration(0); run.Sleep(ctx, limit-quiet, nil); {
			if quiet = time.Since(t.last()); quiet >= limit {
				stalled()
				return
			}
		}
	})
}
