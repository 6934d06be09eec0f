//go:build proof

package monitoring

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

var seed = flag.Uint64("seed", 1, "of the backtest's workloads")

// TestProofBacktest compares the recommendations for 200 workloads with a following week, which no server is given.
// They are in 60 namespaces, each of which is read at another minute of the hour.
func TestProofBacktest(t *testing.T) {
	const workloads = 200

	var byMinute [60][]*seeded
	var past []run

	for i := range workloads {
		minute, s := 59-i%60, shapes[(i+i/60)%len(shapes)]
		w := newSeeded(dice{rand.New(rand.NewPCG(*seed, uint64(i)))}, fmt.Sprint(s, i), fmt.Sprint("minute-", minute), s, minutes-60+minute)

		byMinute[minute], past = append(byMinute[minute], w), append(past, w.pastRuns()...)
	}

	for name, start := range realServers {
		t.Run(name, func(t *testing.T) {
			s := server(start(t, append(slices.Clip(past), witness)).get)
			scores := map[shape]*score{}
			for _, shape := range shapes {
				scores[shape] = &score{}
			}

			for _, namespace := range byMinute {
				rows := s.adviceAt(t, namespace[0].now, namespace)
				for _, w := range namespace {
					scores[w.shape].add(t, w, rows[w.name+"/app"])
				}
			}

			checkScores(t, scores)
			s.checkEveryMinute(t)
		})
	}
}

// witness proves that the series are this cluster's, and has a load that is the same at every minute.
var witness = replica("witness", run{from: 6 * day})

func (s server) adviceAt(t *testing.T, minute int, namespace []*seeded) map[string]advised {
	var manifests []string
	for _, w := range namespace {
		manifests = append(manifests, w.manifest())
	}

	return readAdvice(t, s.openAt(t, before(minute), witness.uid(), manifests...), namespace[0].namespace)
}

func (s server) checkEveryMinute(t *testing.T) {
	deployment := &seeded{name: "witness", namespace: "shop", cpuRequest: 1000, mebiRequest: 1024}

	for minute := range 60 {
		row := s.adviceAt(t, minutes-60+minute, []*seeded{deployment})["witness/app"]
		if row.CPUNewRequestMilli != 115 || row.MemoryNewRequestBytes != 115*mi {
			t.Errorf("at minute %d: %+v, want 115m and 115Mi", minute, row)
		}
	}
}

// score sums up the workloads of one shape.
type score struct {
	cpuLowered, memoryLowered int
	oversized, bothLowered    int     // the second are among the first
	cpuUsed, memoryUsed       float64 // the highest share of a lowered request
	aboveP95                  int     // those that would have exceeded the p95 plus 15 %
}

func (s *score) add(t *testing.T, w *seeded, row advised) {
	if row.Advice == "" || row.Advice == "skip" {
		t.Errorf("%s has no recommendation: %s", w.name, row.Why)
		return
	}

	hour, peak := busiestHour(w.cpuAt, w.now, w.now+week), slices.Max(w.mebi[w.now:])
	cpuUsed, memoryUsed := hour/float64(row.CPUNewRequestMilli), peak*mi/float64(row.MemoryNewRequestBytes)
	lowersCPU, lowersMemory := row.CPUNewRequestMilli < w.cpuRequest, row.MemoryNewRequestBytes < w.mebiRequest*mi

	if lowersCPU && cpuUsed > 1 || lowersMemory && memoryUsed > 1 {
		t.Errorf("%s went on to use %.0fm for an hour, and %.0fMi: %+v", w.name, hour, peak, row)
	}

	if lowersCPU {
		s.cpuLowered++
		s.cpuUsed = max(s.cpuUsed, cpuUsed)
	}
	if lowersMemory {
		s.memoryLowered++
		s.memoryUsed = max(s.memoryUsed, memoryUsed)
	}
	if w.isOversized {
		s.oversized++
	}
	if w.isOversized && lowersCPU && lowersMemory {
		s.bothLowered++
	}
	if hour > 1.15*float64(row.CPUP95Milli) {
		s.aboveP95++
	}
}

func checkScores(t *testing.T, scores map[shape]*score) {
	for _, shape := range shapes {
		s := scores[shape]
		t.Logf("%-7s lowered %d of %d oversized; used up to %.1f%% of %d lowered CPU and %.1f%% of %d memory requests; the p95 alone fails %d",
			shape, s.bothLowered, s.oversized, 100*s.cpuUsed, s.cpuLowered, 100*s.memoryUsed, s.memoryLowered, s.aboveP95)

		if s.bothLowered == 0 {
			t.Errorf("no %s workload is lowered, so none is tested", shape)
		}
	}

	if s := scores[steady]; 10*s.bothLowered < 9*s.oversized {
		t.Errorf("%d of %d steady, oversized workloads are lowered, want 90%%", s.bothLowered, s.oversized)
	}
}
