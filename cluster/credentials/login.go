package credentials

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"fathom/internal/safe"
)

const (
	// loginAfter is how long a run takes before it counts as a login. A plugin that finds its cache is faster.
	loginAfter = time.Second
	// promptInterval is how often the output of a running plugin is masked for [Provider.Login].
	promptInterval = 200 * time.Millisecond
	// maxPrompt is how much of that output is shown, in bytes. Authorization URLs are long.
	maxPrompt = 1000
)

// errReplaced ends a run whose plugin configuration is no longer in the kubeconfig.
var errReplaced = errors.New("the kubeconfig changed")

// Login reports whether requests have been waiting for the credential plugin for more than a second. why is one masked
// line with the plugin's output, or the context whose login comes first. Login takes no lock and does no I/O.
func (p *Provider) Login() (why string, waiting bool) {
	run := p.pending.Load()
	if run == nil || time.Since(run.began) < loginAfter {
		return "", false
	}

	if blocker := run.blocker.Load(); blocker != nil {
		return queuedBehind(blocker), true
	}
	return "waiting for credential plugin " + run.shownName.String() + run.promptSuffix(), true
}

// LoggedInAt returns when a run that counted as a login last succeeded, or the zero time. It takes no lock.
func (p *Provider) LoggedInAt() time.Time {
	if at := p.loggedInAt.Load(); at != nil {
		return *at
	}

	return time.Time{}
}

// promptSuffix returns what the plugin has asked of the user so far, to be appended to a message.
func (r *pluginRun) promptSuffix() string {
	if prompt := r.prompt.Load(); prompt != nil && *prompt != "" {
		return ": " + *prompt
	}
	return ""
}

// followPrompt keeps r.prompt and r.relay up to date until stop is called. Masking is too slow for the UI goroutine, and
// doing it for every write would slow down the plugin.
func (r *pluginRun) followPrompt(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)

	var follower sync.WaitGroup
	follower.Go(func() {
		ticker := time.NewTicker(promptInterval)
		defer ticker.Stop()

		var text string
		for {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}

			if !r.said.changed.Swap(false) {
				r.relay.pass(text)
				continue
			}

			text = r.said.masked()
			r.prompt.Store(new(promptOf(text)))
			r.relay.pass(withoutLastLine(text)) // the part of a secret that has arrived may not look like one
		}
	})

	return func() {
		cancel()
		follower.Wait()
		r.relay.pass(r.said.masked())
	}
}

// promptOf returns the end of a masked text as one line. The URL and the device code are often on different lines.
func promptOf(masked string) string {
	text := strings.Join(strings.Fields(masked), " ")
	if len(text) > maxPrompt {
		text = "…" + strings.ToValidUTF8(text[len(text)-maxPrompt:], "")
	}
	return safe.String(text).String()
}

// queuedBehind says what a request is waiting for while its run is at the gate.
func queuedBehind(blocker *pluginRun) string {
	return "waiting for the login of context " + blocker.context.String() + blocker.promptSuffix()
}

// stopReason says why the context of a run has ended.
func stopReason(ctx context.Context) string {
	switch cause := context.Cause(ctx); {
	case errors.Is(cause, errReplaced), errors.Is(cause, errSuperseded):
		return cause.Error()
	case errors.Is(cause, context.Canceled):
		return "fathom exited"
	default:
		return "the command ended: " + cause.Error()
	}
}
