package etcd

import (
	"cmp"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/cluster/discover"
)

// rows returns the current members: those in the member list, those that respond without being in it, and given
// endpoints at which nothing has responded. The caller holds m.mu.
func (m *model) rows() []*MemberRow {
	var out []*MemberRow
	used := map[*conn]bool{}
	for _, l := range m.list {
		var at *conn
		for _, c := range m.conns {
			if m.isAt(c, l) {
				used[c] = true
				if at == nil || c.ok && !at.ok {
					at = c
				}
			}
		}
		r := m.row(at, rowID(l.ID, ""))
		r.MemberID, r.Name, r.PeerURLs, r.IsLearner = l.ID, l.Name, l.PeerURLs, l.IsLearner
		r.ClientURLs = l.ClientURLs
		if at != nil && at.differs >= confirmLists {
			r.ListDifference = m.differs(at.list)
		}
		if at == nil && len(l.ClientURLs) > 0 {
			r.Endpoint = l.ClientURLs[0]
			r.Errors = append(r.Errors, "none of the member's client URLs is reachable from this machine")
			if why, ok := m.refused[r.Endpoint]; ok {
				r.Errors = append(r.Errors, why)
			}
		}
		if l.Name == "" && !r.Reachable {
			r.Role = Unstarted
			r.Errors = append(r.Errors, "the member was added but has not joined yet")
		}
		out = append(out, r)
	}
	seen := map[string]bool{}
	for _, c := range m.conns {
		id := rowID(c.id, c.member.Endpoint)
		if used[c] || seen[id] || c.member.Learned && !c.ok || m.list != nil && !c.polled {
			continue
		}
		seen[id] = true
		r := m.row(c, id)
		r.Stranger, r.Name = m.list != nil, m.names[r.MemberID]
		if own := slices.IndexFunc(c.list, func(l *pb.Member) bool { return l.ID == c.id }); own >= 0 {
			r.Name = c.list[own].Name
		}
		if r.MemberID != 0 && m.list != nil {
			r.Errors = append(r.Errors, "not in this cluster's member list")
		}
		out = append(out, r)
	}
	slices.SortStableFunc(out, func(a, b *MemberRow) int {
		return cmp.Or(cmp.Compare(a.GetName(), b.GetName()), cmp.Compare(a.ID(), b.ID()))
	})
	return out
}

// isAt reports whether an endpoint belongs to a member of the list, according to who responds there or, if nobody has,
// to the client URLs.
func (m *model) isAt(c *conn, l *pb.Member) bool {
	return c.id == l.ID || c.key == "" && slices.ContainsFunc(l.ClientURLs, func(u string) bool { return discover.Same(c.member.Endpoint, u) })
}

// row returns the row of a member, from its last known state and the state of its endpoint. The caller holds m.mu.
func (m *model) row(c *conn, id string) *MemberRow {
	r := &MemberRow{}
	if k := m.known[id]; k != nil {
		*r = k.row
		r.Errors = slices.Clone(r.Errors)
	}
	r.Role = Unreachable
	if c == nil {
		r.Polled = true // there is nothing to poll
		return r
	}
	r.Endpoint, r.Polled, r.Reachable = c.member.Endpoint, c.polled, c.ok && c.key == id
	r.TimesOut = c.timesOut && !c.ok
	r.ClosedAt = c.closedAt
	r.Given, r.AnsweredHere = !c.member.Learned, c.key == id
	r.Pulses, r.HasPulse = c.pulses, !c.isPulseless && !m.forwarded && !c.ok
	r.Serializable, r.Linearizable = c.serializable, c.linearizable
	if r.IsLearner {
		r.Linearizable = ReadProbe{} // learners do not serve them; one may have been sent before that was known
	}
	if c.key == id || c.key == "" {
		r.Metrics, r.MetricsWhy, r.Certs = c.metrics, c.metricsWhy, c.certs
		r.CertsAt = c.certsAt
	}
	if r.Reachable {
		r.Role = r.LastRole
		return r
	}
	switch {
	case c.ok: // another member responds there now
		r.Errors = []string{fmt.Sprintf("%s is now responding as member %x", r.Endpoint, c.id)}
	case c.denied:
		r.Role, r.Errors = Denied, []string{c.err}
	case c.err != "":
		r.Errors = []string{c.err}
	}
	return r
}
