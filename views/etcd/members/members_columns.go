package members

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"fathom/analysis/raft"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/theme"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers/etcd"
	"fathom/watchers/feed"
)

// columns returns the columns of the members. Those that show whether a member is healthy are dropped last.
func (p *members) columns(env *views.Env) []list.Column {
	type M = *raft.Member
	g := env.Theme.Glyphs()
	by := func(c list.Column, get func(M) float64) list.Column {
		c.Compare = func(a, b feed.Row) int { return cmp.Compare(get(a.(M)), get(b.(M))) }
		return c.WithWidth(7).Right()
	}
	number := func(title, key string, get func(M) float64, cell func(M) (string, theme.Style)) list.Column {
		return by(list.Styled(title, key, func(m M) (string, theme.Style) {
			if m.LastSeen.IsZero() {
				return "-", theme.Dim
			}
			return cell(m)
		}), get)
	}
	count := func(title, key string, get func(M) uint64) list.Column {
		return number(title, key, func(m M) float64 { return float64(get(m)) }, func(m M) (string, theme.Style) {
			if m.LastRole == etcd.Kine {
				return "-", theme.Dim
			}
			return fmt.Sprint(get(m)), theme.Default
		})
	}
	read := func(title, key string, get func(M) etcd.ReadProbe) list.Column {
		return by(list.Styled(title, key, func(m M) (string, theme.Style) {
			switch probe := get(m); {
			case probe.At.IsZero():
				return "-", theme.Dim
			case probe.Err != "":
				return "failed", theme.Bad
			default:
				return figure.RTT(probe.RTT), theme.Default
			}
		}), func(m M) float64 { return float64(get(m).RTT) })
	}
	certs := by(list.Styled("CERTS", "certNotAfter", func(m M) (string, theme.Style) { return certCell(m, env.Now()) }), func(m M) float64 {
		if t := firstEnd(m.Certs, etcd.CertServer, etcd.CertPeer).NotAfter; !t.IsZero() {
			return float64(t.Unix())
		}
		return math.Inf(1)
	})
	certs.Unsearched = true
	cols := []list.Column{
		list.Styled("NAME", "name", func(m M) (string, theme.Style) {
			_, host, ok := strings.Cut(m.GetName(), "://")
			if m.Name == "" && ok { // the name comes later, with the member list; a column that starts wide would stay wide
				return host, theme.Strong
			}
			return m.GetName(), theme.Strong
		}).WithPriority(0).WithWidth(16).WithMax(40), // the ID if a member has no name
		list.Styled("ROLE", "role", func(m M) (string, theme.Style) { return memberRole(g, m) }).WithMin(14).WithWidth(14),
		{Title: "STATUS", Key: "status", Width: 19, Max: 30, Cell: func(r feed.Row, now time.Time) (string, theme.Style) { return memberStatus(env.Theme, r.(M), now) }},
		number("TERM", "term", func(m M) float64 { return float64(m.Term) }, termCell).WithPriority(6),
		count("COMMIT", "commitIndex", func(m M) uint64 { return m.CommitIndex }).WithPriority(10),
		count("APPLIED", "appliedIndex", func(m M) uint64 { return m.AppliedIndex }).WithPriority(10),
		number("LAG", "lag", func(m M) float64 { return float64(m.Lag) }, func(m M) (string, theme.Style) { return lagCell(g, m) }).WithPriority(2),
		count("REVISION", "revision", func(m M) uint64 { return uint64(m.Revision) }).WithPriority(9),
		number("DB SIZE", "dbSize", func(m M) float64 { return float64(m.DBSize) }, func(m M) (string, theme.Style) {
			return figure.Bytes(m.DBSize), theme.Default
		}).WithWidth(len("1023.9 KiB")).WithPriority(3),
		number("UNUSED", "fragmentation", fragmentation, func(m M) (string, theme.Style) {
			switch {
			case m.DBSizeInUse == 0:
				return "-", theme.Dim
			case p.hasFinding(m, raft.Fragmented):
				return percentText(fragmentation(m)), theme.Warn
			}
			return percentText(fragmentation(m)), theme.Default
		}).WithPriority(7),
		number("QUOTA", "quotaUsed", quotaUsed, func(m M) (string, theme.Style) {
			switch p := quotaUsed(m); {
			case memberQuota(m) <= 0:
				return "?", theme.Dim
			case p >= raft.QuotaCritical:
				return percentText(p), theme.Bad
			case p >= raft.QuotaWarning:
				return percentText(p), theme.Warn
			default:
				return percentText(p), theme.Default
			}
		}).WithPriority(4),
		number("DB FULL IN", "quotaSecondsLeft", untilQuota, func(m M) (string, theme.Style) {
			if left := m.Growth.UntilQuota; m.Growth.Known && left > 0 && m.IsGrowing() {
				_, style := growthText(m)
				return figure.Age(left), style
			}
			return "-", theme.Dim
		}).WithPriority(8),
	}
	for i := range quantiles {
		q := &quantiles[i]
		cols = append(cols, number(q.title, q.key, func(m M) float64 { return q.of(m).Seconds() }, q.cell).WithPriority(q.priority))
	}
	cols = append(cols,
		list.Word("VERSION", "version", func(m M) string { return m.Version }).WithWidth(7).WithPriority(6).WithMax(16),
		read("LOCAL READ", "serializableRTT", func(m M) etcd.ReadProbe { return m.Serializable }).WithPriority(8),
		read("LATENCY", "linearizableRTT", func(m M) etcd.ReadProbe { return m.Linearizable }).WithPriority(3),
		certs.WithPriority(8),
		list.Word("ENDPOINT", "endpoint", func(m M) string { return m.Endpoint }).WithWidth(26).WithPriority(8).WithMax(48),
		list.Word("ID", "id", func(m M) string {
			if m.MemberID == 0 {
				return "-"
			}
			return m.ID()
		}).WithWidth(16).WithPriority(12).Styled(theme.Dim),
		list.Word("ERRORS", "errors", func(m M) string { return strings.Join(memberErrors(m), "; ") }).WithPriority(9).Flex().WithMin(12).Styled(theme.Bad),
		list.Word("STORAGE", "storageVersion", func(m M) string { return cmp.Or(m.StorageVersion, "-") }).WithPriority(10).OnlyWide(),
		list.Word("PEER URLS", "peerURLs", func(m M) string { return strings.Join(m.PeerURLs, ",") }).WithPriority(11).OnlyWide().WithMax(64),
	)
	for i := range counters {
		c := &counters[i]
		cols = append(cols, number(c.title, c.key, func(m M) float64 { return c.total(m) }, c.cell).WithPriority(13).OnlyWide())
	}
	verdict := func(m M) finding.Verdict { return m.Verdict }
	cols = append(cols, list.VerdictColumn(verdict), list.CauseColumn(verdict))
	for i := range cols {
		cell := cols[i].Cell
		cols[i].Cell = func(r feed.Row, now time.Time) (string, theme.Style) {
			text, style := cell(r, now)
			m := r.(M)
			isLastKnown := !m.Reachable && style == theme.Default
			isHarmless := !m.Verdict.Health.IsFault() && style == theme.Bad
			if isLastKnown || isHarmless {
				style = theme.Dim
			}
			return text, style
		}
	}
	return cols
}

