package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"fathom/cluster"
	"fathom/internal/run"
)

// The periods that quantiles and counters cover. Round trips to peers are measured every 30 s
// (server/etcdserver/api/rafthttp/probing_status.go).
const (
	meterOver    = time.Minute
	meterOverRTT = 3 * time.Minute
	meterFresh   = 20 * time.Second // older readings do not count as current
)

// meter keeps the last readings of a member, to compute what happened in between.
type meter struct {
	url         string // the URL that worked last
	readings    []*reading
	disconnects []Disconnect
	restarts    []time.Time
}

// add adds a reading and returns the resulting metrics. If the process was restarted, it starts over.
func (t *meter) add(r *reading, url string) *Metrics {
	if n := len(t.readings); n > 0 {
		last := t.readings[n-1]
		t.noteLosses(last, r)
		if url != t.url || last.member != r.member || restarted(last, r) {
			t.readings = nil
		}
	}
	t.url = url
	t.readings = slices.DeleteFunc(t.readings, func(o *reading) bool { return r.at.Sub(o.at) > meterOverRTT+meterFresh })
	t.readings = append(t.readings, r)
	base, baseRTT := t.from(meterOver), t.from(meterOverRTT)
	m := &Metrics{At: r.at, URL: url, Over: r.at.Sub(base.at)}
	m.RecentRestarts = slices.Clone(t.restarts)
	if r.member != 0 {
		m.ActivePeers = r.active
		m.Disconnects = r.disconnects
		m.RecentDisconnects = slices.Clone(t.disconnects)
	}
	m.FsyncP99, m.CommitP99 = r.fsync.p99(base.fsync), r.commit.p99(base.commit)
	m.Silence = t.silence()
	m.Keepalives = t.keepalives()
	m.RoughKeepalives = t.roughKeepalives()
	m.Fsync = t.latency(base, func(r *reading) histogram { return r.fsync })
	for id, h := range r.rtt {
		p := PeerRTT{Member: id, Latency: t.latency(baseRTT, func(r *reading) histogram { return r.rtt[id] })}
		// A peer that did not exist at first has only been measured since it was added.
		before, known := baseRTT.rtt[id]
		if !known {
			before = histogram{bounds: h.bounds, counts: make([]uint64, len(h.counts))}
		}
		if r != baseRTT {
			p.P99 = h.p99(before)
		}
		if p.P99 != nil && (m.PeerRTTP99 == nil || *p.P99 > *m.PeerRTTP99) {
			m.PeerRTTP99 = p.P99
		}
		m.Peers = append(m.Peers, p)
	}
	slices.SortFunc(m.Peers, func(a, b PeerRTT) int { return cmp.Compare(a.Member, b.Member) })
	gauge := func(name string) *uint64 {
		v, ok := r.values[name]
		if !ok || !(v >= 0) {
			return nil
		}
		return new(uint64(v))
	}
	counter := func(name string) *Counter {
		total := gauge(name)
		if total == nil {
			return nil
		}
		c := &Counter{Total: *total}
		if before, ok := base.values[name]; ok && r.values[name] >= before {
			c.Recent = uint64(r.values[name] - before)
		}
		if before := t.readings[max(0, len(t.readings)-2)].values[name]; r.values[name] >= before {
			c.Latest = uint64(r.values[name] - before)
		}
		return c
	}
	m.Watchers = gauge(nameWatchers)
	m.Requests, m.FailedRequests = counter(nameHandled), counter(failedRequests)
	m.Defragmenting, m.Clock = r.values[nameDefragmenting] > 0, r.clock
	m.ReceivingSnapshot = r.values[nameApplyingSnapshot] > 0 || r.values[nameReceivingSnapshot] > 0
	m.ProposalsPending, m.ProposalsFailed, m.SlowApplies = gauge(namePending), counter(nameFailed), counter(nameSlowApply)
	m.HeartbeatFailures, m.LeaderChanges, m.SlowWatchers = counter(nameHeartbeatFailures), counter(nameLeaderChanges), gauge(nameSlowWatchers)
	m.CompactRevision, m.Keys, m.QuotaBytes, m.ResidentBytes = gauge(nameCompactRevision), gauge(nameKeys), gauge(nameQuota), gauge(nameResident)
	if r.started > 0 {
		m.Started = time.Unix(0, int64(r.started*float64(time.Second)))
	}
	return m
}

