package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/cluster/discover"
	"fathom/cluster/guard"
	"fathom/internal/mask"
	"fathom/internal/run"
)

// ForwardOptions say whether etcd is reached through the API server, and with which files.
type ForwardOptions struct {
	Enabled           bool
	CACert, Cert, Key string
}

// ForwardRefusal says why a change to etcd is not made over port-forwards.
const ForwardRefusal = guard.ForwardRefusal

// EtcdForward reaches the members that run as pods through the API server. It opens no local port. It is safe for
// concurrent use.
type EtcdForward struct {
	kube    *Kube
	guard   *guard.Guard
	group   *run.Group // owns the goroutines of the connections
	metrics *http.Transport

	mu       sync.Mutex
	pods     []EtcdPod
	listed   time.Time
	failures map[string]string // by address: why the last port-forward was not established
}

// EtcdForward returns the port-forwards to etcd, or nil. If [Cluster.Etcd] is nil meanwhile, there is no usable client
// certificate, and only metrics and logs can be read.
func (c *Cluster) EtcdForward() *EtcdForward { return c.forward }

// WantsForward reports whether [Cluster.ForwardEtcd] would send requests to the API server.
func (c *Cluster) WantsForward() bool { return c.wantedForward.Enabled && c.etcd == nil }

// ForwardNotice says in one line why a requested forward is not, or only partly, in use. It is usually empty.
func (c *Cluster) ForwardNotice() string { return c.forwardNotice }

// prepareForward decides whether [Cluster.ForwardEtcd] has work to do. It follows the search for a direct connection.
func (c *Cluster) prepareForward() error {
	o := c.opt.Etcd
	var wanted ForwardOptions
	if c.opt.ForwardOf != nil && !c.opt.Demo {
		wanted = c.opt.ForwardOf(c.identity)
	}
	if o.Forward && !o.Disabled {
		wanted.Enabled = true
		if o.CACert != "" || o.Cert != "" || o.Key != "" {
			wanted.CACert, wanted.Cert, wanted.Key = o.CACert, o.Cert, o.Key
		}
	}

	c.isEtcdNamed = c.isEtcdNamed || wanted.Enabled

	files := []string{wanted.CACert, wanted.Cert, wanted.Key}
	switch given := slices.Max(files) != ""; {
	case !wanted.Enabled:
		return nil
	case c.ReadOnly():
		c.forwardNotice = "--etcd-forward is ignored: read-only mode blocks port-forwards"
		c.replaceEtcdProblem(c.forwardNotice, "pass --etcd-endpoints, or run on a control-plane node")
		return nil
	case c.etcd != nil:
		return nil
	case c.kube == nil:
		c.replaceEtcdProblem("--etcd-forward needs an API server", "pass --kubeconfig or --context")
		return nil
	case given && slices.Contains(files, ""):
		return errors.New("--etcd-forward needs all of --etcd-cacert, --etcd-cert and --etcd-key, or none of them")
	}

	c.wantedForward = wanted
	c.replaceEtcdProblem("this command does not use port-forwards to etcd", "pass --etcd-endpoints, or run on a control-plane node")
	return nil
}

func (c *Cluster) replaceEtcdProblem(why, fix string) {
	c.missing = slices.DeleteFunc(c.missing, func(m Missing) bool { return m.What == WhatEtcd })
	if c.etcd == nil {
		c.withoutEtcd(why, fix)
	}
}

// ForwardEtcd connects to etcd through the API server, if that was requested. The result is in [Cluster.Etcd],
// [Cluster.EtcdForward], [Cluster.Missing] and [Cluster.ForwardNotice]. Call it before anything else uses the cluster.
func (c *Cluster) ForwardEtcd(ctx context.Context) {
	wanted := c.wantedForward
	if c.wantedForward = (ForwardOptions{}); !wanted.Enabled || c.etcd != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
	defer cancel()

	f, err := c.newForward(ctx)
	if err != nil {
		c.forwardNotice = "cannot forward to etcd: " + err.Error()
		c.replaceEtcdProblem(c.forwardNotice, "pass --etcd-endpoints, or run on a control-plane node")
		return
	}

	c.forward = f
	const fix = "fathom doctor shows how to copy one, for --etcd-cacert, --etcd-cert and --etcd-key"
	if wanted.Cert == "" {
		c.replaceEtcdProblem("this needs an etcd client certificate", fix)
		return
	}

	if err := c.connectForwarded(ctx, wanted); err != nil {
		why := "the etcd client certificate cannot be used: " + mask.OneLine(err.Error())
		c.forwardNotice = why + "; only etcd's metrics and logs are read"
		c.replaceEtcdProblem(why, fix)
		return
	}
	c.replaceEtcdProblem("", "")
}

func (c *Cluster) newForward(ctx context.Context) (*EtcdForward, error) {
	pods, err := c.kube.EtcdPods(ctx)
	if err != nil {
		return nil, err
	}

	access := Access{Verb: "create", Resource: "pods", Subresource: "portforward", Namespace: "kube-system", Name: pods[0].Name}
	if decision, err := c.kube.Can(ctx, access); err == nil && !decision.Allowed {
		return nil, errors.New("forbidden: needs `create` on `pods/portforward` in kube-system")
	}

	f := &EtcdForward{kube: c.kube, guard: c.guard, pods: pods, listed: time.Now(), failures: map[string]string{}}
	f.group = run.NewGroup(context.Background(), nil)
	f.metrics = f.newTransport(nil)
	return f, nil
}

