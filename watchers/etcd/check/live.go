package check

import (
	"cmp"
	"slices"
	"time"
)

// Live is the state of the live checks. It is immutable.
type Live struct {
	Since time.Time
	What  string // description of what is watched; untrusted text
	// Kubernetes is true if an API server stores its objects there.
	Kubernetes bool
	Members    []LiveMember
	Rules      []RuleCount
	Breaches   []Breach // newest first, at most 32
	Broken     uint64   // number of breaches since Since
}

// LiveMember is the state of the watch on one member.
type LiveMember struct {
	ID       uint64
	Name     string // untrusted text
	Watching bool
	Denied   bool      // access is denied
	Why      string    // why there is no watch; untrusted text
	Since    time.Time // since when there has been, or has not been, a watch
	Events   uint64
	Breaches int

	// Delay is the time from the write of an event to its arrival: the median of the latest events in the last minute.
	// It uses the writer's clock, which is in the object, and is negative if that clock is ahead of ours. HasDelay is
	// false if no event contains a time, because only Leases of Kubernetes do.
	Delay    time.Duration
	HasDelay bool
	// Late is how much later than from the fastest member events arrive: the 90th percentile of the latest events in
	// the last minute. It only uses our own clock.
	Late    time.Duration
	HasLate bool
	// Progress is how long the last progress request took, or 0 if none was answered.
	Progress time.Duration
}

// RuleCount is how often a rule was checked, and how often it was broken.
type RuleCount struct {
	Rule            Rule
	Checked, Broken uint64
}

// Live returns the latest state. The pointer stays the same while nothing changes.
func (c *Checker) Live() *Live {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.live != nil && c.liveGen == c.gen {
		return c.live
	}
	l := &Live{Since: c.since, What: c.reach.words(c.etcd.Prefix()), Broken: c.broken,
		Kubernetes: c.reach.kubernetes}
	counts, now := c.counts, time.Now()
	for _, a := range c.canaries {
		m := a.LiveMember
		m.Delay, m.HasDelay = a.delay.quantile(0.5, now)
		m.Late, m.HasLate = a.late.quantile(0.9, now)
		for r := range numRules {
			counts[r] += a.counts[r]
		}
		l.Members = append(l.Members, m)
	}
	slices.SortFunc(l.Members, func(a, b LiveMember) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	l.Breaches = slices.Clone(c.breaches)
	slices.Reverse(l.Breaches)
	for _, r := range Rules() {
		n := RuleCount{Rule: r, Checked: counts[r]}
		for _, b := range c.breaches {
			if b.Rule == r {
				n.Broken++
			}
		}
		l.Rules = append(l.Rules, n)
	}
	c.live, c.liveGen = l, c.gen
	return l
}

// samples contains the latest values of a measurement.
type samples struct {
	ring [64]sample
	n    int
}

type sample struct {
	at time.Time
	d  time.Duration
}

// sampleFresh is how long a sample counts as current.
const sampleFresh = time.Minute

func (s *samples) add(now time.Time, d time.Duration) {
	s.ring[s.n%len(s.ring)] = sample{now, d}
	s.n++
}

// quantile returns a quantile of the current samples. It returns false if there are none.
func (s *samples) quantile(q float64, now time.Time) (time.Duration, bool) {
	var fresh []time.Duration
	for _, x := range s.ring[:min(s.n, len(s.ring))] {
		if now.Sub(x.at) <= sampleFresh {
			fresh = append(fresh, x.d)
		}
	}
	if len(fresh) == 0 {
		return 0, false
	}
	slices.Sort(fresh)
	return fresh[min(len(fresh)-1, int(q*float64(len(fresh))))], true
}

// firsts remembers when each of the latest revisions first arrived from any member.
type firsts struct {
	ring [256]struct {
		rev int64
		at  time.Time
	}
}

// lateness records the arrival of a revision, and returns how much later it is than the first.
func (f *firsts) lateness(rev int64, now time.Time) time.Duration {
	e := &f.ring[uint64(rev)%uint64(len(f.ring))]
	if e.rev != rev {
		if e.rev < rev {
			e.rev, e.at = rev, now
		}
		return 0
	}
	return now.Sub(e.at)
}
