// Package credentials provides the tokens and certificates for an API server, and runs credential plugins.
package credentials

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/client-go/rest"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/client-go/transport"
	"k8s.io/client-go/util/connrotation"

	"fathom/internal/safe"
)

// Provider provides the credentials for all requests to a cluster: the token or certificate in the kubeconfig, or the
// output of its credential plugin (users[].user.exec). They can be renewed while fathom is running; see [Provider.Renew].
//
// Client-go can run credential plugins too, but that does not work for a program that polls. It runs a failing plugin
// again for each request, which locks accounts and opens browser tabs. Requests wait for a plugin that hangs, whatever
// their own deadline is. And the plugin writes over the screen. Here, all waiting requests share one run, and each
// waits only as long as its context allows. After a failure, the plugin is not run again for a while, and that time
// grows. Only [Provider.LogIn] gives it a terminal. Close ends a run.
type Provider struct {
	log    io.Writer
	conns  *connrotation.ConnectionTracker // connections that may have been opened with a certificate
	Reload func() (*rest.Config, error)    // reads the kubeconfig again; nil if that is not possible

	// Set these before the first request.
	Gate    *Gate  // orders the runs with those of other clusters; may be nil
	Context string // the kubeconfig context, for the messages of the clusters that wait for this one

	ctx  context.Context
	stop context.CancelFunc
	runs sync.WaitGroup

	renewed    atomic.Bool               // new credentials have been requested since the last request
	renewedAt  atomic.Pointer[time.Time] // when they were last requested
	pending    atomic.Pointer[pluginRun] // the unfinished run, for Login, which must not take mu
	loggedInAt atomic.Pointer[time.Time]
	hasPlugin  atomic.Bool // conf is set

	mu     sync.Mutex               // held while files are read, so never lock it in the UI goroutine
	conf   *clientcmdapi.ExecConfig // nil if the credentials are in the kubeconfig
	info   string                   // spec.cluster of KUBERNETES_EXEC_INFO, as JSON; may be empty
	again  bool                     // the next request must read the kubeconfig again
	cur    *pluginCreds
	run    *pluginRun    // the current run, if any
	failed error         // why the last run failed
	logins backoff       // of failed runs, and of credentials that the API server has never accepted
	pause  time.Duration // the last one of back
	retry  time.Time     // no run starts before

	kubeconfig fileStamp // when a change was last noticed
	messages   io.Writer // see PassOnMessages; may be nil
}

// pluginCreds are the credentials from one run of the plugin.
type pluginCreds struct {
	token         string
	cert          *tls.Certificate
	certPEM, key  []byte
	expires       time.Time // zero if the plugin did not say
	oidc          bool      // the token is the id-token of an auth-provider
	taken, denied bool      // by the API server, at least once; guarded by the plugin's lock
}

// expired reports whether the credentials have expired according to the plugin.
func (c *pluginCreds) expired() bool { return !c.expires.IsZero() && !time.Now().Before(c.expires) }

// lastPause limits the pauses of [Provider.back].
const lastPause = time.Minute

// PluginError says why the credential plugin returned no credentials. Its text contains output of the plugin, and is
// untrusted.
type PluginError struct {
	Plugin  string // its name; empty for an auth-provider
	Why     string
	Running bool // it is still running, or hangs

	cancelled bool
}

// Is matches [ErrCancelled].
func (e *PluginError) Is(target error) bool { return e.cancelled && target == ErrCancelled }

// Error implements error.
func (e *PluginError) Error() string {
	if e.Plugin == "" {
		return e.Why
	}
	return fmt.Sprintf("credential plugin %s %s", e.Plugin, e.Why)
}

// New removes the credentials from a configuration and provides them itself instead. It returns nil if there are
// none, or if client-go reloads them by itself, as it does with token and certificate files.
func New(cfg *rest.Config, log io.Writer) (*Provider, error) {
	p := &Provider{log: log, conns: connrotation.NewConnectionTracker()}
	if ok, err := p.take(cfg); err != nil || !ok {
		return nil, err
	}
	if log == nil {
		p.log = io.Discard
	}
	p.ctx, p.stop = context.WithCancel(context.Background())
	cfg.Wrap(func(rt http.RoundTripper) http.RoundTripper { return &authorized{p, rt} })
	return p, nil
}

