//go:build scale

package scale

import (
	"testing"
	"time"
)

const (
	pairTurns     = 5
	pairTolerance = 1.1 // load time and memory, against the other build
	answersSlower = 1.5 // the key latency at p99 with :apps and :faults open, against the pod list
)

// compareLoads opens all pods with each of two builds, which take turns at going first.
func (r *scaleRun) compareLoads(files [2]string) {
	var times [2][]time.Duration
	var memory [2][]int64

	for turn := range 2 * pairTurns {
		i := (turn + turn/2) % 2
		r.even()

		d := openBuild(r.t, files[i], r.c.Kubeconfig(), "-c", "pods -A")
		times[i] = append(times[i], d.wait(completeTimeout, "all rows", complete("pods", r.f.Pods)).Sub(d.term.Started))
		<-time.After(settle)
		memory[i] = append(memory[i], d.memory().RSS)
		d.close()
	}

	timeRatio := float64(median(times[0])) / float64(median(times[1]))
	memoryRatio := float64(median(memory[0])) / float64(median(memory[1]))
	r.note("load: %v against %v = %.2f x", times[0], times[1], timeRatio)
	r.note("memory: %s against %s = %.2f x", mb(median(memory[0])), mb(median(memory[1])), memoryRatio)

	if timeRatio > pairTolerance || memoryRatio > pairTolerance {
		r.t.Errorf("load time %.2f x and memory %.2f x, want at most %.1f x", timeRatio, memoryRatio, pairTolerance)
	}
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

	ratio := float64(median(inAnswers)) / float64(median(inPods))
	r.note("p99 with :apps and :faults: %v against %v = %.2f x", median(inAnswers), median(inPods), ratio)

	if ratio > answersSlower {
		t.Errorf("keys take %.2f x as long, want at most %.1f x", ratio, answersSlower)
	}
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
