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

// dialAndRecognize has the cluster's identity checked after every new connection. The dialer must not refer to the Cluster:
// client-go's TLS cache holds it until the transport is garbage, so a closed Cluster would never be freed.
func dialAndRecognize(dial dialFunc, z *recognizer) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err == nil {
			z.again()
		}
		return conn, err
	}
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