// AddCertificate puts the current client certificate, if there is one, into a configuration.
func (p *Provider) AddCertificate(cfg *rest.Config) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if c := p.cur; c != nil && c.cert != nil {
		cfg.CertData = c.certPEM
		cfg.KeyData = c.key
	}
}

// take removes the credentials from a configuration. It returns false if there are none that plugin handles.
func (p *Provider) take(cfg *rest.Config) (bool, error) {
	conf := cfg.ExecProvider
	defer func() { cfg.ExecProvider = nil }()
	oidc, err := adoptIDToken(cfg)
	switch {
	case err != nil:
		return false, err
	case cfg.BearerTokenFile != "" || cfg.Username != "" || cfg.CertFile != "" || cfg.KeyFile != "":
		return false, nil
	case oidc || cfg.BearerToken != "" || len(cfg.CertData) > 0: // they take precedence over a plugin
		c := &pluginCreds{token: cfg.BearerToken, certPEM: cfg.CertData, key: cfg.KeyData, oidc: oidc}
		if oidc {
			c.expires = expiryOf(c.token)
		}
		if len(c.certPEM) > 0 {
			pair, err := tls.X509KeyPair(c.certPEM, c.key)
			if err != nil {
				return false, fmt.Errorf("client certificate: %w", err)
			}
			c.cert = &pair
		}
		p.conf, p.info, p.cur = nil, "", c
		cfg.BearerToken, cfg.CertData, cfg.KeyData = "", nil, nil
		return true, nil
	case conf == nil:
		return false, nil
	}
	info, err := clusterInfo(cfg)
	if err != nil {
		return false, fmt.Errorf("credential plugin %s: %w", filepath.Base(conf.Command), err)
	}
	p.conf, p.info = conf, info
	p.hasPlugin.Store(true)
	return true, nil
}

// Renew makes the next request read the kubeconfig again, and lets a plugin that has failed run again without waiting.
// It never blocks.
func (p *Provider) Renew() {
	p.renewedAt.Store(new(time.Now()))
	p.renewed.Store(true)
}

// reread applies the current kubeconfig. If it cannot be used, nothing changes. The caller holds the lock.
func (p *Provider) reread() {
	p.again = false
	if p.Reload == nil {
		return
	}
	fresh := &Provider{}
	cfg, err := p.Reload()
	if err == nil {
		err = inline(cfg)
	}
	ok := false
	if err == nil {
		ok, err = fresh.take(cfg)
	}
	if err == nil && !ok {
		err = errors.New("the kubeconfig user no longer has a token, certificate or credential plugin; restart fathom")
	}
	if err != nil {
		fmt.Fprintf(p.log, "%s ignoring the credentials in the reloaded kubeconfig: %s\n", time.Now().UTC().Format(time.RFC3339), safe.String(err.Error()))
		return
	}
	if fresh.conf != nil && fresh.info == p.info && reflect.DeepEqual(fresh.conf, p.conf) {
		return // the plugin has not changed, so its credentials are still good
	}
	if fresh.cur != nil && p.cur != nil && fresh.cur.token == p.cur.token && bytes.Equal(fresh.cur.certPEM, p.cur.certPEM) {
		return
	}
	if run := p.pending.Swap(nil); run != nil {
		run.cancel(errReplaced) // or its successor would wait for it at the gate
	}
	p.conf, p.info, p.run, p.failed = fresh.conf, fresh.info, nil, nil
	p.hasPlugin.Store(p.conf != nil)
	p.endPause() // it was for the old credentials
	p.replace(fresh.cur)
}

// inline reads the token and certificate files that a configuration names, so that [plugin.take] handles them. They are
// read again when the API server rejects the credentials.
func inline(cfg *rest.Config) error {
	if err := rest.LoadTLSFiles(cfg); err != nil {
		return err
	}
	if cfg.BearerToken == "" && cfg.BearerTokenFile != "" {
		token, err := os.ReadFile(cfg.BearerTokenFile)
		if err != nil {
			return err
		}
		cfg.BearerToken = strings.TrimSpace(string(token))
	}
	cfg.BearerTokenFile, cfg.CertFile, cfg.KeyFile = "", "", ""
	return nil
}