// noteLosses records a restart, or the connections that were lost, between two readings.
func (t *meter) noteLosses(before, now *reading) {
	const jitter = 2 // seconds; the start time is computed from the boot time, which moves as the clock is adjusted

	isOld := func(at time.Time) bool { return now.at.Sub(at) > LossSpan }
	t.restarts = slices.DeleteFunc(t.restarts, isOld)
	t.disconnects = slices.DeleteFunc(t.disconnects, func(d Disconnect) bool { return isOld(d.At) })

	switch {
	case isOld(before.at) || before.member != now.member:
		t.restarts = nil
		t.disconnects = nil
	case before.started > 0 && now.started > before.started+jitter:
		t.restarts = append(t.restarts, now.at)
		t.disconnects = nil
	default:
		for peer, total := range now.disconnects {
			if total > before.disconnects[peer] {
				t.disconnects = append(t.disconnects, Disconnect{Peer: peer, At: now.at})
			}
		}
	}
}

func (t *meter) silence() map[uint64]time.Duration {
	newest := t.readings[len(t.readings)-1]
	silence := map[uint64]time.Duration{}

	for from, bytes := range newest.received {
		first := slices.IndexFunc(t.readings, func(r *reading) bool { return r.received[from] == bytes })
		silence[from] = newest.at.Sub(t.readings[first].at)
	}

	for peer := range newest.active { // there is no series until the first message
		if _, hasSent := newest.received[peer]; !hasSent && newest.received != nil {
			silence[peer] = newest.at.Sub(t.readings[0].at)
		}
	}

	return silence
}

// keepalives returns their rate over the shortest span that is long enough, or nil.
func (t *meter) keepalives() *float64 {
	const least = 9 * time.Second
	newest := t.readings[len(t.readings)-1]

	for _, r := range slices.Backward(t.readings) {
		if span := newest.at.Sub(r.at); span >= least {
			return new((newest.received[AnyPeer] - r.received[AnyPeer]) / span.Seconds())
		}
	}

	return nil
}

// roughKeepalives only uses a span of one interval, because in a longer one, two keepalives of a peer make up for a missing peer.
func (t *meter) roughKeepalives() *float64 {
	for i, to := range slices.Backward(t.readings) {
		for _, from := range t.readings[:i] {
			if excess := to.at.Sub(from.at) - KeepaliveInterval; excess >= 0 && excess <= keepaliveSlack {
				return new(to.received[AnyPeer] - from.received[AnyPeer])
			}
		}
	}

	return nil
}

// latency summarises a histogram from the reading base on.
func (t *meter) latency(base *reading, of func(*reading) histogram) (l Latency) {
	readings := t.readings[slices.Index(t.readings, base):]
	newest := of(readings[len(readings)-1])

	l.Count, l.Mean = newest.meanSince(of(base))
	l.CountSinceStart, l.MeanSinceStart = newest.meanSince(histogram{})
	l.P99SinceStart = ptr.Deref(newest.quantile(0.99), 0)

	for i := 1; i < len(readings); i++ {
		if count, mean := of(readings[i]).meanSince(of(readings[i-1])); count > 0 {
			l.Latest, l.LatestAt = mean, readings[i].at
		}
	}

	return l
}

// from returns the oldest reading that is not older than over, with some tolerance because readings are seconds apart.
// If there is no other, it returns the latest one.
func (t *meter) from(over time.Duration) *reading {
	newest := t.readings[len(t.readings)-1]
	for _, r := range t.readings {
		if newest.at.Sub(r.at) <= over+2*time.Second {
			return r
		}
	}
	return newest
}

// restarted reports whether two readings come from different processes. If the start time is unknown, it checks whether
// counters have decreased.
func restarted(before, now *reading) bool {
	if before.started > 0 && now.started > 0 {
		return now.started != before.started
	}
	return now.values[nameLeaderChanges] < before.values[nameLeaderChanges] || now.values[nameSlowApply] < before.values[nameSlowApply]
}

