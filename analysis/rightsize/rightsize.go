// Package rightsize recommends requests for containers, from their usage in Prometheus.
package rightsize

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"fathom/internal/figure"
	"fathom/watchers/prometheus"
	"fathom/watchers/scan"
)

const (
	leastHours = 7*24 + 1 // the first hour may have a single sample
	margin     = 1.15

	leastMilliCPU = 10
	leastMemory   = 32 * mebibyte
	mebibyte      = 1 << 20

	leastSaving = 0.1 // of a request; less is not worth a rollout

	bytesPerMilliCPU = 4 << 30 / 1000 // as in a general-purpose node, to compare savings
)

// Advice says what a recommendation changes. The values are stable.
type Advice string

// The kinds of advice.
const (
	Lower  Advice = "lower"
	Raise  Advice = "raise"
	Adjust Advice = "adjust" // one request goes up, and the other down
	Keep   Advice = "keep"
	Skip   Advice = "skip"
)

// Size is a container's CPU in millicores, or its memory in bytes. A limit of 0 is none.
type Size struct {
	Request, Limit       int64
	Usage                int64 // the p95 of CPU, or the peak of memory, in the busiest pod
	NewRequest, NewLimit int64
	Freed                int64 // what all pods would request less after this change alone
}

// Recommendation is for one container of a workload.
type Recommendation struct {
	scan.Line
	Workload  *Workload
	Container string
	IsSidecar bool

	Advice      Advice
	CPU, Memory Size
	Load        prometheus.CPULoad
	Hours       int
	Why         string
}

// Changes reports whether there is anything to apply.
func (r *Recommendation) Changes() bool { return r.Advice != Keep && r.Advice != Skip }

func (r *Recommendation) raises() bool { return r.Advice == Raise || r.Advice == Adjust }

// Recommend returns first those that free most. Init containers that exit have none.
func Recommend(workloads []*Workload, evidence []*prometheus.Evidence) (all []*Recommendation) {
	for _, w := range workloads {
		usages := usagesOf(w, evidence)
		var raised []*Recommendation

		for i, container := range lastingContainers(w.Pod) {
			r := &Recommendation{Workload: w, Container: container.Name, IsSidecar: i >= len(w.Pod.Spec.Containers)}
			r.Object, r.Key = w.Name, w.Name.Kind+"/"+w.Name.Name+"/"+container.Name

			r.decide(container.Resources, usages[container.Name], raised)
			all = append(all, r)

			if r.raises() {
				raised = append(raised, r)
			}
		}
	}

	worth := func(r *Recommendation) int64 {
		return map[Advice]int64{Keep: math.MinInt64 + 1, Skip: math.MinInt64}[r.Advice] + r.CPU.Freed + r.Memory.Freed/bytesPerMilliCPU
	}
	slices.SortFunc(all, func(a, b *Recommendation) int {
		return cmp.Or(cmp.Compare(worth(b), worth(a)), cmp.Compare(a.Key, b.Key))
	})

	for i, r := range all {
		r.Place = i
	}
	return all
}

func sizeOf(request, limit int64, used float64) Size {
	return Size{Request: request, Limit: limit, Usage: int64(math.Round(used)), NewRequest: request, NewLimit: limit}
}

// decide takes the raises of the pod's other containers, which must fit together with this one's.
func (r *Recommendation) decide(now corev1.ResourceRequirements, u usage, raised []*Recommendation) {
	r.Load = u.load()
	r.CPU = sizeOf(now.Requests.Cpu().MilliValue(), now.Limits.Cpu().MilliValue(), r.Load.P95)
	r.Memory = sizeOf(now.Requests.Memory().Value(), now.Limits.Memory().Value(), u.highest(peakMemory))
	r.Hours = u.hours()

	if r.Advice, r.Why = Skip, r.Workload.Skipped; r.Why == "" && r.Hours < leastHours {
		r.Why = "needs more than 7d of data, has " + Span(r.Hours)
	}
	if r.Why != "" {
		return
	}

	w, held, next := r.Workload, u.whyNotLower(r), *r
	next.resize(u, held == "")

	if slices.Contains(w.injected, r.Container) {
		r.Why = fmt.Sprintf("not in the pod template: set %s where it is injected; %s", next.newRequests(), next.explain(held, len(u)))
		return
	}

	isCapped := next.countSavings()
	next.Advice, next.Why = adviceOf(next.CPU, next.Memory), next.explain(held, len(u))
	if isCapped {
		next.Why = "an init container's request limits the saving; " + next.Why
	}

	why := w.whyImpossible(&next)
	if why == "" && next.raises() {
		why = w.whyImpossible(append(slices.Clip(raised), &next)...)
	}

	if why != "" && next.Changes() {
		r.Why = fmt.Sprintf("needs %s, which %s", next.newRequests(), why)
	} else {
		*r = next
	}
}

