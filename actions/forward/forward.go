// Package forward forwards local ports to pods. A forward belongs to a service, a workload or the name of a pod, and not to
// one particular pod, even if it was started on one: when its pod goes away, new connections go to another one, and the local port stays open.
package forward

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/streaming/pkg/httpstream"

	"fathom/cluster"
	"fathom/cluster/typed"
	"fathom/internal/run"
)

const (
	// maxClients is how many connections a forward carries at once. More have to wait.
	maxClients = 128
	// patience is how long a new connection waits for a pod, such as during a rollout.
	patience = 30 * time.Second
	// maxIdle is how many tunnels a forward keeps for the next connections.
	maxIdle = 4
)

// Forwards are the port-forwards of one session. They end with its group.
type Forwards struct {
	group *run.Group
	look  func(ctx context.Context, t Target) (*backend, error)
	dial  func(ctx context.Context, namespace, pod, auditID string) (httpstream.Connection, error)
	uid   func(ctx context.Context, namespace string) (string, error) // of a namespace, by which a cluster is recognized

	mu  sync.Mutex
	all []*Forward
}

// New returns an empty set. Without an API server, nothing can be forwarded.
func New(g *run.Group, c *cluster.Cluster) *Forwards {
	k := c.Kube()
	return &Forwards{group: g,
		look: func(ctx context.Context, t Target) (*backend, error) {
			if k == nil {
				return nil, errors.New("port forwarding requires an API server")
			}
			return look(ctx, k, t)
		},
		dial: k.Forward,
		uid: func(ctx context.Context, namespace string) (string, error) {
			ns, err := typed.CoreV1(k.REST()).Namespaces().Get(ctx, namespace, metav1.GetOptions{})
			if err != nil {
				return "", err
			}
			return string(ns.UID), nil
		},
	}
}

// Found is what a target is and declares.
type Found struct {
	UID   string
	Ports []Port // each with a local port that was free
}

// Look reads a target.
func (s *Forwards) Look(ctx context.Context, t Target) (Found, error) {
	b, err := s.look(ctx, t)
	if err != nil {
		return Found{}, err
	}
	for i := range b.Ports {
		b.Ports[i].avoid(b.Ports[:i])
	}
	return b.Found, nil
}

// All returns the forwards that have not been ended, oldest first.
func (s *Forwards) All() []*Forward {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.all)
}

