package versions

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sort"
	"time"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/moment"
	"fathom/watchers/versions/segments"
)

// State is the cluster at one moment, as far as its streams were known then.
type State struct {
	At       time.Time
	Revision int64

	index *index
}

// MissError refuses a time. Before and After are the nearest that the store has, or zero.
type MissError struct {
	Store                string
	Asked, Before, After time.Time
}

func (e *MissError) Error() string {
	now := time.Now()
	asked := moment.Format(e.Asked, now)
	before := moment.Format(e.Before.Add(-time.Second), now) // a typed time means the end of its second
	after := moment.Format(e.After, now)

	switch {
	case e.Before.IsZero() && e.After.IsZero():
		return e.Store + " has no objects yet"
	case e.Before.IsZero():
		return fmt.Sprintf("%s is out of reach: the earliest available time in %s is %s", asked, e.Store, after)
	case e.After.IsZero():
		return fmt.Sprintf("%s is out of reach: the last available time in %s is %s", asked, e.Store, before)
	default:
		return fmt.Sprintf("%s is in a gap in %s: the nearest available times are %s and %s", asked, e.Store, before, after)
	}
}

// segmentAt returns the last segment that began at or before a time, or -1.
func segmentAt(all []*segments.Segment, at time.Time) int {
	return sort.Search(len(all), func(i int) bool { return all[i].Start.After(at) }) - 1
}

// At returns the state at a time. The error is a [*MissError] if no stream was known then.
func (s *Store) At(at time.Time) (*State, error) {
	all := s.states.Segments()
	within := segmentAt(all, at)

	for i := within; i >= 0 && (i == within || !all[i].End().Before(at)); i-- { // on a border, either will do
		if state := s.indexOf(all, i).stateAt(at.UnixNano(), 0); state != nil {
			return state, nil
		}
	}

	miss := &MissError{Store: s.Name, Asked: at}
	for i := within; i >= 0 && miss.Before.IsZero(); i-- {
		miss.Before, _ = s.indexOf(all, i).neighbours(at.UnixNano())
	}
	for i := max(within, 0); i < len(all) && miss.After.IsZero(); i++ {
		_, miss.After = s.indexOf(all, i).neighbours(at.UnixNano())
	}

	return nil, miss
}

// Newest returns the last state that the store has.
func (s *Store) Newest() (*State, error) {
	state, err := s.At(s.Reach().Until)
	if miss, ok := errors.AsType[*MissError](err); ok && !miss.Before.IsZero() {
		return s.At(miss.Before)
	}

	return state, err
}

// AtRevision returns the state at a revision. After a restore, a number may have been used twice: near is a time in the
// sequence that is meant, or zero for the newest that has the number.
func (s *Store) AtRevision(revision int64, near time.Time) (*State, error) {
	all := s.states.Segments()
	meant := segmentAt(all, near)

	for i, segment := range slices.Backward(all) {
		isMeant := near.IsZero() || meant >= 0 && segment.Epoch == all[meant].Epoch
		isLater := i+1 < len(all) && all[i+1].Epoch == segment.Epoch && all[i+1].Revision < revision

		if revision > 0 && isMeant && !isLater && segment.Revision <= revision {
			if state := s.indexOf(all, i).stateAt(0, revision); state != nil {
				return state, nil
			}
		}
	}

	return nil, fmt.Errorf("%s does not have revision %d", s.Name, revision)
}

// stateAt takes a time or a revision. It returns nil if no stream was known then.
func (x *index) stateAt(at, revision int64) *State {
	x.mu.Lock()
	defer x.mu.Unlock()

	if revision == 0 {
		revision = x.revisionAt(at)
	} else if at = x.timeOf(revision); at == 0 {
		return nil
	}
	if !x.ready || at > x.end() {
		return nil
	}

	state := &State{At: fromNanos(at), Revision: revision, index: x}
	for _, c := range x.collections {
		if len(state.knownIn(c)) > 0 {
			return state
		}
	}

	return nil
}

// timeOf returns when a revision, or a later one, was first seen, or 0. A list at that very revision counts as complete.
func (x *index) timeOf(revision int64) int64 {
	i := sort.Search(len(x.clock), func(i int) bool { return x.clock[i].revision >= revision })
	if i == len(x.clock) {
		return 0
	}

	at := x.clock[i].at
	for _, p := range x.allPeriods() {
		if p.revision == revision && p.since-at < int64(listingSpread) {
			at = max(at, p.since)
		}
	}

	return at
}

func (x *index) allPeriods() (all []period) {
	for _, c := range x.collections {
		for _, periods := range c.periods {
			all = append(all, periods...)
		}
	}

	return slices.DeleteFunc(all, func(p period) bool { return p.since == 0 })
}

// Streams begin and end one after the other. A quiet one was last heard of up to a few minutes before it broke.
const (
	listingSpread = 30 * time.Second
	breakSpread   = 3 * time.Minute
)

