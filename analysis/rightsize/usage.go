package rightsize

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"fathom/internal/figure"
	"fathom/watchers/prometheus"
)

const (
	throttling = 0.01 // of the periods in one hour
	negligible = 0.05 // of the hours with usage
	fullDay    = 24   // hours
)

// usage is the evidence on one container, in each pod that was measured or killed.
type usage []*prometheus.Evidence

func usagesOf(w *Workload, all []*prometheus.Evidence) map[string]usage {
	byContainer, owner := map[string]usage{}, prometheus.OwnerOf(w.Name)

	for _, e := range all {
		if (e.MemoryHours.Count() > 0 || e.OOMKilled || e.Restarted) && owner.Owns(e.Pod, e.Controller) {
			byContainer[e.Container] = append(byContainer[e.Container], e)
		}
	}

	return byContainer
}

func peakMemory(e *prometheus.Evidence) float64 { return e.PeakMemory }

func (u usage) highest(of func(*prometheus.Evidence) float64) (most float64) {
	for _, e := range u {
		most = max(most, of(e))
	}

	return most
}

// hours returns how long any pod was measured. Many replicas are no substitute for time.
func (u usage) hours() int {
	var cpu, memory prometheus.Hours
	for _, e := range u {
		cpu, memory = cpu.Union(e.CPUHours), memory.Union(e.MemoryHours)
	}

	return min(cpu.Count(), memory.Count())
}

// representative returns the pods whose percentile stands for the workload. That of a pod which has not seen a full day may
// be its one busy hour, so such pods only count as far as they are needed to cover the time, the longest-lived first.
func (u usage) representative() (pods usage) {
	byLife := slices.SortedFunc(slices.Values(u), func(a, b *prometheus.Evidence) int {
		return cmp.Or(b.CPUHours.Count()-a.CPUHours.Count(), cmp.Compare(b.CPU.P95, a.CPU.P95), cmp.Compare(a.Pod, b.Pod))
	})

	var covered prometheus.Hours
	enough := (1 - negligible) * float64(u.hours())

	for _, e := range byLife {
		if e.CPUHours.Count() < fullDay && float64(covered.Count()) >= enough {
			break
		}
		pods, covered = append(pods, e), covered.Union(e.CPUHours)
	}

	return pods
}

// load returns each figure of the pod in which it is highest, in whole millicores.
func (u usage) load() prometheus.CPULoad {
	type evidence = *prometheus.Evidence

	return prometheus.CPULoad{
		P95:         math.Round(u.representative().highest(func(e evidence) float64 { return e.CPU.P95 })),
		BusiestHour: math.Round(u.highest(func(e evidence) float64 { return e.CPU.BusiestHour })),
		Current:     math.Round(u.highest(func(e evidence) float64 { return e.CPU.Current })),
		Peak:        math.Round(u.highest(func(e evidence) float64 { return e.CPU.Peak })),
	}
}

// oomKill returns the highest memory limit that the container was killed with, or 0 if none is known. The template's limit
// is no substitute: it would be raised again after each change.
func (u usage) oomKill(w *Workload, container string) (limit int64, wasKilled bool) {
	limit, wasKilled = w.OOMKilled[container]

	for _, e := range u {
		if e.OOMKilled {
			limit, wasKilled = max(limit, cmp.Or(int64(e.OOMLimit), w.memoryLimits[podContainer{e.Pod, container}])), true
		}
	}

	return limit, wasKilled
}

// lacks reports whether a series is missing for much of a pod's life. Its first and last hour may be partial.
func lacks(e *prometheus.Evidence, hours prometheus.Hours) bool {
	missing := hours.Union(e.MemoryHours).Count() - hours.Count()
	return float64(missing) > max(2, negligible*float64(e.MemoryHours.Count()))
}

// whyNotLower says why the usage may be less than the demand, or returns "".
func (u usage) whyNotLower(r *Recommendation) string {
	type evidence = *prometheus.Evidence

	inAny := func(holds func(evidence) bool) bool { return slices.ContainsFunc(u, holds) }
	isCurrent := func(e evidence) bool { return e.MemoryHours.HasLatest() && e.CPUHours.HasLatest() }

	oomLimit, wasKilled := u.oomKill(r.Workload, r.Container)
	throttled := u.highest(func(e evidence) float64 { return e.Throttled })
	unmeasured := slices.IndexFunc(r.Workload.Running, func(pod string) bool {
		return !inAny(func(e evidence) bool { return e.Pod == pod && isCurrent(e) })
	})

	switch {
	case oomLimit > 0:
		return "OOM killed with a limit of " + figure.Memory(oomLimit)
	case wasKilled:
		return "OOM killed"
	case throttled >= throttling:
		return fmt.Sprintf("CPU throttled up to %.0f%%", 100*throttled)
	case unmeasured >= 0:
		return "no current usage of pod " + r.Workload.Running[unmeasured]
	case !inAny(isCurrent):
		return "no usage in the last hour"
	case inAny(func(e evidence) bool { return e.Restarted && !e.HasExit || lacks(e, e.RestartHours) }),
		!inAny(func(e evidence) bool { return e.RestartHours.HasLatest() }):
		return "OOM kills are unknown (kube-state-metrics)"
	case slices.ContainsFunc(u.representative(), func(e evidence) bool { return !e.HasSettled }):
		return "exited within " + figure.Age(prometheus.SettledAfter) + " of each start"
	case r.CPU.Limit == 0:
		return ""
	case inAny(func(e evidence) bool { return lacks(e, e.ThrottleHours) }), !inAny(func(e evidence) bool { return e.ThrottleHours.HasLatest() }):
		return "CPU throttling is unknown"
	default:
		return ""
	}
}
