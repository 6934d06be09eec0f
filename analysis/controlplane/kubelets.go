package controlplane

import (
	"fathom/analysis/raft"
	"fathom/internal/finding"
)

// findSilentKubelets finds the lost nodes whose etcd member responds. One whose API server does not serve is its victim instead.
func (j judge) findSilentKubelets() {
	if j.Etcd == nil {
		return
	}

	for _, member := range j.Etcd.Members {
		node := j.nodeOf(member)
		responds := member.Reachable || member.Hearsay == raft.Connected
		if node == nil || !node.Lost || !responds {
			continue
		}
		if _, lacksAPIServer := j.Memory.MissingSince[node.Name]; lacksAPIServer {
			continue
		}

		if j.SilentKubelets == nil {
			j.SilentKubelets = map[string]finding.Finding{}
		}
		j.SilentKubelets[node.Name] = finding.Finding{
			Fact: "kubelet stopped posting status; the machine is running",
			Why:  "Kubelet stopped posting node status, but the machine is running: its etcd member responds. The status of its pods is out of date.",
			Next: "On " + node.Name + ", run fathom host, or check the kubelet's service, log and client certificate.",
		}
	}
}
