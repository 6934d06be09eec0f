package term

import (
	"os"
	"runtime"
	"time"

	tea "charm.land/bubbletea/v2"
	"golang.org/x/sys/unix"
)

// keys reads from a terminal and sends messages until it is stopped. It replaces Bubble Tea's own reader, in which an
// incomplete sequence, or a paste without its end, can block all following keys.
type keys struct {
	end  *os.File // closed to stop reading
	done chan struct{}
	gone func() // called when the terminal can no longer be read
}

// readKeys starts reading. It returns an error if it gets no descriptor for stopping. crash is called after a panic,
// like [Screen.CrashHere], because the library that decodes sequences has to process any input.
func readKeys(f *os.File, send func(tea.Msg), gone func(), crash func(where string, v any)) (*keys, error) {
	stop, end, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	k := &keys{end: end, done: make(chan struct{}), gone: gone}
	go func() {
		defer close(k.done)
		defer stop.Close()
		defer func() {
			if v := recover(); v != nil {
				crash("reading the keyboard", v)
			}
		}()
		k.run(int(f.Fd()), int(stop.Fd()), send)
	}()
	return k, nil
}

func (k *keys) run(fd, stop int, send func(tea.Msg)) {
	var in input
	buf := make([]byte, 4096)
	for {
		timeout := -1
		if at := in.wake(); !at.IsZero() {
			timeout = int(max(0, time.Until(at)).Milliseconds()) + 1
		}
		fds := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}, {Fd: int32(stop), Events: unix.POLLIN}}
		n, err := pollTerminal(fds, timeout)
		var msgs []tea.Msg
		switch {
		case err == unix.EINTR:
			continue
		case err != nil || fds[1].Revents != 0:
			return
		case n == 0:
			msgs = in.read(time.Now())
		default:
			n, err := unix.Read(fd, buf)
			if err == unix.EINTR || err == unix.EAGAIN {
				continue
			}
			if err != nil || n <= 0 {
				k.gone()
				return
			}
			msgs = in.feed(buf[:n], time.Now())
		}
		for _, m := range msgs {
			send(m)
		}

		// The goroutine that received the keys is queued behind this one. If no core is idle, it would wait there until
		// the runtime notices that this one is blocked in pollTerminal, which takes 10 ms or more.
		runtime.Gosched()
	}
}

// listen starts reading after the terminal was taken.
func (s *Screen) listen() (err error) {
	s.keys, err = readKeys(s.o.In, s.p.Send, s.disconnect, s.CrashHere)
	return err
}

// stop ends the reading, so that further typing goes to other programs. If a message is being sent, it waits for up to
// d.
func (k *keys) stop(d time.Duration) {
	_ = k.end.Close()
	select {
	case <-k.done:
	case <-time.After(d):
	}
}
