// Package members has the views of etcd as a cluster: its members with their quorum and metrics, what is wrong with them,
// and whether they keep etcd's guarantees. All show what the watcher of the members has collected.
package members

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/cluster"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	etcdviews "fathom/views/etcd"
	"fathom/views/list"
	"fathom/watchers/etcd"
	"fathom/watchers/feed"
)

// members is the pane of etcd's members: whether there is a quorum, who leads, and how far behind the others are.
type members struct {
	polled
	timeline bool      // show the terms and leaders instead of the selected member
	printed  time.Time // when Print first saw that every member had been polled
}

func View() views.View {
	return views.View{
		Name: "members", Aliases: []string{"etcd", "raft", "member"}, Help: "etcd members and Raft leader", Title: "etcd members",
		Keys: []views.Key{
			views.NewKey("members.findings", "w", "findings", views.To("findings")).Hinted(),
			views.NewKey("members.timeline", "t", "leader history", (*members).turnTimeline).Hinted(),
			views.NewKey("members.consistency", "H", "check data consistency", views.To("consistency")),
		},
		On: []string{"members"}, Over: []keymap.Scope{keymap.On("etcd"), keymap.Table}, Needs: views.Etcd, Open: newMembers,
		FromPods: true,
	}
}

func newMembers(env *views.Env, r pane.Ref) (pane.Pane, error) {
	p := &members{}
	var err error
	p.polled, err = newPolled(env, r, list.Spec{
		One: "member", Columns: memberColumns(env), Sort: "name",
		Target: func(r feed.Row) (actions.Target, string) {
			m := r.(*etcd.MemberRow)
			if m.MemberID == 0 {
				return actions.Target{}, fmt.Sprintf("the member ID of %s is unknown: the endpoint has never responded", m.Endpoint)
			}
			return etcdviews.MemberTarget(m), ""
		},
	}, func() []feed.Row { return feed.AsRows(p.etcd.Members) })
	if err == nil && r.Object.UID != "" {
		p.Table.MoveTo(r.Object.UID)
	}
	return p, err
}

// Do implements Pane. While the details are zoomed, up and down select another member. The timeline scrolls instead, because it covers
// all members.
func (p *members) Do(in keymap.Intent) tea.Cmd {
	if lines := map[keymap.Intent]int{keymap.Down: 1, keymap.Up: -1}[in]; lines != 0 && p.zoomed && p.timeline {
		return p.Wheel(lines)
	}
	return p.polled.Do(in)
}

// Stop implements Stopper. It closes what was opened last.
func (p *members) Stop() bool {
	if p.polled.Stop() {
		return true
	}
	was := p.timeline
	p.timeline = false
	return was
}

// turnTimeline switches between the selected member and the terms and leaders.
func (p *members) turnTimeline() tea.Cmd {
	p.timeline, p.scroll = !p.timeline, 0
	return nil
}

// Targets implements Actor. Some actions concern the whole cluster, and some only one member at a time.
func (p *members) Targets(a actions.Action) ([]actions.Target, string) {
	if p.etcd.FromPods {
		return nil, cluster.ForwardRefusal
	}
	if a.Applies("etcd") {
		return clusterTarget(p.Env.Cluster.Recognition().EtcdName(), p.etcd)
	}
	if why, ok := single[a.ID]; ok && p.Table.MarkCount() > 1 {
		return nil, why + ": mark or select a single member"
	}
	return p.Pane.Targets(a)
}

// memberKeys are the names and the order of the fields in JSON. Scripts rely on both.
var memberKeys = []string{"name", "id", "endpoint", "role", "term", "commitIndex", "appliedIndex", "lag", "revision", "dbSize",
	"dbSizeInUse", "quota", "version", "storageVersion", "reachable", "errors", "peerUrls", "isLearner", "lagPerSecond", "fragmentation",
	"growthBytesPerSecond", "quotaSecondsLeft", "serializableReadSeconds", "linearizableReadSeconds", "peerRoundTripP99Seconds",
	"walFsyncP99Seconds", "backendCommitP99Seconds", "proposalsPending", "proposalsFailed", "slowApplies", "heartbeatFailures", "leaderChanges",
	"clientCertNotAfter", "peerCertNotAfter", "metrics", "peers", "source"}

