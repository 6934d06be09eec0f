package monitoring

import (
	"math"
	"time"
)

// The made-up series have a sample each minute for 14 days. Minute 0 is the oldest.
const (
	day     = 24 * 60
	minutes = 14 * day
	mi      = 1 << 20
)

// end is between two samples, so that it does not matter whether a range includes its start.
var end = time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC)

func timeOf(minute int) time.Time {
	return end.Add(time.Duration(minute-minutes)*time.Minute + 30*time.Second)
}

// run is the life of a container.
type run struct {
	namespace, container, node string // shop, app and n1 by default

	pod, controller string
	labels          string // instead of the usual ones
	from, to        int
	milliCPU, mebi  func(minute int) float64

	earlierCPU float64                  // the seconds that it had used before
	throttled  func(minute int) float64 // the share of periods; without series if nil

	killedAt  int
	reason    string  // instead of OOMKilled
	limitMebi float64 // of a killed container; without series if 0

	sidecar   bool
	unseen    bool // by kube-state-metrics
	elsewhere bool // in cluster two, which is scraped without honor_labels
	local     bool // in the cluster of Prometheus itself, without a cluster label
}

func flat(v float64) func(int) float64 { return func(int) float64 { return v } }

func daily(low, high float64) func(int) float64 {
	return func(minute int) float64 {
		return math.Round(low + (high-low)*(1+math.Sin(2*math.Pi*float64(minute)/day))/2)
	}
}

func between(from, to int, inside, outside float64) func(int) float64 {
	return func(minute int) float64 {
		if from <= minute && minute < to {
			return inside
		}
		return outside
	}
}

func spikeAt(at int) func(int) float64 {
	return func(minute int) float64 { return map[bool]float64{false: 100, true: 900}[minute == at] }
}

func replica(deployment string, r run) run {
	r.pod, r.controller = deployment+"-7d9c5b6f4-x2k8p", "ReplicaSet/"+deployment+"-7d9c5b6f4"
	if r.to = minutes; r.milliCPU == nil {
		r.milliCPU, r.mebi = flat(100), flat(100)
	}

	return r
}

func recent(pod, labels string, mebi float64) run {
	return run{pod: pod, labels: labels, from: minutes - 120, to: minutes, milliCPU: flat(100), mebi: flat(mebi), unseen: true}
}

var runs = []run{
	{pod: "web-5f6b8d7c9-qq4zn", controller: "ReplicaSet/web-5f6b8d7c9", to: 9 * day, milliCPU: daily(50, 400), mebi: spikeAt(3*day + 2)},
	replica("web", run{from: 9 * day, milliCPU: daily(50, 200), mebi: flat(100)}),
	replica("web", run{from: 13 * day, milliCPU: flat(7000), mebi: flat(7000), killedAt: minutes - 30, elsewhere: true}),
	replica("web", run{from: minutes - 60, milliCPU: flat(5), mebi: flat(5), local: true}),
	replica("web-admin", run{from: 11 * day, milliCPU: flat(1900), mebi: flat(1900)}),
	{pod: "web-29457654-bcdfg", controller: "Job/web-29457654", from: minutes - 30, to: minutes, milliCPU: flat(3000), mebi: flat(3000)},

	replica("calm", run{from: 6 * day, throttled: between(minutes-180, minutes-120, 0.001, 0)}),
	replica("throttled", run{from: 6 * day, throttled: between(minutes-180, minutes-120, 0.4, 0)}),
	replica("capped", run{from: 6 * day}),
	replica("killed", run{from: 6 * day, killedAt: 13*day + 603, milliCPU: flat(100), mebi: daily(1000, 2040)}),
	replica("unseen", run{from: 6 * day, unseen: true}),
	replica("scaled", run{from: 6 * day}),

	recent("twice", "", 100),
	recent("twice", `container="app",job="second"`, 100),
	recent("twice", `job="kubelet"`, 100),
	recent("twice", `container="POD"`, 1),
	recent("a.b", "", 100),
	recent("axb", "", 500),

	{pod: "restarted", labels: `container="app",name="old"`, from: minutes - 60, to: minutes - 3, milliCPU: flat(1), mebi: flat(500), unseen: true},
	{pod: "restarted", labels: `container="app",name="new"`, from: minutes - 3, to: minutes, milliCPU: flat(1), mebi: flat(400), unseen: true},
}

func (r run) uid() string {
	if r.local {
		return "hub-" + r.pod
	}

	return map[bool]string{false: "one-", true: "two-"}[r.elsewhere] + r.pod
}
