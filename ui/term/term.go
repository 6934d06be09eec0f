// Package term runs a Bubble Tea program so that it responds to keys at once, and always restores the terminal.
//
// Bubble Tea runs the event loop, but the screen itself reads keys and draws, using the renderer below Bubble Tea's
// (ultraviolet). It draws a frame only if there is something new and the terminal has received what was sent before. On
// a slow line, frames are therefore dropped instead of queued, and no write ever waits for the terminal.
//
// The terminal is restored after SIGHUP, SIGQUIT, SIGTSTP and panics in any goroutine, if the terminal has disappeared
// (a dropped SSH connection) or accepts no bytes, and if the event loop hangs. Output to standard error cannot disturb
// the screen.
package term

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/colorprofile"
	xterm "github.com/charmbracelet/x/term"
	"golang.org/x/sys/unix"

	"fathom/internal/private"
)

// patience is how long an orderly shutdown may take before the terminal is restored by force. It is less than a second,
// within which fathom promises to end after its terminal has disappeared.
const patience = 700 * time.Millisecond

// Options configures a run.
type Options struct {
	In, Out  *os.File
	Far      bool         // the terminal is behind SSH, so ask how much it has received, because the connection's buffers hide that it is slow
	NoSync   bool         // do not use synchronized output (mode 2026), even if the terminal supports it
	Keeper   bool         // start a process that restores the terminal if fathom is killed
	StateDir string       // folder for crash files; if empty, none are written
	Log      *private.Log // receives output to standard error; if nil, it is discarded
}

// Ended says why the screen ended without a request from the user.
type Ended struct {
	Why  string // one line
	Code int    // exit code: 128 plus the signal's number, or 1 after a crash
}

// Error implements error.
func (e *Ended) Error() string { return e.Why }

// Screen is one run of a program on a terminal.
type Screen struct {
	o       Options
	p       *tea.Program
	ctx     context.Context
	cancel  context.CancelCauseFunc
	saved   *xterm.State
	crashed atomic.Bool
	gone    atomic.Bool
	done    chan struct{}
	out     atomic.Pointer[output] // of this run, or since the last suspend

	// State for drawing. The event loop holds the lock while it draws, so code that must not hang with the event loop
	// must not lock it.
	mu sync.Mutex
	face
	away    bool      // we do not have the terminal: suspended or ended
	timer   bool      // a drawMsg is pending
	askedAt time.Time // when the terminal was asked about synchronized output; zero after its reply

	hand    sync.Mutex  // held while another program has the terminal: the shell, or a command
	keeper  *keeper     // nil if there is none
	keys    *keys       // nil while nothing reads; guarded by hand
	over    bool        // Run has ended, so the terminal must not be taken again; guarded by hand
	lending atomic.Bool // a command has the terminal
	stuck   bool        // the terminal did not accept the sequence that restores it; set when Run has ended

	lentUntil atomic.Pointer[time.Time] // when a command last returned the terminal; nil if none had it

	finish func() // see Finally; may be nil
}

// New prepares a run. It writes nothing to the terminal.
func New(ctx context.Context, o Options) *Screen {
	ctx, cancel := context.WithCancelCause(ctx)
	return &Screen{o: o, ctx: ctx, cancel: cancel, done: make(chan struct{})}
}

// Context returns a context that ends when the screen has ended or must end.
func (s *Screen) Context() context.Context { return s.ctx }

// Finally sets a function that runs after the terminal was restored, before Run returns or, if the end is forced,
// before the process exits. Use it to wait for work that must not be interrupted. The screen's context has ended by
// then. fn must return soon, and may be called concurrently by two goroutines. Call Finally before Run.
func (s *Screen) Finally(fn func()) { s.finish = fn }

// Run shows the model until it quits, and restores the terminal before it returns. A non-nil error is an *[Ended], or
// says why the screen could not be opened.
func (s *Screen) Run(model Model) error {
	if !xterm.IsTerminal(s.o.Out.Fd()) || !xterm.IsTerminal(s.o.In.Fd()) {
		return errors.New("fathom requires a terminal")
	}
	restoreErr, err := quietStderr(s.o.Log)
	if err != nil {
		return err
	}
	defer restoreErr()
	if s.saved, err = xterm.GetState(s.o.In.Fd()); err != nil {
		return fmt.Errorf("cannot read terminal modes: %w", err)
	}
	s.paint = NewPainter(s.saved.Oflag&unix.TABDLY == unix.TAB0)
	if s.o.Far {
		s.pace.start()
	}
	if s.o.Keeper {
		s.keeper = s.keep()
		defer s.keeper.end()
	}
	if err := s.take(); err != nil {
		return err
	}
	w, h := s.size()
	// Bubble Tea only writes what is not part of a frame, such as text for the clipboard, so four times a second is
	// enough.
	s.p = tea.NewProgram(driver{s, model}, tea.WithContext(s.ctx), tea.WithInput(nil), tea.WithOutput(through{s}),
		tea.WithoutSignalHandler(), tea.WithoutRenderer(), tea.WithFPS(4), tea.WithWindowSize(w, h), tea.WithColorProfile(colorprofile.TrueColor))

	sigs, winch := make(chan os.Signal, 4), make(chan os.Signal, 1)
	signal.Notify(sigs, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGABRT, syscall.SIGTSTP)
	signal.Notify(winch, syscall.SIGWINCH)
	var watch sync.WaitGroup
	watch.Go(func() { s.signals(sigs, winch) })
	watch.Go(s.watchTerminal)

	s.hand.Lock()
	err = s.listen()
	s.hand.Unlock()
	if err != nil {
		s.End(&Ended{Why: "cannot read keyboard input: " + err.Error(), Code: 1})
	}
	_, runErr := s.p.Run()
	s.hand.Lock() // a command that has the terminal ends first, because its context has ended
	s.over = true
	given := s.give()
	s.hand.Unlock()
	close(s.done)
	watch.Wait()
	var e *Ended
	if errors.As(context.Cause(s.ctx), &e) {
		runErr = nil
	} else if runErr != nil && !errors.Is(runErr, tea.ErrProgramKilled) {
		e = &Ended{Why: "terminal UI failed: " + runErr.Error(), Code: 1}
	}
	s.cancel(nil)
	if s.finish != nil {
		s.finish()
	}
	signal.Stop(sigs) // not earlier: a second signal, which shells send when their terminal closes, would interrupt finish
	signal.Stop(winch)
	s.stuck = !given
	if e != nil {
		return e
	}
	return nil
}

