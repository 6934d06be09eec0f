package controlplane

import (
	"slices"
	"strings"

	"fathom/internal/finding"
	"fathom/internal/logline"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/kinds"
)

// candidates returns the pods that seem to work and wait for a Lease. Only their logs tell whether they could take over.
func (f Facts) candidates() []*kinds.PodRow {
	return slices.DeleteFunc(slices.Clone(f.Pods), func(pod *kinds.PodRow) bool {
		lease, node := f.LeaseNamed(collect.ComponentOf(pod)), f.Nodes[pod.Node]
		if lease == nil || node == nil || node.Lost {
			return true
		}

		leads := strings.HasPrefix(lease.Holder, pod.Node+"_") && f.Now.Sub(lease.Renewed) <= lease.Duration
		return leads || pod.ClassAt(f.Now) == kinds.PodFailing
	})
}

func (j judge) findRejectedCandidates(component string) {
	rejected := slices.DeleteFunc(j.candidates(), func(pod *kinds.PodRow) bool {
		return !collect.Runs(pod, component) || j.Details[pod.UID].Rejection.Class == ""
	})
	if len(rejected) == 0 {
		return
	}

	nodes, first := strings.Join(nodesOf(rejected), ", "), j.Details[rejected[0].UID].Rejection

	why := finding.Finding{
		Cause: CannotLead,
		Why:   component + " on " + nodes + " is running, but cannot read its Lease, so it cannot become the leader. Log: " + first.Line,
		Next:  "On " + nodes + ", check the certificates in its kubeconfig (kubeadm certs check-expiration). Renew them, and restart it.",
	}
	switch first.Class {
	case logline.Forbidden:
		why.Fact = "forbidden on " + nodes + ": " + first.Gist
		why.Next = "Check the ClusterRole and the ClusterRoleBinding system:" + component + ". An API server restores both when it starts."
	case logline.TLS:
		why.Fact = "TLS error on " + nodes + ": " + first.Gist
		why.Next = "Check the serving certificate of the API server that it connects to, and the CA in its kubeconfig on " + nodes + "."
	default:
		why.Fact = "unauthorized on " + nodes + ": " + first.Gist
	}

	j.add(componentFinding(component, why))
}