func (f *EtcdForward) newTransport(config *tls.Config) *http.Transport {
	return &http.Transport{
		DialContext: f.dial, TLSClientConfig: config.Clone(), TLSHandshakeTimeout: forwardTimeout,
		MaxIdleConnsPerHost: 1, IdleConnTimeout: 2 * time.Minute, MaxResponseHeaderBytes: 64 << 10,
	}
}

// connectForwarded creates a client for each pod. TLS is verified against the address that the member advertises.
func (c *Cluster) connectForwarded(ctx context.Context, files ForwardOptions) error {
	config, leaf, err := etcdTLS(&discover.Found{CACert: files.CACert, Cert: files.Cert, Key: files.Key})
	if err != nil {
		return err
	}

	f := c.forward
	e := &Etcd{
		source: "the pods in kube-system, through port-forwards", given: true, guard: c.guard, opt: c.opt, connected: c.recognizer.again,
		forward: f, tls: config, plain: f.newTransport(config),
		cert: ClientCertificate{Use: "client certificate for etcd", Source: files.Cert, Leaf: leaf},
	}
	if problem := e.cert.Problem(time.Now()); problem != "" {
		return errors.New(problem)
	}
	if prefix := cmp.Or(c.opt.Etcd.Prefix, c.opt.Etcd.getenv("FATHOM_ETCD_PREFIX")); prefix != "" {
		e.prefix.found("/" + strings.Trim(prefix, "/"))
	}

	for _, pod := range f.pods {
		if _, known := e.Member("https://" + pod.Address); !known && err == nil {
			err = e.add("https://"+pod.Address, false)
		}
	}
	if err == nil {
		err = e.warmUp(ctx)
	}
	if err != nil {
		e.close()
		return err
	}

	c.etcd = e
	if r := c.Recognize(ctx); r.Verdict() == Different {
		e.close()
		c.etcd = nil
		c.recognizer.learn(func(r *Recognition) { r.Etcd, r.EtcdID, r.endpoints = Sign{}, 0, "" })
		return errors.New("the pods' etcd does not hold this cluster's kube-system namespace")
	}
	return nil
}

// warmUp opens the connections, which takes longer than a poll may. It only fails if no member answers and the
// certificates are the reason: members that are down may come back.
func (e *Etcd) warmUp(ctx context.Context) error {
	asking, cancel := context.WithCancel(ctx)
	defer cancel()

	answered := false
	for a := range Ask(asking, e.Members(), func(ctx context.Context, m *Member) (struct{}, error) {
		_, err := m.maint.Status(ctx, &pb.StatusRequest{})
		return struct{}{}, err
	}) {
		if a.Err == nil || IsDenied(a.Err) {
			answered = true
			time.AfterFunc(StatusTimeout, cancel)
		}
	}
	if answered {
		return nil
	}

	for _, m := range e.Members() { // gRPC's errors do not say that a certificate was rejected
		_, err := e.Handshake(ctx, m.Endpoint)
		if slices.Contains([]*cause{causeUnknownCA, causeExpired, causeWrongName, causeWrongEtcdName, causeClientCert, causeNotTLS}, causeOf(err)) {
			return errors.New(Explain(err))
		}
	}
	return nil
}

// Pods returns the members' pods. It lists them again if the last list is older than maxAge, and keeps that on an error.
func (f *EtcdForward) Pods(ctx context.Context, maxAge time.Duration) []EtcdPod {
	f.mu.Lock()
	pods, due := f.pods, time.Since(f.listed) > maxAge
	if due {
		f.listed = time.Now()
	}
	f.mu.Unlock()

	if !due {
		return pods
	}
	ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
	defer cancel()
	current, err := f.kube.EtcdPods(ctx)
	if err != nil {
		return pods
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	f.pods = current
	return current
}

// ReadMetrics is like [Etcd.ReadMetrics] for a pod's metrics port, which needs no certificate.
func (f *EtcdForward) ReadMetrics(ctx context.Context, pod EtcdPod, read func(io.Reader) error) (date time.Time, err error) {
	return readMetrics(ctx, f.guard, f.metrics, fmt.Sprintf("http://%s%s", pod.MetricsAddress(), metricsPath), read)
}

// Failure says why the last port-forward to an address or a URL was not established, which says nothing about the
// member. It returns "" if it was, or if f is nil.
func (f *EtcdForward) Failure(address string) string {
	if f == nil {
		return ""
	}
	f.mu.Lock()
	defer f.mu.Unlock()

	return f.failures[strings.TrimPrefix(address, "https://")]
}

// Forward returns the port-forwards through which the members are reached, or nil.
func (e *Etcd) Forward() *EtcdForward { return e.forward }

func (f *EtcdForward) close() {
	f.metrics.CloseIdleConnections()
	f.group.StopWithin(time.Second)
}
