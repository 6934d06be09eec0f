package cluster

import (
	"context"
	"net"
	"time"

	"google.golang.org/grpc/stats"
)

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// dialer returns Dial, or else a dialer with a timeout.
func (o Options) dialer(timeout time.Duration) dialFunc {
	if o.Dial != nil {
		return o.Dial
	}
	return (&net.Dialer{Timeout: timeout, KeepAlive: 15 * time.Second}).DialContext
}

// dial connects to the API server with the timeouts that watches need, and reports the new connection.
func (c *Cluster) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := c.opt.dialer(5*time.Second)(ctx, network, address)
	if err == nil {
		c.recognizer.again()
	}
	return conn, err
}

// onConnection is a gRPC stats handler that is called after every new connection, and ignores all other events.
type onConnection func()

func (f onConnection) HandleConn(_ context.Context, s stats.ConnStats) {
	if _, ok := s.(*stats.ConnBegin); ok {
		f()
	}
}

func (f onConnection) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }
func (f onConnection) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context   { return ctx }
func (f onConnection) HandleRPC(context.Context, stats.RPCStats)                         {}