func memberValues(m *etcd.MemberRow) []any {
	id := ""
	if m.MemberID != 0 {
		id = m.ID()
	}
	source := "status"
	if m.FromPod {
		source = "metrics"
	}
	trend, trending := m.LagTrend()
	values := []any{m.Name, id, m.Endpoint, string(m.Role), m.Term, m.CommitIndex, m.AppliedIndex, m.Lag, m.Revision, m.DBSize,
		m.DBSizeInUse, memberQuota(m), m.Version, m.StorageVersion, m.Reachable, memberErrors(m), append([]string{}, m.PeerURLs...), m.IsLearner,
		known(math.Round(trend*10)/10, trending), known(fragmentation(m), m.DBSizeInUse > 0), known(m.Growth.BytesPerSecond, m.Growth.Known),
		known(m.Growth.UntilQuota.Seconds(), m.Growth.Known && m.Growth.UntilQuota > 0),
		known(m.Serializable.RTT.Seconds(), m.Serializable.OK()), known(m.Linearizable.RTT.Seconds(), m.Linearizable.OK())}
	if m.FromPod && m.Term == 0 {
		values[slices.Index(memberKeys, "term")] = nil
	}
	for _, i := range []int{2, 0, 1} { // in the order of memberKeys
		d := quantiles[i].of(m)
		values = append(values, known(d.Seconds(), d >= 0))
	}
	for i := range counters {
		total := counters[i].total(m)
		values = append(values, known(total, total >= 0))
	}
	values = append(values, list.TimeValue(firstEnd(m.Certs, etcd.CertServer).NotAfter), list.TimeValue(firstEnd(m.Certs, etcd.CertPeer).NotAfter))
	return append(values, metricsState(m), string(m.Hearsay), source)
}

// known returns nil, which is null in JSON, for unknown values.
func known(v float64, ok bool) any {
	if !ok || math.IsNaN(v) || math.IsInf(v, 0) {
		return nil
	}
	return v
}

// metricsState says where the metrics come from, or why there are none.
func metricsState(m *etcd.MemberRow) string {
	switch {
	case m.Metrics != nil:
		return m.Metrics.URL
	case m.MetricsWhy != "":
		return noMetrics + ": " + m.MetricsWhy
	}
	return noMetrics + " yet"
}

// memberErrors returns the errors that a member reports, and those of reading it. It is never nil.
func memberErrors(m *etcd.MemberRow) []string {
	out := append([]string{}, m.Errors...)
	if m.Reachable {
		if e := m.Serializable.Err; e != "" {
			out = append(out, "serializable read: "+e)
		}
		if e := m.Linearizable.Err; e != "" && !m.IsLearner {
			out = append(out, "linearizable read: "+e)
		}
	}
	return out
}

// printPatience is how long print waits for metrics and certificates after every member has been polled.
const printPatience = 3 * time.Second

// awaited reports whether metrics or certificates of a member have not been requested yet.
func awaited(s *etcd.Snapshot) bool {
	return slices.ContainsFunc(s.Members, func(m *etcd.MemberRow) bool {
		return m.Reachable && m.MemberID != 0 && (m.Metrics == nil && m.MetricsWhy == "" || len(m.Certs) == 0 && strings.HasPrefix(m.Endpoint, "https:"))
	})
}

// Print implements Printer.
func (p *members) Print(wide bool) (views.Printed, bool, error) {
	out, ready, err := p.polled.Print(wide)
	if !ready || err != nil {
		return out, ready, err
	}
	now := p.Env.Now()
	if p.printed.IsZero() {
		p.printed = now
	}
	if now.Sub(p.printed) < printPatience && awaited(p.etcd) {
		return out, false, nil
	}
	out.Keys, out.Values = memberKeys, nil
	for _, m := range p.Shown.All() {
		out.Values = append(out.Values, memberValues(m.(*etcd.MemberRow)))
	}
	return out, true, nil
}

// single contains the actions that are possible for only one member at a time, because each changes the conditions for the next.
var single = map[string]string{
	"members.move-leader":  "only one member can be the leader",
	"members.promote":      "learners are promoted one at a time",
	"members.remove":       "members are removed one at a time",
	"members.update-peers": "each member has its own peer URLs",
}

// clusterTarget returns the etcd cluster as the target of an action. Its name must be typed to confirm critical actions. It is the
// cluster's name or, if that is unknown, "etcd".
func clusterTarget(name string, s *etcd.Snapshot) ([]actions.Target, string) {
	if s.ClusterID == 0 {
		return nil, "the etcd cluster ID is unknown: no member has responded yet"
	}
	t := actions.Target{
		Kind: "Etcd", Resource: "etcd", Name: cmp.Or(name, "etcd"), UID: fmt.Sprintf("%x", s.ClusterID),
		Detail: map[string]string{"nextName": nextName(s.Members)},
	}
	for _, m := range s.Members {
		if m.Reachable && (t.Endpoint == "" || m.Role == etcd.Leader) {
			t.Endpoint = m.Endpoint
		}
	}
	return []actions.Target{t}, ""
}

var numbered = regexp.MustCompile(`^(.*?)(\d+)$`)

// nextName suggests a name for a new member. If the members are numbered, it has the next number.
func nextName(members []*etcd.MemberRow) string {
	prefix, highest := "", 0
	for _, m := range members {
		p := numbered.FindStringSubmatch(m.Name)
		if p == nil || prefix != "" && p[1] != prefix {
			continue
		}
		n, err := strconv.Atoi(p[2])
		if err == nil && n >= highest {
			prefix, highest = p[1], n
		}
	}
	if prefix == "" {
		return "NAME"
	}
	return prefix + strconv.Itoa(highest+1)
}
