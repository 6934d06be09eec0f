//go:build scale

package scale

import (
	"testing"
	"time"
)

const (
	pairTurns     = 5
	pairTolerance = 1.1 // load time and memory, against the other build
)

// compareLoads opens all pods with each of two builds, which take turns at going first.
func (r *scaleRun) compareLoads(files [2]string) {
	var took [2][]time.Duration
	var memory [2][]int64

	for turn := range 2 * pairTurns {
		i := (turn + turn/2) % 2
		r.even()

		d := openBuild(r.t, files[i], r.c.Kubeconfig(), "-c", "pods -A")
		took[i] = append(took[i], d.wait(completeTimeout, "all rows", complete("pods", r.f.Pods)).Sub(d.term.Started))
		<-time.After(settle)
		memory[i] = append(memory[i], d.memory().RSS)
		d.close()
	}

	r.note("load: %v against %v", took[0], took[1])
	r.note("memory: %s against %s", mb(median(memory[0])), mb(median(memory[1])))

	judge(r.t,
		checkRatio(gate(pairTolerance), "complete and sorted", median(took[0]), median(took[1]), "the other build"),
		gate(pairTolerance).check("resident memory, against the other build", float64(median(memory[0]))/float64(median(memory[1])), factor))
}

// TestScaleKeyLatency measures keys under churn in the pod list and with :apps and :faults open, in turns.
func TestScaleKeyLatency(t *testing.T) {
	r := &scaleRun{t: t, f: figures{Nodes: *scaleNodes, Pods: *scalePods}}
	if !r.cluster() {
		return
	}

	var inPods, inAnswers []time.Duration
	for range *scaleRepeat {
		r.start()
		r.d.wait(completeTimeout, "all rows", complete("pods", r.f.Pods))
		inPods = append(inPods, r.measureKeys("keys-pods"))

		r.openAnswers()
		r.zoomAnswers()
		inAnswers = append(inAnswers, r.measureKeys("keys-answers"))
		r.d.close()
	}

	judge(t, checkRatio(answersSlowerGoal, ":apps and :faults open: key to paint, p99", median(inAnswers), median(inPods), "pod list"))
}

// measureKeys returns the 99th percentile of 400 keys.
func (r *scaleRun) measureKeys(name string) time.Duration {
	var keys, echoed []time.Duration

	r.churning(27*time.Second, func() {
		r.profile(name, 20*time.Second)

		echo := openEcho(r.t)
		keys = r.d.keyToPaint(400, echo)
		echoed = echo.close()
	})

	r.note("%s: p50 %v, p99 %v; only written back: p99 %v", name, quantile(keys, 0.5), quantile(keys, 0.99), quantile(echoed, 0.99))
	return quantile(keys, 0.99)
}
