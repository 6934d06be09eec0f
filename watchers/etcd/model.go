package etcd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"k8s.io/utils/ptr"

	"fathom/cluster"
	"fathom/cluster/discover"
	"fathom/watchers/feed"
)

// model is the state that the pollers have collected. Its methods receive the current time as an argument.
type model struct {
	mu    sync.Mutex
	conns []*conn
	known map[string]*known // by row ID
	list  []*pb.Member      // the current member list
	// refused are the URLs in the member list to which no connection can be made, with the reason.
	refused map[string]string
	// round increases with every change of the leader, because the member list may have changed too.
	round   int
	polled  bool // Snapshot.Polled
	lead    leadership
	gap     time.Time    // when the leader was lost; zero while there is one
	line    []Leadership // the timeline; names are set when it is published
	named   []Leadership // line as published; nil if it has to be computed again
	omens   []omen
	moved   cluster.Move // the last leadership transfer by fathom
	state   feed.State
	ours    Certificate
	compact Compaction
	listed1 time.Time         // when the current member list was received
	names   map[uint64]string // including members that are no longer in the list
	contact time.Time         // when any member last responded
	gen     uint64

	wakeDelays latencies // of fathom's own timers

	anomalies []Anomaly
	revisions map[[2]uint64][]RevisionComparison // by the IDs of a pair

	forwarded bool     // the members are reached through the API server
	fromPods  bool     // Snapshot.FromPods
	peers     []uint64 // with fromPods: the members' IDs; nil if unknown
}

// conn is the state of one endpoint.
type conn struct {
	asking chan struct{} // holds a token while a status is under way, which keeps them in order

	member   *cluster.Member
	id       uint64 // of the member that last responded; 0 if none has, or for kine
	key      string // row ID of whatever last responded; empty if nothing has
	polled   bool
	ok       bool // the last poll succeeded
	err      string
	timesOut bool
	denied   bool // it responds, but refuses to return its status to this user

	statusTimes, linearizableTimes latencies
	closedAt                       time.Time // MemberRow.ClosedAt

	metrics    *Metrics
	metricsWhy string
	meter      meter
	certs      []Certificate
	certsAt    time.Time

	pulses      []cluster.Pulse
	isPulseless bool

	serializable, linearizable ReadProbe

	list      []*pb.Member
	listed    time.Time // when list was received
	listAt    time.Time // when the list was last requested
	listRound int
	askedList bool // there has been an answer or an error for the list at least once
	differs   int  // how often in a row its list differed from the current one in the same way
	compared  string

	// Only for a pod.
	name    string
	termWhy string
	won     []Leadership
	peers   []uint64
}

// kine reports whether the endpoint last responded as kine. It stays true while kine is down, so that it does not count
// as a missing member.
func (c *conn) kine() bool { return c.key != "" && c.id == 0 }

// known is the last known state of a member, from any of its endpoints.
type known struct {
	row      MemberRow
	commits  [2]commit // newest first
	high     int64     // the highest revision that was seen
	below    int       // number of consecutive polls with a revision below high
	highTerm uint64
	ahead    int // number of consecutive polls in which it had applied more than was committed one poll later
	sizes    growth
}

// commit is the commit index that a member knew at a given time.
type commit struct {
	at    time.Time
	index uint64
}

// maxNames is the maximum number of member names that are remembered.
const maxNames = 1000

func newModel(now time.Time) *model {
	return &model{known: map[string]*known{}, refused: map[string]string{}, names: map[uint64]string{},
		revisions: map[[2]uint64][]RevisionComparison{}, state: feed.State{Phase: feed.Connecting, Since: now}}
}

// with runs do while holding the lock.
func (m *model) with(do func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	do()
}

// conn returns the state of an endpoint. added is true if it is new.
func (m *model) conn(of *cluster.Member) (c *conn, added bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.conns {
		if c.member == of {
			return c, false
		}
	}
	c = &conn{member: of, asking: make(chan struct{}, 1)}
	m.conns = append(m.conns, c)
	return c, true
}