// measure reads the metrics of one member until ctx ends.
func (w *Watcher) measure(ctx context.Context, c *conn) {
	failures := 0
	// Read the metrics a little after the status, which shows which member this is.
	offset := w.timing.metrics / 10
	for ok := w.until(ctx, w.started.Add(offset/5)); ok; {
		asked := time.Now()
		if w.model.wantsMetrics(c) {
			r, url, err := w.scrape(ctx, c)
			if ctx.Err() != nil {
				return
			}
			if err != nil {
				failures++
			} else {
				failures = 0
			}
			w.model.measured(c, r, url, err)
			w.changed()
		}
		base, calm := w.timing.metrics, w.timing.calmMetrics
		switch readings := w.model.readings(c); {
		case readings == 0 && failures == 0 && time.Since(w.started) < w.timing.metrics: // its first status came late
			ok = run.Sleep(ctx, offset/5, nil)
			continue
		case failures == 0 && w.timing.warmUp > 0 && w.model.wantsMetrics(c) && w.model.lacksKeepalives(c):
			ok = run.Sleep(ctx, time.Until(asked.Add(KeepaliveInterval+keepaliveSlack/3)), nil)
			continue
		}
		if failures > 3 { // there seem to be none, so ask less often
			base, calm = 6*base, 6*calm
		}
		ok = w.rest(ctx, base, calm, offset)
	}
}

// scrape requests a member's metrics from its possible URLs, starting with the one that worked last, until one returns
// the metrics of this member.
func (w *Watcher) scrape(ctx context.Context, c *conn) (*reading, string, error) {
	urls := w.etcd.MetricsURLs(c.member)
	id, last := w.model.scraped(c)
	if i := slices.Index(urls, last); i > 0 {
		urls = slices.Insert(slices.Delete(urls, i, i+1), 0, last)
	}
	var first error
	for _, url := range urls {
		r, err := w.scrapeURL(ctx, url, w.deadline(c, w.timing.pollTimeout, &c.statusTimes)+w.timing.metricsTimeout)
		if err == nil && r.member != 0 && id != 0 && r.member != id {
			err = fmt.Errorf("the metrics at %s belong to a different member (%x)", url, r.member)
		}
		if err == nil {
			return r, url, nil
		}
		first = cmp.Or(first, err)
	}
	return nil, "", cmp.Or(first, errors.New("no metrics URL is configured: pass --etcd-metrics-urls"))
}

func (w *Watcher) scrapeURL(ctx context.Context, url string, timeout time.Duration) (r *reading, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	asked := time.Now()
	date, err := w.etcd.ReadMetrics(ctx, url, func(body io.Reader) error {
		r, err = parseMetrics(body, time.Now())
		return err
	})
	if err == nil {
		r.clock = clockOffset(date, asked, r.at)
	}
	return r, err
}

// wantsMetrics reports whether to read the metrics at this endpoint. It returns false for kine, which has none, and for
// the second endpoint of the same member.
func (m *model) wantsMetrics(c *conn) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return c.polled && !c.kine() && (c.key == "" || m.speaksFor(c))
}

func (m *model) readings(c *conn) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(c.meter.readings)
}

// lacksKeepalives reports whether another early reading is worth taking, because none are one interval apart yet.
func (m *model) lacksKeepalives(c *conn) bool {
	const mostAttempts = 4

	m.mu.Lock()
	defer m.mu.Unlock()

	readings := len(c.meter.readings)
	return readings > 0 && readings <= mostAttempts && c.meter.roughKeepalives() == nil
}

// scraped returns which member responds at an endpoint, and the URL from which its metrics were last read.
func (m *model) scraped(c *conn) (id uint64, url string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return c.id, c.meter.url
}

// measured stores the result of reading the metrics at an endpoint.
func (m *model) measured(c *conn, r *reading, url string, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil {
		c.metricsWhy = cluster.Explain(err)
		return
	}
	var before *reading
	if n := len(c.meter.readings); n > 0 {
		before = c.meter.readings[n-1]
	}
	c.metrics, c.metricsWhy = c.meter.add(r, url), ""
	m.omensOf(c, before, r)
}
