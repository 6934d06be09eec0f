package cluster

import (
	"context"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"

	"fathom/cluster/discover"
)

// Hearsay is what is known about a member that does not answer fathom itself. The values are in JSON.
type Hearsay string

const (
	NoHearsay    Hearsay = ""             // nothing speaks for the member, so it counts as down
	Connected    Hearsay = "connected"    // its peers report it connected
	Disconnected Hearsay = "disconnected" // a peer reports it disconnected
	Unknowable   Hearsay = "unknown"      // no peer reports on it, and its address cannot lead to it from here
)

// Excuses reports whether the member's silence is no sign of a fault.
func (h Hearsay) Excuses() bool { return h == Connected || h == Unknowable }

// ActivePeers are the members to which one member has a Raft connection (etcd_network_active_peers). A peer that has
// never connected has no series.
type ActivePeers map[uint64]bool

// HearsayOf judges a silent member by the reports of the others. misleading is the result of [MisleadingAddress].
func HearsayOf(id uint64, reports []ActivePeers, misleading bool) Hearsay {
	switch {
	case slices.ContainsFunc(reports, func(peers ActivePeers) bool { return !peers[id] }):
		return Disconnected
	case len(reports) > 0:
		return Connected
	case misleading:
		return Unknowable
	}

	return NoHearsay
}

// MisleadingAddress reports whether none of a member's client URLs can lead to it from this machine: another member
// answers there (taken), or it is a loopback address of a member on another host, as in k0s.
func MisleadingAddress(clientURLs, peerURLs, taken []string) bool {
	elsewhere := len(peerURLs) > 0 && !slices.ContainsFunc(peerURLs, onLoopback)

	for _, address := range clientURLs {
		isTaken := slices.ContainsFunc(taken, func(other string) bool { return discover.Same(other, address) })
		if !isTaken && !(elsewhere && onLoopback(address)) {
			return false
		}
	}

	return len(clientURLs) > 0
}

func onLoopback(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}

	ip := net.ParseIP(u.Hostname())
	return u.Hostname() == "localhost" || ip.IsLoopback() || ip.IsUnspecified()
}

var activePeerLine = regexp.MustCompile(`^etcd_network_active_peers\{.*Remote="([0-9a-f]+)".*\} (\S+)`)

// ActivePeers reads the peers from the metrics of the member with an ID. It returns nil if there are no such metrics.
func (e *Etcd) ActivePeers(ctx context.Context, m *Member, id uint64) ActivePeers {
	series, ok := e.scrape(ctx, m, id, activePeerLine)
	if !ok {
		return nil
	}

	peers := ActivePeers{}
	for _, found := range series {
		peer, _ := strconv.ParseUint(found[1], 16, 64)
		value, _ := strconv.ParseFloat(found[2], 64)
		peers[peer] = value > 0
	}

	return peers
}
