package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"fathom/internal/run"
	"fathom/internal/safe"
	"fathom/internal/stall"
)

// overtime is how much longer than its timeout a command may take to clean up. It makes sure that every command ends
// within a second after its timeout.
const overtime = 700 * time.Millisecond

// within runs a command with a timeout, plus some time to clean up. The context ends after the timeout or with a
// signal. If the command does not return in time, within returns anyway.
func within(ctx context.Context, timeout, overtime time.Duration, command func(context.Context) error) error {
	return limited(ctx, context.WithTimeoutCause, timeout, overtime, command)
}

// withinTimeout is like within for a command's --timeout. Its default leaves out the time that a login takes.
func withinTimeout(cmd *cobra.Command, timeout, overtime time.Duration, command func(context.Context) error) error {
	if cmd.Flags().Changed("timeout") {
		return within(cmd.Context(), timeout, overtime, command)
	}

	return limited(cmd.Context(), stall.WithTimeout, timeout, overtime, command)
}

// whileAdvancing is like within, but the timeout begins anew whenever a first read advances.
func whileAdvancing(ctx context.Context, timeout, overtime time.Duration, command func(context.Context) error) error {
	return limited(ctx, stall.WithLimit, timeout, overtime, command)
}

// patienceOf returns how long one read of a command may take, or 0 for the default.
func patienceOf(ctx context.Context) time.Duration {
	if end, ok := ctx.Deadline(); ok { // --timeout is for the whole command
		return time.Until(end)
	}
	if stall.IsWatched(ctx) {
		return openTimeout
	}

	return 0
}

type timeLimit func(ctx context.Context, timeout time.Duration, cause error) (context.Context, context.CancelFunc)

func limited(ctx context.Context, limit timeLimit, timeout, overtime time.Duration, command func(context.Context) error) error {
	return untilSignal(ctx, func(ctx context.Context) error {
		ctx, cancel := limit(ctx, timeout, fmt.Errorf("timed out after %v (--timeout)", timeout))
		defer cancel()
		done := make(chan error, 1)
		go func() { done <- command(ctx) }()
		select {
		case err := <-done:
			return err
		case <-ctx.Done():
		}
		select {
		case err := <-done:
			return err
		case <-time.After(overtime):
			if errors.Is(ctx.Err(), context.Canceled) {
				return ctx.Err()
			}
			return fmt.Errorf("timed out after %v, and a request could not be cancelled", timeout)
		}
	})
}

// untilSignal runs fn with a context that a signal cancels, so that fn can clean up. The exit code is then that of the
// signal.
func untilSignal(ctx context.Context, fn func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT)
	defer signal.Stop(signals)
	g := run.NewGroup(ctx, nil)
	defer g.Stop()
	g.Go("signals", func(ctx context.Context) {
		select {
		case s := <-signals:
			cancel(signalled{s.(syscall.Signal)})
		case <-ctx.Done():
		}
	})
	err := fn(ctx)
	if s, ok := errors.AsType[signalled](context.Cause(ctx)); ok && err != nil {
		fmt.Fprintln(os.Stderr, "fathom: "+safe.String(err.Error()).String())
		return exitCode(128 + int(s.Signal))
	}
	return err
}

// signalled is the cause of a context that was cancelled by a signal.
type signalled struct{ syscall.Signal }

func (s signalled) Error() string { return "terminated by signal (" + s.Signal.String() + ")" }
