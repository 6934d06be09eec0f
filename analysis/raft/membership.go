package raft

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"fathom/internal/finding"
	"fathom/watchers/etcd"
)

// findStranger finds a member that runs in a cluster of its own, or that the others no longer list.
func (j *judge) findStranger(m *Member) {
	name := m.GetName()
	const disconnect = "Remove its endpoint from every client (kube-apiserver --etcd-servers), and stop it. "

	switch {
	case m.MemberRow.Role == etcd.Denied:
		j.add(StatusDenied, finding.Info, m).says("status denied", "cannot read "+name+"'s status: "+strings.Join(m.Errors, "; ")).
			advises("Authenticate as a user with the root role: set ETCDCTL_USER=NAME:PASSWORD, or use a client certificate with that user as CN.")
	case !m.Reachable:
	case m.ClusterID != j.ClusterID:
		j.add(TwoClusters, finding.Critical, m).
			says("belongs to another cluster", fmt.Sprintf("cluster ID mismatch: %s has %x, the other members have %x", name, m.ClusterID, j.ClusterID)).
			shows(fmt.Sprintf("%s answers at %s with revision %d", name, m.Endpoint, m.Revision)).
			advises("Save a snapshot of each cluster, and decide which has the correct data. Then, for each member of the other: " + disconnect + "Add it again without its data.")
	case m.Stranger && m.MemberID != 0 && j.ListedAt.After(m.FirstSeen): // an older list cannot have it
		j.add(Stranger, finding.Critical, m).says("not in the member list", name+" is running but is not in the member list").
			advises(disconnect + "It can only be added again without its data.")
	case m.ListDifference != "":
		f := j.add(ListsDiffer, finding.Critical, m).says("member list differs", name+"'s member list differs from the leader's: "+m.ListDifference)
		f.advises("The leader's list is authoritative. " + compareHashes).Step = toConsistency
	}
}

// findMembershipFaults advises on the number of voters. It needs to know which members are dependable.
func (j *judge) findMembershipFaults() {
	voters := j.Quorum.Voters
	if !j.Polled || voters == 0 {
		return
	}

	learners := j.membersWhere(func(m *Member) bool { return m.IsLearner && !m.Stranger })
	for _, m := range learners {
		fault := j.faultOf(m)
		hasOwnFault := fault != nil && !fault.isShared()
		if !m.Dependable || hasOwnFault {
			continue
		}

		severity := finding.Info
		why := m.GetName() + " is a learner that has caught up, but was not promoted"
		if voters%2 == 0 {
			severity = finding.Warning
			why += fmt.Sprintf(": %d voters tolerate one failure less than %d", voters, voters+1)
		}

		f := j.add(LearnerReady, severity, m).says("waits for promotion", why)
		f.advises("Promote " + m.GetName() + ", or remove it if it is not needed.").Step = Step{Action: Promote, Member: m.ID()}
	}

	switch {
	case voters == 1:
		f := j.add(SingleMember, finding.Info).says("single member", "single member: no failure tolerance")
		f.advises("Save snapshots and test that they can be restored (:backups). For high availability, run three members.").Step = Step{View: "backups"}
	case voters%2 == 0 && len(learners) == 0 && j.Quorum.Healthy == voters:
		why := fmt.Sprintf("%d voting members: failure tolerance is %d, the same as in a %d-member cluster", voters, voters/2-1, voters-1)
		f := j.add(EvenVoters, finding.Info).says(fmt.Sprintf("%d voters", voters), why)
		f.advises("Add a member to get an odd cluster size.").Step = Step{Action: AddLearner}
	}
}

func (j *judge) findConfigurationFaults() {
	if j.Elsewhere != "" {
		j.add(Elsewhere, finding.Critical).says("another cluster's etcd", j.Elsewhere).
			advises("Switch to the context that uses this etcd cluster, set the correct etcd endpoints (--etcd-endpoints, ETCDCTL_ENDPOINTS), or pass --no-etcd.")
	}

	if f := j.findExpiry(j.OurCert, "fathom's ", "client certificate"); f != nil {
		f.shows(j.OurCert.URL).advises("Renew the certificate (kubeadm certs renew), and restart the components that use it.")
	}

	j.findVersions()
	j.findSharedHosts()
}

func (j *judge) findVersions() {
	byVersion := map[string][]*Member{}
	var lagging []*Member
	for _, m := range j.respondingPeers(nil) {
		if m.Version != "" {
			byVersion[m.Version] = append(byVersion[m.Version], m)
		}
		if m.StorageVersion != "" && minorVersion(m.StorageVersion) != minorVersion(m.Version) {
			lagging = append(lagging, m)
		}
	}

	if len(byVersion) > 1 {
		var parts []string
		for _, version := range slices.Sorted(maps.Keys(byVersion)) {
			parts = append(parts, fmt.Sprintf("%s (%s)", version, listNames(byVersion[version])))
		}

		j.add(MixedVersions, finding.Info).says("mixed versions", "members are running different versions: "+strings.Join(parts, ", ")).
			advises("Complete the upgrade, one member and one minor version at a time.")
		return
	}

	// The storage is upgraded some seconds after the last member.
	hasJustStarted := func(m *Member) bool { return j.now.Sub(runningSince(m)) < soonTime }
	if len(lagging) == 0 || slices.ContainsFunc(j.Members, hasJustStarted) {
		return
	}

	m := lagging[0]
	why := fmt.Sprintf("the storage version on %s is %s, but all members are running %s", listNames(lagging), m.StorageVersion, m.Version)
	if m.Downgrade != "" {
		why += "; a downgrade to " + m.Downgrade + " is enabled"
	}
	j.add(StorageLag, finding.Info).says("storage version "+m.StorageVersion, why).
		advises("Check the leader's log. To abort an unfinished downgrade, run etcdctl downgrade cancel.")
}

