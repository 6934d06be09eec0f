package controlplane

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"fathom/analysis/raft"
	"fathom/internal/finding"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/kinds"
)

// mirrorPatience covers the time between the deletion of a mirror pod and the creation of the next.
const mirrorPatience = 15 * time.Second

func componentID(component, cause string) string { return "component/" + component + "/" + cause }

func componentFinding(component string, why finding.Finding) Finding {
	return newFinding(OfComponent, kinds.Meta{UID: componentID(component, why.Cause), Name: component}, why)
}

func (f Facts) replicasOf(component string) []*kinds.PodRow {
	return slices.DeleteFunc(slices.Clone(f.Pods), func(pod *kinds.PodRow) bool { return !collect.Runs(pod, component) })
}

// reportingNodes returns the nodes with a component whose kubelet keeps its mirror pods current.
func (j judge) reportingNodes() []string {
	nodes := map[string]bool{}
	for _, pod := range j.Pods {
		if node := j.Nodes[pod.Node]; node != nil && !node.Lost && !node.Leaving {
			nodes[node.Name] = true
		}
	}

	return slices.Sorted(maps.Keys(nodes))
}

// isChanging reports whether a node is joining or being upgraded: it or one of its components is new.
func (j judge) isChanging(node string) bool {
	isRecent := func(at time.Time) bool { return j.Now.Sub(at) < restartPatience }
	isNewPod := func(pod *kinds.PodRow) bool { return pod.Node == node && isRecent(pod.Created) }

	return isRecent(j.Nodes[node].Created) || slices.ContainsFunc(j.Pods, isNewPod)
}

// shouldRun leaves out the nodes that only have etcd, and those that etcd does not need.
func (j judge) shouldRun(node, component string) bool {
	if component == collect.Etcd {
		member := j.listedMemberOn(node)
		return member != nil && !member.Reachable
	}

	return slices.ContainsFunc(j.Pods, func(pod *kinds.PodRow) bool { return pod.Node == node && !collect.Runs(pod, collect.Etcd) })
}

// findMissingPods finds the components that a control-plane node lacks while others have them.
func (j judge) findMissingPods() {
	before := j.Earlier.AbsentSince
	j.Memory.AbsentSince = map[string]time.Time{}

	for _, component := range collect.Components {
		if j.LacksPods || len(j.replicasOf(component)) == 0 {
			continue
		}

		var overdue, awaited []string
		since := j.Now

		for _, node := range j.reportingNodes() {
			_, lacksAddress := j.Memory.MissingSince[node]
			hasOwnFault := component == collect.APIServer && lacksAddress
			if hasOwnFault || j.podOn(node, component) != nil || !j.shouldRun(node, component) {
				continue
			}

			name := component + "-" + node
			j.Memory.AbsentSince[name] = cmp.Or(before[name], j.Now)
			since = earlier(since, j.Memory.AbsentSince[name])

			switch absentFor := j.Now.Sub(j.Memory.AbsentSince[name]); {
			case absentFor < mirrorPatience:
				awaited = append(awaited, node)
				j.await("the static pods")
			case absentFor < restartPatience && j.isChanging(node):
				awaited = append(awaited, node)
			default:
				overdue = append(overdue, node)
			}
		}

		if len(overdue) > 0 {
			j.add(j.missingPodFault(component, overdue, since))
		} else if len(awaited) > 0 {
			j.Suspected = append(j.Suspected, j.missingPodFault(component, awaited, since))
		}
		if component == collect.Etcd {
			j.explainSilence(overdue, componentID(collect.Etcd, NoStaticPod))
		}
	}
}

func (j judge) missingPodFault(component string, nodes []string, since time.Time) Finding {
	others, lacking := nodesOf(j.replicasOf(component)), strings.Join(nodes, ", ")

	return componentFinding(component, finding.Finding{
		Cause: NoStaticPod,
		Fact:  fmt.Sprintf("no pod on %s; %d of %d nodes have one", lacking, len(others), len(others)+len(nodes)),
		Why:   fmt.Sprintf("%s has a static pod on %s, but none on %s.", component, strings.Join(others, ", "), lacking),
		Next:  "On " + lacking + ", restore " + component + ".yaml in the kubelet's staticPodPath, or look for its error in the kubelet's log.",
		Since: since,
	})
}

func nodesOf(pods []*kinds.PodRow) (nodes []string) {
	for _, pod := range pods {
		nodes = append(nodes, pod.Node)
	}

	return nodes
}

// explainSilence makes the unreachable members on some nodes the victims of a cause.
func (j judge) explainSilence(nodes []string, cause string) {
	for _, f := range j.etcdFindings() {
		isOnNode := func(node string) bool { return j.isOn(j.Etcd.Member(f.Members[0]), node) }
		if f.Cause == raft.Unreachable && len(f.Members) == 1 && slices.ContainsFunc(nodes, isOnNode) {
			j.link(etcdID(f), cause)
		}
	}
}

// listedMembers returns nil unless etcd's member list is known.
func (j judge) listedMembers() []*raft.Member {
	if j.Etcd == nil || !j.Etcd.Listed {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(j.Etcd.Members), func(m *raft.Member) bool { return m.Stranger || m.MemberID == 0 })
}

func (j judge) listedMemberOn(node string) *raft.Member {
	for _, m := range j.listedMembers() {
		if j.isOn(m, node) {
			return m
		}
	}

	return nil
}

// findPodsWithoutMember finds the etcd pods whose member was removed. One that still answers is a finding of package raft.
func (j judge) findPodsWithoutMember() {
	members := j.listedMembers()
	isUnplaced := func(m *raft.Member) bool { return j.nodeOf(m) == nil } // it may be that of any pod
	if len(members) == 0 || slices.ContainsFunc(members, isUnplaced) {
		return
	}

	var nodes []string
	isOverdue := false

	for _, node := range j.reportingNodes() {
		pod := j.podOn(node, collect.Etcd)
		answers := slices.ContainsFunc(j.Etcd.Members, func(m *raft.Member) bool { return m.Reachable && j.isOn(m, node) })
		if pod == nil || answers || j.listedMemberOn(node) != nil {
			continue
		}

		nodes = append(nodes, node)
		isOverdue = isOverdue || j.Now.Sub(pod.Created) >= restartPatience // the list may be older than a new pod

		j.link(pod.ID(), componentID(collect.Etcd, NotAMember))
		j.link(apiServerID(node), componentID(collect.Etcd, NotAMember))
	}
	if len(nodes) == 0 {
		return
	}

	names := strings.Join(nodes, ", ")
	j.raise(isOverdue, componentFinding(collect.Etcd, finding.Finding{
		Cause: NotAMember,
		Fact:  names + " has a pod, but is not in the member list",
		Why:   "etcd has a static pod on " + names + ", but its member list has no member there. A member that was removed cannot rejoin with its data.",
		Next:  "If " + names + " has left the control plane, remove its etcd manifest. Otherwise, add the member again, and start it with an empty data directory.",
	}))
}
