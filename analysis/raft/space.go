package raft

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/etcd"
)

// The parts of the quota that a database may use. As in etcd's own alerts, 95 % is critical, and so are four hours until it
// is full, and a file of which half is in use.
const (
	QuotaWarning  = 0.80
	QuotaCritical = 0.95
	QuotaSoon     = 4 * time.Hour

	fragmentedPart = 0.5
	fragmentedSize = 100 << 20
)

// A compaction counts as missing after a little more than two of the API server's intervals with something to compact.
const (
	compactionTime      = 11 * time.Minute
	compactionRevisions = 100
)

// QuotaUsed returns the size of a member's database as a part of its quota, or 0 if that is unknown.
func (m *Member) QuotaUsed() float64 {
	if m.Quota <= 0 {
		return 0
	}

	return float64(m.DBSize) / float64(m.Quota)
}

// IsFragmented reports whether a defragmentation is worth its pause.
func (m *Member) IsFragmented() bool {
	return m.DBSize > fragmentedSize && m.DBSizeInUse > 0 && float64(m.DBSizeInUse) < fragmentedPart*float64(m.DBSize)
}

// findSpaceFaults makes one finding for all members that have a problem, because they store the same data.
func (j *judge) findSpaceFaults() {
	responding := j.respondingPeers(nil)
	where := func(keep func(*Member) bool) []*Member {
		return slices.DeleteFunc(slices.Clone(responding), func(m *Member) bool { return !keep(m) })
	}

	j.findGrowth(where(j.growsTooFast))
	j.findNearQuota(where(func(m *Member) bool { return m.QuotaUsed() >= QuotaWarning }))

	if fragmented := where((*Member).IsFragmented); len(fragmented) > 0 {
		m := fragmented[0]
		use := fmt.Sprintf("%s of %s in use", figure.Bytes(m.DBSizeInUse), figure.Bytes(m.DBSize))
		f := j.add(Fragmented, finding.Warning, fragmented...).says("fragmented: "+use, "the database of "+listNames(fragmented)+" is fragmented: "+use)
		f.advises("Defragment one member at a time, the leader last.").Step = Step{Action: DefragmentAll}
	}

	if c := j.Compaction; j.hasCompactionStalled() {
		since := figure.Age(c.Looked.Sub(c.Since))
		f := j.add(Compaction, finding.Warning).
			says("no compaction for "+since, fmt.Sprintf("the API server has not compacted etcd for %s (%d revisions written since)", since, c.Revision-c.From))
		f.advises("Search the API server's log for \"compact\", and check its --etcd-compaction-interval. Until then, compact manually.")
		f.Step = Step{Action: Compact}
	}
}

func (j *judge) findNearQuota(members []*Member) {
	if len(members) == 0 {
		return
	}

	fullest := slices.MaxFunc(members, func(a, b *Member) int { return cmp.Compare(a.QuotaUsed(), b.QuotaUsed()) })
	severity := finding.Warning
	if fullest.QuotaUsed() >= QuotaCritical {
		severity = finding.Critical
	}

	used := fmt.Sprintf("%.0f %% of its quota", 100*fullest.QuotaUsed())
	f := j.add(NearQuota, severity, members...).says("database at "+used, "the database of "+listNames(members)+" is at "+used)
	f.shows(fmt.Sprintf("%s: %s of %s, %s in use", fullest.GetName(), figure.Bytes(fullest.DBSize), figure.Bytes(fullest.Quota), figure.Bytes(fullest.DBSizeInUse)))

	switch {
	case isFreedByDefragmenting(fullest):
		f.advises("Defragment one member at a time, the leader last: that frees enough.").Step = Step{Action: DefragmentAll}
	case j.mayBeHistory(fullest):
		f.advises("Compact the old revisions, then defragment one member at a time." + j.adviseOnAutoCompaction() +
			" If that frees too little, see what takes the space (:space).").Step = Step{Action: Compact}
		f.shows(describeHistory(fullest))
	default:
		f.advises(deleteOrGrow).Step = Step{View: "space"}
	}

	if fullest.IsGrowing() && !j.isGrowing { // otherwise the finding on growth names the writer
		j.nameWriter(f, fullest.Growth)
	}
}

const deleteOrGrow = "Raise --quota-backend-bytes on every member, or find what takes the space (:space) and delete it. Then compact and defragment."

// leavesRoom reports whether a database of a size is clear of the warning.
func leavesRoom(m *Member, size int64) bool {
	return size > 0 && float64(size) < 0.9*QuotaWarning*float64(m.Quota)
}

func isFreedByDefragmenting(m *Member) bool { return leavesRoom(m, m.DBSizeInUse) }

// uncompacted returns how many revisions a member keeps, and how many keys. ok is false without metrics.
func uncompacted(m *Member) (revisions, keys int64, ok bool) {
	if m.Metrics == nil || m.Metrics.CompactRevision == nil || m.Metrics.Keys == nil {
		return 0, 0, false
	}

	return m.Revision - int64(*m.Metrics.CompactRevision), int64(*m.Metrics.Keys), true
}

