package controlplane

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/analysis/raft"
	"fathom/internal/figure"
	"fathom/internal/finding"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/kinds"
)

const (
	// lossWindow is how long the loss of a Lease counts. The judge of etcd remembers its findings for longer.
	lossWindow = 30 * time.Minute
	// upgradeSlack is how far an exit may be from the replacement of a static pod that it depends on.
	upgradeSlack = 3 * time.Minute
	// causeSlack allows for the renew deadline, and for the time that the judge of etcd takes to measure.
	causeSlack = time.Minute
)

// losses are the recent exits of a component's leaders.
type losses struct {
	count int // at least
	times []time.Time
	pods  []*kinds.PodRow
}

func (j judge) findLeaseFaults() {
	for _, component := range []string{collect.Scheduler, collect.ControllerManager} {
		lease := j.LeaseNamed(component)
		if lease == nil || j.runsWithoutElection(component) {
			continue
		}

		renewal, age := j.Memory.Renewals[component], j.Now.Sub(lease.Renewed)
		// A standby takes over a few seconds after the Lease has expired.
		isAbandoned := renewal.hasExpired(lease, j.Now) && max(age, j.Now.Sub(renewal.SeenAt)) > 2*lease.Duration && !j.mayBeOurClock(lease)
		// Until a renewal has been seen, its holder's clock may just be behind.
		looksOld := !renewal.IsFollowed && age > lease.Duration

		switch lost := j.lossesOf(lease); {
		case isAbandoned && j.isRecoveringFromOutage(lease):
			j.raise(false, j.expiredLeaseFinding(lease))
		case isAbandoned:
			j.addExpiredLease(lease)
		case lost.count > 1:
			j.addLostLease(lease, lost)
		case renewal.hasExpired(lease, j.Now), looksOld:
			j.raise(false, j.expiredLeaseFinding(lease))
			j.await("the Lease of " + component)
		}

		j.findRejectedCandidates(component)
		j.linkPodsOf(component)
	}
}

// runsWithoutElection reports whether a component's Lease is only left over from before --leader-elect=false.
func (f Facts) runsWithoutElection(component string) bool {
	return slices.ContainsFunc(f.replicasOf(component), func(pod *kinds.PodRow) bool {
		return f.Details[pod.UID].Flags["leader-elect"] == "false"
	})
}

// findAbandonedLeases is for a saved state. It compares each leader's Lease with that of the API server on the same host, because
// both are read in one request, and their times come from one clock.
func (j judge) findAbandonedLeases() {
	if len(j.Pods) == 0 { // as in a live cluster
		return
	}

	for _, component := range []string{collect.Scheduler, collect.ControllerManager} {
		lease := j.LeaseNamed(component)
		if lease == nil {
			continue
		}

		host, _, _ := strings.Cut(strings.ToLower(lease.Holder), "_")
		isMuchNewer := func(other *collect.Lease) bool {
			return host != "" && strings.ToLower(other.IdentityHost()) == host && other.Renewed.Sub(lease.Renewed) > 2*lease.Duration
		}
		if slices.ContainsFunc(j.Leases, isMuchNewer) {
			j.addExpiredLease(lease)
		}
	}
}

// noteExits forgets the pods that were replaced, and with them what their upgrade has caused.
func (j judge) noteExits() {
	j.Memory.Exits = map[string][]time.Time{}

	for _, pod := range j.Pods {
		exits := slices.Clone(j.Earlier.Exits[pod.ID()])
		if j.mayHaveLostLease(pod) && !slices.ContainsFunc(exits, pod.LastRestart.Equal) {
			exits = append(exits, pod.LastRestart)
		}

		j.Memory.Exits[pod.ID()] = slices.DeleteFunc(exits, func(at time.Time) bool {
			return j.Now.Sub(at) >= lossWindow || j.wasUpgradedAt(pod.Node, at)
		})
	}
}

// mayHaveLostLease goes by the exit code: 1 after "leaderelection lost", 0 when the kubelet stops it, and 255 after a reboot.
func (j judge) mayHaveLostLease(pod *kinds.PodRow) bool {
	return pod.Exit.Code == 1 && !failsByItself(pod, j.Now)
}

// wasUpgradedAt reports whether a node's API server or etcd member was being replaced. A leader on that node then loses its Lease.
func (j judge) wasUpgradedAt(node string, at time.Time) bool {
	return slices.ContainsFunc([]string{collect.APIServer, collect.Etcd}, func(component string) bool {
		pod := j.podOn(node, component)
		return pod != nil && pod.Created.Sub(at).Abs() < upgradeSlack
	})
}

// lossesOf counts no more than the Lease confirms.
func (j judge) lossesOf(lease *collect.Lease) (lost losses) {
	if j.Now.Sub(lease.Acquired) >= lossWindow {
		return lost
	}

	for _, pod := range j.Pods {
		exits := j.Memory.Exits[pod.ID()]
		if !collect.Runs(pod, lease.Name) || len(exits) == 0 {
			continue
		}

		count := len(exits)
		if pod.Loops && !j.wasUpgradedAt(pod.Node, pod.Exited.Add(-pod.Ran)) { // its last run was short, and followed another exit
			count = max(count, 2)
		}

		lost.count += count
		lost.pods = append(lost.pods, pod)
		lost.times = append(lost.times, exits...)
	}

	lost.count = min(lost.count, lease.Transitions)
	slices.SortFunc(lost.times, time.Time.Compare)

	return lost
}

