package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"fathom/cluster/discover"
	"fathom/cluster/guard"
)

// MetricsURLs returns the URLs at which a member may serve its metrics, most likely first. If the user gave URLs
// (--etcd-metrics-urls), it returns all of these, beginning with the one on the member's host or at the member's
// position in the list. Only the answer shows which member it belongs to (etcd_server_id). Otherwise, it returns the
// URLs in the local member's manifest or configuration file (listen-metrics-urls), and the client URL, at which etcd
// also serves metrics.
func (e *Etcd) MetricsURLs(m *Member) []string {
	var out []string
	if len(e.metrics) > 0 {
		place := slices.Index(e.Members(), m)
		var rest []string
		for i, u := range e.metrics {
			switch {
			case sameHost(u, m.Endpoint) && place == i:
				out = append([]string{u}, out...)
			case sameHost(u, m.Endpoint) || place == i:
				out = append(out, u)
			default:
				rest = append(rest, u)
			}
		}
		return append(out, rest...)
	}
	for _, local := range e.localMetrics {
		if discover.Same(local.Endpoint, m.Endpoint) {
			out = append(out, local.URL)
		}
	}
	if u, err := url.Parse(m.Endpoint); err == nil && (u.Scheme == "http" || u.Scheme == "https") {
		out = append(out, u.Scheme+"://"+u.Host+metricsPath)
	}
	return out
}

func sameHost(a, b string) bool {
	ua, erra := url.Parse(a)
	ub, errb := url.Parse(b)
	return erra == nil && errb == nil && strings.EqualFold(ua.Hostname(), ub.Hostname())
}

const metricsPath = "/metrics"

// ReadMetrics requests metrics in Prometheus' text format and passes them to read, which must not keep the reader. Like
// every request, it passes the guard and is counted there. Use a deadline. It does not retry or follow redirects. The
// error contains the URL. date is the member's time, from the Date header, or zero.
func (e *Etcd) ReadMetrics(ctx context.Context, address string, read func(io.Reader) error) (date time.Time, err error) {
	return readMetrics(ctx, e.guard, e.transportFor(address), address, read)
}

func readMetrics(ctx context.Context, g *guard.Guard, plain *http.Transport, address string, read func(io.Reader) error) (date time.Time, err error) {
	fail := func(err error) (time.Time, error) {
		return time.Time{}, fmt.Errorf("scraping metrics from %s: %w", address, err)
	}
	u, err := url.Parse(address)
	if err != nil {
		return fail(err)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return fail(err)
	}
	req.Header.Set("Accept", "text/plain;version=0.0.4")
	req.Header.Set("User-Agent", "fathom")
	prefix, ok := strings.CutSuffix(u.Path, metricsPath)
	if !ok {
		return fail(errors.New("the path must end in " + metricsPath))
	}
	res, err := g.Transport(plain, &url.URL{Scheme: u.Scheme, Host: u.Host, Path: prefix}).RoundTrip(req)
	if err != nil {
		return fail(err)
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		_, _ = io.CopyN(io.Discard, res.Body, 4<<10) // so that the connection can be reused
		return fail(fmt.Errorf("server returned %s", res.Status))
	}
	if err := read(res.Body); err != nil {
		return fail(err)
	}
	_, _ = io.CopyN(io.Discard, res.Body, 64<<10)
	date, _ = http.ParseTime(res.Header.Get("Date"))
	return date, nil
}

// newPlain returns the HTTP transport for etcd's client and metrics ports. It keeps one connection to each. It uses no
// proxy, because these are addresses within the cluster or on this machine.
func (e *Etcd) newPlain() *http.Transport {
	return &http.Transport{
		TLSClientConfig:        e.tls.Clone(), // nil stays nil
		DialContext:            e.opt.dialer(e.DialTimeout()),
		TLSHandshakeTimeout:    e.DialTimeout() + lateHandshake,
		MaxIdleConnsPerHost:    1,
		IdleConnTimeout:        30 * time.Second,
		MaxResponseHeaderBytes: 64 << 10,
	}
}

// metricsURLs checks and completes the given URLs. Each element is a list separated by commas, and "/metrics" may be
// omitted.
func metricsURLs(given []string) ([]string, error) {
	var out []string
	for _, s := range strings.Split(strings.Join(given, ","), ",") {
		s = strings.TrimSpace(s)
		if s == "" {
			continue
		}
		if !strings.Contains(s, "://") {
			s = "http://" + s // the scheme of --listen-metrics-urls in kubeadm, k3s and RKE2
		}
		u, err := url.Parse(s)
		if err != nil {
			return nil, fmt.Errorf("--etcd-metrics-urls: %q is not a URL: %w", s, err)
		}
		if u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || u.RawQuery != "" {
			return nil, fmt.Errorf("--etcd-metrics-urls: %q must be of the form http://HOST:PORT, as in http://127.0.0.1:2381", s)
		}
		path := strings.TrimSuffix(u.Path, "/")
		if !strings.HasSuffix(path, metricsPath) {
			path += metricsPath
		}
		out = append(out, u.Scheme+"://"+u.Host+path)
	}
	return out, nil
}
