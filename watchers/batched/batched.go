// Package batched reads busy connections in batches, which saves CPU.
package batched

import (
	"context"
	"net"
	"sync"
	"time"

	"fathom/internal/run"
)

// A server that reports 300 changes a second sends each in its own segment. Reading them one by one costs as much in
// wake-ups, TLS records and HTTP/2 frames as decoding them, although snapshots are published at most ten times a
// second. A connection that is busy with small reads is therefore read in batches. Idle connections, answers to
// requests and lists are not delayed.
const (
	batchPause  = 20 * time.Millisecond  // how long to wait for a batch
	batchWindow = 100 * time.Millisecond // the interval in which reads are counted
	batchReads  = 8                      // in one window, that make a connection busy
)

// Dial wraps dial so that its connections are read in batches while they are busy.
func Dial(dial func(context.Context, string, string) (net.Conn, error)) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &batchConn{Conn: c, closed: make(chan struct{})}, nil
	}
}

// batchConn is a connection that pauses between reads while it is busy. Read must not be called concurrently; net/http
// and crypto/tls never do.
type batchConn struct {
	net.Conn
	once   sync.Once
	closed chan struct{} // closed by Close, to end a pause

	began   time.Time // when the current window began
	reads   int       // reads in this window that emptied the socket
	busy    bool      // whether the previous window had many such reads
	drained bool      // whether the last read returned less than the buffer holds
}

// Read implements net.Conn.
func (c *batchConn) Read(p []byte) (int, error) {
	if c.drained {
		c.pause()
	}
	n, err := c.Conn.Read(p)
	c.drained = err == nil && n < len(p)
	return n, err
}

// pause counts a read that emptied the socket, and waits if there are many of them.
func (c *batchConn) pause() {
	now := time.Now()
	if d := now.Sub(c.began); d > batchWindow {
		// Pauses limit how many reads fit into a window, so half the usual number keeps a busy connection busy.
		c.busy = d < 2*batchWindow && (c.reads >= batchReads || c.busy && c.reads >= batchReads/2)
		c.began, c.reads = now, 0
	}
	c.reads++
	if c.busy {
		run.Sleep(context.Background(), batchPause, c.closed)
	}
}

// Close implements net.Conn.
func (c *batchConn) Close() error {
	c.once.Do(func() { close(c.closed) })
	return c.Conn.Close()
}