func termCell(m *raft.Member) (string, theme.Style) {
	switch {
	case m.LastRole == etcd.Kine:
		return "-", theme.Dim
	case m.FromPod && m.Term == 0:
		return "?", theme.Dim
	}
	return fmt.Sprint(m.Term), theme.Default
}

// termText is for sentences. No term is 0 once a member has started.
func termText(term uint64) string {
	if term == 0 {
		return "unknown"
	}
	return fmt.Sprint(term)
}

func quotaUsed(m *raft.Member) float64 {
	q := memberQuota(m)
	if q <= 0 {
		return 0
	}
	return float64(m.DBSize) / float64(q)
}

// memberRole returns the member's role, or the last known one.
func memberRole(g *theme.Glyphs, m *raft.Member) (string, theme.Style) {
	switch m.Role {
	case etcd.Leader:
		return string(g.Cell) + " leader", theme.Info
	case raft.Claimant:
		return string(g.Unknown) + " claimant", theme.Warn
	case etcd.Follower:
		return string(g.CellEmpty) + " follower", theme.Default
	case etcd.Learner:
		return string(g.Pending) + " learner", theme.Pending
	case etcd.Unstarted:
		return string(g.Pending) + " unstarted", theme.Pending
	case etcd.Kine:
		return string(g.CellEmpty) + " kine", theme.Default
	case etcd.NoLeader:
		return string(g.Unknown) + " no leader", theme.Bad
	}
	if m.LastRole == "" {
		return string(g.Unknown) + " unknown", theme.Dim
	}
	return string(g.Gone) + " was " + string(m.LastRole), theme.Dim
}

// memberStatus returns the verdict on a member in a word or two, and for how long it has been unreachable.
func memberStatus(th *theme.Theme, m *raft.Member, now time.Time) (string, theme.Style) {
	word, style := memberWord(th, m)
	if m.Verdict.Cause == raft.Unreachable && !m.LastSeen.IsZero() {
		word += " " + figure.Age(max(0, now.Sub(m.LastSeen)))
	}

	return word, style
}

func memberWord(th *theme.Theme, m *raft.Member) (string, theme.Style) {
	word, style := views.MemberVerdict(m)

	glyph := th.StateGlyph(style)
	if style == theme.Default {
		glyph = th.Glyphs().Unknown
	}
	return string(glyph) + " " + word, style
}
