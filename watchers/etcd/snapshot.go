package etcd

import (
	"fmt"
	"slices"
	"time"

	"fathom/watchers/feed"
)

// leadership is the time of one leader in one term.
type leadership struct {
	id, term uint64
	since    time.Time
	changes  int
}

// snapshot returns the current snapshot, or nil while there is nothing to show.
func (m *model) snapshot(now time.Time) *Snapshot {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.forgetOldPulses(now)
	rows := m.rows()
	if m.fromPods {
		rows = m.completePodRows(rows)
	}
	m.polled = m.polled || m.complete() && !slices.ContainsFunc(rows, func(r *MemberRow) bool { return !r.Polled })
	s := &Snapshot{Gen: m.gen + 1, At: now, Polled: m.polled, ClusterID: m.clusterID(), FromPods: m.fromPods}
	any := false
	for _, c := range m.conns {
		any = any || c.polled
		s.Kine = s.Kine || c.kine()
	}
	if !any || m.list == nil && !m.polled { // wait for the member list, which contains the names; otherwise rows would change their place
		return nil
	}
	m.gen++
	s.Members, s.OurCert = rows, m.ours
	s.Listed, s.ListedAt, s.Forwarded = m.list != nil || m.peers != nil, m.listed1, m.forwarded
	s.Revisions, s.Anomalies, s.Compaction = m.revisionPairs(), m.anomalies, m.compact
	s.OwnDelay = m.wakeDelays.high()
	leader, responding := namedLeader(rows, s.ClusterID)
	if m.fromPods && len(m.line) == 0 {
		m.recallElections(leader)
	}
	if !s.Kine {
		s.Leader = m.follow(leader, responding, now)
		s.Timeline = m.timeline()
	}
	s.State = m.sourceState(s, now)
	return s
}

// complete reports whether every endpoint has been polled, including those from the member list. The caller holds m.mu.
func (m *model) complete() bool {
	for _, c := range m.conns {
		k := m.known[c.key]
		if !c.polled || m.list == nil && c.ok && c.id != 0 && !c.askedList && !k.row.IsLearner {
			return false
		}
	}
	return len(m.conns) > 0 && len(m.missingURLs()) == 0
}

// kine says why there is no Raft state to show.
const kine = "this is kine: no Raft and no members, only etcd's API on another database"

// sourceState returns the state of the source. The caller holds m.mu.
func (m *model) sourceState(s *Snapshot, now time.Time) feed.State {
	next := feed.State{Phase: feed.Live}
	why := ""
	ok, denied := false, false
	for _, c := range m.conns {
		ok, denied = ok || c.ok, denied || c.denied
		if why == "" && c.err != "" {
			why = fmt.Sprintf("%s: %s", c.member.Endpoint, c.err)
		}
	}
	switch {
	case !ok && denied:
		next = feed.State{Phase: feed.Denied, Why: why, Verb: "read", Resource: "etcd member status"}
	case !ok && m.contact.IsZero():
		next = feed.State{Phase: feed.Connecting, Why: why}
	case !ok:
		next = feed.State{Phase: feed.Stale, Why: why, Since: m.contact}
	case s.Kine:
		next = feed.State{Phase: feed.Unsupported, Why: kine, Resource: "members"}
	}
	if next.Since.IsZero() {
		next.Since = now
		if next.Phase == m.state.Phase {
			next.Since = m.state.Since
		}
	}
	m.state = next
	return next
}