// minorVersion returns "3.6" for "3.6.8".
func minorVersion(version string) string {
	parts := strings.SplitN(version, ".", 3)
	return strings.Join(parts[:min(2, len(parts))], ".")
}

// findSharedHosts ignores loopback addresses, which belong to a sandbox or to proxies.
func (j *judge) findSharedHosts() {
	byHost := map[string][]*Member{}
	for _, m := range j.Members {
		for _, address := range m.PeerURLs {
			u, err := url.Parse(address)
			if err != nil || u.Hostname() == "" || isLoopback(address) {
				continue
			}

			if host := strings.ToLower(u.Hostname()); !slices.Contains(byHost[host], m) {
				byHost[host] = append(byHost[host], m)
			}
		}
	}

	for _, host := range slices.Sorted(maps.Keys(byHost)) {
		if members := byHost[host]; len(members) > 1 {
			j.add(OneHost, finding.Warning, members...).says("on one host", listNames(members)+" are running on the same host, "+host).
				advises("Run each member on a separate host.").about = host
		}
	}
}

// findWrongPeerURL finds a running member that does not listen where the member list says.
func (j *judge) findWrongPeerURL(m *Member) {
	isOnlyLocal := slices.ContainsFunc(m.PeerURLs, isLoopback) && !isLoopback(m.Endpoint)
	if !m.Reachable || isOnlyLocal || len(m.PeerURLs) == 0 {
		return
	}

	name, address := m.GetName(), m.PeerURLs[0]
	isClosed := func(c etcd.Certificate) bool { return c.IsClosed }
	isSilent := func(c etcd.Certificate) bool { return c.IsUnreachable }
	isUnreached := j.failsAtPeerURL(m, isSilent) || j.isCutOff(m)

	var f *Finding
	switch {
	case j.failsAtPeerURL(m, isClosed):
		f = j.add(PeerURL, finding.Warning, m).says("nothing listens at its peer URL "+address, name+" is running, but nothing listens at its peer URL "+address)
		f.advises("Change the member's peer URL in :members to the one in its --listen-peer-urls, or correct that flag.")
	case j.hasMoved(m) && isUnreached:
		f = j.add(PeerURL, finding.Warning, m).
			says("peer URL "+address+" is an old address", fmt.Sprintf("%s serves clients at %s, but its peer URL %s does not answer", name, m.ClientURLs[0], address))
		f.shows("its peer URL and its client URL have different hosts, unlike another member's")
		f.advises("Change the member's peer URL in :members to the one in its --initial-advertise-peer-urls.")
	default:
		return
	}

	if j.Quorum.Has {
		f.Step = Step{Action: UpdatePeers, Member: m.ID()}
	} else {
		f.advises("Make the member listen at " + address + " again. The peer URL cannot be changed without a quorum.")
	}
}

// failsAtPeerURL requires another member's peer URL to be open from here, or a firewall could be refusing fathom alone.
func (j *judge) failsAtPeerURL(m *Member, fails func(etcd.Certificate) bool) bool {
	peerURLs := func(m *Member) []etcd.Certificate {
		return slices.DeleteFunc(slices.Clone(m.Certs), func(c etcd.Certificate) bool { return !isPeerCertificate(c) })
	}
	isOpen := func(peer *Member) bool {
		return slices.ContainsFunc(peerURLs(peer), func(c etcd.Certificate) bool { return !c.IsClosed && !c.SeenAt.IsZero() })
	}

	own := peerURLs(m)
	wasRunning := m.CertsAt.After(runningSince(m))
	return wasRunning && len(own) > 0 && all(own, fails) && slices.ContainsFunc(j.respondingPeers(m), isOpen)
}

// isCutOff is for peer URLs that fathom cannot try. The peers cannot dial such a member, although it can dial them.
func (j *judge) isCutOff(m *Member) bool {
	links := j.linksOf(m)
	return len(links) > 0 && all(links, isCut)
}

// hasMoved reports whether a member, unlike another, has different hosts for clients and peers. A member publishes its client URLs at
// each start, but its peer URLs only change on request.
func (j *judge) hasMoved(m *Member) bool {
	hostOf := func(address string) string {
		u, err := url.Parse(address)
		if err != nil {
			return address
		}
		return strings.ToLower(u.Hostname())
	}
	hasOneHost := func(m *Member) bool {
		return slices.ContainsFunc(m.PeerURLs, func(peer string) bool {
			return slices.ContainsFunc(m.ClientURLs, func(client string) bool { return hostOf(client) == hostOf(peer) })
		})
	}

	peers := j.respondingPeers(m)
	return len(m.ClientURLs) > 0 && !hasOneHost(m) && slices.ContainsFunc(peers, hasOneHost)
}