// neighbours returns the times before and after a gap at which the most streams were known, or zero.
func (x *index) neighbours(gap int64) (before, after time.Time) {
	x.mu.Lock()
	defer x.mu.Unlock()

	var periods []period
	var ends, starts []int64

	for _, p := range x.allPeriods() {
		p.since, p.until = max(p.since, x.segment.Start.UnixNano()), min(p.until, x.end())

		switch {
		case !x.ready || p.since > p.until:
			continue
		case p.until < gap:
			ends = append(ends, p.until)
		case p.since > gap:
			starts = append(starts, p.since)
		}
		periods = append(periods, p)
	}

	slices.Sort(starts)
	slices.Sort(ends)
	slices.Reverse(ends)

	return bestCovered(ends, periods, breakSpread), bestCovered(starts, periods, listingSpread)
}

// bestCovered chooses among the times that are within a spread of the first.
func bestCovered(times []int64, periods []period, spread time.Duration) time.Time {
	var best int64
	most := 0

	for _, at := range times {
		if time.Duration(at-times[0]).Abs() > spread {
			break
		}

		covering := 0
		for _, p := range periods {
			if p.since <= at && at <= p.until {
				covering++
			}
		}
		if covering > most {
			best, most = at, covering
		}
	}

	return fromNanos(best)
}

// knownIn returns the namespaces of a resource's known streams, sorted. The caller holds the index's lock.
func (s *State) knownIn(c *collection) (namespaces coverage.Namespaces) {
	at := s.At.UnixNano()
	if c.unkept.at != 0 && c.unkept.at <= at {
		return nil
	}

	covers := func(p period) bool { return p.since <= at && at <= p.until && p.revision <= s.Revision }
	for namespace, periods := range c.periods {
		if slices.ContainsFunc(periods, covers) {
			namespaces = append(namespaces, namespace)
		}
	}

	slices.Sort(namespaces)
	return namespaces
}

// Resources returns those that the store has tried to collect.
func (s *State) Resources() (all []cluster.Resource) {
	s.index.mu.Lock()
	defer s.index.mu.Unlock()

	for _, name := range slices.Sorted(maps.Keys(s.index.collections)) {
		all = append(all, s.index.collections[name].resource)
	}

	return all
}

// Lacks returns nil if all objects of a resource in a namespace, or for "" in the cluster, are known. Otherwise the error
// matches [coverage.ErrNotCollected], and [coverage.CoveredBy] has the namespaces that are known instead.
func (s *State) Lacks(resource, namespace string) error {
	s.index.mu.Lock()
	defer s.index.mu.Unlock()

	c := s.index.collections[resource]
	if c == nil {
		return coverage.ErrNotCollected
	}

	switch known := s.knownIn(c); {
	case known.Has("") || known.Has(namespace):
		return nil
	case len(known) > 0:
		return coverage.Collected{Extent: coverage.SomeNamespaces, Covered: &known, Summary: "collected only in " + figure.Some(known, 3)}.Err()
	}

	return coverage.Uncollected(cmp.Or(c.unkept.why, s.whyLost(c, namespace), s.whyLost(c, ""))).Err()
}

func (s *State) whyLost(c *collection, namespace string) string {
	for _, p := range slices.Backward(c.periods[namespace]) {
		if p.since == 0 {
			return p.why
		}
		if p.until < s.At.UnixNano() {
			return cmp.Or(p.why, "between two polls")
		}
	}

	return ""
}

// Item is an object of a state.
type Item struct {
	Key     string // NAMESPACE/NAME, or NAME
	version version
}

// ErrDropped is the error for a version that did not fit the store's size.
var ErrDropped = coverage.Uncollected("dropped at the size limit").Err()

// Value reads the object. The caller must not modify it.
func (i Item) Value() ([]byte, error) {
	r, err := i.version.read()
	if err == nil && r.value == nil {
		err = ErrDropped
	}

	return r.value, err
}

// Items returns the known objects of a resource whose keys are in a range, in order. An empty end is none. With a limit, it
// counts the remaining ones.
func (s *State) Items(resource, from, end string, limit int64) (items []Item, remaining int64) {
	s.index.mu.Lock()
	defer s.index.mu.Unlock()

	c := s.index.collections[resource]
	if c == nil {
		return nil, 0
	}

	known := s.knownIn(c)
	lists := c.inOrder()

	for _, list := range lists[sort.Search(len(lists), func(i int) bool { return lists[i].key >= from }):] {
		namespace, _ := splitKey(list.key)

		switch v, exists := s.versionOf(list); {
		case end != "" && list.key >= end:
			return items, remaining
		case !exists || !known.Has("") && !known.Has(namespace):
		case limit > 0 && int64(len(items)) == limit:
			remaining++
		default:
			items = append(items, Item{Key: list.key, version: v})
		}
	}

	return items, remaining
}

func (s *State) versionOf(list *versionList) (_ version, exists bool) {
	for _, v := range slices.Backward(list.versions) {
		if v.revision <= s.Revision && (v.revision != 0 || v.at <= s.At.UnixNano()) {
			return v, !v.deleted
		}
	}

	return version{}, false
}
