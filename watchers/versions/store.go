// Package versions keeps the earlier versions of a cluster's objects, in memory or as a recording on disk.
//
// A store has three logs, so that frequent writes do not displace rare ones. The changes have both versions of each write
// that is more than a status update. The churn has the same for controllers' pods and ReplicaSets. The states have every
// version once, and give the whole cluster at any moment.
package versions

import (
	"cmp"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"fathom/watchers/versions/segments"
)

// Limits bound a store. It drops its oldest versions first.
type Limits struct {
	Size int64         // in compressed bytes
	Age  time.Duration // 0 for none
	// Routine is how many routine objects a resource may have before its states are no longer kept; 0 for any number.
	Routine int
}

// Store is the history of one cluster. It is safe for concurrent use. After a write has failed, it can only be read.
type Store struct {
	// Name is untrusted text for sentences: "the collected history", or a recording's directory.
	Name string
	// Cluster identifies the cluster of a recording. It is empty in memory.
	Cluster string

	limits                 Limits
	changes, churn, states lane
	lock                   *os.File // nil unless this process writes the recording
	failure                atomic.Pointer[error]
	overflowed             atomic.Bool
	deletions              atomic.Int64

	writing sync.Mutex
	writer  writer
	current atomic.Pointer[index] // of the segment that this process writes

	loading sync.Mutex
	loaded  []*index // the others that were used last
}

// lane is one log with its share of the size.
type lane struct {
	*segments.Log
	maxSize int64
	open    *segments.Segment // nil until this process writes
}

// NewStore returns an empty store in memory.
func NewStore(limits Limits) *Store {
	return newStore("the collected history", limits, [3]*segments.Log{segments.NewLog(), segments.NewLog(), segments.NewLog()})
}

func newStore(name string, limits Limits, logs [3]*segments.Log) *Store {
	return &Store{
		Name:    name,
		limits:  limits,
		changes: lane{Log: logs[0], maxSize: limits.Size / 100 * 22},
		churn:   lane{Log: logs[1], maxSize: limits.Size / 100 * 8},
		states:  lane{Log: logs[2], maxSize: limits.Size / 100 * 70},
		writer:  writer{fingerprints: map[uint64]uint64{}, hidden: map[uint64]hiddenValues{}},
	}
}

func (s *Store) lanes() []*lane { return []*lane{&s.changes, &s.churn, &s.states} }

// IsRecording reports whether the store is on disk. Its values are then masked.
func (s *Store) IsRecording() bool { return s.Cluster != "" }

// Err returns why nothing is written any more, or nil. It does not block.
func (s *Store) Err() error {
	if err := s.failure.Load(); err != nil {
		return *err
	}

	return nil
}

func (s *Store) fail(err error) {
	if err != nil {
		s.failure.CompareAndSwap(nil, &err)
	}
}

// Overflowed reports whether the current version of some objects did not fit the size. It does not block.
func (s *Store) Overflowed() bool { return s.overflowed.Load() }

// Deletions counts those that this process has added, without routine ones. It does not block.
func (s *Store) Deletions() int64 { return s.deletions.Load() }

// Size returns the compressed bytes.
func (s *Store) Size() int64 { return s.changes.Size() + s.churn.Size() + s.states.Size() }

// Reach is the period that a store has. Its times are zero if the store is empty.
type Reach struct {
	Since, Until time.Time
	// Expired means that changes before Since were dropped at a limit.
	Expired bool
	// ChurnSince and StatesSince are zero unless these do not reach back as far as the changes.
	ChurnSince, StatesSince time.Time
}

// Reach returns how far the store goes.
func (s *Store) Reach() (reach Reach) {
	for _, l := range s.lanes() {
		all := l.Segments()
		if len(all) == 0 {
			continue
		}

		if end := all[len(all)-1].End(); end.After(reach.Until) {
			reach.Until = end
		}

		first := all[0]
		reach.Since = cmp.Or(reach.Since, first.Start)

		switch {
		case l == &s.changes:
			reach.Expired = first.Number > 1
		case first.Number == 1 || !first.Start.After(reach.Since):
		case l == &s.churn:
			reach.ChurnSince = first.Start
		default:
			reach.StatesSince = first.Start
		}
	}

	return reach
}

// mostLoaded is enough to step across the border of two segments without reading either again.
const mostLoaded = 2

// indexOf returns the index of one of the segments of states.
func (s *Store) indexOf(all []*segments.Segment, i int) *index {
	if current := s.current.Load(); current != nil && current.segment == all[i] {
		return current
	}

	s.loading.Lock()
	x := newIndex(all[i])
	if at := slices.IndexFunc(s.loaded, func(x *index) bool { return x.segment == all[i] }); at >= 0 {
		x = s.loaded[at]
	} else {
		s.loaded = append([]*index{x}, s.loaded[:min(len(s.loaded), mostLoaded-1)]...)
	}
	s.loading.Unlock()

	var next *segments.Segment
	if i+1 < len(all) {
		next = all[i+1]
	}
	x.load(next)

	return x
}