// replace sets new credentials, or nil if there are none yet. The caller holds the lock.
func (p *Provider) replace(c *pluginCreds) {
	old := p.cur
	p.cur = c
	if old != nil && old.cert != nil && (c == nil || !bytes.Equal(old.certPEM, c.certPEM)) {
		p.conns.CloseAll() // they would keep using the old certificate
	}
}

// Close ends the current run and waits for it.
func (p *Provider) Close() {
	p.mu.Lock()
	p.stop() // while holding the lock, so that no new run can start
	p.mu.Unlock()
	p.runs.Wait()
}

// applyRenewal carries out a pending [Provider.Renew]. The caller holds the lock.
func (p *Provider) applyRenewal() {
	if p.renewed.Swap(false) {
		p.again = true
		p.endPause()
	}
	if p.again {
		p.reread()
	}
}

// get returns credentials. It runs the plugin if there are none that the API server might accept, and waits as long as
// ctx allows. Unless it returns an error, the credentials are not nil.
func (p *Provider) get(ctx context.Context) (*pluginCreds, error) {
	p.mu.Lock()
	p.noticeKubeconfig()
	p.applyRenewal()
	if err := p.checkIDToken(); err != nil {
		p.mu.Unlock()
		return nil, err
	}
	now := time.Now()
	if c := p.cur; c != nil && (p.conf == nil || !c.denied && !c.expired()) {
		p.mu.Unlock()
		return c, nil
	}
	if p.run == nil && now.Before(p.nextRun()) && (p.failed != nil || p.cur != nil) {
		defer p.mu.Unlock()
		if p.failed == nil { // the last credentials were refused or had expired, but let the API server decide
			return p.cur, nil
		}
		return nil, p.failed
	}
	if p.run == nil {
		p.start(nil, nil)
	}
	r := p.run
	p.mu.Unlock()
	select {
	case <-r.done:
		if r.superseded.Load() {
			return p.get(ctx)
		}
		return r.got, r.err
	case <-ctx.Done():
		return nil, &PluginError{Plugin: r.name(), Why: r.waiting(), Running: true}
	}
}

// start starts a run, after it has ended the one that it replaces. Both arguments may be nil. The caller holds the lock.
func (p *Provider) start(on *Terminal, replaced *pluginRun) *pluginRun {
	ctx, cancel := context.WithCancelCause(p.ctx)
	r := &pluginRun{conf: p.conf, info: p.info, terminal: on, cancel: cancel, done: make(chan struct{}), began: time.Now()}
	r.relay.to = p.messages
	p.run = r
	if p.ctx.Err() != nil {
		r.err = &PluginError{Plugin: r.name(), Why: "was not started: fathom is shutting down"}
		close(r.done)
		return r
	}

	gate := p.Gate
	if on != nil { // the user has asked for it, and there is only one terminal
		gate = nil
	}
	if replaced != nil {
		replaced.superseded.Store(true)
		replaced.cancel(errSuperseded)
	}

	r.context = safe.String(p.Context)
	r.shownName = safe.String(r.name())
	r.lastKey, r.kubeconfig = p.Gate.lastKey(), p.kubeconfig
	if at := p.renewedAt.Load(); at != nil {
		r.renewedAt = *at
	}
	p.pending.Store(r)

	p.runs.Go(func() {
		defer close(r.done)
		defer cancel(nil)
		if replaced != nil {
			<-replaced.done // it may hold the port for the browser's callback
		}
		r.got, r.err = gate.execute(ctx, r, func() (*pluginCreds, error) { return r.exec(ctx, p.log) })
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.run != r { // it was superseded, or the kubeconfig has named another plugin
			return
		}
		if r.err == nil && time.Since(r.began) >= loginAfter {
			p.loggedInAt.Store(new(time.Now()))
		}
		p.pending.Store(nil)
		p.run, p.failed = nil, r.err
		if _, held := errors.AsType[heldError](r.err); held {
			return // the gate keeps the pause, and ends it early if another cluster logs in
		}
		if errors.Is(r.err, ErrCancelled) {
			p.retry = time.Now().Add(untilRenewed)
			return
		}
		if r.err != nil {
			p.logins.fail(r.began, p.kubeconfig)
			return
		}
		if on != nil {
			p.endPause()
			p.Gate.forget(r.conf)
		}
		if r.got.expired() { // the clocks differ, or the plugin has a stale cache; it would return the same again
			p.back()
		}
		p.replace(r.got)
	})

	return r
}

