package controlplane

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/version"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers"
)

const (
	probeEvery = 2 * time.Second
	// versionEvery is long, because a new version needs a restart, which the heartbeat sees unless a load balancer hides it.
	versionEvery = 2 * time.Minute
)

// Readiness is the API server's last answer at /readyz.
type Readiness struct {
	At      time.Time // when the request was sent; zero before the first has ended
	RTT     time.Duration
	Code    int      // 0 if there was no answer
	Failing []string // the names of the checks; untrusted text

	Failure  cluster.Failure
	Err      string // untrusted text
	TimedOut bool
}

// probing lasts as long as anybody has called [Collector.Probe].
type probing struct {
	callers   int
	group     *run.Group
	readiness Readiness
}

// Probe asks for the API server's readiness and version, and watches the Leases, until stop is called. Neither blocks.
func (c *Collector) Probe() (stop func()) {
	c.with(func() {
		if c.probing == nil {
			c.probing = c.startProbing()
		}
		c.probing.callers++
	})

	return func() {
		c.with(func() {
			if c.probing.callers--; c.probing.callers == 0 {
				c.probing.group.Cancel()
				c.probing = nil
			}
		})
	}
}

func (c *Collector) startProbing() *probing {
	p := &probing{group: c.hub.Group()}
	if c.hub.Client() != nil && c.hub.Saved().IsZero() {
		p.group.Go("readyz", func(ctx context.Context) { c.keepProbing(ctx, p) })
	}

	return p
}

func (c *Collector) keepProbing(ctx context.Context, p *probing) {
	var versionAt time.Time

	for ctx.Err() == nil {
		readiness := c.askReadiness(ctx)
		if readiness.Code == 0 {
			versionAt = time.Time{}
		}

		var gitVersion string
		if readiness.Code != 0 && time.Since(versionAt) >= versionEvery {
			gitVersion = c.askVersion(ctx)
			versionAt = time.Now()
		}

		c.with(func() {
			p.readiness = readiness
			c.version = cmp.Or(gitVersion, c.version)
		})
		c.rest(ctx, readiness)
	}
}

// rest is longer for a distant server while it is healthy. The heartbeat still notices an outage at once.
func (c *Collector) rest(ctx context.Context, last Readiness) {
	const roundTrips, longest = 200, 30 * time.Second

	isHealthy := last.Code != 0 && last.Code < http.StatusInternalServerError
	until := time.Now().Add(min(roundTrips*c.hub.RoundTrip(), longest))

	for run.Sleep(ctx, probeEvery, nil) && time.Now().Before(until) && isHealthy && !c.hub.APIHealth().Down {
	}
}

// askReadiness waits as long as any other request, because a late answer is an answer.
func (c *Collector) askReadiness(ctx context.Context) Readiness {
	ctx, cancel := context.WithTimeout(ctx, watchers.RequestTimeout)
	defer cancel()

	r := Readiness{At: time.Now()}
	result := c.hub.Client().Root().Get().AbsPath("/readyz").Param("verbose", "").MaxRetries(0).Do(ctx)
	body, err := result.Raw()
	result.StatusCode(&r.Code)
	r.RTT = time.Since(r.At)

	for _, check := range cluster.ParseChecks(string(body)) {
		if !check.OK {
			r.Failing = append(r.Failing, check.Name)
		}
	}
	if err != nil {
		r.Failure = cluster.FailureOf(err)
		r.Err = watchers.ExplainCause(err)
		r.TimedOut = cluster.IsTimeout(err)
	}

	return r
}

// askVersion returns "" if that fails. The heartbeat then says why.
func (c *Collector) askVersion(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, watchers.RequestTimeout)
	defer cancel()

	var info version.Info
	body, err := c.hub.Client().Root().Get().AbsPath("/version").MaxRetries(0).Do(ctx).Raw()
	if err != nil || json.Unmarshal(body, &info) != nil {
		return ""
	}

	return info.GitVersion
}
