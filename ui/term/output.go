package term

import (
	"errors"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"fathom/internal/run"
)

// output writes to the terminal. Write never blocks: it passes the bytes to a goroutine that belongs to the screen. All
// bytes are written in order until finish is called. Memory use is bounded because no frame is drawn while bytes are
// waiting.
type output struct {
	fd    int
	close func()
	chunk int // maximum size of a write; small if the descriptor can block

	mu      sync.Mutex
	buf     []byte // waiting for the goroutine
	work    int    // number of bytes that the goroutine is writing
	notify  bool   // call drained when everything has been written
	stop    bool   // write nothing more
	failed  error
	cut     bool          // something was left out, perhaps in the middle of a sequence
	blocked time.Duration // the longest time since the last call of stalled in which the terminal accepted nothing

	drained func() // called by the goroutine when everything has been written after busy returned true
	wake    chan struct{}
	done    chan struct{}
}

// pollEvery is how often the goroutine checks whether to stop while the terminal accepts nothing.
const pollEvery = 20 * time.Millisecond

// newOutput opens f's terminal again. That way, it can be non-blocking without affecting the shell, which shares f's
// open file. If that is not permitted (after su), it uses f itself with small writes.
func newOutput(f *os.File, drained func()) *output {
	o := &output{drained: drained, wake: make(chan struct{}, 1), done: make(chan struct{})}
	if fd, ok := reopen(f); ok {
		o.fd, o.chunk, o.close = fd, 32<<10, func() { _ = unix.Close(fd) }
	} else {
		o.fd, o.chunk, o.close = int(f.Fd()), 256, func() {}
	}
	go o.run()
	return o
}

// Write implements io.Writer. It does not block or fail. A terminal that is gone is noticed elsewhere.
func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	if o.failed == nil && !o.stop {
		o.buf = append(o.buf, p...)
	}
	o.mu.Unlock()
	run.Wake(o.wake)
	return len(p), nil
}

// busy reports whether bytes are waiting for the terminal. If so, drained is called once they have been written.
func (o *output) busy() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.buf)+o.work == 0 || o.failed != nil {
		return false
	}
	o.notify = true
	return true
}

// stalled returns the longest time since the last call in which the terminal accepted nothing.
func (o *output) stalled() time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	d := o.blocked
	o.blocked = 0
	return d
}

func (o *output) run() {
	defer close(o.done)
	var work []byte
	for {
		o.mu.Lock()
		work, o.buf = o.buf, work[:0]
		o.work = len(work)
		if cap(o.buf) > 1<<20 { // do not keep a huge buffer after a large copy to the clipboard
			o.buf = nil
		}
		stop, notify := o.stop, false
		if len(work) == 0 && o.notify {
			notify, o.notify = true, false
		}
		o.mu.Unlock()
		switch {
		case stop:
			o.mu.Lock()
			o.cut = o.cut || len(work) > 0
			o.work = 0
			o.mu.Unlock()
			return
		case len(work) > 0:
			o.write(work)
		default:
			if notify {
				o.drained()
			}
			<-o.wake
		}
	}
}

// write writes all of p, unless the output is stopped or the terminal is gone.
func (o *output) write(p []byte) {
	var since time.Time // when the terminal stopped accepting bytes
	for len(p) > 0 {
		n, err := 0, error(unix.EAGAIN)
		if o.ready(0) {
			n, err = unix.Write(o.fd, p[:min(len(p), o.chunk)])
		}
		if n > 0 {
			p = p[n:]
			since = time.Time{}
		}
		switch {
		case err == nil || errors.Is(err, unix.EINTR):
		case errors.Is(err, unix.EAGAIN):
			if since.IsZero() {
				since = time.Now()
			}
			if o.ready(pollEvery) && n < 0 { // it was ready but accepted nothing: avoid a busy loop
				<-time.After(time.Millisecond)
			}
		default:
			o.mu.Lock()
			o.failed, o.work, o.buf = err, 0, nil
			o.mu.Unlock()
			return
		}
		o.mu.Lock()
		o.work = len(p)
		if !since.IsZero() {
			o.blocked = max(o.blocked, time.Since(since))
		}
		stop := o.stop
		o.cut = o.cut || stop && len(p) > 0
		o.mu.Unlock()
		if stop {
			return
		}
	}
}

// ready waits for up to d until the terminal accepts bytes.
func (o *output) ready(d time.Duration) bool {
	fds := []unix.PollFd{{Fd: int32(o.fd), Events: unix.POLLOUT}}
	n, err := pollTerminal(fds, int(d.Milliseconds()))
	return err == nil && n > 0
}

// drain waits for up to d until everything has been written, and reports whether it has.
func (o *output) drain(d time.Duration) bool {
	for deadline := time.Now().Add(d); ; {
		o.mu.Lock()
		left, failed := len(o.buf)+o.work, o.failed
		o.mu.Unlock()
		if left == 0 {
			return failed == nil
		}
		if time.Now().After(deadline) {
			return false
		}
		t := time.NewTimer(time.Millisecond)
		<-t.C
	}
}

// finish stops the goroutine and writes last, within d. It discards everything that was still waiting, cancels a
// sequence that this has interrupted, and, if the terminal accepts nothing, discards what the terminal has not
// received. It returns whether last was written. Further calls only write their last.
func (o *output) finish(last string, d time.Duration) bool {
	o.mu.Lock()
	o.stop = true
	o.mu.Unlock()
	run.Wake(o.wake)
	select {
	case <-o.done:
	case <-time.After(d): // blocked in a write
		discardOutput(o.fd)
	}
	o.mu.Lock()
	cut, failed := o.cut || len(o.buf) > 0, o.failed
	o.cut, o.buf = false, nil
	o.mu.Unlock()
	if failed != nil {
		return false
	}
	p := []byte(last)
	if cut {
		p = append([]byte("\x18\x1b\\"), p...) // CAN ends any sequence, and ST a string
	}
	for deadline, flushed := time.Now().Add(d), false; len(p) > 0; {
		if o.ready(pollEvery) {
			n, err := unix.Write(o.fd, p[:min(len(p), o.chunk)])
			if n > 0 {
				p = p[n:]
			}
			if err != nil && !errors.Is(err, unix.EAGAIN) && !errors.Is(err, unix.EINTR) {
				return false
			}
		}
		if len(p) > 0 && time.Now().After(deadline) {
			if flushed {
				return false
			}
			// It may accept this after its unread data has been discarded.
			flushed, deadline = true, time.Now().Add(d)
			discardOutput(o.fd)
			p = append([]byte("\x18\x1b\\"), last...)
		}
	}
	return true
}