// failed records that a poll got no status.
func (m *model) failed(c *conn, now time.Time, err string, how Failure) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if k := m.known[c.key]; c.ok && k != nil {
		m.omen(omen{from: k.row.LastSeen, at: now, member: c.id, weight: weightGone, text: fmt.Sprintf("%s stopped responding: %s", m.name(c.id), err)})
	}
	c.polled, c.ok = true, false
	c.err = err
	c.denied, c.timesOut = how == Forbidden, how == TimedOut
	if k := m.known[c.key]; k != nil && m.speaksFor(c) {
		k.sample(Sample{At: now, Lag: k.row.Lag, DBSize: k.row.DBSize, Failure: how, Applied: k.row.AppliedIndex})
	}
}

// disconnected records that the endpoint has no connection. After an answer, that is how an exit of its process shows.
func (m *model) disconnected(c *conn, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if c.ok {
		c.closedAt = now
	}
}

// answered records a status. asked is when the request was sent.
func (m *model) answered(c *conn, asked, now time.Time, st *pb.StatusResponse) {
	m.mu.Lock()
	defer m.mu.Unlock()
	h := st.GetHeader()
	if h == nil {
		h = &pb.ResponseHeader{}
	}
	m.contact = now
	wasConnected := c.key != "" && c.closedAt.IsZero() // otherwise the status has waited for the connection
	c.polled, c.ok, c.err, c.denied = true, true, "", false
	c.closedAt = time.Time{}
	c.statusTimes.add(now, now.Sub(asked))
	if key := rowID(h.MemberId, c.member.Endpoint); key != c.key {
		if c.key != "" { // the member was replaced, or a load balancer has chosen another one
			c.metrics, c.metricsWhy, c.meter = nil, "", meter{}
			c.serializable, c.linearizable = ReadProbe{}, ReadProbe{}
		}
		c.id, c.key = h.MemberId, key
	}
	k := m.known[c.key]
	if k == nil {
		k = &known{row: MemberRow{FirstSeen: now}}
		m.known[c.key] = k
	}
	if !m.fromPods { // gauges are 0 for a moment after a restart, and the term may be unknown
		m.wentBack(k, now, h, st)
		m.appliedAhead(k, now, h, st)
	}
	r := &k.row
	r.MemberID, r.ClusterID, r.LastSeen, r.StatusRTT = h.MemberId, h.ClusterId, now, now.Sub(asked)
	r.Errors = nil
	for _, e := range st.Errors {
		r.Errors = append(r.Errors, strings.TrimSpace(e)) // the text of an alarm ends with a space
	}
	r.Term, r.LeaderID, r.IsLearner = st.RaftTerm, st.Leader, st.IsLearner
	r.CommitIndex, r.AppliedIndex, r.Revision = st.RaftIndex, st.RaftAppliedIndex, h.Revision
	r.DBSize, r.DBSizeInUse, r.Quota = st.DbSize, st.DbSizeInUse, st.DbSizeQuota
	if q := c.metrics; q != nil && q.QuotaBytes != nil && *q.QuotaBytes > 0 {
		r.Quota = int64(*q.QuotaBytes) // the status does not contain it before 3.6, and is wrong before 3.6.6
	}
	k.sizes.add(now, r.DBSize)
	r.Growth = k.sizes.rate(r.DBSize, r.Quota)
	r.Version, r.StorageVersion, r.Downgrade = st.Version, st.StorageVersion, ""
	if d := st.DowngradeInfo; d.GetEnabled() {
		r.Downgrade = cmp.Or(d.GetTargetVersion(), "an unknown version")
	}
	switch {
	case r.IsLearner:
		r.LastRole = Learner
	case r.MemberID == 0:
		r.LastRole = Kine
	case r.LeaderID == 0:
		r.LastRole = NoLeader
	case r.LeaderID == r.MemberID:
		r.LastRole = Leader
	default:
		r.LastRole = Follower
	}
	r.Lag = m.lag(k, asked)
	k.commits = [2]commit{{now, r.CommitIndex}, k.commits[0]}
	probe := c.linearizable
	if r.IsLearner {
		probe = c.serializable
	}
	s := Sample{At: now, OK: true, Lag: r.Lag, DBSize: r.DBSize, Applied: r.AppliedIndex, Leader: r.LeaderID}
	s.StatusRTT = r.StatusRTT
	s.Slow = wasConnected && !m.forwarded && k.isSlow(r.StatusRTT)
	if c.serializable.OK() {
		s.LocalRTT = c.serializable.RTT
	}
	if probe.OK() {
		s.RTT = probe.RTT
	}
	if q := c.metrics; q != nil && now.Sub(q.At) <= meterFresh {
		s.FsyncP99, s.CommitP99, s.PeerRTTP99 = ptr.Deref(q.FsyncP99, 0), ptr.Deref(q.CommitP99, 0), ptr.Deref(q.PeerRTTP99, 0)
	}
	if m.speaksFor(c) {
		k.sample(s)
		m.compareRevisions(k, now)
	}
}

