package logs

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/fleet"
	"fathom/watchers/feed"
	"fathom/watchers/podlogs"
)

func newMergedLogs(env *views.Env, r pane.Ref) (pane.Pane, error) {
	p, err := newLogs(env.FirstOpenMember().Env, r)
	p.(*logsPane).members = env.Members
	return p, err
}

// tailPatience is how long the first lines wait for those of other clusters, so that the tails are sorted together.
const tailPatience = time.Second

// mergedLogs is the logs of the same pods in several clusters.
type mergedLogs struct {
	members []*views.Member
	sources []logSource // by member; nil for one that could not be opened
	began   time.Time
}

func (p *logsPane) openMerged() *mergedLogs {
	m := &mergedLogs{members: p.members, sources: make([]logSource, len(p.members)), began: time.Now()}

	for i, member := range p.members {
		if member.Err == nil {
			m.sources[i] = p.openIn(member.Env.Hub)
		}
	}

	return m
}

func (m *mergedLogs) each(yield func(*views.Member, logSource) bool) {
	for i, source := range m.sources {
		if source != nil && !yield(m.members[i], source) {
			return
		}
	}
}

// Drain sorts only the lines that have arrived since the last call: a slow cluster does not hold back the others.
func (m *mergedLogs) Drain(most int) (lines []podlogs.Line) {
	if time.Since(m.began) < tailPatience {
		return nil
	}

	for member, source := range m.each {
		own := source.Drain(most / len(m.sources))
		for i := range own {
			own[i].Context = member.Name
		}
		lines = interleave(lines, own)
	}

	return lines
}

// interleave keeps the order within each list, in which notes have no time.
func interleave(a, b []podlogs.Line) []podlogs.Line {
	merged := make([]podlogs.Line, 0, len(a)+len(b))

	for len(a) > 0 && len(b) > 0 {
		if b[0].Time.Before(a[0].Time) {
			merged, b = append(merged, b[0]), b[1:]
		} else {
			merged, a = append(merged, a[0]), a[1:]
		}
	}

	return append(append(merged, a...), b...)
}

func (m *mergedLogs) Dropped() (lines uint64) {
	for _, source := range m.each {
		lines += source.Dropped()
	}

	return lines
}

func (m *mergedLogs) Unfinished() (bytes int64) {
	for _, source := range m.each {
		bytes += source.Unfinished()
	}

	return bytes
}

func (m *mergedLogs) Ended() bool {
	return !slices.ContainsFunc(m.sources, func(source logSource) bool { return source == nil || !source.Ended() })
}

// State names the clusters whose lines are missing.
func (m *mergedLogs) State() feed.State {
	summary := fleet.Summary{Members: m.members}
	var waits []string

	for i, member := range m.members {
		var own feed.State
		if m.sources[i] != nil {
			own = m.sources[i].State()
		}

		status := fleet.StatusOf(member, own)
		if status.Phase == fleet.NotServed {
			status.Phase = fleet.Unreachable // every cluster has pods: its logs cannot be read
		}
		if status.Phase != fleet.Live && status.Why != "" {
			waits = append(waits, member.Name+": "+status.Why)
		}
		summary.Statuses = append(summary.Statuses, status)
	}

	state := summary.State()
	if len(waits) > 0 {
		state.Why += "; " + strings.Join(waits, "; ")
	}
	if time.Since(m.began) < tailPatience {
		state.Doing = cmp.Or(state.Doing, "loading")
	}
	return state
}

// Gaps is like [podlogs.Set.Gaps].
func (m *mergedLogs) Gaps() (gaps []string) {
	for member, source := range m.each {
		for _, gap := range gapsOf(source) {
			gaps = append(gaps, member.Name+" "+gap)
		}
	}

	return gaps
}

func (m *mergedLogs) Close() {
	for _, source := range m.each {
		source.Close()
	}
}

// count sums up what each cluster's [podlogs.Set] counts.
func (m *mergedLogs) count() (matching, followed, waiting int, containers []string) {
	for _, source := range m.each {
		if set, ok := source.(*podlogs.Set); ok {
			pods, queued := set.Pods()
			matching += set.Matching()
			followed += pods
			waiting += queued
			containers = append(containers, set.Containers()...)
		}
	}

	slices.Sort(containers)
	return matching, followed, waiting, slices.Compact(containers)
}
