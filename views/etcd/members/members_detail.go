package members

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"fathom/analysis/raft"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
	"fathom/views"
	"fathom/views/detail"
	"fathom/watchers/etcd"
)

// noMetrics is shown instead of a number if there are no metrics. An unknown number is never shown as 0.
const noMetrics = "no metrics"

// drawDetail draws the details of a member, and what would happen without it. graphs means that its last two minutes are
// drawn elsewhere.
func (p *members) drawDetail(a draw.Area, m *raft.Member, graphs bool, now time.Time) {
	p.drawFacts(a, safe.Sprintf("%s %s", m.GetName(), string(m.Role)), p.memberFacts(m, a.W(), a.H(), graphs, now))
}

// memberFacts returns the lines about a member, for an area of w by h cells. Those that are always present come first, so that they do
// not move.
func (p *members) memberFacts(m *raft.Member, w, h int, graphs bool, now time.Time) *detail.Facts {
	f := &detail.Facts{Width: w, Label: 13}
	seen := !m.LastSeen.IsZero()
	word, style := views.MemberVerdict(m)
	f.Text("status", style, cmp.Or(m.Verdict.Why, word))
	if errs := memberErrors(m); len(errs) == 0 && m.FromPod {
		f.Text("errors", theme.Dim, "alarms are unknown without a client certificate")
	} else if len(errs) == 0 {
		f.Text("errors", theme.Dim, "none")
	} else if !m.Verdict.Health.IsFault() {
		f.Text("errors", theme.Dim, errs...)
	} else {
		f.Text("errors", theme.Bad, errs...)
	}
	if text := p.report.IfGone(m); text != "" {
		style := theme.Default
		if m.Dependable && m.Votes() && !p.report.SurvivesStopOf(m) {
			style = theme.Warn
		}
		if h < 16 && !p.zoomed && !graphs { // only one line, to leave space for the sparklines
			f.Spans("quorum", detail.Span(style, "%s", text))
		} else {
			f.Text("quorum", style, text)
		}
	}
	if words := p.report.Quorum.Words(); len(words) > 1 && p.report.Quorum.Lost {
		f.Text("", theme.Bad, words[1:]...)
	}
	if seen {
		p.databaseFacts(f, m)
	}
	p.measureFacts(f, m, graphs, now)
	f.Spans("proposals", countSpans(m, counters[:3])...)
	f.Spans("leadership", countSpans(m, counters[3:])...)
	f.Spans("certificates", certSpans(m, now)...)
	if seen {
		if m.LastRole != etcd.Kine {
			f.Text("raft", theme.Default, fmt.Sprintf("term %s, commit %d, applied %d; revision %d",
				termText(m.Term), m.CommitIndex, m.AppliedIndex, m.Revision))
		}
		if m.TermWhy != "" {
			f.Text("", theme.Dim, m.TermWhy)
		}
		version := fmt.Sprintf("%s, storage %s", cmp.Or(m.Version, "unknown"), cmp.Or(m.StorageVersion, "unknown (requires etcd 3.6)"))
		if m.FromPod {
			version = m.Version
		}
		if m.Downgrade != "" {
			version += fmt.Sprintf(", a downgrade to %s is enabled", m.Downgrade)
		}
		f.Text("version", theme.Default, version)
	}
	f.Text("endpoint", theme.Default, m.Endpoint)
	id := "unknown: the member has never responded"
	switch {
	case m.MemberID != 0:
		id = m.ID()
	case seen:
		id = "none: kine has no members"
	}
	f.Text("id", theme.Default, id)
	f.Text("peer URLs", theme.Default, strings.Join(m.PeerURLs, " "))
	if m.Reachable {
		f.Text("status", theme.Default, fmt.Sprintf("responded in %s, %s ago", figure.RTT(m.StatusRTT), figure.Age(max(0, now.Sub(m.LastSeen)))))
	}
	metricsFacts(f, p.report, m, now)
	return f
}

