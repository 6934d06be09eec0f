package prometheus

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/bits"
	"time"

	"github.com/prometheus/common/model"

	"fathom/internal/coverage"
)

// EvidenceSpan is how far right-sizing looks back.
const EvidenceSpan = 14 * day

// Hours is a set of the hours in the [EvidenceSpan].
type Hours [(EvidenceSpan/time.Hour + 63) / 64]uint64

// Union returns the hours that are in either set.
func (h Hours) Union(other Hours) Hours {
	for i := range h {
		h[i] |= other[i]
	}

	return h
}

// HasLatest reports whether the last hour is among them.
func (h Hours) HasLatest() bool {
	const last = EvidenceSpan/time.Hour - 1
	return h[last/64]&(1<<(last%64)) != 0
}

// Count returns the number of hours.
func (h Hours) Count() (count int) {
	for _, word := range h {
		count += bits.OnesCount64(word)
	}

	return count
}

// Evidence is what is known about one container of a present or former pod.
type Evidence struct {
	Pod, Container string
	Controller     string // as KIND/NAME; may be empty

	CPU        CPULoad
	HasSettled bool // it has run for longer than [SettledAfter]
	PeakMemory float64
	Throttled  float64 // the share of periods, in the worst hour, without startups

	OOMKilled          bool
	OOMLimit           float64 // the memory limit that it was killed with; 0 if there was none, or it is unknown
	Restarted, HasExit bool    // an exit's reason is known

	// The hours in which each kind of series has samples.
	CPUHours, MemoryHours, ThrottleHours, RestartHours Hours
}

type evidenceReader struct {
	*Cluster
	ctx    context.Context
	window Window
	found  map[[2]string]*Evidence
	err    error
}

// Evidence reads a namespace. It fails on a partial response, which may lack the peak.
func (c *Cluster) Evidence(ctx context.Context, namespace string, end time.Time) ([]*Evidence, error) {
	ctx, ledger := coverage.Track(ctx)
	pods, span := c.inNamespace(namespace), duration(EvidenceSpan)

	r := &evidenceReader{Cluster: c, ctx: ctx, found: map[[2]string]*Evidence{}}
	r.window = Window{End: end.Truncate(time.Second), Step: time.Hour, Steps: int(EvidenceSpan / time.Hour)}
	r.err = c.checkSize(ctx, pods.usage, r.window)

	r.readCPU(pods.usage)
	r.readThrottling(pods.usage)

	// A subquery would skip the samples between its steps.
	peak := func(over string) string {
		return perContainer("max_over_time(" + pods.usage.of(workingSet) + "[" + over + "])")
	}
	r.readOnce(peak(span), func(e *Evidence, v float64) { e.PeakMemory = v })
	r.readHourly("0*"+peak("1h"), func(e *Evidence, _ float64) *Hours { return &e.MemoryHours })

	r.readKills(pods)
	if r.err != nil {
		return nil, r.err
	}

	controllers, err := c.controllers(ctx, pods.state, r.window)
	if gaps := ledger.Gaps(); len(gaps) > 0 {
		return nil, errors.New("no recommendations from partial data: " + gaps[0].Why)
	}

	all := make([]*Evidence, 0, len(r.found))
	for _, evidence := range r.found {
		evidence.Controller = controllers[evidence.Pod]
		all = append(all, evidence)
	}

	return all, err
}

func (r *evidenceReader) readKills(pods selection) {
	killed := func(e *Evidence, _ float64) { e.OOMKilled = true }

	r.readHourly(highest(pods.state, restarts, time.Hour), func(e *Evidence, v float64) *Hours {
		e.Restarted = e.Restarted || v > 0
		return &e.RestartHours
	})
	r.readOnce(highest(pods.state, lastTerminated, EvidenceSpan)+">0", func(e *Evidence, _ float64) { e.HasExit = true })
	r.readOnce(wasOOMKilled(pods.state, EvidenceSpan), killed)

	// The UID tells a StatefulSet's pod from its successor, whose limit may have been raised since.
	limits := overTime("min_over_time", pods.state.with("resource", "=", "memory"), resourceLimits, EvidenceSpan)
	ofKilled := limits + " and on(uid,pod,container,exported_pod,exported_container) " + wasOOMKilled(pods.state, EvidenceSpan)
	r.readOnce(perStateContainer(ofKilled), func(e *Evidence, v float64) { e.OOMLimit = v })

	// The kernel may kill a child process, and leave the container running.
	events := pods.usage.of("container_oom_events_total")
	r.readOnce(perContainer("max_over_time("+events+"["+duration(EvidenceSpan)+"])")+">0", killed)
}

func (r *evidenceReader) of(series model.Metric) *Evidence {
	key := [2]string{labelOf(series, "pod"), labelOf(series, "container")}
	if r.found[key] == nil {
		r.found[key] = &Evidence{Pod: key[0], Container: key[1]}
	}

	return r.found[key]
}

func isMeasure(v model.SampleValue) bool { return v >= 0 && !math.IsInf(float64(v), 0) }

func (r *evidenceReader) readOnce(query string, take func(*Evidence, float64)) {
	if r.err != nil {
		return
	}

	var samples model.Vector
	samples, r.err = r.Query(r.ctx, query, r.window.End)

	for _, sample := range samples {
		if !isMeasure(sample.Value) {
			r.err = fmt.Errorf("no recommendations: Prometheus returned %v for pod %s", sample.Value, labelOf(sample.Metric, "pod"))
			return
		}
		take(r.of(sample.Metric), float64(sample.Value))
	}
}

// readHourly adds each sample's hour to the set that take returns.
func (r *evidenceReader) readHourly(query string, take func(*Evidence, float64) *Hours) {
	if r.err != nil {
		return
	}

	var matrix model.Matrix
	matrix, r.err = r.Range(r.ctx, query, r.window)

	for _, series := range matrix {
		evidence := r.of(series.Metric)

		for _, sample := range series.Values {
			if hour, ok := r.window.IndexOf(sample.Timestamp); ok && isMeasure(sample.Value) {
				take(evidence, float64(sample.Value))[hour/64] |= 1 << (hour % 64)
			}
		}
	}
}
