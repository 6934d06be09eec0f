// Package cri connects to the container runtime of a node, through the guard.
package cri

import (
	"context"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"fathom/cluster/guard"
)

// Dial returns a connection to the socket of a container runtime. It is read-only in every mode.
func Dial(g *guard.Guard, socket string) (*grpc.ClientConn, error) {
	const maxList = 16 << 20 // bytes, as the kubelet allows
	dial := func(ctx context.Context, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", socket)
	}
	return grpc.NewClient("passthrough:///localhost", append(append(g.Reading().DialOptions(), g.LogOptions()...), grpc.WithContextDialer(dial),
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxList)))...)
}
