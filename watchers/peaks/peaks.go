// Package peaks keeps the history of usage in bounded memory: the highest CPU and memory in steps that grow with its length.
package peaks

import (
	"cmp"
	"iter"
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

const (
	// Current is how long a measurement stands for the present. If the next one comes later, there is a gap.
	Current = 90 * time.Second
	// firstStep is the step of a new history, in seconds: as often as a metrics server measures.
	firstStep = 15
	// A history has at most so many steps. Those of a large answer have fewer.
	mostSteps, fewSteps = 240, 60
	// budget limits the bytes of all histories together.
	budget = 8 << 20
)

// Rank says how much the history of something is worth.
type Rank uint8

const (
	Pod      Rank = iota // and whatever else is replaced often: a ReplicaSet, a Job
	Workload             // and nodes
	Sum                  // a namespace or the cluster, and whatever somebody has looked at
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
	rank              Rank
	missed            bool // a request has failed since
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
func (s *series) add(at int64, p peak, most int) {
	if len(s.peaks) == 0 {
		s.first, s.step, s.last = at, firstStep, at
	}
	at = max(at, s.last) // the clock may have been set back
	s.reach(at, most)
	end := (at - s.first) / s.step
	from := end
	if s.current(at) {
		from = min(end, (s.last-s.first)/s.step+1)
	}
	for i := from; i <= end; i++ {
		s.peaks[i] = s.peaks[i].with(p)
	}
	s.last, s.newest, s.missed = at, p, false
}

func (s *series) current(at int64) bool { return !s.missed && at-s.last <= int64(Current/time.Second) }

func (s *series) bytes() int { return 96 + 8*cap(s.peaks) }

// Store has the histories of one cluster. They do not depend on which request brought a measurement.
type Store struct {
	mu  sync.Mutex
	all map[uint64]*series
}

// Of returns a copy of a history, up to now.
func (hs *Store) Of(key uint64, now time.Time) History {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	kept := hs.all[key]
	if kept == nil || len(kept.peaks) == 0 {
		return History{}
	}
	s := *kept
	s.peaks = slices.Clone(s.peaks)
	if s.current(now.Unix()) {
		s.add(now.Unix(), s.newest, 2*mostSteps)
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

// Sample is one measurement of something.
type Sample struct {
	MilliCPU int32
	Memory   int64
	Rank     Rank
}

func (m Sample) peak() peak { return peak{float32(max(0, m.MilliCPU)), float32(max(0, m.Memory))} }

// Want keeps a history for a key, however large the answers are. A new one begins with known, unless that is nil.
func (hs *Store) Want(key uint64, known *Sample, at time.Time) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	s := hs.seriesOf(key)
	s.rank = Sum
	if known != nil && len(s.peaks) == 0 {
		s.add(at.Unix(), known.peak(), mostSteps)
	}
}

func (hs *Store) seriesOf(key uint64) *series {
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

// Record adds the samples of an answer. Of a large one, it keeps fewer steps, and only the pods that have a history.
func (hs *Store) Record(at time.Time, answer iter.Seq2[uint64, Sample], large bool) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	for key, m := range answer {
		if large && m.Rank == Pod && hs.all[key] == nil {
			continue
		}
		s, most := hs.seriesOf(key), mostSteps
		if s.rank = max(s.rank, m.Rank); large && s.rank < Sum {
			most = fewSteps
		}
		s.add(at.Unix(), m.peak(), most)
	}
	hs.trim(at.Unix())
}

// Miss begins a gap in the histories of an answer, because the request after it has failed.
func (hs *Store) Miss(answer iter.Seq2[uint64, Sample]) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	for key := range answer {
		if s := hs.all[key]; s != nil {
			s.missed = true
		}
	}
}

// trim keeps the histories within their budget. It drops first what is no longer measured, then what is worth least.
func (hs *Store) trim(at int64) {
	size := 0
	for _, s := range hs.all {
		size += s.bytes()
	}
	if size <= budget {
		return
	}
	worth := func(s *series) Rank {
		if s.current(at) {
			return s.rank + 2 // above all that is not measured, except for the sums
		}
		return s.rank
	}
	for _, key := range slices.SortedFunc(maps.Keys(hs.all), func(a, b uint64) int {
		x, y := hs.all[a], hs.all[b]
		return cmp.Or(cmp.Compare(worth(x), worth(y)), cmp.Compare(x.last, y.last), cmp.Compare(y.first, x.first))
	}) {
		size -= hs.all[key].bytes()
		if delete(hs.all, key); size <= budget*9/10 {
			break
		}
	}
}
