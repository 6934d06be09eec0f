package keys

import (
	"context"
	"net"
	"strings"
	"sync"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"fathom/test/kit/testactions"
)

var errDown = status.Error(codes.Unavailable, "transport is closing")

// proxy stands between fathom and etcd, so that a test can act before and after each write.
type proxy struct {
	upstream *grpc.ClientConn
	isDown   atomic.Bool

	mu sync.Mutex // held during each request
	// onWrite takes the place of a transaction that writes. It may be nil.
	onWrite func(apply func() error) error
	flavour flavour
}

// flavour is how the server behind a proxy appears.
type flavour struct {
	name    string
	mostOps int  // like --max-txn-ops; 0 leaves that to etcd
	isKine  bool // only by the missing member ID, after which fathom sends what kine supports
}

// behindProxy returns an operator whose requests all pass through the proxy.
func behindProxy(e *etcd) (*operator, *proxy) {
	upstream, err := grpc.NewClient(strings.TrimPrefix(e.urls[0], "http://"), grpc.WithTransportCredentials(insecure.NewCredentials()))
	testactions.Must(e.T, err)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	testactions.Must(e.T, err)

	p := &proxy{upstream: upstream}
	server := grpc.NewServer(grpc.UnknownServiceHandler(p.serve))

	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) })
	e.Cleanup(func() {
		server.Stop()
		serving.Wait()
		_ = upstream.Close()
	})

	o := newOperator(e)
	o.through = listener.Addr().String()
	return o, p
}

func (p *proxy) set(f flavour, onWrite func(apply func() error) error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.flavour = f
	p.onWrite = onWrite
	p.isDown.Store(false)
}

// serve forwards unary calls. An empty message keeps the fields that it does not know.
func (p *proxy) serve(_ any, stream grpc.ServerStream) error {
	method, _ := grpc.MethodFromServerStream(stream)

	var req, resp proto.Message = &emptypb.Empty{}, &emptypb.Empty{}
	switch method {
	case pb.KV_Txn_FullMethodName:
		req = &pb.TxnRequest{}
	case pb.KV_Range_FullMethodName:
		resp = &pb.RangeResponse{}
	}
	if err := stream.RecvMsg(req); err != nil {
		return err
	}

	if err := p.forward(context.WithoutCancel(stream.Context()), method, req, resp); err != nil {
		return err
	}
	return stream.SendMsg(resp)
}

func (p *proxy) forward(ctx context.Context, method string, req, resp proto.Message) error {
	p.mu.Lock()
	defer p.mu.Unlock()

	apply := func() error { return p.upstream.Invoke(ctx, method, req, resp) }
	txn, _ := req.(*pb.TxnRequest)
	operations := max(len(txn.GetCompare()), len(txn.GetSuccess()))

	switch {
	case p.isDown.Load():
		return errDown
	case p.flavour.mostOps > 0 && operations > p.flavour.mostOps:
		return rpctypes.ErrGRPCTooManyOps
	case len(txn.GetCompare()) > 0 && p.onWrite != nil:
		return p.onWrite(apply)
	}

	err := apply()
	if read, isRead := resp.(*pb.RangeResponse); isRead && err == nil && p.flavour.isKine {
		read.Header.MemberId = 0
	}
	return err
}
