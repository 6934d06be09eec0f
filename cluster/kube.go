package cluster

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	utilcache "k8s.io/apimachinery/pkg/util/cache"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"fathom/cluster/credentials"
	"fathom/cluster/guard"
)

// CallTimeout is the timeout of short calls in this package whose context has no deadline.
const CallTimeout = 5 * time.Second

// Kube is an API server. All clients share one guarded HTTP client.
type Kube struct {
	cfg    *rest.Config
	server *url.URL
	http   *http.Client
	rest   *REST
	dyn    *dynamic.DynamicClient
	cert   ClientCertificate     // our client certificate, if the kubeconfig has one
	login  *credentials.Provider // nil if client-go handles the credentials

	access    *utilcache.LRUExpireCache // caches Decisions by Access
	resources resourceCache
}

// newKube is the only function that creates clients from a rest.Config, and puts the guard into it.
func newKube(cfg *rest.Config, g *guard.Guard, log io.Writer) (*Kube, error) {
	cfg = rest.CopyConfig(cfg)
	cfg.UserAgent = "fathom"
	cfg.QPS = -1                           // no client-side rate limit: the server has API priority and fairness
	cfg.Timeout = 0                        // it would end watches; each of our calls has its own deadline
	cfg.WarningHandler = rest.NoWarnings{} // the default handler writes to the screen
	cfg.WarningHandlerWithContext = nil
	base, _, err := rest.DefaultServerUrlFor(cfg)
	if err != nil {
		return nil, fmt.Errorf("API server address %q: %w", cfg.Host, err)
	}
	login, err := credentials.New(cfg, log) // below the guard, so that no plugin runs for a refused request
	if err != nil {
		return nil, err
	}
	cfg.Wrap(func(rt http.RoundTripper) http.RoundTripper { return g.Transport(rt, base) })
	cfg.Wrap(func(rt http.RoundTripper) http.RoundTripper { return reporting{rt} })
	k := &Kube{cfg: cfg, server: base, login: login, access: utilcache.NewLRUExpireCache(accessSize)}
	if k.http, err = k.ClientFor(cfg); err != nil {
		return nil, err
	}
	if k.rest, err = NewREST(cfg, k.http); err != nil {
		return nil, err
	}
	if k.dyn, err = dynamic.NewForConfigAndClient(dynamic.ConfigFor(cfg), k.http); err != nil {
		return nil, err
	}
	return k, nil
}

// Config returns a copy of the guarded configuration, for client-go clients that need one (informers with their own
// dialer, exec, port-forward). If a credential plugin provides a certificate, the copy contains the current one.
// Long-lived clients should use [Kube.ClientFor] instead.
func (k *Kube) Config() *rest.Config {
	cfg := rest.CopyConfig(k.cfg)
	if k.login != nil {
		k.login.AddCertificate(cfg)
	}
	return cfg
}

// ClientFor returns an HTTP client for a configuration from [Kube.Config], which may have been changed.
func (k *Kube) ClientFor(cfg *rest.Config) (*http.Client, error) {
	if k.login == nil {
		return rest.HTTPClientFor(cfg)
	}
	return k.login.Client(cfg)
}

// HTTP returns the guarded HTTP client that all clients share.
func (k *Kube) HTTP() *http.Client { return k.http }

// Server returns the URL of the API server, including its path.
func (k *Kube) Server() *url.URL { return new(*k.server) }

// REST returns the clients for built-in kinds.
func (k *Kube) REST() *REST { return k.rest }

// Dynamic returns the client for unstructured objects of any kind.
func (k *Kube) Dynamic() dynamic.Interface { return k.dyn }

// Renew makes the next request to the API server read the kubeconfig again, to use renewed tokens and certificates, and lets a
// credential plugin that has failed run again without waiting. It does not block.
func (c *Cluster) Renew() {
	if c.kube != nil && c.kube.login != nil {
		c.kube.login.Renew()
	}
}

// Login reports whether the cluster has no usable credentials, and its credential plugin has been running or queued for
// more than a second. why is one masked line with the plugin's output, such as a device code, or the context whose login
// comes first. Login never blocks and does no I/O.
func (c *Cluster) Login() (why string, waiting bool) {
	if c.kube == nil || c.kube.login == nil {
		return "", false
	}
	return c.kube.login.Login()
}

// LoggedInAt returns when the wait that [Cluster.Login] reports last ended with credentials, or the zero time.
func (c *Cluster) LoggedInAt() time.Time {
	if c.kube == nil || c.kube.login == nil {
		return time.Time{}
	}

	return c.kube.login.LoggedInAt()
}

// HasPlugin reports whether a credential plugin provides the credentials for the API server. It does not block.
func (c *Cluster) HasPlugin() bool {
	return c.kube != nil && c.kube.login != nil && c.kube.login.HasPlugin()
}

// LogIn runs the credential plugin on a terminal, if there is a plugin; see [credentials.Provider.LogIn].
func (c *Cluster) LogIn(ctx context.Context, on credentials.Terminal) error {
	if !c.HasPlugin() {
		return nil
	}

	return c.kube.login.LogIn(ctx, on)
}

// AwaitLogin is like LogIn without a terminal.
func (c *Cluster) AwaitLogin(ctx context.Context) error {
	if !c.HasPlugin() {
		return nil
	}

	return c.kube.login.Await(ctx)
}

// PassOnLoginMessages is for commands; see [credentials.Provider.PassOnMessages].
func (c *Cluster) PassOnLoginMessages(w io.Writer) {
	if c.HasPlugin() {
		c.kube.login.PassOnMessages(w)
	}
}

func (k *Kube) close() {
	if k.login != nil {
		k.login.Close()
	}
	utilnet.CloseIdleConnectionsFor(k.http.Transport)
}
