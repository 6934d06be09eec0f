package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"iter"
	"math"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"

	"fathom/cluster/discover"
	"fathom/cluster/guard"
	"fathom/internal/run"
)

// Etcd is an etcd cluster, with a client for each known member.
type Etcd struct {
	source  string // how it was found: "flags", "environment", or a file; untrusted text
	given   bool   // by flags or the environment, and not found on this node
	prefix  prefix
	guard   *guard.Guard
	opt     Options
	tls     *tls.Config       // nil for plain text
	account *account          // nil without a user
	cert    ClientCertificate // our client certificate, if there is one

	settings   discover.Settings
	unverified unverified

	// connected is called after every new connection to a member.
	connected func()
	forward   *EtcdForward // nil for direct connections

	metrics      []string // URLs of metrics that the user gave
	localMetrics []discover.Metrics
	plain        *http.Transport

	guesses, ownPeerURLs []string // see [discover.Found]

	guide atomic.Pointer[Guide]

	mu      sync.Mutex
	closed  bool
	members []*Member
	move    Move
}

// Member is an endpoint of etcd with its own connection, which is opened on first use and then kept.
type Member struct {
	// Endpoint is the client URL.
	Endpoint string
	// Learned means that the endpoint came from the member list, not from the user.
	Learned bool

	client *clientv3.Client
	maint  pb.MaintenanceClient
	login  *login // nil without user and password
}

// Members returns the members in a stable order: first those that were given, then those that were learned.
func (e *Etcd) Members() []*Member {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.members)
}

// LogInAgain makes fathom retry a user or password that etcd has refused, because it may have been corrected in etcd.
func (e *Etcd) LogInAgain() {
	if e.account != nil {
		e.account.forgive()
	}
}

// Member returns the member with an endpoint.
func (e *Etcd) Member(endpoint string) (*Member, bool) {
	for _, m := range e.Members() {
		if m.Endpoint == endpoint {
			return m, true
		}
	}
	return nil, false
}

// AddEndpoints adds members for client URLs from the member list, and returns how many were new. It does no harm if a
// URL cannot be reached from here (k0s advertises 127.0.0.1 on every node): that member just stays unreachable.
func (e *Etcd) AddEndpoints(urls ...string) (int, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	n := 0
	for _, u := range urls {
		if e.has(u) {
			continue
		}
		if err := e.add(u, true); err != nil {
			return n, err
		}
		n++
	}
	return n, nil
}

// add sends nothing. The caller holds e.mu.
func (e *Etcd) add(endpoint string, learned bool) error {
	if e.closed {
		return fmt.Errorf("cannot add etcd endpoint %s: the connection is closed", endpoint)
	}
	m, err := e.connect(endpoint, learned)
	if err == nil {
		e.members = append(e.members, m)
	}
	return err
}

// connect is the only function that creates a gRPC connection, and puts the guard into it. It sends nothing.
func (e *Etcd) connect(endpoint string, learned bool) (*Member, error) {
	opts := append(e.guard.DialOptions(), e.dialOptions()...)
	dial := e.opt.Dial
	if e.forward != nil {
		dial, opts = e.forward.dial, slices.Concat(e.guard.ForwardOptions(), opts, []grpc.DialOption{forwardBackoff})
	}
	if e.tls != nil && e.tls.ServerName != "" { // clientv3's resolver overrides the name in the TLS configuration
		opts = append(opts, grpc.WithAuthority(e.tls.ServerName))
	}
	opts = append(opts, grpc.WithStatsHandler(onConnection(e.connected)))
	opts = append(opts, grpc.WithChainUnaryInterceptor((&kine{}).unary), grpc.WithChainStreamInterceptor(streamOfKine))
	if dial != nil {
		opts = append(opts, grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) { return dial(ctx, "tcp", address) }))
	}
	var l *login
	if e.account != nil {
		l = newLogin(e.account)
		opts = append(opts, l.dialOptions()...)
	}
	c, err := clientv3.New(clientv3.Config{
		Endpoints:            []string{endpoint},
		TLS:                  e.tlsFor(endpoint),
		Token:                e.settings.Token, // it takes no login, so it also works in read-only mode
		DialKeepAliveTime:    cmp.Or(e.settings.KeepAliveTime, 10*time.Second),
		DialKeepAliveTimeout: cmp.Or(e.settings.KeepAliveTimeout, 3*time.Second),
		MaxCallSendMsgSize:   e.settings.MaxSendBytes,
		MaxCallRecvMsgSize:   e.settings.MaxReceiveBytes,
		Logger:               zap.NewNop(),
		DialOptions:          append(opts, e.guard.LogOptions()...),
	})
	if err != nil {
		return nil, fmt.Errorf("etcd endpoint %s: %w", endpoint, err)
	}
	if l != nil {
		l.conn = c.ActiveConnection()
	}
	return &Member{
		Endpoint: endpoint, Learned: learned, client: c, maint: pb.NewMaintenanceClient(c.ActiveConnection()), login: l,
	}, nil
}

