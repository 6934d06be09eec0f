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
	"sync"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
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

// formerMembers returns the other members that this node has heard of, unless etcd can tell them itself: those in its data or else in the
// snapshot, and those that there were when it joined. The client URLs of the last are a guess.
func (n Node) formerMembers(ctx context.Context, r *outage.Report, saved *snapshotFacts) (all []host.Member) {
	lost := r.Has(outage.DataLost) != nil
	if len(r.Store.Members) > 0 && !lost {
		return nil
	}
	if db, err := os.Open(n.Path(r.DataDir() + "/member/snap/db")); err == nil {
		defer db.Close()
		all = membersIn(ctx, db)
	}
	if len(all) > 0 && !lost {
		return slices.DeleteFunc(all, r.IsLocal)
	}
	if all = nil; saved != nil && !saved.another {
		all = saved.members
	}
	for _, member := range r.Manifest(host.Etcd).URLs("initial-cluster") {
		name, peer, _ := strings.Cut(member, "=")
		all = append(all, host.Member{Name: name, PeerURLs: []string{peer}, ClientURLs: []string{withPort(peer, "2379")}})
	}
	return merged(nil, slices.DeleteFunc(all, r.IsLocal))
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
	for _, m := range members {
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

// runs reports whether a member still answers or, unless the quorum holds, the API server on its machine. Silence proves nothing: the
// machine may be cut off, or about to start them again.
func (n Node) runs(ctx context.Context, p *Plan, m host.Member) bool {
	addresses := slices.Concat(m.PeerURLs, m.ClientURLs)
	if api := withPort(m.PeerURLs[0], p.APIPort); p.Way != Replace && api != withPort(p.Self.PeerURLs[0], p.APIPort) {
		addresses = append(addresses, strings.Replace(api, "http:", "https:", 1))
	}
	var answers atomic.Bool
	var wg sync.WaitGroup
	for _, address := range addresses {
		wg.Go(func() {
			if leaf, _ := n.Cluster.Etcd().ShowCertificate(ctx, address); leaf != nil {
				answers.Store(true)
			}
		})
	}
	wg.Wait()
	return answers.Load()
}

// change asks one member that keeps the quorum to change the membership. It looks first, so it can be repeated.
func (n Node) change(ctx context.Context, p *Plan, m host.Member, do func(c *clientv3.Client, id uint64, learner bool) error) error {
	for a := range cluster.Statuses(ctx, n.Cluster.Etcd().Members()) {
		if a.Err != nil || a.Said.Leader == 0 || a.Said.IsLearner {
			continue
		}
		list, err := a.From.Client().MemberList(ctx)
		if err != nil {
			return err
		}
		stays := func(o *pb.Member) bool {
			return o.ID == a.Said.Header.GetMemberId() && slices.ContainsFunc(p.staying(), func(s host.Member) bool { return s.Name == o.Name })
		}
		if !slices.ContainsFunc(list.Members, stays) {
			continue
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
