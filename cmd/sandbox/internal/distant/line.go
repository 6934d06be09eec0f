package distant

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// line is one direction of a slow link, which all connections share.
type line struct {
	delay          time.Duration
	bytesPerSecond float64
	bytes          atomic.Int64

	mu   sync.Mutex
	free time.Time // when all that was queued has been sent
}

// queue returns when some bytes arrive.
func (l *line) queue(n int) time.Time {
	l.bytes.Add(int64(n))

	l.mu.Lock()
	defer l.mu.Unlock()

	if now := time.Now(); l.free.Before(now) {
		l.free = now
	}
	l.free = l.free.Add(time.Duration(float64(n) / l.bytesPerSecond * float64(time.Second)))

	return l.free.Add(l.delay)
}

type packet struct {
	data    []byte
	arrives time.Time
}

// carry copies until either end fails, and closes the receiver.
func (l *line) carry(ctx context.Context, from, to net.Conn) {
	// Small writes must not fill the queue, or they would be slower than the line.
	const mostInFlight, longestBacklog = 4096, 100 * time.Millisecond

	inFlight := make(chan packet, mostInFlight)
	var delivering sync.WaitGroup
	defer delivering.Wait()
	defer close(inFlight)

	delivering.Go(func() {
		defer to.Close()

		for p := range inFlight {
			sleep(ctx, time.Until(p.arrives))
			if _, err := to.Write(p.data); err != nil {
				from.Close()
			}
		}
	})

	buffer := make([]byte, 16<<10)
	for {
		n, err := from.Read(buffer)
		arrives := l.queue(n)
		inFlight <- packet{append([]byte(nil), buffer[:n]...), arrives}

		if err != nil {
			return
		}
		sleep(ctx, time.Until(arrives)-l.delay-longestBacklog)
	}
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
