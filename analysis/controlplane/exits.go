package controlplane

import (
	"slices"

	"fathom/analysis/raft"
	"fathom/internal/figure"
	"fathom/internal/finding"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/kinds"
)

// silentPods returns the pods of the API servers that do not serve and of the members that do not answer, unless their status tells
// why. A kubelet cannot post that without its node's API server, but still returns logs.
func (f Facts) silentPods() []*kinds.PodRow {
	j := judge{&Report{Facts: f}}

	return slices.DeleteFunc(slices.Clone(f.Pods), func(pod *kinds.PodRow) bool {
		member := j.listedMemberOn(pod.Node)
		isSilentMember := collect.Runs(pod, collect.Etcd) && member != nil && member.Verdict.Cause == raft.Unreachable
		isSilentServer := collect.Runs(pod, collect.APIServer) && len(f.Addresses) > 0 && !slices.Contains(f.Addresses, pod.IP) && j.listsNodes()

		isSilent := isSilentMember || isSilentServer
		return !isSilent || pod.ClassAt(f.Now) == kinds.PodFailing
	})
}

// fatalErrorOn returns "" unless a component has exited with an error.
func (j judge) fatalErrorOn(node, component string) string {
	pod := j.podOn(node, component)
	if pod == nil {
		return ""
	}

	return j.Details[pod.UID].FatalError
}

// withFatalError makes a reason say why a process has exited.
func withFatalError(why finding.Finding, node, fatal string) finding.Finding {
	if fatal == "" {
		return why
	}

	why.Fact = "exited: " + fatal
	why.Why += " Its log ends with: " + figure.WithPeriod(fatal)
	why.Next = "Correct that on " + node + ". The kubelet then restarts the pod."
	return why
}