func leaseFinding(lease *collect.Lease, why finding.Finding) Finding {
	meta := kinds.Meta{UID: lease.UID, Namespace: lease.Namespace, Name: lease.Name, Created: lease.Created} // its version changes every 2 s
	return newFinding(OfLease, meta, why)
}

func (j judge) addLostLease(lease *collect.Lease, lost losses) {
	var nodes []string
	for _, pod := range lost.pods {
		nodes = append(nodes, pod.Node)
		j.link(pod.ID(), lease.ID())
	}

	why := finding.Finding{
		Cause: LostLease,
		Fact:  fmt.Sprintf("lost at least %d times in %s", lost.count, figure.Age(lossWindow)),
		Why: fmt.Sprintf("%s keeps losing its leader Lease, and exits each time: at least %d restarts with exit code 1 on %s, the last at %s. "+
			"The Lease has had %s.", lease.Name, lost.count, strings.Join(nodes, ", "), figure.Clock(lost.times[len(lost.times)-1]),
			figure.Plural(lease.Transitions, "transition")),
		Next:  `Look for "leaderelection lost" in its previous log, and check etcd's disk latency and the API server.`,
		Since: lost.times[0],
	}

	canCause := func(f raft.Finding) bool {
		return hindersClients(f) || slices.ContainsFunc(nodes, func(node string) bool { return j.hindersNode(f, node) })
	}
	for _, f := range j.etcdFindings() {
		if canCause(f) {
			j.link(lease.ID(), etcdID(f))
		}
	}

	found := leaseFinding(lease, why)
	if ended, ok := j.findEndedCause(lost, canCause); ok && len(j.Causes[lease.ID()]) == 0 {
		found.EndedCause = j.subjectOf(ended.Finding)
		found.Fact = fmt.Sprintf("after %s of etcd %s: %s", ended.Cause, found.EndedCause, why.Fact)
		found.Why += " Caused by a fault of etcd that ended at " + figure.Clock(ended.Until) + ": " + figure.WithPeriod(ended.Why)
		found.Next = ended.Next
	}

	j.add(found)
}

// findEndedCause returns the finding during which a Lease was lost. Of several, a disk says more than what follows from it.
func (j judge) findEndedCause(lost losses, canCause func(raft.Finding) bool) (cause raft.EndedFinding, ok bool) {
	if j.Etcd == nil {
		return cause, false
	}

	for _, f := range j.Etcd.Ended {
		isDuring := func(at time.Time) bool {
			return at.After(f.Since.Add(-causeSlack)) && at.Before(f.Until.Add(causeSlack))
		}
		isOfDisk := f.Cause == raft.StalledDisk || f.Cause == raft.SlowDisk
		saysMore := !ok || isOfDisk

		if saysMore && canCause(f.Finding) && slices.ContainsFunc(lost.times, isDuring) {
			cause, ok = f, true
		}
	}

	return cause, ok
}

func (j judge) addExpiredLease(lease *collect.Lease) {
	found := j.expiredLeaseFinding(lease)

	if endpoint := j.Endpoint(); endpoint != nil && j.stoppedWithEndpoint(lease) {
		found.Fact = "no leader since " + figure.Clock(lease.Renewed) + ": it has no API server"
		found.Next = "Bring the API server back first. The component then takes its Lease again."
		found.IsClusterWide = true
		j.link(lease.ID(), endpointID)
	} else {
		found.Finding = withNodeCause(found.Finding, j.firstNodeCause(lease.Name))
	}
	j.add(found)

	for _, f := range j.etcdFindings() {
		if hindersClients(f) || f.Cause == raft.Alarm {
			j.link(lease.ID(), etcdID(f))
		}
	}
	for _, pod := range j.Pods {
		if collect.Runs(pod, lease.Name) {
			j.link(lease.ID(), pod.ID())
		}
	}
	j.link(lease.ID(), componentID(lease.Name, CannotLead))
}

func (j judge) expiredLeaseFinding(lease *collect.Lease) Finding {
	why := finding.Finding{
		Cause: LeaseExpired,
		Fact:  "no leader since " + figure.Clock(lease.Renewed),
		Why:   lease.Name + " has no leader: its Lease was last renewed at " + figure.Clock(lease.Renewed) + ".",
		Next:  "Check the static pods of " + lease.Name + " and their logs.",
		Since: lease.Renewed,
	}
	switch {
	case len(j.Pods) == 0, j.LacksPods: // they were not read, or the component runs elsewhere
		why.Next = "Check that " + lease.Name + " is running, and its log. If it runs with --leader-elect=false, delete the Lease."
	case len(j.replicasOf(lease.Name)) == 0:
		why.Fact += ": no node has its static pod"
		why.Next = "Restore " + lease.Name + ".yaml in the kubelet's staticPodPath, or look for its error in the kubelet's log."
	}

	return leaseFinding(lease, why)
}

// linkPodsOf is for the pods that fail for want of the API server on their node.
func (j judge) linkPodsOf(component string) {
	for _, pod := range j.Pods {
		if collect.Runs(pod, component) && !j.isLost(pod.Node) && !failsByItself(pod, j.Now) {
			j.link(pod.ID(), append(j.etcdCausesOn(pod.Node), apiServerID(pod.Node), endpointID)...)
		}
	}
}
