// Package guard enforces read-only mode in the transport, below all clients. An HTTP round tripper allows requests by
// method and path, and gRPC interceptors allow calls by full method name and message. Both deny by default.
//
// Outside of read-only mode, the same wrappers are in place, so that there is only one way to build a client. They
// count requests, and the HTTP wrapper also rejects redirects to other servers and answers that are too long.
package guard

import (
	"errors"
	"fmt"
	"sync/atomic"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// ErrReadOnly matches, with errors.Is, the error of every request that was refused in read-only mode.
var ErrReadOnly = errors.New("read-only mode")

// Refused is the error of a request that was not sent.
type Refused struct {
	Method string // HTTP method, or "gRPC"
	Path   string // URL path, or full gRPC method name: untrusted text
	Why    string // a clause: "exec runs commands in a container"

	forwarded bool // refused because of the path, in any mode
}

// Error says what was refused, and why.
func (r *Refused) Error() string {
	if r.forwarded {
		return fmt.Sprintf("%s was not sent: %s", r.Path, r.Why)
	}
	return fmt.Sprintf("read-only mode: %s %s was not sent: %s", r.Method, r.Path, r.Why)
}

// Is matches ErrReadOnly.
func (r *Refused) Is(target error) bool { return target == ErrReadOnly }

// GRPCStatus returns a code that gRPC clients do not retry.
func (r *Refused) GRPCStatus() *status.Status { return status.New(codes.PermissionDenied, r.Error()) }

// Counts are the numbers of requests that a guard has sent and refused.
type Counts struct{ Sent, Refused uint64 }

// Guard checks all requests to one cluster, both its API server and its etcd. It is safe for concurrent use.
type Guard struct {
	readOnly      bool
	sent, refused atomic.Uint64
	ledger        *ledger
	queriesBelow  string // see AllowQueries
}

// New returns a guard. If it is not read-only, it allows every request to the cluster's own servers.
func New(readOnly bool) *Guard {
	return &Guard{readOnly: readOnly, ledger: &ledger{kinds: map[string]int{}}}
}

// ReadOnly reports whether the guard refuses changes. It never changes.
func (g *Guard) ReadOnly() bool { return g.readOnly }

// Counts returns how many requests were sent and how many were refused.
func (g *Guard) Counts() Counts { return Counts{Sent: g.sent.Load(), Refused: g.refused.Load()} }

// judge counts a request. If why is not empty, it returns the error with which the request is refused.
func (g *Guard) judge(r Request, why string) error {
	if g.readOnly && why != "" {
		g.refuse(r, why)
		return &Refused{Method: r.Method, Path: r.Path, Why: why}
	}
	g.sent.Add(1)
	return nil
}

func (g *Guard) refuse(r Request, why string) {
	if g.refused.Add(1); g.ledger.log != nil {
		g.ledger.log.Refused(r, why)
	}
}
