package guard

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

// ForwardRefusal says why etcd is not changed over port-forwards: a change that disturbs etcd would cut the path to it.
const ForwardRefusal = "--etcd-forward allows only reads and snapshots, because the API server itself depends on etcd: " +
	"run fathom on a control-plane node over SSH"

// ForwardOptions returns the options for a gRPC connection through the API server. They go before [Guard.DialOptions].
func (g *Guard) ForwardOptions() []grpc.DialOption {
	unary := func(
		ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, next grpc.UnaryInvoker, opts ...grpc.CallOption,
	) error {
		if err := g.judgeForwarded(cc, method, WhyGRPC(method, req)); err != nil {
			return err
		}
		return next(ctx, method, req, reply, cc, opts...)
	}

	stream := func(
		ctx context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, method string, next grpc.Streamer, opts ...grpc.CallOption,
	) (grpc.ClientStream, error) {
		if err := g.judgeForwarded(cc, method, WhyGRPC(method, nil)); err != nil {
			return nil, err
		}
		return next(ctx, desc, cc, method, opts...)
	}

	return []grpc.DialOption{grpc.WithChainUnaryInterceptor(unary), grpc.WithChainStreamInterceptor(stream)}
}

func (g *Guard) judgeForwarded(cc *grpc.ClientConn, method, whyNotRead string) error {
	if whyNotRead == "" || method == pb.Maintenance_Snapshot_FullMethodName {
		return nil
	}

	r := callOn(cc, method)
	g.refuse(r, ForwardRefusal)
	return &Refused{Method: r.Method, Path: r.Path, Why: ForwardRefusal, forwarded: true}
}
