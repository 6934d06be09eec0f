package controlplane

import (
	"cmp"
	"slices"
	"strings"

	"fathom/analysis/raft"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/finding"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/etcd"
	"fathom/watchers/kinds"
)

// CanJudgeEtcd reports whether a report, which may be nil, is about this cluster's etcd rather than about fathom's access to it.
// An API server that is ready proves that its etcd works.
func CanJudgeEtcd(r *raft.Report, isAPIServerReady bool) bool {
	hasAnswered := func(m *raft.Member) bool { return m.Reachable || !m.LastSeen.IsZero() }
	denies := func(m *raft.Member) bool { return m.MemberRow.Role == etcd.Denied }

	switch {
	case r == nil, r.Elsewhere != "", r.Kine:
		return false
	case r.Forwarded && r.Quorum.NoAnswer: // port-forwards end with the API server
		return false
	case r.Quorum.NoAnswer && isAPIServerReady:
		return false
	case slices.ContainsFunc(r.Members, hasAnswered):
		return true
	default:
		return !isAPIServerReady && !slices.ContainsFunc(r.Members, denies)
	}
}

func etcdID(f raft.Finding) string { return "etcd/" + f.Key() }

// etcdFindings returns those that are incidents.
func (j judge) etcdFindings() []raft.Finding {
	if j.Etcd == nil {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(j.Etcd.Findings), func(f raft.Finding) bool { return f.Severity < finding.Warning })
}

// endpointPlace is below a lost quorum, and above etcd's other findings.
const endpointPlace = 1

func (j judge) addEtcdFindings() {
	for place, f := range j.etcdFindings() {
		cause := j.etcdFinding(etcdID(f), f)
		cause.Place = endpointPlace + 1 + place
		if f.Cause == raft.NoQuorum {
			cause.Place = 0
			cause.IsClusterWide = true
		}
		j.add(cause)

		for _, effect := range f.Effects {
			effect.Since = cmp.Or(effect.Since, f.Since)
			affected := j.etcdFinding(cause.ID()+"/"+effect.Key(), effect)

			j.add(affected)
			j.link(affected.ID(), cause.ID())
		}

		if len(f.Members) == 1 && f.Cause != raft.NoQuorum {
			j.linkToMachine(f)
		}
	}
}

func (j judge) etcdFinding(id string, f raft.Finding) Finding {
	found := Finding{Finding: f.Finding, Kind: OfEtcd, Subject: kinds.Meta{UID: id, Name: j.subjectOf(f)}, IsOutage: f.IsOutage(), Evidence: f.Evidence}
	found.Why = figure.WithPeriod(f.Why)
	if len(f.Members) > 0 {
		found.Member = f.Members[0]
	}

	if f.Cause == raft.Unreachable {
		if node := j.nodeOf(j.Etcd.Member(found.Member)); node != nil {
			found.Finding = withFatalError(found.Finding, node.Name, j.fatalErrorOn(node.Name, collect.Etcd))
		}
	}

	return found
}

// subjectOf names the members that a finding is about.
func (j judge) subjectOf(f raft.Finding) string {
	if len(f.Members) == 0 || f.Cause == raft.NoQuorum {
		return "cluster"
	}

	return strings.Join(j.Etcd.Names(f.Members), ",")
}

// linkToMachine puts first what says more. That a member is silent or restarts is explained by its Node or its pod's log.
func (j judge) linkToMachine(f raft.Finding) {
	member := j.Etcd.Member(f.Members[0])
	node := j.nodeOf(member)
	if node == nil {
		return
	}

	pod := j.podOn(node.Name, collect.Etcd)
	isOnlySilent := f.Cause == raft.Unreachable || f.Cause == raft.Restarts

	switch {
	case node.Lost && f.Cause == raft.Unreachable && !j.showsLife(member):
		j.link(etcdID(f), node.ID())
	case pod == nil:
	case isOnlySilent && pod.ClassAt(j.Now) == kinds.PodFailing:
		j.link(etcdID(f), pod.ID())
	case f.IsOutage() || hindersClients(f):
		j.link(pod.ID(), etcdID(f))
	}
}

// nodeOf returns nil for an external member, and for nil.
func (j judge) nodeOf(m *raft.Member) *kinds.NodeRow {
	if m == nil {
		return nil
	}

	return cmp.Or(j.Nodes[m.Name], j.Nodes[raft.WithoutSuffix(m.Name)])
}

// showsLife reports whether a member's machine is running. A refused connection proves that, too.
func (j judge) showsLife(m *raft.Member) bool {
	if m.Reachable || m.Hearsay == raft.Connected {
		return true
	}
	if len(m.Pulses) == 0 || j.Etcd.Forwarded {
		return false
	}

	last := m.Pulses[len(m.Pulses)-1]
	return last.At.After(m.LastSeen) && slices.Contains([]cluster.PulseOutcome{cluster.Closed, cluster.Mute, cluster.Greeted}, last.Outcome)
}

func (j judge) isOn(m *raft.Member, node string) bool {
	own := j.nodeOf(m)
	return own != nil && own.Name == node
}

// isRunning reports whether etcd proves that a node's machine is running.
func (j judge) isRunning(node string) bool {
	return j.Etcd != nil && slices.ContainsFunc(j.Etcd.Members, func(m *raft.Member) bool { return j.isOn(m, node) && j.showsLife(m) })
}

// hindersClients reports whether a finding makes requests wait for seconds.
func hindersClients(f raft.Finding) bool {
	return slices.ContainsFunc([]string{raft.NoQuorum, raft.StalledDisk, raft.SlowDisk, raft.Starved, raft.Elections}, f.Has)
}

// hindersNode reports whether a finding can keep the API server on a node from etcd. With stacked etcd, it uses only the local member.
func (j judge) hindersNode(f raft.Finding, node string) bool {
	isLocal := slices.ContainsFunc(f.Members, func(id string) bool { return j.isOn(j.Etcd.Member(id), node) })
	isLeader := slices.ContainsFunc(f.Members, func(id string) bool {
		m := j.Etcd.Member(id)
		return m != nil && m.Role == etcd.Leader
	})

	isOfAll := f.Cause == raft.NoQuorum || f.Has(raft.Elections)
	isLocalOutage := isLocal && f.IsOutage()
	isOnWritePath := isLocal || isLeader
	delaysWrites := isOnWritePath && hindersClients(f)

	return isOfAll || isLocalOutage || delaysWrites
}

func (j judge) etcdCausesOn(node string) (ids []string) {
	for _, f := range j.etcdFindings() {
		if j.hindersNode(f, node) {
			ids = append(ids, etcdID(f))
		}
	}

	return ids
}
