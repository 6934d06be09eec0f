package watchers

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"time"
)

// History is the usage of something since it was first measured, in equal steps. The last step ends now. Each has the
// highest value that was measured in it, or NaN if there was none. The longer the history, the longer its steps.
type History struct {
	Step             time.Duration
	MilliCPU, Memory []float64 // oldest first; empty if nothing was ever measured
}

// UsageHistory returns the history of something, which is named as for [Usages.Of]:
//
//	"", ""                    the cluster: the sum of the nodes that were measured
//	"", "worker-1"            a node
//	"shop", ""                a namespace: the sum of its pods
//	"shop", "Deployment/web"  a workload
//	"shop", "web-0"           a pod
//
// It sends no request: the history grows while the usage is read, see [Hub.Usage] and [Hub.FollowUsage]. It copies a few
// hundred numbers, so Draw may call it.
func (h *Hub) UsageHistory(namespace, name string) History {
	return h.past.of(usageKey(namespace, name), time.Now())
}

const (
	// usageCurrent is how long a measurement stands for the present. If the next one comes later, there is a gap.
	usageCurrent = usageRest + 2*usageTimeout
	// firstStep is the step of a new history, in seconds: as often as a metrics server measures.
	firstStep = 15
	// A history has at most so many steps. Those of a large answer have fewer.
	mostSteps, fewSteps = 240, 60
	// smallAnswer is the most names in an answer that is small: all its pods have a history, and it is read in the background.
	smallAnswer = 3000
	// historyBudget limits the bytes of all histories together.
	historyBudget = 8 << 20
)

// rank says how much the history of something is worth.
type rank uint8

const (
	rankPod      rank = iota // and whatever else is replaced often: a ReplicaSet, a Job
	rankWorkload             // and nodes
	rankSum                  // a namespace or the cluster, and whatever somebody has looked at
)

// peak is the highest usage within a step. Both numbers are negative if nothing was measured.
type peak struct{ milliCPU, memory float32 }

var unmeasured = peak{-1, -1}

func (p peak) with(o peak) peak { return peak{max(p.milliCPU, o.milliCPU), max(p.memory, o.memory)} }

// series is a history as it is kept. Its times are seconds by the wall clock, which goes on while a laptop sleeps.
type series struct {
	peaks             []peak
	first, step, last int64 // last: when it was last measured
	newest            peak
	rank              rank
}

// reach makes the series end with the step that contains the time at. To stay within most steps, it merges them in pairs.
func (s *series) reach(at int64, most int) {
	for (at-s.first)/s.step >= int64(most) {
		for i := 0; i < len(s.peaks); i += 2 {
			s.peaks[i/2] = s.peaks[i].with(s.peaks[min(i+1, len(s.peaks)-1)])
		}
		s.peaks, s.step = s.peaks[:(len(s.peaks)+1)/2], 2*s.step
	}
	for int64(len(s.peaks)) <= (at-s.first)/s.step {
		s.peaks = append(s.peaks, unmeasured)
	}
}

// add adds a measurement. It also stands for the steps since the one before, unless that is too old or a request has failed.
func (s *series) add(at int64, p peak, most int, gap bool) {
	if len(s.peaks) == 0 {
		s.first, s.step, s.last = at, firstStep, at
	}
	at = max(at, s.last) // the clock may have been set back
	s.reach(at, most)
	end := (at - s.first) / s.step
	from := end
	if !gap && s.current(at) {
		from = min(end, (s.last-s.first)/s.step+1)
	}
	for i := from; i <= end; i++ {
		s.peaks[i] = s.peaks[i].with(p)
	}
	s.last, s.newest = at, p
}

func (s *series) current(at int64) bool { return at-s.last <= int64(usageCurrent/time.Second) }

func (s *series) bytes() int { return 96 + 8*cap(s.peaks) }

// histories are those of one cluster. They do not depend on which request brought a measurement.
type histories struct {
	mu  sync.Mutex
	all map[uint64]*series
}

func (hs *histories) of(key uint64, now time.Time) History {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	kept := hs.all[key]
	if kept == nil || len(kept.peaks) == 0 {
		return History{}
	}
	s := *kept
	s.peaks = slices.Clone(s.peaks)
	if s.current(now.Unix()) {
		s.add(now.Unix(), s.newest, 2*mostSteps, false)
	} else {
		s.reach(now.Unix(), 2*mostSteps)
		s.peaks[len(s.peaks)-1] = unmeasured // however long the step, an old value does not reach the present
	}
	out := History{Step: time.Duration(s.step) * time.Second, MilliCPU: make([]float64, len(s.peaks)), Memory: make([]float64, len(s.peaks))}
	for i, p := range s.peaks {
		if out.MilliCPU[i], out.Memory[i] = float64(p.milliCPU), float64(p.memory); p == unmeasured {
			out.MilliCPU[i], out.Memory[i] = math.NaN(), math.NaN()
		}
	}
	return out
}

// want keeps a history for a key, however large the answers are. It begins with what is known already.
func (hs *histories) want(key uint64, known *Usages) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	s := hs.seriesOf(key)
	s.rank = rankSum
	if u, ok := known.of[key]; ok && len(s.peaks) == 0 && known.Current() {
		s.add(known.State.Since.Unix(), u.peak(), mostSteps, false)
	}
}

func (u Usage) peak() peak { return peak{float32(max(0, u.MilliCPU)), float32(max(0, u.Memory))} }

func (hs *histories) seriesOf(key uint64) *series {
	s := hs.all[key]
	if s == nil {
		if hs.all == nil {
			hs.all = map[uint64]*series{}
		}
		s = &series{}
		hs.all[key] = s
	}
	return s
}

// record adds an answer about nodes or pods.
func (hs *histories) record(of UsageOf, answer *Usages, gap bool) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	at, small, total := answer.State.Since.Unix(), answer.Len() <= smallAnswer, usageKey("", "")
	for key, u := range answer.of {
		if key == total && !of.Nodes || !small && u.rank == rankPod && hs.all[key] == nil {
			continue
		}
		s, most := hs.seriesOf(key), mostSteps
		if s.rank = max(s.rank, u.rank); !small && s.rank < rankSum {
			most = fewSteps
		}
		s.add(at, u.peak(), most, gap)
	}
	hs.trim(at)
}

// trim keeps the histories within their budget. It drops first what is no longer measured, then what is worth least.
func (hs *histories) trim(at int64) {
	size := 0
	for _, s := range hs.all {
		size += s.bytes()
	}
	if size <= historyBudget {
		return
	}
	worth := func(s *series) rank {
		if s.current(at) {
			return s.rank + 2 // above all that is not measured, except for the sums
		}
		return s.rank
	}
	for _, key := range slices.SortedFunc(maps.Keys(hs.all), func(a, b uint64) int {
		x, y := hs.all[a], hs.all[b]
		return cmp.Or(cmp.Compare(worth(x), worth(y)), cmp.Compare(x.last, y.last), cmp.Compare(y.first, x.first))
	}) {
		if size -= hs.all[key].bytes(); size <= historyBudget*9/10 {
			break
		}
		delete(hs.all, key)
	}
}
