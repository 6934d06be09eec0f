package credentials

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/charmbracelet/x/term"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// Terminal is where a plugin talks to the user. fathom neither sees nor logs what passes.
type Terminal struct {
	In  *os.File // the plugin gets it only if it is a terminal
	Out *os.File // for its standard error
}

// ErrCancelled matches the error of a login that the user has interrupted. It also serves as the cause of a context.
var ErrCancelled = errors.New("the login was cancelled")

// errSuperseded ends a silent run in favour of one on the terminal.
var errSuperseded = errors.New("a login on the terminal replaced it")

// untilRenewed postpones silent runs after a cancelled login, because each might open a browser.
const untilRenewed = 365 * 24 * time.Hour

// HasPlugin reports whether the credentials come from a plugin. It takes no lock.
func (p *Provider) HasPlugin() bool { return p.hasPlugin.Load() }

// LogIn runs the plugin on a terminal, whatever credentials there are, and returns when it has exited. Requests wait for
// this run. Without a plugin it does nothing. The caller sees to it that nothing else uses the terminal.
func (p *Provider) LogIn(ctx context.Context, on Terminal) error {
	p.mu.Lock()
	p.again = true // the kubeconfig may have been updated
	p.applyRenewal()
	if p.conf == nil {
		p.mu.Unlock()
		return nil
	}

	silent := p.run
	r := p.start(&on, silent)
	p.mu.Unlock()

	defer context.AfterFunc(ctx, func() { r.cancel(context.Cause(ctx)) })()
	<-r.done
	return r.err
}

// Await waits until there are credentials, and runs the plugin without a terminal if necessary.
func (p *Provider) Await(ctx context.Context) error {
	_, err := p.get(ctx)
	return err
}

// isInteractive decides as client-go does whether the plugin gets standard input.
func (r *pluginRun) isInteractive() bool {
	return r.terminal != nil && r.conf.InteractiveMode != clientcmdapi.NeverExecInteractiveMode && term.IsTerminal(r.terminal.In.Fd())
}

// saveModes returns a function that undoes what the plugin does to the terminal. One that is interrupted at a password
// prompt leaves the echo off.
func (t *Terminal) saveModes() (restore func()) {
	for _, f := range []*os.File{t.In, t.Out} {
		if modes, err := term.GetState(f.Fd()); err == nil {
			return func() { _ = term.Restore(f.Fd(), modes) }
		}
	}

	return func() {}
}
