package recovery

import (
	"cmp"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/watchers/snapdate"
)

// maxVerifiedBesideNamed limits the reading of backups that cannot be chosen, and only serve as evidence.
const maxVerifiedBesideNamed = 3

// verifyFromBest calls verify for each pending source that no verified backup outranks, from the newest down, and then
// sorts the sources. A pending source's date is an upper bound, so verifying one never makes it better.
func verifyFromBest(sources []*source, verify func(*source)) {
	hasNamed := slices.ContainsFunc(sources, func(s *source) bool { return s.named })
	verified := 0

	slices.SortStableFunc(sources, compareData)
	for _, s := range sources {
		if !s.pending {
			continue
		}

		s.outrankedBy = findBetterBackup(sources, s)
		hasEnough := hasNamed && verified == maxVerifiedBesideNamed
		if s.outrankedBy != nil || hasEnough {
			continue
		}

		verify(s)
		verified++
	}

	sortByLoss(sources)
}

// findBetterBackup returns a verified backup that makes it pointless to read a pending source, or nil.
func findBetterBackup(sources []*source, pending *source) *source {
	for _, s := range sources {
		if s.kind == ownDatabase || !s.isGood() || compareData(s, pending) > 0 {
			continue
		}

		// A file of unknown ownership only speaks for the cluster that it is from.
		isComparable := s.ownership == thisCluster || s.sharesMemberWith(pending) || pending.db.err != nil

		// Without a time in the data, only the revision shows that the other file has nothing newer.
		hasLowerRevision := pending.db.err == nil && pending.db.revision <= s.db.revision
		isNewer := s.date.IsFromData() || hasLowerRevision

		if isComparable && isNewer {
			return s
		}
	}

	return nil
}

// isGood reports whether a source could be restored without a warning about its data.
func (s *source) isGood() bool {
	return s.usable() && !s.empty && s.ownership != otherCluster && !s.hasAlarm(pb.AlarmType_CORRUPT)
}

func (s *source) sharesMemberWith(other *source) bool {
	for _, member := range s.db.members {
		if slices.ContainsFunc(other.db.members, member.SharesPeerURL) {
			return true
		}
	}

	return false
}

// sortByLoss puts the source that loses least first.
func sortByLoss(sources []*source) {
	markStrangers(sources)
	slices.SortStableFunc(sources, compareLoss)

	// A clock that is slightly wrong must not put a backup before this member's own database.
	best := sources[0]
	for i, s := range sources {
		isGoodOwn := s.kind == ownDatabase && s.usable() && !s.empty
		if isGoodOwn && s.db.revision >= best.db.revision && !best.postdates(s) {
			copy(sources[1:], sources[:i])
			sources[0] = s
			return
		}
	}
}

// markStrangers finds the files of unknown ownership that share no member with any that is proved to be this cluster's.
func markStrangers(sources []*source) {
	proved := slices.DeleteFunc(slices.Clone(sources), func(s *source) bool { return !s.isGood() || s.ownership != thisCluster })

	for _, s := range sources {
		isUnproved := s.usable() && !s.named && s.ownership == unknownCluster
		s.stranger = isUnproved && len(proved) > 0 && !slices.ContainsFunc(proved, s.sharesMemberWith)
	}
}

// postdates reports whether this cluster wrote a source's data later than another's, by more than clocks differ. If the
// other has the higher revision, it is from before a restore.
func (s *source) postdates(other *source) bool {
	isDated := s.ownership == thisCluster && s.date.IsFromData() && other.usable()
	return isDated && s.date.At().Sub(other.date.At()) > snapdate.ClockSlack
}

func compareLoss(a, b *source) int {
	return cmp.Or(
		falseFirst(!a.usable(), !b.usable()),
		falseFirst(a.ownership == otherCluster, b.ownership == otherCluster),
		falseFirst(a.empty, b.empty),
		falseFirst(a.stranger, b.stranger),
		compareData(a, b),
	)
}

// compareData goes by time before revision, because a restore without a bump takes the revision back.
func compareData(a, b *source) int {
	return cmp.Or(b.date.Compare(a.date), cmp.Compare(b.db.revision, a.db.revision))
}

// findRival returns a backup that may be newer than an undated one, or nil. It has a higher revision in an older file:
// either the undated one is a later copy, or the cluster was restored between the two.
func (s *survey) findRival(best *source) *source {
	if best.date.IsFromData() {
		return nil
	}

	var rival *source
	highest := best.db.revision
	for _, c := range s.sources {
		if c.kind != ownDatabase && c.isGood() && !c.stranger && c.db.revision > highest {
			rival = c
			highest = c.db.revision
		}
	}

	return rival
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	default:
		return 1
	}
}