// nextRun returns when the plugin may run again. The caller holds the lock.
func (p *Provider) nextRun() time.Time {
	if until := p.logins.until(p.Gate.lastKey()); until.After(p.retry) {
		return until
	}
	return p.retry
}

// endPause forgets all failures. The caller holds the lock.
func (p *Provider) endPause() { p.logins, p.pause, p.retry = backoff{}, 0, time.Time{} }

// back postpones what is no failed login: rereading a rejected token from the kubeconfig, or replacing credentials that
// had already expired when they arrived. The caller holds the lock.
func (p *Provider) back() {
	p.pause = min(max(2*p.pause, FirstPause), lastPause)
	p.retry = time.Now().Add(p.pause)
}

// answered records whether the API server accepted the credentials. If it accepted them before and no longer does, they
// have expired, and the next request gets new ones. If it never accepted them, that counts as a failure, because the
// plugin would return the same again.
func (p *Provider) answered(c *pluginCreds, denied bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case c != p.cur || c.denied:
	case !denied:
		if !c.taken {
			c.taken, p.logins = true, backoff{}
		}
		if !c.expired() {
			p.pause = 0
		}
	case p.conf == nil: // the kubeconfig may have been updated
		if time.Now().After(p.retry) {
			p.again = true
			p.back()
		}
	default:
		c.denied = true
		if !c.taken {
			p.logins.fail(time.Now(), p.kubeconfig)
		}
	}
}

// certificate returns the certificate for a TLS handshake. The request that needs the connection has already obtained
// the credentials.
func (p *Provider) certificate() (*tls.Certificate, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cur == nil {
		return nil, nil
	}
	return p.cur.cert, nil
}

// Client returns an HTTP client that uses the plugin's certificate, if it provides one, and switches to new ones.
func (p *Provider) Client(cfg *rest.Config) (*http.Client, error) {
	tc, err := cfg.TransportConfig()
	if err != nil {
		return nil, err
	}
	tc.TLS.CertData, tc.TLS.KeyData = nil, nil // from Config: the certificate at that time
	tc.TLS.GetCertHolder = &transport.GetCertHolder{GetCert: p.certificate}
	dial := (&net.Dialer{Timeout: 30 * time.Second, KeepAlive: 30 * time.Second}).DialContext // the same as client-go's
	if tc.DialHolder != nil {
		dial = tc.DialHolder.Dial
	}
	tc.DialHolder = &transport.DialHolder{Dial: connrotation.NewDialerWithTracker(dial, p.conns).DialContext}
	rt, err := transport.New(tc)
	if err != nil {
		return nil, err
	}
	return &http.Client{Transport: rt, Timeout: cfg.Timeout}, nil
}

// authorized is a transport that adds the plugin's token to requests.
type authorized struct {
	p    *Provider
	next http.RoundTripper
}

var _ utilnet.RoundTripperWrapper = &authorized{}

// WrappedRoundTripper implements utilnet.RoundTripperWrapper.
func (a *authorized) WrappedRoundTripper() http.RoundTripper { return a.next }

// RoundTrip implements http.RoundTripper.
func (a *authorized) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.Header.Get("Authorization") != "" {
		return a.next.RoundTrip(req)
	}
	c, err := a.p.get(req.Context())
	if err != nil {
		if req.Body != nil {
			req.Body.Close()
		}
		return nil, err
	}
	if c.token != "" {
		req = utilnet.CloneRequest(req)
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	res, err := a.next.RoundTrip(req)
	if err == nil {
		a.p.answered(c, res.StatusCode == http.StatusUnauthorized)
	}
	return res, err
}
