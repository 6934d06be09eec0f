package watchers

import (
	"context"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"
)

// line knows how far away the API server is.
type line struct {
	fastest atomic.Int64 // of all responses, from the end of the request to the first byte; 0 before the first
	probed  atomic.Bool
	known   chan struct{} // closed after the probe
}

// measured returns a request whose round trip counts. Connecting and logging in do not.
func (l *line) measured(req *http.Request) *http.Request {
	var sent atomic.Pointer[time.Time]

	return req.WithContext(httptrace.WithClientTrace(req.Context(), &httptrace.ClientTrace{
		WroteHeaders: func() { sent.Store(new(time.Now())) },
		GotFirstResponseByte: func() {
			if at := sent.Load(); at != nil {
				l.note(time.Since(*at))
			}
		},
	}))
}

func (l *line) note(roundTrip time.Duration) {
	for took := max(int64(roundTrip), 1); ; {
		fastest := l.fastest.Load()
		if fastest != 0 && fastest <= took || l.fastest.CompareAndSwap(fastest, took) {
			return
		}
	}
}

// RoundTrip returns the shortest time in which the API server has responded, or 0 if that is not known.
func (h *Hub) RoundTrip() time.Duration {
	if h.api == nil {
		return 0
	}

	return time.Duration(h.api.line.fastest.Load())
}

// isDistant reports whether lists are better read in pages. The API server compresses those, and never a stream.
func (a *apiServer) isDistant(ctx context.Context) bool {
	opt := a.hub.opt
	if opt.DistantFrom == 0 {
		return false
	}

	if !a.line.probed.Swap(true) {
		if a.hub.RoundTrip() == 0 {
			// Only its time counts. A credential plugin may take long, and the list would wait for that too.
			_, _ = a.beat.ask(ctx, "/livez", opt.Stall/3)
		}
		close(a.line.known)
	}

	select {
	case <-a.line.known:
	case <-ctx.Done():
	}

	return a.hub.RoundTrip() >= opt.DistantFrom
}
