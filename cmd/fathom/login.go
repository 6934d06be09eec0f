package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"

	xterm "github.com/charmbracelet/x/term"

	"fathom/cluster"
	"fathom/cluster/credentials"
	"fathom/cmd/fathom/app"
	"fathom/internal/run"
	"fathom/internal/safe"
	"fathom/internal/stall"
	"fathom/ui/term"
	"fathom/views"
	"fathom/watchers/stored"
)

// logInForCommand runs the credential plugins before a command reads, so that their time counts towards no default timeout.
// It returns the first failure. Requests report that too, so a command that can do without a cluster may ignore it.
func logInForCommand(ctx context.Context, clusters ...*cluster.Cluster) error {
	several := len(clusters) > 1
	clusters = slices.DeleteFunc(slices.Clone(clusters), func(c *cluster.Cluster) bool { return !c.HasPlugin() })
	if len(clusters) == 0 {
		return nil
	}

	for _, c := range clusters {
		c.PassOnLoginMessages(os.Stderr) // also when the credentials expire later
	}

	defer stall.Exclude(ctx)()
	failures := make([]error, len(clusters))

	switch {
	case xterm.IsTerminal(os.Stdin.Fd()) || xterm.IsTerminal(os.Stderr.Fd()):
		for i, c := range clusters {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if several {
				fmt.Fprintln(os.Stderr, safe.Sprintf("Logging in to context %s", c.Identity().Context))
			}
			failures[i] = c.LogIn(ctx, credentials.Terminal{In: os.Stdin, Out: os.Stderr})
		}
	case stall.CanExclude(ctx): // under --timeout, a plugin that hangs must leave time for the other clusters and for etcd
		var logins sync.WaitGroup
		for i, c := range clusters {
			logins.Go(func() { failures[i] = c.AwaitLogin(ctx) })
		}
		logins.Wait()
	}

	if err := cmp.Or(failures...); err != nil {
		if hasPipedInput := xterm.IsTerminal(os.Stderr.Fd()) && !xterm.IsTerminal(os.Stdin.Fd()); hasPipedInput {
			return errors.New(cluster.Explain(err) + "; standard input is not a terminal, so log in first")
		}
		return errors.New(cluster.Explain(err))
	}
	return nil
}

// readsAPIServer reports whether the objects may come from the API server.
func (f *flags) readsAPIServer() bool {
	return !f.filesOnly && !f.source.fromFile() && f.source.name != stored.Etcd
}

// logInToPrint logs in if a view reads from the API server. It only fails if there is nothing else to print from.
func (f *flags) logInToPrint(ctx context.Context, c *cluster.Cluster, line string) error {
	if !c.HasPlugin() || !f.readsAPIServer() || f.auditLog.isSet() {
		return nil
	}

	name, _, _ := strings.Cut(strings.TrimPrefix(line, `\`), " ")
	view := declaredView(name)
	if view.Etcd && !c.WantsForward() || view.Needs.Has(views.Host) || view.Name == "contexts" || view.Name == "journal" {
		return nil
	}

	err := logInForCommand(ctx, c)
	isList := view.Name == "" || len(view.On) == 1 && view.Merges
	if isList && c.Etcd() == nil && f.source.at == "" {
		return err
	}
	return nil
}

// declaredView returns the view with a name. For a resource without one, that is the zero View.
func declaredView(name string) views.View {
	for _, view := range app.Views() {
		if (view.Name == name || slices.Contains(view.Aliases, name)) && !slices.Contains(view.Taken, name) {
			return view
		}
	}

	return views.View{}
}

// logInForScreen runs a context's credential plugin while the screen is not shown. Ctrl-C only ends the plugin.
func logInForScreen(ctx context.Context, c *cluster.Cluster) error {
	if !c.HasPlugin() {
		return nil
	}

	ctx, stop := untilInterrupt(ctx)
	defer stop()
	defer term.DiscardInput(os.Stdin) // what the plugin has not read must not become key presses

	fmt.Println(safe.Sprintf("Logging in to context %s (Ctrl-C cancels)", c.Identity().Context))
	err := c.LogIn(ctx, credentials.Terminal{In: os.Stdin, Out: os.Stdout})
	if errors.Is(err, credentials.ErrCancelled) {
		// If the plugin has handled Ctrl-C first, our signal would end fathom or the next login. Its arrival ends ctx.
		run.Sleep(ctx, term.SignalDelay, nil)
		fmt.Println()
	}
	return err
}

// lendForLogin implements [views.Process.LogIn].
func lendForLogin(ctx context.Context, s *term.Screen, clusters []*cluster.Cluster) []error {
	failures := make([]error, len(clusters))

	err := s.LendTo(ctx, "the credential plugin", func(ctx context.Context) error {
		for i, c := range clusters {
			failures[i] = logInForScreen(ctx, c)
		}

		hasMessage := func(err error) bool { return err != nil && !errors.Is(err, credentials.ErrCancelled) }
		if i := slices.IndexFunc(failures, hasMessage); i >= 0 { // the screen would hide what the plugin has said
			ctx, stop := untilInterrupt(ctx)
			defer stop()

			fmt.Print(safe.Sprintf("Context %s: %s. Press Enter to return to fathom. ", clusters[i].Identity().Context, failures[i].Error()))
			term.AwaitEnter(ctx, os.Stdin)
		}
		return nil
	})

	for i := range failures {
		failures[i] = cmp.Or(failures[i], err)
	}
	return failures
}

// untilInterrupt returns a context that Ctrl-C ends, with [credentials.ErrCancelled] as its cause.
func untilInterrupt(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)

	g := run.NewGroup(ctx, nil)
	g.Go("interrupts", func(ctx context.Context) {
		select {
		case <-interrupts:
			cancel(credentials.ErrCancelled)
		case <-ctx.Done():
		}
	})

	return ctx, func() {
		cancel(nil)
		g.Stop()
		signal.Stop(interrupts)
	}
}
