package raft

import (
	"slices"
	"time"

	"fathom/internal/finding"
)

const (
	// lingerTime is how long a finding outlasts its evidence, unless other evidence replaces it. A load comes in longer waves.
	lingerTime     = 15 * time.Second
	loadLingerTime = 40 * time.Second
	// confirmTime is how long a member must stand out while all are unsteady.
	confirmTime = 5 * time.Second
)

// Sighting is a finding before it is linked to others.
type Sighting struct {
	Finding
	First, At   time.Time // when its evidence was first and last complete
	IsConfirmed bool
}

// steady makes a verdict change with new evidence alone. It holds back a finding that a passing load may explain, and carries over
// those whose evidence is only missing.
func (j *judge) steady() {
	mayPass := j.Earlier != nil && j.isUnsteady()
	j.Sightings = []Sighting{}

	j.found = slices.DeleteFunc(j.found, func(f *Finding) bool {
		if f.isCommon {
			return false
		}

		seen := Sighting{Finding: *f, First: j.now, At: j.now}
		if i := slices.IndexFunc(j.Earlier, func(earlier Sighting) bool { return earlier.Key() == f.Key() }); i >= 0 {
			seen.First = j.Earlier[i].First
			seen.IsConfirmed = j.Earlier[i].IsConfirmed
		}

		needsTime := mayPass && f.is(fluctuates) && !f.isShared() && f.Severity > finding.Info
		seen.IsConfirmed = seen.IsConfirmed || !needsTime || j.now.Sub(seen.First) >= confirmTime
		j.Sightings = append(j.Sightings, seen)

		if !seen.IsConfirmed {
			j.await("whether the slowness lasts")
		}
		return !seen.IsConfirmed
	})

	fresh := slices.Clone(j.found)
	for _, earlier := range j.Earlier {
		if earlier.IsConfirmed && j.now.Sub(earlier.At) < earlier.lingersFor() && j.stillHolds(earlier.Finding, fresh) {
			j.Sightings = append(j.Sightings, earlier)
			j.found = slices.DeleteFunc(j.found, func(f *Finding) bool { return f.Key() == earlier.Key() })
			j.found = append(j.found, &earlier.Finding)
		}
	}
}

// lingersFor is short for a measurement that was over its limit only briefly, as the first samples often are.
func (s Sighting) lingersFor() time.Duration {
	longest := lingerTime
	if s.isShared() || s.Cause == FathomStarved {
		longest = loadLingerTime
	}
	if !s.is(fluctuates) {
		return longest
	}

	return min(longest, confirmTime+s.At.Sub(s.First))
}

func (j *judge) stillHolds(earlier Finding, fresh []*Finding) bool {
	members := j.membersWhere(earlier.concerns)
	isFoundAgain := slices.ContainsFunc(fresh, func(f *Finding) bool { return f.Key() == earlier.Key() && !f.isCommon })
	if isFoundAgain || len(members) < len(earlier.Members) {
		return false
	}

	isReplaced := slices.ContainsFunc(fresh, func(f *Finding) bool {
		isOwnCause := f.is(disturbs) && !f.isShared() && !f.isCommon
		isPartOfIt := len(earlier.Members) == 1 && len(f.Members) == 2 && f.Cause == SlowNetwork

		return isOwnCause && !isPartOfIt && slices.ContainsFunc(members, f.concerns)
	})
	hasMissedPoll := func(m *Member) bool { return m.TimesOut && j.now.Sub(m.LastSeen) < lingerTime }

	switch {
	case earlier.isShared():
		return true
	case earlier.Cause == Starved && j.load > 0 && !j.greetsLaterThanPeers(members[0]): // the others have turned out as slow
		return false
	case earlier.is(fluctuates):
		return !isReplaced
	}
	return !isReplaced && slices.ContainsFunc(members, hasMissedPoll)
}