// Start starts a forward for each port. If one cannot be started, none is. Their connections have auditID in the audit log of the API server.
func (s *Forwards) Start(ctx context.Context, t Target, ports []Port, auditID string) ([]*Forward, error) {
	b, err := s.look(ctx, t)
	if err != nil {
		return nil, err
	}
	for _, p := range ports {
		if err := b.offers(t, p.Remote); err != nil {
			return nil, err
		}
	}
	in, _ := s.uid(ctx, b.Target.Namespace) // who may not read it can still forward ports
	var started []*Forward
	for _, p := range ports {
		l, err := net.Listen("tcp", p.Listens())
		if err != nil {
			for _, f := range started {
				_ = f.listener.Close()
			}
			return nil, busy(p, err)
		}
		p.Local = uint16(l.Addr().(*net.TCPAddr).Port)
		started = append(started, &Forward{Target: b.Target, Port: p, Began: time.Now(), set: s, auditID: auditID, in: in, backend: b, pods: newPods(b), listener: l, slots: make(chan struct{}, maxClients)})
	}
	for _, f := range started {
		f.group = s.group.Child()
		f.group.Go("pods of a forward", func(ctx context.Context) { b.follow(ctx, f.pods) })
		if !f.group.Go("a forward", f.accept) {
			_ = f.listener.Close()
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = append(s.all, started...)
	return started, nil
}

// busy explains why a local port cannot be opened, in one line.
func busy(p Port, err error) error {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("local port %d is in use; choose another, or use :%s for a random port", p.Local, p.Remote)
	case errors.Is(err, syscall.EACCES):
		return fmt.Errorf("permission denied for local port %d; choose a port above 1023, such as %d:%s", p.Local, 8000+int(p.Local), p.Remote)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return fmt.Errorf("%s is not an address of this machine", p.Address)
	}
	return fmt.Errorf("cannot open local port %d: %w", p.Local, err)
}

// Forward forwards one local port.
type Forward struct {
	Target Target // what it follows: if it was started on a pod, the workload that replaces the pod
	Port   Port   // with the local port that was chosen
	Began  time.Time

	set      *Forwards
	auditID  string
	in       string // the UID of the target's namespace; empty if it is not known
	group    *run.Group
	backend  *backend
	pods     *pods
	listener net.Listener
	slots    chan struct{} // has room for maxClients

	sent, received         atomic.Int64
	clients, total, failed atomic.Int64
	failure                atomic.Pointer[string]
	elsewhere              atomic.Pointer[string] // why it has ended by itself: the cluster is another one

	mu   sync.Mutex
	idle []*tunnel
}

// Status is the state of a forward.
type Status struct {
	Pod            string // where new connections go; empty if no pod is running
	Ready          bool   // whether that pod is ready
	Sent, Received int64  // bytes, as seen by the clients
	Clients        int64  // connections that are open now
	Total, Failed  int64  // connections since the beginning, and how many of them ended with an error
	Failure        string // the last error; untrusted text
	Elsewhere      bool   // it has ended by itself, because the cluster or the namespace is another one
}

// Status returns the current state. It does not block.
func (f *Forward) Status() Status {
	c, err := f.pods.now()
	s := Status{Pod: c.pod, Ready: c.fitness == ready, Sent: f.sent.Load(), Received: f.received.Load(),
		Clients: f.clients.Load(), Total: f.total.Load(), Failed: f.failed.Load()}
	if why := f.elsewhere.Load(); why != nil {
		s.Failure, s.Elsewhere = *why, true
	} else if why := f.failure.Load(); why != nil {
		s.Failure = *why
	}
	if err != nil && !s.Elsewhere {
		s.Failure = "cannot list pods: " + cluster.Explain(err)
	}
	return s
}

// Local returns the local address, such as "127.0.0.1:8080".
func (f *Forward) Local() string {
	return f.Port.Listens()
}

// End closes the local port and all connections. It does not wait for them.
func (f *Forward) End() {
	_ = f.listener.Close()
	f.group.Cancel()
	f.set.mu.Lock()
	defer f.set.mu.Unlock()
	f.set.all = slices.DeleteFunc(f.set.all, func(o *Forward) bool { return o == f })
}

// Ended reports whether the forward has ended.
func (f *Forward) Ended() bool { return f.group.Context().Err() != nil }

// accept serves clients until the forward ends.
func (f *Forward) accept(ctx context.Context) {
	stop := context.AfterFunc(ctx, func() { _ = f.listener.Close() })
	defer stop()
	defer f.drop()
	for {
		select {
		case f.slots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		client, err := f.listener.Accept()
		if err != nil {
			<-f.slots
			if !run.Sleep(ctx, 100*time.Millisecond, nil) { // such as too many open files
				return
			}
			continue
		}
		f.clients.Add(1)
		f.total.Add(1)
		if !f.group.Go("a client of a forward", func(ctx context.Context) {
			defer func() { f.clients.Add(-1); <-f.slots }()
			f.serve(ctx, client)
		}) {
			_ = client.Close()
			return
		}
	}
}

// serve connects a client to a pod.
func (f *Forward) serve(ctx context.Context, client net.Conn) {
	stop := context.AfterFunc(ctx, func() { _ = client.Close() })
	defer stop()
	err := f.connect(ctx, client)
	if err != nil && ctx.Err() == nil {
		f.failed.Add(1)
		why := cluster.Explain(err)
		f.failure.Store(&why)
		if tcp, ok := client.(*net.TCPConn); ok {
			_ = tcp.SetLinger(0) // a reset, so that the client does not take what it has for everything
		}
	}
	_ = client.Close()
}

// connect finds a pod that takes the client's connection, and carries it until it ends. It asks another pod only if the
// program in the first one has received nothing.
func (f *Forward) connect(ctx context.Context, client net.Conn) error {
	wait, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	from, to, tried := &replay{from: client, sent: &f.sent}, &counter{Writer: client, all: &f.received}, map[string]bool{}
	var last error
	for {
		c, err := f.pods.pick(wait, tried)
		if err != nil {
			return cmp.Or(last, err)
		}
		if c.fitness == unfit { // all have been tried
			var answer *podError
			if errors.As(last, &answer) && answer.refused() || !run.Sleep(wait, 250*time.Millisecond, nil) {
				return last
			}
			clear(tried)
			continue
		}
		port, err := f.backend.remote(c, f.Port.Remote)
		if err != nil {
			return err
		}
		t, err := f.tunnel(wait, c.pod)
		if err != nil {
			if errors.Is(err, cluster.ErrReadOnly) || apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err) {
				return err
			}
			last, tried[c.pod] = err, true
			continue
		}
		err = t.carry(ctx, f.group, port, client, io.MultiReader(bytes.NewReader(from.head), from), to)
		f.keep(t)
		var answer *podError
		unreached := errors.Is(err, errUnopened) || errors.As(err, &answer) && answer.unreached()
		if !unreached || from.more || to.any {
			return err
		}
		last, tried[c.pod] = err, true
	}
}

// tunnel returns a tunnel to a pod, which may have carried another client before.
func (f *Forward) tunnel(ctx context.Context, pod string) (*tunnel, error) {
	f.mu.Lock()
	for len(f.idle) > 0 {
		t := f.idle[len(f.idle)-1]
		f.idle = f.idle[:len(f.idle)-1]
		if t.expiry.Stop() && t.pod == pod && !t.closed() {
			f.mu.Unlock()
			return t, nil
		}
		defer t.Close()
	}
	f.mu.Unlock()
	c, err := f.set.dial(ctx, f.Target.Namespace, pod, f.auditID)
	if err != nil {
		return nil, fmt.Errorf("cannot connect to pod %s: %w", pod, err)
	}
	if err := f.same(ctx); err != nil {
		_ = c.Close()
		return nil, err
	}
	return &tunnel{Connection: c, pod: pod}, nil
}

// same returns an error if the cluster is not the one in which the forward was started, and ends the forward then: pods of
// the same name there are not what its clients want.
func (f *Forward) same(ctx context.Context) error {
	if f.in == "" {
		return nil
	}
	uid, err := f.set.uid(ctx, f.Target.Namespace)
	switch {
	case err != nil && !apierrors.IsNotFound(err):
		return fmt.Errorf("cannot verify cluster identity: %w", err)
	case uid == f.in:
		return nil
	}
	why := fmt.Sprintf("stopped: the API server address now points to another cluster, or namespace %s was re-created", f.Target.Namespace)
	f.elsewhere.Store(&why)
	_ = f.listener.Close()
	f.group.Cancel()
	return errors.New(why)
}

// keep keeps a tunnel for the next client, or closes it.
func (f *Forward) keep(t *tunnel) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.idle = slices.DeleteFunc(f.idle, (*tunnel).closed)
	if len(f.idle) == maxIdle || t.closed() || f.Ended() {
		_ = t.Close()
		return
	}
	t.expiry = time.AfterFunc(idleFor, func() { _ = t.Close() })
	f.idle = append(f.idle, t)
}

// drop closes the tunnels that nobody uses.
func (f *Forward) drop() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, t := range f.idle {
		t.expiry.Stop()
		_ = t.Close()
	}
	f.idle = nil
}

// counter counts what is written.
type counter struct {
	io.Writer
	all *atomic.Int64
	any bool
}

// Write implements io.Writer.
func (c *counter) Write(p []byte) (int, error) {
	n, err := c.Writer.Write(p)
	c.all.Add(int64(n))
	c.any = c.any || n > 0
	return n, err
}
