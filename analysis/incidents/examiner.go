package incidents

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"fathom/analysis/faults"
)

const (
	// podsPerMinute limits the log reads of all searches in a cluster.
	podsPerMinute = 30
	mostInFile    = 100
	mostAtOnce    = 6 // each takes about ten requests, one after the other

	examineAgain = time.Minute
	keptFor      = 10 * time.Minute // an examination, and a search that nobody shows

)

// examiner keeps the examinations of a cluster, for its searches and previews. It is safe for concurrent use.
type examiner struct {
	mu       sync.Mutex
	known    map[subject]*examination
	began    []time.Time // the examinations of the last minute
	outdated time.Time   // earlier examinations are due
}

// subject changes when an examination no longer applies: with the pod or the symptom. It does not when the hub falls
// back on etcd, where no log can be read.
type subject struct{ object, pod, symptom string }

func subjectOf(f *faults.Fault) subject {
	s := subject{object: f.ID(), symptom: f.Symptom()}
	if f.PodRow != nil {
		s.pod = f.PodRow.ID()
	}

	return s
}

// lookup returns the examination of a fault, or nil.
func (e *examiner) lookup(f *faults.Fault) *examination {
	e.mu.Lock()
	defer e.mu.Unlock()

	if x := e.known[subjectOf(f)]; x != nil && time.Since(x.at) < keptFor {
		return x
	}
	return nil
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

// examine returns a recent examination, or makes one if the budget allows. That of a selected object is made anyway, since
// its preview shows the same log. The result may be nil.
func (e *examiner) examine(ctx context.Context, r *round, f *faults.Fault, isSelected bool) *examination {
	before := e.lookup(f)
	if before != nil && !e.isDue(before.at) {
		return before
	}
	if !e.takeBudget(r.Cluster) && !isSelected {
		return before
	}

	x := r.examine(ctx, f)
	if saysLess := x.lacksLog && before != nil && !before.lacksLog; saysLess || ctx.Err() != nil {
		return before
	}

	e.mu.Lock()
	defer e.mu.Unlock()

	maps.DeleteFunc(e.known, func(_ subject, old *examination) bool { return time.Since(old.at) >= keptFor })
	if e.known == nil {
		e.known = map[subject]*examination{}
	}
	e.known[subjectOf(f)] = x

	return x
}

// budget returns how many examinations may begin. The caller holds the lock.
func (e *examiner) budget(c Cluster) int {
	e.began = slices.DeleteFunc(e.began, func(at time.Time) bool { return time.Since(at) >= time.Minute })
	if !c.isLive() {
		return mostInFile - len(e.began)
	}

	return podsPerMinute - len(e.began)
}

func (e *examiner) hasBudget(c Cluster) bool {
	e.mu.Lock()
	defer e.mu.Unlock()

	return e.budget(c) > 0
}

func (e *examiner) takeBudget(c Cluster) bool {
	e.mu.Lock()
	defer e.mu.Unlock()

	has := e.budget(c) > 0
	if has {
		e.began = append(e.began, time.Now())
	}

	return has
}

// examineDue examines as many faults as the budget allows: first the most urgent of those that never were, then the
// others in turn.
func (e *examiner) examineDue(ctx context.Context, c Cluster, members []*member, timeout time.Duration) {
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

	e.mu.Lock()
	due = due[:min(len(due), max(e.budget(c), 0))]
	e.mu.Unlock()

	ctx, cancel := c.limit(ctx, timeout)
	defer cancel()

	var workers errgroup.Group
	workers.SetLimit(mostAtOnce)

	r := c.newRound()
	for _, m := range due {
		workers.Go(func() error {
			if ctx.Err() == nil {
				e.examine(ctx, r, m.Fault, false)
			}
			return nil
		})
	}
	_ = workers.Wait() // none fails
}
