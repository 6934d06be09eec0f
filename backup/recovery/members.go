package recovery

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"
	"syscall"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/analysis/outage"
	"fathom/backup/snapfile"
	"fathom/cluster"
	"fathom/watchers/host"
)

// membersIn returns the members that a database lists, as far as it can be read.
func membersIn(ctx context.Context, db io.ReaderAt) (all []host.Member) {
	if h, err := snapfile.ReadHeader(db); err == nil {
		_ = snapfile.Bucket(ctx, db, h, "members", func(r snapfile.Record) error {
			if m := (host.Member{}); json.Unmarshal(r.Value, &m) == nil && m.Name != "" {
				all = append(all, m)
			}
			return nil
		})
	}
	return all
}

// membersOnDisk returns the members that this node's own data knows.
func (n Node) membersOnDisk(ctx context.Context, r *outage.Report) []host.Member {
	db, err := os.Open(n.Path(r.DataDir() + "/member/snap/db"))
	if err != nil {
		return nil
	}
	defer db.Close()
	if r.Has(outage.DataLost) != nil { // it is that of the empty cluster
		return nil
	}
	return membersIn(ctx, db)
}

// initialMembers returns the members that there were when this one joined. Their client URLs are a guess.
func initialMembers(r *outage.Report) (all []host.Member) {
	if len(r.Store.Members) > 0 && r.Has(outage.DataLost) == nil {
		return nil
	}
	m := r.Manifest(host.Etcd)
	for _, member := range m.URLs("initial-cluster") {
		name, peer, _ := strings.Cut(member, "=")
		all = append(all, host.Member{Name: name, PeerURLs: []string{peer}, ClientURLs: []string{withPort(peer, "2379")}})
	}
	return all
}

func withPort(address, port string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	return u.Scheme + "://" + net.JoinHostPort(u.Hostname(), port)
}

// merged adds those to the members whose names are new.
func merged(all, more []host.Member) []host.Member {
	for _, m := range more {
		if !slices.ContainsFunc(all, func(o host.Member) bool { return o.Name == m.Name }) {
			all = append(all, m)
		}
	}
	return all
}

// reach makes fathom ask some more members.
func (n Node) reach(members []host.Member) {
	for _, m := range merged(nil, members) {
		_, _ = n.Cluster.Etcd().AddEndpoints(m.ClientURLs...) // a member whose URL cannot be used does not answer
	}
}

// listed returns the member with the same peer URL as another, or nil.
func listed(e *host.Evidence, m host.Member) *host.Member {
	i := slices.IndexFunc(e.Store.Members, func(o host.Member) bool { return slices.Contains(o.PeerURLs, m.PeerURLs[0]) })
	if i < 0 {
		return nil
	}
	return &e.Store.Members[i]
}

// sighting is whether the servers of another node run.
type sighting uint8

const (
	stopped sighting = iota // the machine refuses connections to them
	unseen                  // it does not say
	running
)

// sight knocks at the ports of a member and, unless the quorum holds, at that of the API server on its machine.
func (n Node) sight(ctx context.Context, p *Plan, m host.Member) (s sighting) {
	addresses := slices.Concat(m.PeerURLs, m.ClientURLs)
	if api := withPort(m.PeerURLs[0], p.APIPort); p.Way != Replace && api != withPort(p.Self.PeerURLs[0], p.APIPort) {
		addresses = append(addresses, strings.Replace(api, "http:", "https:", 1))
	}
	for _, address := range addresses {
		switch leaf, err := n.Cluster.Etcd().ShowCertificate(ctx, address); {
		case leaf != nil:
			return running
		case !errors.Is(err, syscall.ECONNREFUSED):
			s = unseen
		}
	}
	return s
}

// change asks one member that keeps the quorum to change the membership. It looks first, so it can be repeated.
func (n Node) change(ctx context.Context, p *Plan, m host.Member, do func(c *clientv3.Client, id uint64, learner bool) error) error {
	for a := range cluster.Statuses(ctx, n.Cluster.Etcd().Members()) {
		stays := slices.ContainsFunc(p.Stay, func(m host.Member) bool { return a.Err == nil && m.ID == a.Said.Header.GetMemberId() })
		if a.Err != nil || a.Said.Leader == 0 || a.Said.IsLearner || p.Way == Replace && !stays {
			continue
		}
		list, err := a.From.Client().MemberList(ctx)
		if err != nil {
			return err
		}
		for _, o := range list.Members {
			if slices.Contains(o.PeerURLs, m.PeerURLs[0]) {
				return rpctypes.Error(do(a.From.Client(), o.ID, o.IsLearner))
			}
		}
		return rpctypes.Error(do(a.From.Client(), 0, false))
	}
	return errors.New("no member with a leader answers")
}
