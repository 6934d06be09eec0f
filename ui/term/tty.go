package term

import (
	"fmt"
	"regexp"
	"time"

	tea "charm.land/bubbletea/v2"
	xterm "github.com/charmbracelet/x/term"
	"golang.org/x/sys/unix"
)

// through is the writer for Bubble Tea. It writes to the current output.
type through struct{ s *Screen }

// Write implements io.Writer.
func (t through) Write(p []byte) (int, error) { return t.s.out.Load().Write(p) }

// size returns the terminal's size in cells.
func (s *Screen) size() (w, h int) {
	w, h, err := xterm.GetSize(s.o.Out.Fd())
	if err != nil {
		return 0, 0 // too small to draw on; wait for the next SIGWINCH
	}
	return w, h
}

// take takes the terminal: raw mode and the alternate screen.
func (s *Screen) take() error {
	s.keeper.say("taken")
	if _, err := xterm.MakeRaw(s.o.In.Fd()); err != nil {
		return fmt.Errorf("cannot set the terminal to raw mode: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	o := newOutput(s.o.Out, func() { s.p.Send(drawMsg{}) })
	s.out.Store(o)
	w, h := s.size()
	ask := !s.o.NoSync && !s.paint.sync
	if ask {
		s.askedAt = time.Now()
	}
	_, _ = o.Write(s.paint.Enter(w, h, ask))
	s.pace.reset()
	s.away, s.whole, s.greeted, s.question = false, true, false, 0
	return nil
}

// give restores the terminal. It returns false if the terminal accepted nothing, or if the event loop did not release
// the screen.
func (s *Screen) give() bool {
	if s.keys != nil {
		s.keys.stop(patience / 4)
		s.keys = nil
	}
	// The event loop draws within milliseconds, unless it hangs.
	for deadline := time.Now().Add(patience / 2); !s.mu.TryLock(); {
		if time.Now().After(deadline) {
			return false
		}
		<-time.After(time.Millisecond)
	}
	if s.away { // a command had it, which has just been ended
		s.mu.Unlock()
		_ = xterm.Restore(s.o.In.Fd(), s.saved)
		s.keeper.say("given")
		return true
	}
	s.away = true
	last, replies, wait := s.paint.leave(), len(s.pace.asks), repliesFar
	if !s.askedAt.IsZero() && time.Since(s.askedAt) < deaf {
		replies++
	}
	if !s.o.Far {
		wait = repliesNear
	}
	s.mu.Unlock()

	o := s.out.Load()
	if o.drain(lastFrame) && replies > 0 { // for the last frame, or a text for the clipboard
		s.swallow(replies, wait) // before the shell is visible, because what is typed from then on belongs to the shell
	}
	ok := o.finish(last, patience/3)
	_ = xterm.Restore(s.o.In.Fd(), s.saved)
	s.keeper.say("given")
	return ok
}

// How long the last frame may take to be written when the terminal is restored, and then the replies to our requests to arrive. Only a terminal
// that does not reply takes all of this time.
const (
	lastFrame   = 100 * time.Millisecond
	repliesFar  = 1500 * time.Millisecond
	repliesNear = 100 * time.Millisecond
)

// reply matches the terminal's replies to our requests: the cursor's position, and whether it supports synchronized
// output.
var reply = regexp.MustCompile(`\x1b\[(\d+;\d+R|\?\d+;\d+\$y)`)

// swallow reads up to n pending replies, for up to d, so that the shell does not treat them as typing.
func (s *Screen) swallow(n int, d time.Duration) {
	fd := int32(s.o.In.Fd())
	var got []byte
	for deadline := time.Now().Add(d); len(reply.FindAll(got, n)) < n && len(got) < 64<<10; {
		left := time.Until(deadline)
		if left <= 0 {
			return
		}
		fds := []unix.PollFd{{Fd: fd, Events: unix.POLLIN}}
		if k, err := pollTerminal(fds, int(left.Milliseconds())+1); err != nil && err != unix.EINTR || k > 0 && fds[0].Revents&unix.POLLIN == 0 {
			return
		} else if k <= 0 {
			continue
		}
		var b [1]byte // what the user typed after the replies belongs to the shell
		k, err := unix.Read(int(fd), b[:])
		if err != nil && err != unix.EINTR || k == 0 && err == nil {
			return
		}
		got = append(got, b[:max(k, 0)]...)
	}
}

var _ tea.Model = driver{}