const defaultDialTimeout = 2 * time.Second

// lateHandshake is how much longer the process may take to answer a connection. One that waits for the CPU could otherwise
// never be connected to.
const lateHandshake = 8 * time.Second

// DialTimeout returns how long a direct connection may take to be established.
func (e *Etcd) DialTimeout() time.Duration { return cmp.Or(e.settings.DialTimeout, defaultDialTimeout) }

func (e *Etcd) dialOptions() []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithUserAgent("fathom"),
		grpc.WithChainUnaryInterceptor(once),
		// MaxInt32 is the limit that clientv3 uses. With gRPC's default of 4 MiB, some answers that the server allows
		// (--max-request-bytes, a lease with very many keys) could not be read. The server limits their size.
		grpc.WithDefaultCallOptions(
			grpc.MaxCallRecvMsgSize(cmp.Or(e.settings.MaxReceiveBytes, math.MaxInt32)),
			grpc.MaxCallSendMsgSize(cmp.Or(e.settings.MaxSendBytes, math.MaxInt32)),
		),
		// Reconnect to a member that comes back within seconds, not after gRPC's default of up to two minutes.
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 200 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 2 * time.Second},
			MinConnectTimeout: e.DialTimeout() + lateHandshake,
		}),
	}
}

// forwardBackoff allows for the round trips of a port-forward, and each attempt is a request to the API server.
var forwardBackoff = grpc.WithConnectParams(grpc.ConnectParams{
	Backoff:           backoff.Config{BaseDelay: time.Second, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 5 * time.Second},
	MinConnectTimeout: forwardTimeout,
})

// Client returns a client that talks only to this member. Use a deadline for every call, because a stopped member keeps
// its connections open.
func (m *Member) Client() *clientv3.Client { return m.client }

// IsConnected reports whether the connection is open. That to a paused process is.
func (m *Member) IsConnected() bool {
	return m.client.ActiveConnection().GetState() == connectivity.Ready
}

// Maintenance returns a client that uses the member's existing connection. clientv3's own Status, HashKV and Defragment
// open a new one for every call (client/v3/maintenance.go).
func (m *Member) Maintenance() pb.MaintenanceClient { return m.maint }

// KV returns the plain gRPC client for keys. clientv3's own retries reads until the deadline.
func (m *Member) KV() pb.KVClient { return pb.NewKVClient(m.client.ActiveConnection()) }

// Lease returns the plain gRPC client for leases.
func (m *Member) Lease() pb.LeaseClient { return pb.NewLeaseClient(m.client.ActiveConnection()) }

// Cluster returns the plain gRPC client for the membership.
func (m *Member) Cluster() pb.ClusterClient { return pb.NewClusterClient(m.client.ActiveConnection()) }

// Watcher returns a watcher for this member only. end closes its watches, without waiting for streams to a member that
// does not respond.
func (m *Member) Watcher(ctx context.Context) (_ context.Context, w clientv3.Watcher, end func()) {
	ctx, cancel := context.WithCancel(ctx)
	w = clientv3.NewWatcher(m.client)
	return ctx, w, func() { cancel(); _ = w.Close() }
}

// Compacted returns the revision before which the member has deleted everything, or 0 if it has kept everything. A read
// only shows whether a revision still exists. A watch that starts at a deleted revision is refused with the number,
// which costs nothing. A watch that starts at an existing one would be expensive, so Compacted reads first. key is
// one that the user may read; it need not exist.
func (m *Member) Compacted(ctx context.Context, key string) (int64, error) {
	_, err := m.KV().Range(ctx, &pb.RangeRequest{Key: []byte(key), Revision: 1, CountOnly: true, Serializable: true})
	if !errors.Is(rpctypes.Error(err), rpctypes.ErrCompacted) {
		return 0, err
	}
	ctx, w, end := m.Watcher(ctx)
	defer end()
	for r := range w.Watch(ctx, key, clientv3.WithRev(1)) {
		if r.CompactRevision > 0 {
			return r.CompactRevision, nil
		}
		if err := r.Err(); err != nil {
			return 0, err
		}
	}
	return 0, cmp.Or(ctx.Err(), errors.New("the member closed the watch"))
}