// Last is called with the error of Run if no other screen follows. If the terminal accepts nothing, it makes sure that
// the process ends soon, because any further output would block for ever.
func (s *Screen) Last(err error) {
	if !s.stuck {
		return
	}
	code := 0
	var e *Ended
	if errors.As(err, &e) {
		code = e.Code
	}
	time.AfterFunc(patience, func() { os.Exit(code) })
}

// Suspend stops the process, as the shell's job control does, and restores the terminal meanwhile. Without a shell that
// could continue the process, it returns an error.
func (s *Screen) Suspend() error {
	if session, err := unix.Getsid(0); err == nil && session == unix.Getpgrp() { // a shell gives each job a group of its own
		return errors.New("cannot suspend: no shell with job control")
	}
	return syscall.Kill(os.Getpid(), syscall.SIGTSTP)
}

// End ends the screen. The reason is shown to the user afterwards. End is safe for concurrent use.
func (s *Screen) End(e *Ended) {
	s.cancel(e)
	go s.force(e)
}

// force restores the terminal and exits if the orderly shutdown takes too long.
func (s *Screen) force(e *Ended) {
	select {
	case <-s.done:
		return
	case <-time.After(patience):
	}
	if !s.gone.Load() {
		s.restore("fathom: " + e.Why + "\r\n")
	}
	if s.finish != nil {
		s.finish()
	}
	os.Exit(e.Code)
}

// restore restores the terminal without the event loop, and without a lock that the event loop may hold.
func (s *Screen) restore(say string) {
	if o := s.out.Load(); o != nil {
		o.finish(reset+"\r\n"+say, 100*time.Millisecond)
	}
	if s.saved != nil {
		_ = xterm.Restore(s.o.In.Fd(), s.saved)
	}
	s.keeper.say("given")
}

// reset turns off every mode that fathom may have turned on.
const reset = "\x1b[?2026l\x1b[?1000l\x1b[?1002l\x1b[?1003l\x1b[?1006l\x1b[?1004l\x1b[?2004l\x1b[<u\x1b[>4m\x1b[0m\x1b[?1049l\x1b[?25h"

func (s *Screen) signals(sigs, winch <-chan os.Signal) {
	for {
		select {
		case <-s.done:
			return
		case <-winch:
			// The size is read when the message is handled. This goroutine must not wait for an event loop that hangs.
			go s.p.Send(tea.WindowSizeMsg{})
		case sig := <-sigs:
			n, _ := sig.(syscall.Signal)
			if s.handle(n) {
				continue
			}
			if n == syscall.SIGTSTP {
				s.suspend()
				continue
			}
			s.End(&Ended{Why: "terminated by " + unix.SignalName(n), Code: 128 + int(n)})
		}
	}
}

// suspend restores the terminal, stops only this process, and takes the terminal again when the process is continued.
// Bubble Tea's own suspend signals the whole process group, and does not handle a SIGTSTP from outside.
func (s *Screen) suspend() {
	s.hand.Lock()
	defer s.hand.Unlock()
	if s.over {
		return
	}
	s.give()
	// The stop can reach this thread late. Wait for the SIGCONT that ends it, so that the terminal is not taken back
	// too early.
	cont := make(chan os.Signal, 1)
	signal.Notify(cont, syscall.SIGCONT)
	defer signal.Stop(cont)
	_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP)
	<-cont
	if err := s.takeBack(); err != nil {
		s.End(&Ended{Why: "cannot restore the terminal after suspend: " + err.Error(), Code: 1})
	}
}

// watchTerminal ends the screen if the terminal has disappeared. That also causes a SIGHUP, but a process that was
// started with SIGHUP ignored (nohup) does not get it, and would continue without a terminal.
func (s *Screen) watchTerminal() {
	if forceFallback {
		return
	}

	over, end, err := os.Pipe()
	if err != nil { // out of file descriptors
		return
	}
	defer over.Close()
	go func() { <-s.done; end.Close() }()
	for {
		// Request no events for the terminal: errors and hang-ups are always reported.
		fds := []unix.PollFd{{Fd: int32(s.o.Out.Fd())}, {Fd: int32(over.Fd()), Events: unix.POLLIN}}
		n, err := unix.Poll(fds, -1)
		if err != nil && err != unix.EINTR || n > 0 && fds[1].Revents != 0 {
			return
		}
		if n > 0 && fds[0].Revents&unix.POLLNVAL != 0 { // macOS cannot poll /dev/tty; the keyboard's next read fails instead
			return
		}
		if n > 0 && fds[0].Revents&(unix.POLLHUP|unix.POLLERR) != 0 {
			s.disconnect()
			return
		}
	}
}

func (s *Screen) disconnect() {
	if !s.gone.Swap(true) {
		s.End(&Ended{Why: "terminal disconnected", Code: 128 + int(syscall.SIGHUP)})
	}
}
