package history

import (
	"cmp"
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
	entries map[string]*Change
	bytes   int

	floor        time.Time // entries before it were dropped
	versionFloor time.Time // entries up to it have lost their versions
	thinned      map[kinds.ObjectName]bool
}

func newStore(l limits) *store {
	return &store{limits: l, entries: map[string]*Change{}, thinned: map[kinds.ObjectName]bool{}}
}

// put adds or updates an entry, and reports whether that changed anything.
func (s *store) put(entry *Change) bool {
	if entry.At.Before(s.floor) {
		return false
	}

	if old := s.entries[entry.Key]; old != nil {
		if entry = reconcile(old, entry); entry == old {
			return false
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

// reconcile returns what to keep of two reports with one key: old itself if the other adds nothing.
func reconcile(old, entry *Change) *Change {
	if old.Source.HasVersions() && entry.Source.HasVersions() && old.Type != Election {
		return combineHistories(old, entry)
	}

	best := *entry
	if entry.helmVersion < old.helmVersion {
		best = *old
	}

	// The first version of a Helm revision says when it was made.
	best.Revision = min(cmp.Or(old.Revision, entry.Revision), cmp.Or(entry.Revision, old.Revision))
	if best.Summary == old.Summary && best.Revision == old.Revision && best.helmVersion == old.helmVersion {
		return old
	}

	return &best
}

// combineHistories takes the description of the history that knows most, and notes all that have the change.
func combineHistories(old, entry *Change) *Change {
	best, other := *old, entry
	if vagueness(entry) < vagueness(old) {
		best, other = *entry, old
	}

	best.InEtcd = old.InEtcd || entry.InEtcd
	if best.store == nil {
		best.store, best.storedAt = other.store, other.storedAt
	}
	if old.deleted != nil {
		best.deleted = old.deleted.Combined(entry.deleted)
	}
	if best.Estimated && !other.Estimated {
		best.At, best.Estimated, best.window = other.At, false, 0
	}

	return &best
}

func vagueness(entry *Change) int {
	score := slices.Index(sourcesByDetail, entry.Source)

	for _, lacks := range []bool{entry.opaque, entry.summarised, entry.Before == nil} {
		if lacks {
			score += len(sourcesByDetail)
		}
	}

	return score
}

// forgetEtcd is for when etcd's revisions have come to mean other changes. The entries keep their own versions.
func (s *store) forgetEtcd() {
	for key, entry := range s.entries {
		if entry.InEtcd {
			s.entries[key] = new(*entry)
			s.entries[key].InEtcd = false
		}
	}
}

// trim frees a quarter of a limit at once, so that its cost is spread over many entries.
func (s *store) trim() {
	newestFirst := slices.SortedFunc(maps.Values(s.entries), func(a, b *Change) int { return Compare(b, a) })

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

func (s *store) thinBusyObjects(newestFirst []*Change) []*Change {
	counts := map[kinds.ObjectName]int{}

	return slices.DeleteFunc(newestFirst, func(entry *Change) bool {
		name := entry.Object.ObjectName
		counts[name]++
		if counts[name] > s.limits.perObject {
			s.thinned[name] = true
		}

		return counts[name] > s.limits.perObject
	})
}

func (s *store) dropOldest(newestFirst []*Change) []*Change {
	keep := s.limits.entries * 3 / 4
	if len(newestFirst) <= keep {
		return newestFirst
	}

	s.floor = newestFirst[keep].At.Add(time.Nanosecond)
	return newestFirst[:keep]
}

func (s *store) withoutVersions(entry *Change) *Change {
	if entry.At.After(s.versionFloor) {
		s.versionFloor = entry.At
	}

	stripped := *entry
	stripped.Before = nil
	stripped.After = nil
	stripped.Details = []string{"The diff was dropped to limit memory. Open this object's own timeline to see it."}

	return &stripped
}