// LogIn logs in with user and password, if there are any and this has not happened yet. Every call does so by itself.
// Call LogIn before calls that are timed or have a short deadline.
func (m *Member) LogIn(ctx context.Context) {
	if m.login == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	_, _ = m.login.get(ctx) // the next call returns the same error
}

// LoggedIn reports whether the member has accepted our user and password. A member with authentication disabled does
// not check them.
func (m *Member) LoggedIn() bool { return m.login != nil && m.login.session().token != "" }

// Status returns the member's status. The member answers by itself, without Raft. It takes three seconds at most.
func (m *Member) Status(ctx context.Context) (*pb.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	return m.maint.Status(ctx, &pb.StatusRequest{})
}

const (
	StatusTimeout = 2 * time.Second
	loginTimeout  = 5 * time.Second // etcd checks the password and commits a Raft entry
)

// MemberList asks all members in parallel for the member list, and returns the first answer. The read is serializable:
// it needs no leader, but may return an old list.
func (e *Etcd) MemberList(ctx context.Context) (*clientv3.MemberListResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, StatusTimeout)
	defer cancel()
	r, _, err := First(ctx, e.Members(), func(ctx context.Context, m *Member) (*clientv3.MemberListResponse, error) {
		return m.client.MemberList(ctx, clientv3.WithSerializable())
	})
	if err != nil {
		return nil, fmt.Errorf("listing etcd members: %w", err)
	}
	return r, nil
}

// Answer is the answer of one member.
type Answer[T any] struct {
	From *Member
	Said T
	Err  error
}

// Ask calls question for all members in parallel and yields the answers as they arrive. When the loop ends, the
// remaining calls are cancelled.
func Ask[T any](ctx context.Context, members []*Member, question func(context.Context, *Member) (T, error)) iter.Seq[Answer[T]] {
	return func(yield func(Answer[T]) bool) {
		answers := make(chan Answer[T], len(members))
		g := run.NewGroup(ctx, nil)
		defer g.Stop()
		for _, m := range members {
			g.Go("cluster: ask "+m.Endpoint, func(ctx context.Context) {
				a := Answer[T]{From: m, Err: errors.New("request failed")} // returned if question panics
				defer func() { answers <- a }()
				a.Said, a.Err = question(ctx, m)
			})
		}
		for range members {
			if !yield(<-answers) {
				return
			}
		}
	}
}

// Statuses asks all members for their status.
func Statuses(ctx context.Context, members []*Member) iter.Seq[Answer[*pb.StatusResponse]] {
	return Ask(ctx, members, func(ctx context.Context, m *Member) (*pb.StatusResponse, error) { return m.Status(ctx) })
}

// First returns the first successful answer. If there is none, it returns the errors of all members.
func First[T any](ctx context.Context, members []*Member, question func(context.Context, *Member) (T, error)) (T, *Member, error) {
	var errs []error
	for a := range Ask(ctx, members, question) {
		if a.Err == nil {
			return a.Said, a.From, nil
		}
		errs = append(errs, fmt.Errorf("%s: %w", a.From.Endpoint, a.Err))
	}
	var nothing T
	return nothing, nil, cmp.Or(errors.Join(errs...), errors.New("no known endpoints"))
}

func (e *Etcd) close() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.closed = true
	for _, transport := range []*http.Transport{e.plain, e.unverified.http} {
		if transport != nil {
			transport.CloseIdleConnections()
		}
	}
	for _, m := range e.members {
		_ = m.client.Close()
	}
}

// Move is a leadership transfer that fathom has requested.
type Move struct {
	To uint64 // member ID
	At time.Time
}

// NoteMove records a leadership transfer. Call it before the request, so that the timeline of leaders can say why the
// leader changed.
func (e *Etcd) NoteMove(to uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.move = Move{to, time.Now()}
}

// LastMove returns the last leadership transfer that fathom has requested, or the zero Move.
func (e *Etcd) LastMove() Move {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.move
}
