package doctor

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/analysis/raft"
	"fathom/cluster"
	"fathom/cluster/discover"
	"fathom/internal/mask"
	"fathom/internal/run"
	"fathom/internal/stall"
)

// doctor collects the findings of several goroutines.
type doctor struct {
	c         *cluster.Cluster
	namespace string // for the questions about permissions; empty for all

	verdicts *raft.Report // nil unless etcd was judged

	Report
	mu sync.Mutex // for the certificates; each of the other parts has one goroutine
}

// soon is how long before its expiry a certificate is reported as expiring soon.
const soon = 30 * 24 * time.Hour

// The statuses of a certificate with which no connection works.
const (
	expired     = "expired"
	notValidYet = "not valid yet"
)

func (d *doctor) cert(use, source string, leaf *x509.Certificate) {
	if leaf == nil {
		return
	}
	left := time.Until(leaf.NotAfter)
	r := CertificateReport{
		Use: use, Source: source, Subject: leaf.Subject.String(), NotAfter: leaf.NotAfter.UTC(),
		DaysLeft: int(math.Floor(left.Hours() / 24)), Status: "ok",
	}
	switch {
	case left < 0:
		r.Status = expired
	case time.Now().Before(leaf.NotBefore):
		r.Status = notValidYet
	case left < soon:
		r.Status = "expires soon"
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.Certificates = append(d.Certificates, r)
}

func (d *doctor) kube(ctx context.Context) {
	k := d.c.Kube()
	r := &KubeReport{Server: d.c.Identity().Server, Source: d.c.Identity().Source}
	d.Kubernetes = r
	own := k.OwnCertificate()
	d.cert(own.Use, own.Source, own.Leaf)
	began := time.Now()
	err := d.greet(ctx, k)
	r.LatencyMS = milliseconds(time.Since(began))
	if err != nil {
		r.fail(err)
		if p := own.Problem(time.Now()); p != "" {
			r.Error = p
		}
		return
	}
	r.Reachable = true
	d.access(ctx)
	if v, err := k.ServerVersion(ctx); err == nil {
		r.Version = v.GitVersion
	} else {
		r.fail(err)
	}
	if live, ready, err := k.Checks(ctx); err == nil {
		r.Livez, r.Readyz = live, ready
	}
	res, err := k.Resources(ctx)
	if err != nil {
		r.fail(err)
		return
	}
	r.Resources = len(res.List)
	for _, p := range res.Partial {
		r.Partial = append(r.Partial, p.GroupVersion+": "+mask.OneLine(p.Err))
	}
}

// greet sends one request and stores the server's certificate.
func (d *doctor) greet(ctx context.Context, k *cluster.Kube) error {
	ctx, cancel := context.WithTimeout(ctx, cluster.CallTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, k.Server().JoinPath("livez").String(), nil)
	if err != nil {
		return err
	}
	res, err := k.HTTP().Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.TLS != nil && len(res.TLS.PeerCertificates) > 0 {
		d.cert("API server certificate", res.Request.URL.Host, res.TLS.PeerCertificates[0])
	}
	if res.StatusCode == http.StatusUnauthorized {
		return k.Probe(ctx) // for the server's own error message
	}
	return nil // 403 and 500 are answers
}

func (d *doctor) etcd(ctx context.Context) {
	e := d.c.Etcd()
	own := e.OwnCertificate()
	d.cert(own.Use, own.Source, own.Leaf)

	// The measurements may outlast the deadline that ctx has now.
	group := run.NewGroup(context.WithoutCancel(ctx), func(p run.Panic) { panic(p.Value) }) // there is no screen to restore
	defer group.Stop()
	monitor := raft.Watch(group, d.c)

	var known []*pb.Member
	if list, err := e.MemberList(ctx); err == nil {
		known = list.Members
	}
	d.Etcd = &EtcdReport{
		Source: e.Source(), Prefix: e.FindPrefix(ctx), Endpoints: d.examineMembers(ctx, known),
		Unverified: e.UnverifiedEndpoints(), Members: []MemberReport{}, Findings: []FindingReport{},
	}

	if slices.ContainsFunc(d.Etcd.Endpoints, func(p EndpointReport) bool { return !p.needsLogin }) {
		limited, done := awaitingVerdicts(ctx)
		defer done()

		d.verdicts = monitor.Settled(limited)
		d.Etcd.addHealth(d.verdicts)
	}
}

// awaitingVerdicts suspends the default timeout, which is for servers that do not answer.
func awaitingVerdicts(ctx context.Context) (_ context.Context, done func()) {
	resume := stall.Exclude(ctx)
	ctx, cancel := context.WithCancel(ctx)
	limit := time.AfterFunc(raft.LongestPending, cancel)

	return ctx, func() {
		limit.Stop()
		cancel()
		resume()
	}
}

func (d *doctor) endpoint(ctx context.Context, m *cluster.Member, known []*pb.Member) EndpointReport {
	e := d.c.Etcd()
	r := EndpointReport{Endpoint: m.Endpoint, Learned: m.Learned}
	for _, x := range known {
		if slices.ContainsFunc(x.ClientURLs, func(u string) bool { return discover.Same(u, m.Endpoint) }) {
			r.Name = x.Name
		}
	}
	patience := e.DialTimeout()
	if e.Forward() != nil {
		patience *= 3
	}
	hctx, cancel := context.WithTimeout(ctx, patience)
	state, err := e.Handshake(hctx, m.Endpoint)
	cancel()
	if state != nil && len(state.PeerCertificates) > 0 {
		d.cert("etcd server certificate", m.Endpoint, state.PeerCertificates[0])
	}
	if err != nil {
		r.needsLogin = cluster.FailureOf(err) == cluster.LoginNeeded // it has answered, and wants another client certificate
		r.Denied = r.needsLogin
		r.Error = cmp.Or(e.Forward().Failure(m.Endpoint), cluster.Explain(err))
		return r
	}
	m.LogIn(ctx)
	began := time.Now()
	s, err := m.Status(ctx)
	r.LatencyMS = milliseconds(time.Since(began))
	if err != nil {
		r.needsLogin = cluster.FailureOf(err) == cluster.LoginNeeded
		r.Denied = r.needsLogin || cluster.IsDenied(err)
		r.Error = cluster.Explain(err)
		return r
	}
	r.Reachable = true
	r.Version, r.Learner, r.Errors = s.Version, s.IsLearner, s.Errors
	r.MemberID, r.ClusterID = strconv.FormatUint(s.Header.GetMemberId(), 16), strconv.FormatUint(s.Header.GetClusterId(), 16)
	for _, x := range known { // reached at a different address than the one it advertises
		if x.ID == s.Header.GetMemberId() {
			r.Name = x.Name
		}
	}
	return r
}

// needs are the permissions that fathom uses, and why. If an entry has no namespace, it is checked in the current one.
var needs = []struct {
	cluster.Access
	what   string
	writes bool
}{
	{cluster.Access{Verb: "list", Resource: "pods"}, "pods, overview, placement", false},
	{cluster.Access{Verb: "watch", Resource: "pods"}, "pods, live", false},
	{cluster.Access{Verb: "list", Resource: "nodes"}, "nodes, placement", false},
	{cluster.Access{Verb: "list", Resource: "namespaces"}, "namespaces", false},
	{cluster.Access{Verb: "list", Resource: "events"}, "events, Pending pod diagnosis", false},
	{cluster.Access{Verb: "list", Group: "apps", Resource: "deployments"}, "workloads", false},
	{cluster.Access{Verb: "list", Group: "batch", Resource: "jobs"}, "workloads", false},
	{cluster.Access{Verb: "list", Group: "coordination.k8s.io", Resource: "leases", Namespace: "kube-system"}, "control-plane leaders", false},
	{cluster.Access{Verb: "get", Resource: "pods", Subresource: "log"}, "logs", false},
	{cluster.Access{Verb: "list", Resource: "secrets"}, "secrets (values stay masked)", false},
	{cluster.Access{Verb: "delete", Resource: "pods"}, "delete pod", true},
	{cluster.Access{Verb: "patch", Group: "apps", Resource: "deployments", Subresource: "scale"}, "scale", true},
	{cluster.Access{Verb: "patch", Group: "apps", Resource: "deployments"}, "rollout restart", true},
	{cluster.Access{Verb: "patch", Resource: "nodes"}, "cordon, uncordon", true},
}

// clusterWide are the cluster-scoped resources in needs.
var clusterWide = []string{"nodes", "namespaces"}

func (d *doctor) access(ctx context.Context) {
	d.Access = make([]AccessReport, len(needs))
	var wg sync.WaitGroup
	for i, n := range needs {
		wg.Go(func() {
			// "delete pods in namespace x" becomes "pods in namespace x", because the verb has its own column.
			ask := n.Access
			r := AccessReport{Verb: n.Verb, For: n.what, Blocked: n.writes && d.c.ReadOnly()}
			if ask.Namespace == "" && !slices.Contains(clusterWide, ask.Resource) {
				ask.Namespace, r.AllNamespaces = d.namespace, d.namespace == ""
			}
			r.Namespace = ask.Namespace
			bare := ask
			bare.Namespace = ""
			r.Resource = strings.TrimPrefix(bare.String(), n.Verb+" ")
			dec, err := d.c.Kube().Can(ctx, ask)
			if err != nil {
				r.Error = cluster.Explain(err)
			}
			r.Allowed = dec.Allowed
			d.Access[i] = r
		})
	}
	wg.Wait()
}

// problem says in one line why nothing can be shown.
func (d *doctor) problem() string {
	var parts []string
	if d.Kubernetes != nil {
		parts = append(parts, fmt.Sprintf("API server %s: %s", d.Kubernetes.Server, d.Kubernetes.Error))
	}
	if d.Etcd != nil {
		for _, e := range d.Etcd.Endpoints {
			parts = append(parts, fmt.Sprintf("etcd %s: %s", e.Endpoint, e.Error))
		}
	}
	for _, m := range d.c.Missing() {
		parts = append(parts, fmt.Sprintf("%s: %s; %s", m.What, m.Why, m.Fix))
	}
	return strings.Join(parts, "; ")
}

func milliseconds(d time.Duration) float64 { return math.Round(d.Seconds()*1e6) / 1e3 }
