package guard

import (
	"context"
	"maps"
	"net/http"
	"net/http/httptrace"
	"path"
	"strconv"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"
)

// Request is what is written down of a request. It has no query, header or body, because those can hold secrets.
type Request struct {
	Method string // of HTTP, or "gRPC"
	Server string
	Path   string // of the URL, or the full name of a gRPC method
}

// Log writes down requests. It is safe for concurrent use.
type Log interface {
	// Begin is called before a request is sent. After an error, it is not. left says whether it was written to a connection.
	Begin(Request) (end func(left, ok bool, result string), err error)
	Refused(r Request, why string)
}

// ledger has the requests of a guard, and of those that [Guard.Reading] has made of it.
type ledger struct {
	log Log // may be nil

	mu    sync.Mutex
	kinds map[string]int
}

// Logging makes a new guard write its requests to a log, which may be nil.
func (g *Guard) Logging(l Log) *Guard {
	g.ledger.log = l
	return g
}

// Reading returns a guard that is read-only in every mode, with the same log.
func (g *Guard) Reading() *Guard { return &Guard{readOnly: true, ledger: g.ledger} }

// Kinds returns how many requests have left, by their method: "GET", "POST selfsubjectreviews", "gRPC Range".
func (g *Guard) Kinds() map[string]int {
	g.ledger.mu.Lock()
	defer g.ledger.mu.Unlock()
	return maps.Clone(g.ledger.kinds)
}

func (l *ledger) begin(r Request) (end func(left, ok bool, result string), err error) {
	written := func(bool, bool, string) {}
	if l.log != nil {
		if written, err = l.log.Begin(r); err != nil {
			return nil, &Unlogged{err}
		}
	}
	kind := r.Method
	if r.Method == "gRPC" || isSelfReview(r.Path) {
		kind += " " + path.Base(r.Path)
	}
	return func(left, ok bool, result string) {
		if left { // first, so that it is counted when the log has it
			l.mu.Lock()
			l.kinds[kind]++
			l.mu.Unlock()
		}
		written(left, ok, result)
	}, nil
}

// Unlogged is the error of a request that was not sent, because the log could not be written.
type Unlogged struct{ Err error }

func (u *Unlogged) Error() string {
	return "not sent, because the request log cannot be written: " + u.Err.Error()
}

func (l *ledger) roundTrip(next http.RoundTripper, r Request, req *http.Request) (*http.Response, error) {
	end, err := l.begin(r)
	if err != nil {
		closeBody(req)
		return nil, err
	}
	var left atomic.Bool
	res, err := next.RoundTrip(req.WithContext(httptrace.WithClientTrace(req.Context(), &httptrace.ClientTrace{WroteHeaders: func() { left.Store(true) }})))
	if err != nil {
		end(left.Load(), false, err.Error())
	} else {
		end(true, res.StatusCode < http.StatusBadRequest, strconv.Itoa(res.StatusCode))
	}
	return res, err
}

// LogOptions returns the last options of every gRPC connection. Interceptors above them may answer a call themselves, or repeat it.
func (g *Guard) LogOptions() []grpc.DialOption {
	unary := func(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, next grpc.UnaryInvoker, opts ...grpc.CallOption) error {
		return g.ledger.call(ctx, cc, method, func(ctx context.Context) error { return next(ctx, method, req, reply, cc, opts...) })
	}
	stream := func(ctx context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, method string, next grpc.Streamer, opts ...grpc.CallOption) (s grpc.ClientStream, err error) {
		err = g.ledger.call(ctx, cc, method, func(ctx context.Context) (err error) {
			s, err = next(ctx, desc, cc, method, opts...)
			return err
		})
		return s, err
	}
	return []grpc.DialOption{grpc.WithChainUnaryInterceptor(unary), grpc.WithChainStreamInterceptor(stream), grpc.WithStatsHandler(departures{})}
}

func (l *ledger) call(ctx context.Context, cc *grpc.ClientConn, method string, do func(context.Context) error) error {
	end, err := l.begin(callOn(cc, method))
	if err != nil {
		return err
	}
	var left atomic.Bool
	err = do(context.WithValue(ctx, leftKey{}, &left))
	end(left.Load(), err == nil, status.Code(err).String())
	return err
}

func callOn(cc *grpc.ClientConn, method string) Request {
	r := Request{Method: "gRPC", Path: method}
	if cc != nil {
		r.Server = path.Base(cc.Target())
	}
	return r
}

type leftKey struct{}

// departures notes that a call was written to a connection.
type departures struct{}

func (departures) HandleRPC(ctx context.Context, s stats.RPCStats) {
	if _, header := s.(*stats.OutHeader); header {
		if left, ok := ctx.Value(leftKey{}).(*atomic.Bool); ok {
			left.Store(true)
		}
	}
}

func (departures) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context   { return ctx }
func (departures) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }
func (departures) HandleConn(context.Context, stats.ConnStats)                       {}
