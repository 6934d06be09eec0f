//go:build scale

package scale

import (
	"fmt"
	"testing"
	"time"
)

// report judges all figures of TestScale.
func (r *scaleRun) report() {
	r.t.Helper()
	f := &r.f
	must := r.targets()
	floor := other{Complete: median(pick(f.Floor, func(o other) time.Duration { return o.Complete })), Memory: memory{RSS: median(pick(f.Floor, func(o other) int64 { return o.Memory.RSS }))}}

	first := must.first.check("first rows", median(f.First), sec)
	done := checkRatio(must.ratio, "complete and sorted", median(f.Complete), floor.Complete, "floor")
	resident := must.memory.check("resident memory", median(pick(f.Memory, func(m memory) int64 { return m.RSS })), mb)
	done.floor, resident.floor = sec(floor.Complete), mb(floor.Memory.RSS)
	if f.Kubectl != nil {
		first.kubectl, done.kubectl, resident.kubectl = sec(f.Kubectl.Complete), sec(f.Kubectl.Complete), mb(f.Kubectl.Memory.Peak)+" peak"
	}

	churn := fmt.Sprintf("%d changes/s", churnRate)
	lines := []line{
		first, done, resident,
		must.idleCPU.check("idle: CPU", f.Idle.CPU, pct),
		gate(0.0).check("idle: bytes while nothing on screen changes", f.Idle.Vain, rate),
		must.churnCPU.check(churn+": CPU", f.Churn.CPU, pct),
		must.churnBytes.check(churn+": bytes to the terminal", f.Churn.Bytes, rate),
		must.keyP50.check("key to paint under churn, p50", quantile(f.Keys, 0.5), ms),
		must.keyP99.check("key to paint under churn, p99", quantile(f.Keys, 0.99), ms),
		{what: "the same keys in a program that only writes them back, p99", floor: ms(quantile(f.Echo, 0.99))},
		must.filter.check("filter, slowest key", quantile(f.Filter, 1), ms),
		must.sort.check("sort by another column, slowest", quantile(f.Sort, 1), ms),
		must.view.check(":nodes, from Enter to all rows", f.Nodes1, ms),
		must.view.check(":placement, from Enter to live", f.Placement, ms),
		must.answers.check(":apps and :faults open: resident memory", f.Answers.Memory.RSS, mb),
		must.answersCPU.check(":apps and :faults open, "+churn+": CPU", f.Answers.Churn.CPU, pct),
		must.answersKeys.check(":apps and :faults open: key to paint, p99", quantile(f.Answers.Keys, 0.99), ms),
	}
	lines = append(lines, r.overviewLines()...)
	lines = append(lines, r.printLines(gateUnlessBig[int64](r, auditMemory))...)
	lines = append(lines, r.sourceLines()...)
	lines = append(lines, r.dumpLines()...)
	lines = append(lines, r.growthLines()...)

	fmt.Printf("\n%d nodes, %d pods; %s; %s\n", f.Nodes, f.Pods, f.Machine, f.Time)
	// `make bench` runs two sizes, and its summary names the test.
	r.t.Run(fmt.Sprintf("%d-pods", f.Pods), func(t *testing.T) { judgeBeside(t, "BARE INFORMER", "KUBECTL", lines) })
	fmt.Printf("processor time until complete: bare informer %s, fathom %s; idle with the ages that change: %s\n",
		sec(median(pick(f.Floor, func(o other) time.Duration { return o.CPU }))), sec(median(f.CPU)), rate(f.Idle.Bytes))
	fmt.Printf("reached in churn: %.0f changes/s; load took %s\n", f.ChurnReached, sec(f.Load))
}

// target has the goals that depend on the cluster's size.
type target struct {
	first          goal[time.Duration]
	ratio          goal[float64]
	memory         goal[int64]
	idleCPU        goal[float64]
	churnCPU       goal[float64]
	churnBytes     goal[float64]
	keyP50, keyP99 goal[time.Duration]
	filter, sort   goal[time.Duration]
	view           goal[time.Duration]
	answers        goal[int64]         // memory with :apps and :faults open
	answersCPU     goal[float64]       // the same, while pods change
	answersKeys    goal[time.Duration] // the same, at p99
	overview       goal[int64]         // memory with the overview open
	overviewCPU    goal[float64]       // the same, idle
	fileFirst      goal[time.Duration] // the first rows of a snapshot
}

func (r *scaleRun) targets() target {
	must := target{
		first: reported(1500 * time.Millisecond), ratio: gate(1.2), memory: gate[int64](150e6),
		idleCPU: reported(1.5), churnCPU: churnCPUGoal, churnBytes: gate(4096.0),
		keyP50: reported(8 * time.Millisecond), keyP99: reported(30 * time.Millisecond),
		filter: filterGoal, sort: sortGoal, view: reported(time.Second),
		answers: answersGoal, answersCPU: answersCPUGoal, answersKeys: answersKeysGoal,
		overview: overviewGoal, overviewCPU: overviewCPUGoal, fileFirst: fileFirstGoal,
	}
	if !r.big() {
		return must
	}

	must.memory, must.churnCPU, must.keyP99 = gate[int64](400e6), reported(must.churnCPU.target), reported(50*time.Millisecond)
	must.filter, must.sort, must.fileFirst = reported(must.filter.target), reported(must.sort.target), reported(must.fileFirst.target)
	must.answers, must.answersCPU, must.answersKeys = gate[int64](450e6), reported(20.0), must.keyP99
	must.overview, must.overviewCPU = gate[int64](450e6), gate(9.0)
	return must
}

// gateUnlessBig is for a target that was set for 50,000 pods.
func gateUnlessBig[T quantity](r *scaleRun, target T) goal[T] {
	if r.big() {
		return reported(target)
	}
	return gate(target)
}

// checkRatio compares a time with that of a baseline in the same run.
func checkRatio(g goal[float64], what string, took, baseline time.Duration, baselineName string) line {
	l := g.check(what, took.Seconds()/baseline.Seconds(), factor)
	l.target += " " + baselineName
	l.fathom = ms(took) + " = " + l.fathom
	return l
}

func pick[T, V any](all []T, f func(T) V) []V {
	out := make([]V, len(all))
	for i := range all {
		out[i] = f(all[i])
	}
	return out
}

func sec(d time.Duration) string { return fmt.Sprintf("%.2f s", d.Seconds()) }
func ms(d time.Duration) string {
	if d >= time.Second {
		return sec(d)
	}
	return fmt.Sprintf("%.1f ms", float64(d)/1e6)
}
func pct(v float64) string    { return fmt.Sprintf("%.1f%% of a core", v) }
func rate(v float64) string   { return fmt.Sprintf("%.0f B/s", v) }
func factor(v float64) string { return fmt.Sprintf("%.2f x", v) }
