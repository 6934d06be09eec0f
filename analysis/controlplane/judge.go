package controlplane

import (
	"slices"
	"time"

	"fathom/internal/finding"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/kinds"
)

// judge builds one report.
type judge struct{ *Report }

// Judge is a pure function of the facts.
func Judge(facts Facts) *Report {
	j := judge{&Report{Facts: facts, Memory: facts.Earlier}}
	j.Causes = map[string][]string{}

	if facts.IsSaved {
		j.findAbandonedLeases()
		return j.Report
	}

	j.noteRenewals()
	j.addEtcdFindings()
	j.findEndpointFault()

	if facts.HasPods {
		j.findPodsWithoutMember()
		j.findAPIServers()
		j.findRefusedServers()
		j.findSilentKubelets()
		j.findMissingPods()
		j.noteExits()
	}

	j.findLeaseFaults()
	j.findDifferentFlags()
	for _, component := range collect.Components {
		j.findWrongProbes(component)
	}

	j.conclude()
	return j.Report
}

// newFinding adds what the table says of the cause.
func newFinding(kind Kind, subject kinds.Meta, f finding.Finding) Finding {
	known := causes[f.Cause]
	f.Severity = known.severity
	f.Meaning = known.meaning
	f.Source = known.source

	return Finding{Finding: f, Kind: kind, Subject: subject}
}

func (j judge) add(f Finding) { j.Findings = append(j.Findings, f) }

func (j judge) raise(isOverdue bool, f Finding) {
	if isOverdue {
		j.add(f)
	} else {
		j.Suspected = append(j.Suspected, f)
	}
}

func (j judge) link(effect string, causes ...string) {
	if len(causes) > 0 {
		j.Causes[effect] = append(j.Causes[effect], causes...)
	}
}

func (j judge) await(what string) {
	if !slices.Contains(j.Pending, what) {
		j.Pending = append(j.Pending, what)
	}
}

// podOn returns nil if the component has no pod on the node.
func (f Facts) podOn(node, component string) *kinds.PodRow {
	for _, pod := range f.Pods {
		if pod.Node == node && collect.Runs(pod, component) {
			return pod
		}
	}

	return nil
}

func (j judge) isLost(node string) bool { return j.Nodes[node] != nil && j.Nodes[node].Lost }

// shortestWait is the least time for which a component waits for etcd or for its Lease before it exits.
const shortestWait = 10 * time.Second

// failsByItself reports whether a pod cannot start, or exits too soon to have waited for anything.
func failsByItself(pod *kinds.PodRow, now time.Time) bool {
	exitsAtOnce := pod.CrashLooping(now) && pod.Ran < shortestWait
	return pod.Blocked != "" || exitsAtOnce
}

// earlier ignores a zero time.
func earlier(a, b time.Time) time.Time {
	isBEarlier := !b.IsZero() && b.Before(a)
	if a.IsZero() || isBEarlier {
		return b
	}
	return a
}

// wanted returns the details that may change a finding.
func (r *Report) wanted() collect.Wanted {
	wanted := collect.Wanted{Logs: slices.Concat(r.candidates(), r.silentPods()), Addresses: r.apiServerAddresses()}

	for _, pod := range r.Pods {
		hasReplicas := len(r.replicasOf(collect.ComponentOf(pod))) > 1
		lease := r.LeaseNamed(collect.ComponentOf(pod))
		mayNotElect := lease != nil && r.Now.Sub(lease.Renewed) > lease.Duration
		if hasReplicas || mayNotElect || pod.ClassAt(r.Now) != kinds.PodRunning {
			wanted.Specs = append(wanted.Specs, pod)
		}
	}

	return wanted
}