// metricsFacts says where the metrics come from, and adds those that have no column.
func metricsFacts(f *detail.Facts, s *raft.Report, m *raft.Member, now time.Time) {
	x := m.Metrics
	switch {
	case x == nil && m.MetricsWhy == "":
		f.Text("metrics", theme.Dim, "not scraped yet")
		return
	case x == nil:
		f.Text("metrics", theme.Warn, noMetrics+": "+m.MetricsWhy)
		return
	case m.MetricsWhy != "":
		f.Text("metrics", theme.Warn, fmt.Sprintf("last scraped %s ago: %s", figure.Age(max(0, now.Sub(x.At))), m.MetricsWhy))
	default:
		f.Text("metrics", theme.Default, fmt.Sprintf("%s, scraped %s ago, p99 over %s", x.URL, figure.Age(max(0, now.Sub(x.At))), figure.Age(x.Over)))
	}
	var peers []string
	for _, r := range x.Peers {
		name := fmt.Sprintf("%x", r.Member)
		if peer := s.MemberByID(r.Member); peer != nil {
			name = peer.GetName()
		}
		text := "no samples"
		if r.P99 != nil {
			text = figure.RTT(*r.P99)
		}
		peers = append(peers, name+" "+text)
	}
	f.Text("peers p99", theme.Default, strings.Join(peers, ", "))
	var parts []string
	if !x.Started.IsZero() {
		parts = append(parts, "up for "+figure.Age(max(0, now.Sub(x.Started))))
	}
	if x.ResidentBytes != nil {
		parts = append(parts, figure.Bytes(int64(*x.ResidentBytes))+" of memory")
	}
	if x.Keys != nil {
		parts = append(parts, figure.Plural(int(*x.Keys), "key"))
	}
	if x.CompactRevision != nil {
		parts = append(parts, fmt.Sprintf("compacted at rev %d", *x.CompactRevision))
	}
	if x.SlowWatchers != nil && *x.SlowWatchers > 0 {
		parts = append(parts, figure.Plural(int(*x.SlowWatchers), "slow watcher"))
	}
	f.Text("process", theme.Default, strings.Join(parts, ", "))
}

// databaseFacts adds a bar of the quota, how much of the file is in use, and when the quota will be reached.
func (p *members) databaseFacts(f *detail.Facts, m *raft.Member) {
	if quota := memberQuota(m); quota > 0 {
		f.Gauge("database", chart.Gauge{Value: float64(m.DBSize), Total: float64(quota), WarnAt: raft.QuotaWarning, BadAt: raft.QuotaCritical,
			Label: safe.Sprintf("%s of %s (%s)", figure.Bytes(m.DBSize), figure.Bytes(quota), percentText(quotaUsed(m)))})
	} else {
		f.Text("database", theme.Default, figure.Bytes(m.DBSize)+", quota unknown (requires etcd 3.6 or metrics)")
	}
	use := detail.Clauses{Between: ", "}
	if m.DBSizeInUse > 0 {
		style := theme.Default
		if p.hasFinding(m, raft.Fragmented) {
			style = theme.Warn
		}
		use.Say(theme.Default, "%s in use", figure.Bytes(m.DBSizeInUse))
		use.Say(style, "%s fragmented", percentText(fragmentation(m)))
	}
	text, style := growthText(m)
	use.Say(style, "%s", text)
	f.Spans("", use.Spans...)
}

// growthText says whether the database is growing, and when it will be full.
func growthText(m *raft.Member) (string, theme.Style) {
	g := m.Growth
	grows := fmt.Sprintf("growing %s/min", figure.Bytes(int64(g.BytesPerSecond*60)))
	full := fmt.Sprintf("%s, full in %s", grows, figure.Age(g.UntilQuota))
	switch {
	case !g.Known:
		return "growth unknown", theme.Dim
	case !m.IsGrowing():
		return "not growing", theme.Default
	case g.UntilQuota <= 0:
		return grows, theme.Default
	case g.UntilQuota < raft.QuotaSoon:
		return full, theme.Warn
	}
	return full, theme.Default
}

// memberQuota returns the quota from the status or the metrics, or 0 if it is unknown.
func memberQuota(m *raft.Member) int64 {
	if m.Quota > 0 {
		return m.Quota
	}
	if x := m.Metrics; x != nil && x.QuotaBytes != nil {
		return int64(*x.QuotaBytes)
	}
	return 0
}

func percentText(p float64) string {
	switch {
	case p > 0 && p < 0.01:
		return "<1%"
	case p < 1 && p > 0.99:
		return "99%"
	}
	return fmt.Sprintf("%.0f%%", 100*p)
}

// trend says whether a lag is growing or shrinking. It is empty if the lag does not change.
func trend(m *raft.Member) draw.Span {
	switch v, ok := m.LagTrend(); {
	case !ok || math.Abs(v) < 1:
		return draw.Span{}
	case v > 0:
		return detail.Span(theme.Warn, "growing %.0f/s", v)
	default:
		return detail.Span(theme.Good, "catching up %.0f/s", -v)
	}
}

func readText(r etcd.ReadProbe) string {
	switch {
	case r.At.IsZero():
		return "not probed yet"
	case r.Err != "":
		return "failed"
	}
	return figure.RTT(r.RTT)
}
