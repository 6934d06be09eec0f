package timeline

import (
	"maps"
	"slices"
	"time"

	"fathom/watchers/kinds"
)

// limits bound the memory of a timeline.
type limits struct {
	entries      int
	perObject    int // applies only when there are too many entries, so that one busy object does not displace the rest
	versionBytes int
}

var (
	changeLimits = limits{entries: 20_000, perObject: 200, versionBytes: 48 << 20}
	churnLimits  = limits{entries: 10_000, perObject: 10_000}
)

// store keeps the newest entries, by key. It is not safe for concurrent use.
type store struct {
	limits  limits
	entries map[string]*Entry
	bytes   int

	floor        time.Time // entries before it were dropped
	versionFloor time.Time // entries up to it have lost their versions
	thinned      map[kinds.ObjectName]bool
}

func newStore(l limits) *store {
	return &store{limits: l, entries: map[string]*Entry{}, thinned: map[kinds.ObjectName]bool{}}
}

// put adds or updates an entry, and reports whether that changed anything.
func (s *store) put(entry *Entry) bool {
	if entry.At.Before(s.floor) {
		return false
	}

	if old := s.entries[entry.Key]; old != nil {
		if old.Summary == entry.Summary && (old.Revision != 0 || entry.Revision == 0) {
			return false
		}
		if old.Revision != 0 { // the first version of a Helm revision says when it was made
			entry.Revision = old.Revision
		}
		s.bytes -= old.versionBytes()
	}

	s.entries[entry.Key] = entry
	s.bytes += entry.versionBytes()

	if len(s.entries) > s.limits.entries || s.bytes > s.limits.versionBytes {
		s.trim()
	}

	return true
}

// trim frees a quarter of a limit at once, so that its cost is spread over many entries.
func (s *store) trim() {
	newestFirst := slices.SortedFunc(maps.Values(s.entries), func(a, b *Entry) int { return Compare(b, a) })

	if len(newestFirst) > s.limits.entries {
		newestFirst = s.dropOldest(s.thinBusyObjects(newestFirst))
	}

	clear(s.entries)
	s.bytes = 0
	full := false

	for _, entry := range newestFirst {
		full = full || s.bytes+entry.versionBytes() > s.limits.versionBytes*3/4
		if full && entry.versionBytes() > 0 {
			entry = s.withoutVersions(entry)
		}

		s.entries[entry.Key] = entry
		s.bytes += entry.versionBytes()
	}
}

func (s *store) thinBusyObjects(newestFirst []*Entry) []*Entry {
	counts := map[kinds.ObjectName]int{}

	return slices.DeleteFunc(newestFirst, func(entry *Entry) bool {
		name := entry.Object.ObjectName
		counts[name]++
		if counts[name] > s.limits.perObject {
			s.thinned[name] = true
		}

		return counts[name] > s.limits.perObject
	})
}

func (s *store) dropOldest(newestFirst []*Entry) []*Entry {
	keep := s.limits.entries * 3 / 4
	if len(newestFirst) <= keep {
		return newestFirst
	}

	s.floor = newestFirst[keep].At.Add(time.Nanosecond)
	return newestFirst[:keep]
}

func (s *store) withoutVersions(entry *Entry) *Entry {
	if entry.At.After(s.versionFloor) {
		s.versionFloor = entry.At
	}

	stripped := *entry
	stripped.Before = nil
	stripped.After = nil
	stripped.Details = []string{"The diff was dropped to limit memory. Open this object's own timeline to see it."}

	return &stripped
}
