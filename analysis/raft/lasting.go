package raft

import (
	"slices"
	"time"
)

// lingerTime is how long a finding outlasts its evidence, unless other evidence replaces it.
const lingerTime = 15 * time.Second

// Sighting is a finding before it is linked to others, and when its evidence was last complete.
type Sighting struct {
	Finding
	At time.Time
}

// keepEarlier carries over the findings whose evidence is only missing, so that a verdict changes with new evidence alone.
func (j *judge) keepEarlier() {
	fresh := slices.Clone(j.found)
	for _, f := range fresh {
		if !f.isCommon {
			j.Sightings = append(j.Sightings, Sighting{Finding: *f, At: j.now})
		}
	}

	for _, earlier := range j.Earlier {
		if j.now.Sub(earlier.At) < lingerTime && j.stillHolds(earlier.Finding, fresh) {
			j.Sightings = append(j.Sightings, earlier)
			j.found = append(j.found, &earlier.Finding)
		}
	}
}

func (j *judge) stillHolds(earlier Finding, fresh []*Finding) bool {
	members := j.membersWhere(earlier.concerns)
	isFoundAgain := slices.ContainsFunc(fresh, func(f *Finding) bool { return f.Key() == earlier.Key() && !f.isCommon })
	if isFoundAgain || len(members) < len(earlier.Members) {
		return false
	}

	isReplaced := slices.ContainsFunc(fresh, func(f *Finding) bool {
		isOwnCause := f.is(disturbs) && !f.isShared() && !f.isCommon
		return isOwnCause && slices.ContainsFunc(members, f.concerns)
	})
	hasMissedPoll := func(m *Member) bool { return m.TimesOut && j.now.Sub(m.LastSeen) < lingerTime }

	switch {
	case earlier.isShared():
		return true
	case earlier.is(fluctuates):
		return !isReplaced
	}
	return !isReplaced && slices.ContainsFunc(members, hasMissedPoll)
}