// speaksFor reports whether this endpoint is used for its member if the member has several. That is the first one that
// responds or, if none does, the first one. The caller holds m.mu.
func (m *model) speaksFor(c *conn) bool {
	if first := m.connOf(c.key); first != nil {
		return first == c
	}
	i := slices.IndexFunc(m.conns, func(o *conn) bool { return o.key == c.key })
	return m.conns[i] == c
}

// sample appends to the history. Published rows share the underlying array, so existing elements are never overwritten.
func (k *known) sample(s Sample) {
	h := k.row.History
	k.row.History = append(h[max(0, len(h)-HistoryLen+1):], s)
}

// lag returns how many entries a member is behind: what any member knew to be committed before this one was polled, minus
// what it had applied when it answered. A later answer would count entries that were written in between. The leader that
// the member names may be an old one. The caller holds m.mu.
func (m *model) lag(k *known, asked time.Time) uint64 {
	const old = 3 * time.Second
	target := k.row.CommitIndex
	before := func(o *known) uint64 {
		for _, c := range o.commits {
			if !c.at.IsZero() && !c.at.After(asked) {
				if asked.Sub(c.at) > old {
					return 0
				}
				return c.index
			}
		}
		return 0
	}
	for _, o := range m.known {
		if o.row.ClusterID == k.row.ClusterID {
			target = max(target, before(o))
		}
	}
	if target <= k.row.AppliedIndex {
		return 0
	}
	return target - k.row.AppliedIndex
}

// behind returns how long after the full second to poll an endpoint. The leader is polled first, so that its commit
// index is known.
func (m *model) behind(c *conn, d time.Duration) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.lead.id == 0 || m.lead.id == c.id {
		return 0
	}
	return d
}

// isLearner reports whether the endpoint's member is a learner, or was one when it last responded.
func (m *model) isLearner(c *conn) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	k := m.known[c.key]
	return k != nil && k.row.IsLearner
}

func (m *model) probed(c *conn, serializable bool, p ReadProbe) {
	m.mu.Lock()
	defer m.mu.Unlock()
	last := &c.linearizable
	if serializable {
		last = &c.serializable
	}
	if p.Err != "" {
		p.FailingSince = cmp.Or(last.FailingSince, p.At.Add(-p.RTT))
	}
	if p.OK() && !serializable {
		c.linearizableTimes.add(p.At, p.RTT)
	}
	*last = p
}

// wantsList reports whether to request the member list from the endpoint now. If it returns true, it assumes that this
// happens.
func (m *model) wantsList(c *conn, now time.Time, every time.Duration) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	k := m.known[c.key]
	if !c.denied && (c.id == 0 || k == nil || k.row.IsLearner) { // kine has no list, and a learner does not return it
		return false
	}
	if slices.ContainsFunc(m.list, func(l *pb.Member) bool { return l.Name == "" }) { // a member is about to join
		every /= 5
	}
	if now.Sub(c.listAt) < every && c.listRound == m.round {
		return false
	}
	c.listAt, c.listRound = now, m.round
	return true
}

