package prometheus

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"fathom/watchers/kinds"
)

const day = 24 * time.Hour

// Spans are the ranges of graphs.
var Spans = []time.Duration{time.Hour, 6 * time.Hour, day, 7 * day, 14 * day}

const (
	mostSteps = 240 // about the columns of a wide pane

	rateWindow  = 5 * time.Minute // has two samples at any usual scrape interval
	gaugeWindow = 2 * time.Minute // has one. A plain selector would keep a container's last run for five minutes
)

// History is the highest usage in each step. NaN means that nothing was measured.
type History struct {
	Window
	Range            time.Duration // that was asked for; the steps may leave out its first minutes
	MilliCPU, Memory []float64
	Throttled        []float64 // the percentage of periods, in the worst container; nil if none has a CPU limit, or it is unknown

	OOMKills, Rollouts []time.Time
	KnowsOOMKills      bool
}

// windowOf also returns how often a sum is taken within a step.
func windowOf(span time.Duration, end time.Time) (w Window, resolution time.Duration) {
	if resolution = time.Minute; span > day {
		resolution = 5 * time.Minute
	}

	step := (span/mostSteps + resolution - 1).Truncate(resolution)
	return Window{End: end.Truncate(time.Second), Step: step, Steps: int(span / step)}, resolution
}

// History reads the usage of a pod, a workload with its former pods, a namespace, a node or, for the zero name, the cluster.
func (c *Cluster) History(ctx context.Context, of kinds.ObjectName, span time.Duration, end time.Time) (h History, err error) {
	window, resolution := windowOf(span, end)
	h.Window, h.Range = window, span

	pods, each, err := c.selectSeries(ctx, of, window)
	if err == nil {
		err = c.checkSize(ctx, pods.usage, window)
	}

	read := func(query string) (values []float64) {
		if err == nil {
			values, err = c.values(ctx, query, window)
		}
		return values
	}

	// The sum comes before the peak. Otherwise a rollout within a step would count the old and the new pods.
	peakOf := func(sum string) string {
		if window.Step == resolution {
			return sum
		}
		return fmt.Sprintf("max_over_time(%s[%s:%s])", sum, duration(window.Step), duration(resolution))
	}

	h.Memory = read(peakOf(concurrentMemory(pods.usage, each, max(gaugeWindow, resolution))))
	h.MilliCPU = read("1000*" + peakOf("sum("+each(rateOf(pods.usage.of(cpuSeconds)))+")"))

	if pods.state != nil {
		h.Throttled = read("100*max(" + throttledShare(pods.usage, max(rateWindow, window.Step)) + ")")
	}
	if h.KnowsOOMKills = pods.state != nil && c.state != nil; h.KnowsOOMKills && err == nil {
		h.OOMKills, err = c.oomKills(ctx, pods.state, window)
	}

	return h, err
}

func rateOf(counter string) string { return "rate(" + counter + "[" + duration(rateWindow) + "])" }

// concurrentMemory adds up the peaks of containers, so that no sample is skipped, but not those of a container and its
// successor. It is the higher of two sums: without the containers that started in the interval, and without those that exited.
func concurrentMemory(s selector, each func(string) string, interval time.Duration) string {
	// With rarer scrapes, a running container can pass for exited. The first sum still has it.
	const exitedAfter = 30 * time.Second

	peaks := func(over time.Duration, modifier string) string {
		return each("max_over_time(" + s.of(workingSet) + "[" + duration(over) + "]" + modifier + ")")
	}

	all, earlier := peaks(interval, ""), peaks(gaugeWindow, " offset "+duration(interval))
	exited := earlier + " unless " + peaks(exitedAfter, "")

	// The label keeps "or" from dropping the second sum.
	return fmt.Sprintf(`max(label_replace(sum(%[1]s and %[2]s),"at","start","at","") or sum(%[1]s unless (%[3]s)))`, all, earlier, exited)
}