func describeHistory(m *Member) string {
	revisions, keys, ok := uncompacted(m)
	if !ok {
		return ""
	}

	return fmt.Sprintf("it keeps %s of %s", figure.Plural(int(revisions), "revision"), figure.Plural(int(keys), "key"))
}

func (j *judge) isCompactedByAPIServer() bool {
	return j.Compaction.Version > 0 && !j.hasCompactionStalled()
}

func (j *judge) hasCompactionStalled() bool {
	c := j.Compaction
	return c.Version > 0 && c.Looked.Sub(c.Since) > compactionTime && c.Revision-c.From >= compactionRevisions
}

// mayBeHistory is false only if the counts show that a compaction would free little. Their sizes are unknown, so a few old
// revisions may be all that there is.
func (j *judge) mayBeHistory(m *Member) bool {
	revisions, keys, ok := uncompacted(m)
	if ok && j.isCompactedByAPIServer() { // which it does every five minutes
		return revisions > keys
	}

	return hasHistory(m)
}

func hasHistory(m *Member) bool {
	revisions, _, ok := uncompacted(m)
	return !ok || revisions > 0
}

func (j *judge) adviseOnAutoCompaction() string {
	if j.Compaction.Version > 0 {
		return ""
	}

	return " Unless a client compacts, turn on automatic compaction (--auto-compaction-retention)."
}

// adviseOnNoSpace leaves out the steps that are not needed, because a compaction deletes history and a defragmentation pauses a member.
func (j *judge) adviseOnNoSpace(f *Finding) {
	members := j.respondingPeers(nil)
	isFree := func(m *Member) bool { return leavesRoom(m, m.DBSize) }

	unchecked := j.membersWhere(func(m *Member) bool { return !m.Stranger && !slices.Contains(members, m) })

	switch {
	case all(members, isFree) && len(unchecked) > 0: // a full member would raise it again
		f.advises("Disarm the alarm: the space is free on the members that answer. Defragment " + listNames(unchecked) + " before it rejoins.")
		f.Step = Step{Action: Disarm}
	case all(members, isFree):
		f.advises("Disarm the alarm: the space is already free.").Step = Step{Action: Disarm}
	case all(members, isFreedByDefragmenting):
		f.advises("Defragment each member, then disarm the alarm.").Step = Step{Action: DefragmentAll}
	case slices.ContainsFunc(members, hasHistory):
		f.advises("Compact, defragment each member, then disarm the alarm, in that order." + j.adviseOnAutoCompaction())
		f.Step = Step{Action: RecoverNoSpace}
	default:
		f.advises(deleteOrGrow + " Disarm the alarm last.").Step = Step{View: "space"}
	}
}

// growthPause ends a growth, because a burst leaves its slope in the trend for minutes.
const growthPause = 20 * time.Second

// IsGrowing reports whether the database has grown lately, and not only in a burst that its trend still shows.
func (m *Member) IsGrowing() bool {
	return m.Growth.BytesPerSecond > 0 && unchangedFor(m) < growthPause
}

func unchangedFor(m *Member) time.Duration {
	return etcd.Span(m.Lately(func(s etcd.Sample) bool { return s.DBSize == m.DBSize }))
}

func (j *judge) growsTooFast(m *Member) bool {
	unchanged := unchangedFor(m)

	if !m.Growth.Known {
		if fillsQuotaSoon(m) && unchanged < growthPause/4 {
			j.await("the growth of the database")
		}
		return false
	}

	return m.Growth.UntilQuota > 0 && m.Growth.UntilQuota < QuotaSoon && unchanged < growthPause
}

// fillsQuotaSoon extends the few samples there are, only to decide whether more are worth waiting for.
func fillsQuotaSoon(m *Member) bool {
	if len(m.History) == 0 || m.Quota <= 0 {
		return false
	}

	perSecond := float64(m.DBSize-m.History[0].DBSize) / max(1, etcd.Span(m.History).Seconds())
	return perSecond*(30*time.Minute).Seconds() > float64(m.Quota-m.DBSize)
}

func (j *judge) findGrowth(members []*Member) {
	if len(members) == 0 {
		return
	}

	first := slices.MinFunc(members, func(a, b *Member) int { return cmp.Compare(a.Growth.UntilQuota, b.Growth.UntilQuota) })
	left, rate := figure.Age(first.Growth.UntilQuota), figure.Bytes(int64(first.Growth.BytesPerSecond))

	f := j.add(Growth, finding.Warning, members...).says("full in "+left, fmt.Sprintf("the database is growing by %s/s and will reach its quota in %s", rate, left))
	f.advises("Find the keys that are written most (:watch), and stop their writer.").Step = Step{View: "watch"}
	j.nameWriter(f, first.Growth)
}
