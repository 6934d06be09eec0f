package term

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	tea "charm.land/bubbletea/v2"
	"golang.org/x/sys/unix"
)

// errEnding is returned if the terminal cannot be lent because fathom is quitting.
var errEnding = errors.New("fathom is shutting down")

// SignalDelay is how long after a command's exit fathom may receive the Ctrl-C that ended it. The terminal signals both
// processes at once, but nothing orders their handlers, and a busy machine may run ours last.
const SignalDelay = time.Second

// Lend restores the terminal, runs a command in it, and takes it back when the command exits. Meanwhile, the model
// keeps running, but nothing is drawn. The keys that interrupt or stop (Ctrl-C, Ctrl-\, Ctrl-Z) affect the command. If
// ctx or the screen ends, the command gets SIGHUP, and is killed if it does not exit. The error says what failed, or is
// the command's *[exec.ExitError].
//
// The command gets fathom's environment and, in addition, env. Do not call Lend from the event loop. Only one command at
// a time can have the terminal.
func (s *Screen) Lend(ctx context.Context, env []string, name string, args ...string) error {
	return s.LendTo(ctx, name, func(ctx context.Context) error { return s.lent(ctx, env, name, args) })
}

// LendTo is like Lend for a function, which must return soon after its context has ended. name is for errors.
func (s *Screen) LendTo(ctx context.Context, name string, use func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()

	s.hand.Lock()
	defer s.hand.Unlock()
	if s.over || s.ctx.Err() != nil {
		return fmt.Errorf("start %s: %w", name, errEnding)
	}

	s.lending.Store(true) // for as long as keys cause signals
	defer func() {
		s.lentUntil.Store(new(time.Now()))
		s.lending.Store(false)
	}()
	s.give()
	err := use(ctx)
	if s.ctx.Err() != nil {
		return errors.Join(err, errEnding) // Run restores whatever the command may have left
	}
	if back := s.takeBack(); back != nil {
		s.End(&Ended{Why: "cannot restore the terminal after running " + name + ": " + back.Error(), Code: 1})
		return errors.Join(err, back)
	}
	return err
}

// lent runs the command in the terminal.
func (s *Screen) lent(ctx context.Context, env []string, name string, args []string) error {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = s.o.In, s.o.Out, s.o.Out // our own standard error is redirected to the log
	cmd.Env = append(os.Environ(), env...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGHUP) }
	cmd.WaitDelay = patience / 3
	return cmd.Run()
}

// DiscardInput drops what has been typed but not read.
func DiscardInput(terminal *os.File) { discardInput(int(terminal.Fd())) }

// AwaitEnter returns when a line has been typed on a lent terminal, or ctx has ended. The line is dropped.
func AwaitEnter(ctx context.Context, terminal *os.File) {
	defer DiscardInput(terminal)

	fd := int(terminal.Fd())
	for ctx.Err() == nil {
		var readable unix.FdSet
		readable.Set(fd)

		n, err := unix.Select(fd+1, &readable, nil, nil, new(unix.NsecToTimeval(int64(patience/10))))
		if n > 0 || err != nil && err != unix.EINTR {
			return
		}
	}
}

// takeBack takes the terminal again after it was given to another program. The model gets a ResumeMsg before any key.
func (s *Screen) takeBack() error {
	if err := s.take(); err != nil {
		return err
	}
	s.p.Send(tea.WindowSizeMsg{})
	s.p.Send(tea.ResumeMsg{})
	return s.listen()
}

// handle handles a signal while a command has the terminal. It returns true if there is nothing else to do. Keys that
// cause signals reach all foreground processes, but are meant for the command. If an editor is suspended, it stops its
// whole job. fathom then stops too, leaves the terminal as the editor has left it, and continues when the shell resumes
// the job.
func (s *Screen) handle(sig syscall.Signal) bool {
	isLent := s.lending.Load()

	switch {
	case sig == syscall.SIGINT, sig == syscall.SIGQUIT:
		return isLent || s.wasJustLent()
	case sig == syscall.SIGTSTP && isLent:
		_ = syscall.Kill(syscall.Getpid(), syscall.SIGSTOP)
		return true
	}
	return false
}

func (s *Screen) wasJustLent() bool {
	until := s.lentUntil.Load()
	return until != nil && time.Since(*until) < SignalDelay
}
