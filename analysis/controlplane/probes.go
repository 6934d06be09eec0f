package controlplane

import (
	"strings"

	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

// findWrongProbes does not wait for a startup probe that cannot succeed, which would take four minutes with kubeadm.
func (j judge) findWrongProbes(component string) {
	var nodes []string
	var mismatch string

	for _, pod := range j.replicasOf(component) {
		if found := j.Details[pod.UID].ProbeMismatch; found != "" && pod.ClassAt(j.Now) != kinds.PodRunning {
			nodes, mismatch = append(nodes, pod.Node), found
			j.link(pod.ID(), componentID(component, WrongProbe))
		}
	}
	if len(nodes) == 0 {
		return
	}

	names := strings.Join(nodes, ", ")
	j.add(componentFinding(component, finding.Finding{
		Cause: WrongProbe,
		Fact:  "on " + names + ", " + mismatch,
		Why:   component + " on " + names + " cannot pass its probes, so the kubelet will keep restarting it: " + mismatch + ".",
		Next:  "On " + names + ", make the flag and the probes in its manifest agree.",
	}))
}
