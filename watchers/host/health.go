package host

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"sync"
	"syscall"

	"fathom/cluster"
	"fathom/cluster/guard"
)

// Answer is what a health endpoint has said.
type Answer struct {
	URL     string // empty if it was not asked
	Code    int    // 0 if it has not answered
	Failing []string
	Refused bool   // nothing listens there
	Err     string // why it has not answered
}

// OK reports whether the server works, as far as it tells somebody without credentials.
func (a Answer) OK() bool {
	return a.Code == http.StatusOK || a.Code == http.StatusUnauthorized || a.Code == http.StatusForbidden
}

var healthzPort = regexp.MustCompile(`(?m)^healthzPort: (\d+)`)

// health asks what the kubelet's probes ask, and the kubelet itself.
func (l *looking) health(ctx context.Context) {
	urls := map[string]string{}
	for _, c := range Components {
		if m := l.Manifest(c); m != nil && m.Probe != "" {
			urls[c] = m.Probe
		}
	}
	if l.HasKubelet {
		port := "10248"
		if text, _ := l.read("/var/lib/kubelet/config.yaml"); healthzPort.Match(text) {
			port = string(healthzPort.FindSubmatch(text)[1])
		}
		if port != "0" {
			urls[l.Host.Kubelet] = "http://127.0.0.1:" + port + "/healthz"
		}
	}
	var wg sync.WaitGroup
	for name, address := range urls {
		wg.Go(func() {
			a := ask(ctx, l.cluster.Guard(), address)
			l.mu.Lock()
			defer l.mu.Unlock()
			l.Health[name] = a
		})
	}
	wg.Wait()
}

// ask sends one GET through a guard that is read-only in every mode. Like the kubelet, it sends no credentials and accepts any certificate.
func ask(ctx context.Context, g *guard.Guard, address string) Answer {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return Answer{}
	}
	plain := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	res, err := g.Reading().Transport(plain, &url.URL{Scheme: req.URL.Scheme, Host: req.URL.Host}).RoundTrip(req)
	if errors.Is(err, guard.ErrReadOnly) { // such as /health, with which an old etcd writes to its Raft log
		return Answer{}
	} else if err != nil {
		return Answer{URL: address, Refused: errors.Is(err, syscall.ECONNREFUSED), Err: cluster.Explain(err)}
	}
	defer res.Body.Close()
	a := Answer{URL: address, Code: res.StatusCode}
	body, _ := io.ReadAll(io.LimitReader(res.Body, logTail)) // the code is the answer
	for _, c := range cluster.ParseChecks(string(body)) {
		if !c.OK {
			a.Failing = append(a.Failing, c.Name)
		}
	}
	return a
}

func (l *looking) credentials(ctx context.Context) {
	c := l.cluster
	if l.HasEtcd() {
		file, _, _ := c.Etcd().ClientCertificate()
		l.Credentials.Etcd = l.ofNode(file)
	}
	if c.APIOfThisNode() {
		d, err := c.Kube().Can(ctx, cluster.Access{Verb: "list", Resource: "nodes"})
		l.Credentials.Kubeconfig, l.Credentials.Refused = l.ofNode(c.Identity().Source), err == nil && !d.Allowed
	}
}