func (r *Recommendation) newRequests() string {
	return figure.CPU(r.CPU.NewRequest) + " CPU and " + figure.Memory(r.Memory.NewRequest)
}

func (r *Recommendation) resize(u usage, mayLower bool) {
	// A container can burst above its CPU request, so only steady load raises it. Any busy hour keeps it from falling.
	withMargin := func(milliCPU float64) int64 { return max(leastMilliCPU, int64(math.Ceil(milliCPU*margin))) }
	r.CPU = r.CPU.moved(withMargin(r.Load.P95), withMargin(max(r.Load.P95, r.Load.BusiestHour, r.Load.Current)), mayLower)

	// Samples seldom catch the moment in which a container reaches its limit.
	oomLimit, _ := u.oomKill(r.Workload, r.Container)
	memory := max(leastMemory, int64(math.Ceil(float64(max(r.Memory.Usage, oomLimit))*margin/mebibyte))*mebibyte)
	r.Memory = r.Memory.moved(memory, memory, mayLower)

	r.CPU.raiseToRanges(corev1.ResourceCPU, r.Workload.Ranges)
	r.Memory.raiseToRanges(corev1.ResourceMemory, r.Workload.Ranges)
}

// countSavings takes back a cut that frees nothing. It reports whether the pod frees less than the container.
func (r *Recommendation) countSavings() (isCapped bool) {
	count := func(s *Size, perPod int64) {
		cut := s.Request - s.NewRequest
		s.Freed, isCapped = perPod*r.Workload.Replicas, isCapped || perPod < cut

		if cut > 0 && perPod == 0 {
			s.NewRequest = s.Request
		}
	}

	freed := r.Workload.freedPerPod(r)
	count(&r.CPU, freed.MilliCPU)
	count(&r.Memory, freed.Memory)

	return isCapped
}

func (s Size) moved(raiseTo, lowerTo int64, mayLower bool) Size {
	switch {
	case raiseTo > s.Request:
		s.NewRequest = raiseTo
	case mayLower && float64(lowerTo) <= float64(s.Request)*(1-leastSaving):
		s.NewRequest = lowerTo
	}

	if s.Limit > 0 {
		s.NewLimit = max(s.Limit, s.NewRequest)
	}

	return s
}

// raiseToRanges lowers a request no further than LimitRanges allow.
func (s *Size) raiseToRanges(name corev1.ResourceName, ranges []*corev1.LimitRange) {
	unit := map[corev1.ResourceName]int64{corev1.ResourceCPU: 1, corev1.ResourceMemory: mebibyte}[name]
	value := func(list corev1.ResourceList) int64 {
		if name == corev1.ResourceCPU {
			return list.Cpu().MilliValue()
		}
		return list.Memory().Value()
	}

	for _, limitRange := range ranges {
		for _, item := range limitRange.Spec.Limits {
			least := value(item.Min)
			if ratio := item.MaxLimitRequestRatio[name]; !ratio.IsZero() {
				least = max(least, int64(math.Ceil(float64(s.NewLimit)/ratio.AsApproximateFloat64()/float64(unit)))*unit)
			}
			s.NewRequest = max(s.NewRequest, min(least, s.Request)) // for a pod's range, more than it may need
		}
	}
}

func adviceOf(cpu, memory Size) Advice {
	lowers := cpu.NewRequest < cpu.Request || memory.NewRequest < memory.Request
	raises := cpu.NewRequest > cpu.Request || memory.NewRequest > memory.Request

	switch {
	case lowers && raises:
		return Adjust
	case lowers:
		return Lower
	case raises:
		return Raise
	default:
		return Keep
	}
}

func (r *Recommendation) explain(held string, pods int) string {
	var parts []string
	if held != "" {
		parts = append(parts, held+", so nothing is lowered")
	}

	cpu := func(milli float64) string { return figure.CPU(int64(milli)) }
	load := fmt.Sprintf("CPU p95 %s, busiest hour %s, peak %s", cpu(r.Load.P95), cpu(r.Load.BusiestHour), cpu(r.Load.Peak))
	if r.Load.Current > max(r.Load.P95, r.Load.BusiestHour) {
		load += ", now " + cpu(r.Load.Current)
	}

	parts = append(parts, load, fmt.Sprintf("memory peak %s in %s over %s", figure.Memory(r.Memory.Usage), figure.Plural(pods, "pod"), Span(r.Hours)))

	if r.CPU.NewLimit != r.CPU.Limit || r.Memory.NewLimit != r.Memory.Limit {
		parts = append(parts, "the limit rises with the request")
	}

	return strings.Join(parts, "; ")
}

// Span writes a number of hours.
func Span(hours int) string {
	switch {
	case hours == 0:
		return "none"
	case hours < 48:
		return fmt.Sprintf("%dh", hours)
	default:
		return fmt.Sprintf("%dd", hours/24)
	}
}