// listed stores a member list, or nil if the member did not return it. The leader's list is used or, without a leader,
// the latest one.
func (m *model) listed(c *conn, now time.Time, list []*pb.Member) {
	m.mu.Lock()
	defer m.mu.Unlock()
	c.askedList = true
	if len(list) == 0 || list[0].ID == 0 { // etcd's grpc-proxy lists itself, without an ID
		return
	}
	c.list, c.listed = list, now
	if m.isForeign(c) {
		return
	}
	at := now
	if l := m.connOf(rowID(m.lead.id, "")); l != nil && l != c && l.list != nil && !m.isForeign(l) {
		list, at = l.list, l.listed
	}
	if older := m.clusterLeftBy(list); older != nil {
		list, at = older.list, older.listed
	}
	c.compare(list)
	m.list, m.listed1, m.named = list, at, nil
	for _, l := range list {
		if l.Name != "" && len(m.names) < maxNames {
			m.names[l.ID] = l.Name
		}
	}
}

// isForeign reports whether an endpoint answers for another cluster than most do. The caller holds m.mu.
func (m *model) isForeign(c *conn) bool {
	k := m.known[c.key]
	return k != nil && m.clusterID() != 0 && k.row.ClusterID != m.clusterID()
}

// clusterLeftBy returns a peer of a member that has lost its data and lists only itself, or nil. The first member of a
// cluster then starts again with its old member ID and cluster ID, and leads itself. The caller holds m.mu.
func (m *model) clusterLeftBy(list []*pb.Member) *conn {
	alone := m.known[rowID(list[0].ID, "")]
	if len(list) > 1 || alone == nil {
		return nil
	}

	for _, c := range m.conns {
		k := m.known[c.key]
		hasNewerData := c.ok && k != nil && k.row.ClusterID == alone.row.ClusterID && k.row.Revision > alone.row.Revision
		if hasNewerData && slices.ContainsFunc(c.list, func(l *pb.Member) bool { return l.ID == list[0].ID }) {
			return c
		}
	}

	return nil
}

// unknownURLs returns the client URLs of members that do not belong to any known endpoint. It returns none until every
// endpoint has been polled, so that an endpoint which the member list contains under a different name is not polled
// twice.
func (m *model) unknownURLs() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if slices.ContainsFunc(m.conns, func(c *conn) bool { return !c.polled }) {
		return nil
	}
	return m.missingURLs()
}

// missingURLs is like unknownURLs without that condition. The caller holds m.mu.
func (m *model) missingURLs() []string {
	var out []string
	for _, l := range m.list {
		if slices.ContainsFunc(m.conns, func(c *conn) bool { return c.id == l.ID }) {
			continue
		}
		for _, u := range l.ClientURLs {
			_, refused := m.refused[u]
			if !refused && !slices.ContainsFunc(m.conns, func(c *conn) bool { return discover.Same(c.member.Endpoint, u) }) {
				out = append(out, u)
			}
		}
	}
	return out
}

// connOf returns the endpoint at which a row's member currently responds, or nil. The caller holds m.mu.
func (m *model) connOf(key string) *conn {
	for _, c := range m.conns {
		if c.ok && c.key == key {
			return c
		}
	}
	return nil
}

// clusterID returns the cluster to which most members belong that have responded lately, so that a missed poll does not
// change it. If there is a tie, it returns the one that was seen first. The caller holds m.mu.
func (m *model) clusterID() uint64 {
	count := map[uint64]int{}
	var best uint64
	for _, c := range m.conns {
		if k := m.known[c.key]; k != nil && k.row.ClusterID != 0 && m.contact.Sub(k.row.LastSeen) <= latencySpan {
			id := k.row.ClusterID
			count[id]++
			if best == 0 || count[id] > count[best] {
				best = id
			}
		}
	}
	return best
}

// name returns the name of a member. The caller holds m.mu.
func (m *model) name(id uint64) string {
	for _, l := range m.list {
		if l.ID == id && l.Name != "" {
			return l.Name
		}
	}
	if name, ok := m.names[id]; ok {
		return name
	}
	return rowID(id, "")
}

// rowID returns the ID of a row: the member ID in hex, as etcdctl prints it, or the endpoint.
func rowID(id uint64, endpoint string) string {
	if id == 0 {
		return endpoint
	}
	return fmt.Sprintf("%x", id)
}
