package raft

import (
	"net"
	"net/url"
	"slices"

	"fathom/cluster/discover"
)

// Hearsay is what is known about a member that does not answer fathom itself. The values are in JSON.
type Hearsay string

// The values of Hearsay.
const (
	NoHearsay    Hearsay = ""             // no peer reports on it
	Connected    Hearsay = "connected"    // the leader hears it, or all peers that report on it
	Disconnected Hearsay = "disconnected" // a peer does not, and the leader is not known to
	Unknowable   Hearsay = "unknown"      // no peer reports on it, and its address cannot lead to it from here
)

// hearsay returns what the peers report about a member that does not answer.
func (j *judge) hearsay(m *Member) Hearsay {
	var states []LinkState
	for _, peer := range j.membersWhere(func(peer *Member) bool { return peer != m && peer.answers() }) {
		isLeaderless := peer.Reachable && peer.LeaderID == 0
		hasMissedQuorum := j.Quorum.Has && j.readsFailFor(peer) >= j.readPatience()
		mayBeCutOffItself := isLeaderless && (hasMissedQuorum || j.cannotBeSeen(m))
		if !mayBeCutOffItself {
			states = append(states, j.reportedLink(peer, m))
		}
	}

	switch {
	case m.MemberID == 0:
		return NoHearsay
	case slices.Contains(states, LinkCut) && !j.isHeardByLeader(m):
		return Disconnected
	case slices.Contains(states, LinkUp):
		return Connected
	case j.cannotBeSeen(m):
		return Unknowable
	}

	return NoHearsay
}

// isHeardByLeader outweighs a follower's cut link: the leader exchanges heartbeats with every member, so it is the first
// to miss one. The reverse does not hold, since followers may call a silent peer active for a minute.
func (j *judge) isHeardByLeader(m *Member) bool {
	leader := j.MemberByID(j.Quorum.Leader)
	return j.Quorum.Has && leader != nil && j.reportedLink(leader, m) == LinkUp
}

// cannotBeSeen reports whether none of a member's client URLs can lead to it from this machine: another member
// answers there, or it is a loopback address of a member on another host, as in k0s.
func (j *judge) cannotBeSeen(m *Member) bool {
	if m.answers() {
		return false
	}

	isElsewhere := len(m.PeerURLs) > 0 && !slices.ContainsFunc(m.PeerURLs, isLoopback)

	return len(m.ClientURLs) > 0 && all(m.ClientURLs, func(address string) bool {
		isTaken := slices.ContainsFunc(j.Members, func(peer *Member) bool {
			return peer.answers() && j.isOurs(peer) && discover.Same(peer.Endpoint, address)
		})
		leadsHere := isElsewhere && isLoopback(address)
		return isTaken || leadsHere
	})
}

func isLoopback(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}

	ip := net.ParseIP(u.Hostname())
	return u.Hostname() == "localhost" || ip.IsLoopback() || ip.IsUnspecified()
}
