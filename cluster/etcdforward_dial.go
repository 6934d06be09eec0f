package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/uuid"
	"k8s.io/streaming/pkg/httpstream"

	"fathom/internal/run"
)

// dial connects to a member's client address or metrics address. Each connection has a port-forward of its own, so a
// client that reconnects gets a new one, and a snapshot does not hold up the metrics.
func (f *EtcdForward) dial(ctx context.Context, _, address string) (net.Conn, error) {
	conn, err := f.open(ctx, address)

	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil {
		delete(f.failures, address)
	} else if !errors.Is(ctx.Err(), context.Canceled) {
		f.failures[address] = err.Error()
	}

	return conn, err
}

func (f *EtcdForward) open(ctx context.Context, address string) (net.Conn, error) {
	const listAgain = 10 * time.Second

	for _, pod := range f.Pods(ctx, listAgain) {
		port := pod.ClientPort
		if address == pod.MetricsAddress() {
			port = pod.MetricsPort
		} else if address != pod.Address {
			continue
		}

		tunnel, err := f.kube.Forward(ctx, metav1.NamespaceSystem, pod.Name, string(uuid.NewUUID()))
		var conn net.Conn
		if err == nil {
			conn, err = newForwardedConn(f.group, tunnel, port)
		}
		if err != nil {
			return nil, fmt.Errorf("port-forward to pod %s failed: %s", pod.Name, Explain(err))
		}
		return conn, nil
	}

	return nil, fmt.Errorf("no etcd pod in kube-system serves %s", address)
}

// forwardedConn is the data stream of a port-forward. A pipe gives it the deadlines that TLS and gRPC need.
type forwardedConn struct {
	net.Conn
	failure atomic.Pointer[string] // from the error stream
}

// newForwardedConn takes over a tunnel, and closes it with the connection.
func newForwardedConn(g *run.Group, tunnel httpstream.Connection, port int) (net.Conn, error) {
	failures, data, err := openStreams(tunnel, port)
	if err != nil {
		_ = tunnel.Close()
		return nil, err
	}

	near, far := net.Pipe()
	conn := &forwardedConn{Conn: near}
	explained := make(chan struct{})
	end := func() {
		_ = far.Close()
		_ = tunnel.Close()
	}

	started := g.Go("etcd port-forward: errors", func(context.Context) {
		defer close(explained)
		if text, _ := io.ReadAll(io.LimitReader(failures, 4<<10)); len(text) > 0 {
			conn.failure.Store(new(string(text)))
			end()
		}
	}) && g.Go("etcd port-forward: sending", func(ctx context.Context) {
		defer context.AfterFunc(ctx, end)()
		if _, err := io.Copy(data, far); err == nil { // otherwise the receiver reports why
			end()
		}
	}) && g.Go("etcd port-forward: receiving", func(ctx context.Context) {
		defer end()
		_, _ = io.Copy(far, data)
		run.Sleep(ctx, time.Second, explained) // the reason follows the end of the data
	})
	if !started {
		end()
		return nil, net.ErrClosed
	}

	return conn, nil
}

// openStreams opens the pair of streams that the kubelet expects for one connection.
func openStreams(tunnel httpstream.Connection, port int) (failures, data httpstream.Stream, err error) {
	headers := http.Header{}
	headers.Set(corev1.PortHeader, strconv.Itoa(port))
	headers.Set(corev1.PortForwardRequestIDHeader, "0")

	headers.Set(corev1.StreamType, corev1.StreamTypeError)
	if failures, err = tunnel.CreateStream(headers); err != nil {
		return nil, nil, err
	}
	_ = failures.Close() // only for writing

	headers.Set(corev1.StreamType, corev1.StreamTypeData)
	data, err = tunnel.CreateStream(headers)
	return failures, data, err
}

func (c *forwardedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	return n, c.explain(err)
}

func (c *forwardedConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	return n, c.explain(err)
}

func (c *forwardedConn) explain(err error) error {
	if failure := c.failure.Load(); err != nil && failure != nil {
		return errors.New(*failure)
	}

	return err
}
