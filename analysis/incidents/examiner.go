package incidents

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"fathom/analysis/faults"
	"fathom/watchers"
)

const (
	// podsPerMinute limits the log reads of all searches in a cluster.
	podsPerMinute = 30
	mostInFile    = 300

	examineAgain = time.Minute
	keptFor      = 10 * time.Minute // an examination, and a search that nobody shows
	roundTimeout = 8 * time.Second  // after which no further examination begins
)

// examiner keeps the examinations of a cluster, for its searches and previews. It is safe for concurrent use.
type examiner struct {
	mu       sync.Mutex
	known    map[subject]*examination
	began    []time.Time // the examinations of the last minute
	outdated time.Time   // earlier examinations are due
}

// subject changes when an examination no longer applies: with the source, the pod or the symptom.
type subject struct {
	turn                 watchers.Turn
	object, pod, symptom string
}

func subjectOf(turn watchers.Turn, f *faults.Fault) subject {
	s := subject{turn: turn, object: f.ID(), symptom: f.Symptom()}
	if f.PodRow != nil {
		s.pod = f.PodRow.ID()
	}

	return s
}

// lookup returns a function that gives the examination of a fault, or nil.
func (e *examiner) lookup(c Cluster) func(*faults.Fault) *examination {
	turn, now := c.Hub.Turn(), time.Now()

	return func(f *faults.Fault) *examination {
		e.mu.Lock()
		defer e.mu.Unlock()

		if x := e.known[subjectOf(turn, f)]; x != nil && now.Sub(x.at) < keptFor {
			return x
		}
		return nil
	}
}

func (e *examiner) isDue(examined time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()

	return time.Since(examined) >= examineAgain || examined.Before(e.outdated)
}

func (e *examiner) outdate() {
	e.mu.Lock()
	defer e.mu.Unlock()

	e.outdated = time.Now()
}

// examine returns a recent examination, or makes one.
func (e *examiner) examine(ctx context.Context, r *round, f *faults.Fault) *examination {
	if x := e.lookup(r.Cluster)(f); x != nil && !e.isDue(x.at) {
		return x
	}

	key := subjectOf(r.Hub.Turn(), f)
	x := r.examine(ctx, f)
	if ctx.Err() != nil { // it may lack anything
		return x
	}

	e.mu.Lock()
	defer e.mu.Unlock()

	maps.DeleteFunc(e.known, func(_ subject, old *examination) bool { return time.Since(old.at) >= keptFor })
	if e.known == nil {
		e.known = map[subject]*examination{}
	}
	e.known[key] = x

	return x
}

// hasBudget reports whether another examination may begin. If take is set, it counts that.
func (e *examiner) hasBudget(c Cluster, take bool) bool {
	e.mu.Lock()
	defer e.mu.Unlock()

	limit := podsPerMinute
	if !c.isLive() {
		limit = mostInFile
	}

	e.began = slices.DeleteFunc(e.began, func(at time.Time) bool { return time.Since(at) >= time.Minute })
	has := len(e.began) < limit
	if has && take {
		e.began = append(e.began, time.Now())
	}

	return has
}

// examineDue examines as many faults as the budget allows: first the most urgent of those that never were, then the
// others in turn.
func (e *examiner) examineDue(ctx context.Context, c Cluster, members []*member) {
	due := slices.DeleteFunc(members, func(m *member) bool { return !isExaminable(m.Fault) || !e.isDue(m.Examined) })
	slices.SortFunc(due, func(a, b *member) int {
		if order := a.Examined.Compare(b.Examined); order != 0 {
			return order
		}
		if hasLog(a.Fault) != hasLog(b.Fault) { // the others already have their cause
			return map[bool]int{true: -1, false: 1}[hasLog(a.Fault)]
		}
		return a.Order.Compare(b.Order)
	})

	inTime, cancel := c.limit(ctx, roundTimeout)
	defer cancel()

	// The scanner reads nothing else meanwhile.
	ctx, cancel = c.limit(ctx, roundTimeout+2*logTimeout)
	defer cancel()

	r := c.newRound()
	for _, m := range due {
		if inTime.Err() != nil || !e.hasBudget(c, true) {
			return
		}
		e.examine(ctx, r, m.Fault)
	}
}