func throttledShare(s selector, over time.Duration) string {
	return perContainer(fmt.Sprintf("rate(%s[%s])/(rate(%s[%[2]s])>0)", s.of(throttledPeriods), duration(over), s.of(periods)))
}

// selectSeries also returns the aggregation that leaves one series for each thing to add up.
func (c *Cluster) selectSeries(ctx context.Context, of kinds.ObjectName, w Window) (s selection, each func(string) string, err error) {
	switch {
	case of.Kind == "Namespace":
		return c.inNamespace(of.Name), perContainer, nil
	case of.Namespace != "":
		s, err = c.podsOf(ctx, of, w)
		return s, perContainer, err
	case c.nodeLabel == "" && of.Name != "":
		return s, nil, errors.New("the series in Prometheus have no label with the node's name")
	}

	nodes := c.all()
	if of.Name != "" {
		nodes = nodes.with(c.nodeLabel, "=", of.Name)
	}

	// The root cgroup is the whole node, as in the metrics API. Some installations drop it.
	root := nodes.with("id", "=", "/")
	if found, err := c.Query(ctx, "count("+root.of(workingSet)+")", w.End); len(found) == 0 || c.nodeLabel == "" {
		return selection{usage: nodes.containers()}, perContainer, err
	}

	return selection{usage: root}, func(expression string) string { return "max by(" + c.nodeLabel + ")(" + expression + ")" }, nil
}

// values returns nil if a query has no series.
func (c *Cluster) values(ctx context.Context, query string, w Window) ([]float64, error) {
	series, err := c.Range(ctx, query, w)
	if len(series) == 0 {
		return nil, err
	}

	values := slices.Repeat([]float64{math.NaN()}, w.Steps)
	for _, sample := range series[0].Values {
		i, ok := w.IndexOf(sample.Timestamp)
		if !ok || !isMeasure(sample.Value) {
			continue
		}

		if value := float64(sample.Value); math.IsNaN(values[i]) || value > values[i] { // shifted samples can share a step
			values[i] = value
		}
	}

	return values, nil
}

// The metrics of kube-state-metrics on containers, without their prefix.
const (
	restarts       = "status_restarts_total"
	lastTerminated = "status_last_terminated_reason"
	terminated     = "status_terminated_reason"
	resourceLimits = "resource_limits"
)

// overTime applies a range function to such a metric. Sidecars are reported among the init containers.
func overTime(function string, state selector, metric string, over time.Duration) string {
	regular, sidecars := state.of("kube_pod_container_"+metric), state.of("kube_pod_init_container_"+metric)
	return fmt.Sprintf("(%[1]s(%[3]s[%[2]s]) or %[1]s(%[4]s[%[2]s]))", function, duration(over), regular, sidecars)
}

func highest(state selector, metric string, over time.Duration) string {
	return perStateContainer(overTime("max_over_time", state, metric, over))
}

// wasOOMKilled has a series for each container whose latest exit was an OOM kill. Old exporters have zeros for the other reasons.
func wasOOMKilled(state selector, over time.Duration) string {
	killed := state.with("reason", "=~", "(?i)OOMKilled")
	return "(" + overTime("max_over_time", killed, lastTerminated, over) + ">0 or " + overTime("max_over_time", killed, terminated, over) + ">0)"
}

// oomKills returns the steps in which such a container has appeared, or restarted again.
func (c *Cluster) oomKills(ctx context.Context, state selector, w Window) (kills []time.Time, err error) {
	over := max(gaugeWindow, w.Step)
	containers, err := c.Range(ctx, highest(state, restarts, over)+" and "+perStateContainer(wasOOMKilled(state, over)), w)

	for _, container := range containers {
		before := model.SampleValue(-1)

		for _, sample := range container.Values {
			if i, ok := w.IndexOf(sample.Timestamp); ok && i > 0 && sample.Value != before {
				kills = append(kills, sample.Timestamp.Time())
			}
			before = sample.Value
		}
	}

	slices.SortFunc(kills, time.Time.Compare)
	return kills, err
}
