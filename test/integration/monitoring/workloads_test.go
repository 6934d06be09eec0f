//go:build proof

package monitoring

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
)

const week = 7 * day

// shape is a kind of load.
type shape string

const (
	steady       shape = "steady"
	hourlyPeaks  shape = "hourly"
	dailyPeaks   shape = "daily"
	weeklyPeaks  shape = "weekly"
	startupSpike shape = "startup"
)

var shapes = []shape{steady, hourlyPeaks, dailyPeaks, weeklyPeaks, startupSpike}

// seeded is a Deployment of one replica. Its load has noise and varies from day to day, but has no trend.
type seeded struct {
	name, namespace string
	shape           shape
	from, now       int   // the minutes that the server has
	rollouts        []int // also in the following week
	milliCPU, mebi  []float64

	cpuRequest, mebiRequest  int64
	isOversized, hasCPULimit bool
}

type dice struct{ *rand.Rand }

func (d dice) within(low, high float64) float64 { return low + (high-low)*d.Float64() }

func (d dice) minutes(low, high int) int { return low + d.IntN(high-low+1) }

func newSeeded(d dice, name, namespace string, s shape, now int) *seeded {
	w := &seeded{name: name, namespace: namespace, shape: s, now: now, from: max(0, now-d.minutes(8*day, 14*day))}

	// No rule could foresee a startup that is not in the data, so those workloads always roll out.
	if s == startupSpike || d.IntN(4) > 0 {
		for at := w.from + d.minutes(60, 6*day); at < now+week; at += d.minutes(120, 6*day) {
			w.rollouts = append(w.rollouts, at)
		}
	}
	w.generateLoad(d)

	low, high := 0.7, 1.5
	if w.isOversized = d.IntN(5) > 0; w.isOversized {
		low, high = 1.5, 8
	}

	w.cpuRequest = int64(d.within(low, high) * busiestHour(w.cpuAt, w.from, now))
	w.mebiRequest = int64(d.within(low, high) * slices.Max(w.mebi[w.from:now]))
	w.hasCPULimit = d.IntN(5) == 0

	return w
}

func (w *seeded) generateLoad(d dice) {
	baseCPU, baseMebi := 20*math.Pow(40, d.Float64()), d.within(64, 2000)
	busyCPU, busyMebi := baseCPU*d.within(3, 20), baseMebi*d.within(1.2, 3)
	isBusy := w.busyTimes(d)

	w.milliCPU, w.mebi = make([]float64, w.now+week), make([]float64, w.now+week)
	var today float64

	for minute := range w.milliCPU {
		if minute%day == 0 {
			today = d.within(0.96, 1.04)
		}

		cpu, mebi := baseCPU, baseMebi
		if isBusy(minute) {
			cpu, mebi = busyCPU, busyMebi
		}
		w.milliCPU[minute], w.mebi[minute] = math.Round(cpu*today*d.within(0.9, 1.1)), math.Round(mebi*today*d.within(0.97, 1.03))
	}
}

func (w *seeded) busyTimes(d dice) func(minute int) bool {
	every := func(period, length int) func(int) bool {
		phase := d.IntN(period)
		return func(minute int) bool { return (minute+phase)%period < length }
	}

	switch w.shape {
	case hourlyPeaks:
		return every(60, d.minutes(1, 15))
	case dailyPeaks:
		return every(day, d.minutes(15, 180))
	case weeklyPeaks:
		return every(week, d.minutes(30, 480))
	case startupSpike:
		length := d.minutes(2, 8)
		return func(minute int) bool {
			return slices.ContainsFunc(w.rollouts, func(at int) bool { return at <= minute && minute < at+length })
		}
	default:
		return every(day, 0)
	}
}

func (w *seeded) cpuAt(minute int) float64 { return w.milliCPU[minute] }

// pastRuns returns its pods until now. The first is a month older than the data.
func (w *seeded) pastRuns() (pods []run) {
	past, _ := slices.BinarySearch(w.rollouts, w.now)
	borders := slices.Concat([]int{w.from}, w.rollouts[:past], []int{w.now})

	for i := range len(borders) - 1 {
		replicaSet := fmt.Sprintf("%s-7d9c5b%d", w.name, i)
		pod := run{
			namespace: w.namespace, pod: replicaSet + "-x2k8p", controller: "ReplicaSet/" + replicaSet, from: borders[i], to: borders[i+1],
			milliCPU: w.cpuAt, mebi: func(minute int) float64 { return w.mebi[minute] },
		}
		if w.hasCPULimit {
			pod.throttled = between(pod.from, pod.from+2, 0.8, 0)
		}
		pods = append(pods, pod)
	}

	pods[0].earlierCPU = w.milliCPU[w.from] / 1000 * 60 * 30 * day
	return pods
}

func (w *seeded) manifest() string {
	var limits string
	if w.hasCPULimit {
		limits = fmt.Sprintf("cpu: %dm", max(w.cpuRequest, int64(slices.Max(w.milliCPU))))
	}

	return fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment, metadata: {namespace: %s, name: %s}, spec: {replicas: 1, template: {spec: {
  containers: [{name: app, resources: {requests: {cpu: %dm, memory: %dMi}, limits: {%s}}}]}}}}`, w.namespace, w.name, w.cpuRequest, w.mebiRequest, limits)
}
