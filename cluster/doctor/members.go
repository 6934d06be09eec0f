package doctor

import (
	"context"
	"slices"
	"strconv"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/cluster"
	"fathom/cluster/discover"
)

// examineMembers asks the given endpoints, and then the members that none of them leads to.
func (d *doctor) examineMembers(ctx context.Context, known []*pb.Member) []EndpointReport {
	e := d.c.Etcd()
	reports := d.examineEndpoints(ctx, e.Members(), known)

	for _, m := range known {
		if !hasAnswered(reports, m) {
			_, _ = e.AddEndpoints(m.ClientURLs...) // ignore URLs that cannot be used
		}
	}
	reports = append(reports, d.examineEndpoints(ctx, e.Members()[len(reports):], known)...)

	silent := slices.DeleteFunc(slices.Clone(known), func(m *pb.Member) bool { return len(m.ClientURLs) == 0 || hasAnswered(reports, m) })
	if len(silent) == 0 {
		return reports
	}

	peers, taken := d.askPeers(ctx, reports)
	for _, m := range silent {
		reports = d.addHearsay(reports, m, cluster.HearsayOf(m.ID, peers, cluster.MisleadingAddress(m.ClientURLs, m.PeerURLs, taken)))
	}

	return reports
}

func (d *doctor) examineEndpoints(ctx context.Context, members []*cluster.Member, known []*pb.Member) []EndpointReport {
	reports := make([]EndpointReport, len(members))
	examine := func(ctx context.Context, m *cluster.Member) (EndpointReport, error) {
		return d.endpoint(ctx, m, known), nil
	}

	for answer := range cluster.Ask(ctx, members, examine) {
		reports[slices.Index(members, answer.From)] = answer.Said
	}

	return reports
}

func hasAnswered(reports []EndpointReport, m *pb.Member) bool {
	return slices.ContainsFunc(reports, func(r EndpointReport) bool { return r.MemberID == strconv.FormatUint(m.ID, 16) })
}

// askPeers returns what the reachable members report about their peers, and their endpoints.
func (d *doctor) askPeers(ctx context.Context, reports []EndpointReport) (peers []cluster.ActivePeers, endpoints []string) {
	for _, r := range reports {
		m, ok := d.c.Etcd().Member(r.Endpoint)
		if !ok || !r.Reachable {
			continue
		}

		endpoints = append(endpoints, r.Endpoint)
		id, _ := strconv.ParseUint(r.MemberID, 16, 64)
		if active := d.c.Etcd().ActivePeers(ctx, m, id); active != nil {
			peers = append(peers, active)
		}
	}

	return peers, endpoints
}

// addHearsay marks the learned endpoints of a silent member. If another member answers at its address, it adds a row.
func (d *doctor) addHearsay(reports []EndpointReport, m *pb.Member, hearsay cluster.Hearsay) []EndpointReport {
	hasRow := false
	for i := range reports {
		r := &reports[i]
		if r.Reachable || !slices.ContainsFunc(m.ClientURLs, func(u string) bool { return discover.Same(u, r.Endpoint) }) {
			continue
		}

		if hasRow = true; (r.Learned || d.c.EtcdForward() != nil) && !r.Denied {
			r.Peers = hearsay
		}
	}
	if hasRow {
		return reports
	}

	return append(reports, EndpointReport{
		Endpoint: m.ClientURLs[0], Learned: true, MemberID: strconv.FormatUint(m.ID, 16), Name: m.Name, Learner: m.IsLearner,
		Peers: hearsay, Error: m.Name + " advertises this address, which does not lead to it from this machine",
	})
}

// IsDown reports whether the endpoint fails, and nothing suggests that it does so only for fathom.
func (r EndpointReport) IsDown() bool {
	return !r.Reachable && !r.Denied && !r.Peers.Excuses() || len(r.Errors) > 0
}
