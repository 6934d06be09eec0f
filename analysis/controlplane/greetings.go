package controlplane

import (
	"cmp"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"

	"fathom/analysis/raft"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/finding"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/kinds"
)

const defaultSecurePort = "6443"

// apiServerAddresses returns where the API servers listen, by node. While no pods can be read, it tries the machines of etcd's
// members, which is where kubeadm runs them. A single API server has nothing to be compared with.
func (f Facts) apiServerAddresses() map[string]string {
	addresses := map[string]string{}
	port := cmp.Or(f.Port, defaultSecurePort)

	for _, pod := range f.Pods {
		if collect.Runs(pod, collect.APIServer) && pod.IP != "" {
			addresses[pod.Node] = net.JoinHostPort(pod.IP, port)
		}
	}

	if len(f.Pods) == 0 && f.Heartbeat.Down && f.Etcd != nil {
		for _, m := range f.Etcd.Members {
			if host := peerHost(m); host != "" {
				addresses[m.GetName()] = net.JoinHostPort(host, port)
			}
		}
	}

	if len(addresses) < 2 {
		return nil
	}
	return addresses
}

func peerHost(m *raft.Member) string {
	if len(m.PeerURLs) == 0 {
		return ""
	}

	u, err := url.Parse(m.PeerURLs[0])
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// findRefusedServers finds the API servers that serve, but that clients cannot use. What concerns half of them may be intended:
// a firewall that only admits the load balancer, or a kubeconfig that names one node.
func (j judge) findRefusedServers() {
	addresses := j.apiServerAddresses()
	nodes := slices.Sorted(maps.Keys(addresses))
	sound := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return j.Greetings[node].Outcome != cluster.Greeted })
	isException := 2*len(sound) > len(nodes)

	for _, node := range nodes {
		greeting := j.Greetings[node]
		host, _, _ := net.SplitHostPort(addresses[node])

		isRefused := greeting.CertError != "" && isException
		isBlocked := greeting.Outcome == cluster.NoRoute && isException
		serves := slices.Contains(j.Addresses, host) && j.isRunning(node)

		switch {
		case greeting.HasExpired, isRefused:
			j.addServerFault(node, finding.Finding{
				Cause: Certificate,
				Fact:  "serving " + strings.TrimPrefix(greeting.CertError, "x509: "),
				Why:   "Clients refuse the serving certificate of kube-apiserver on " + node + ": " + figure.WithPeriod(greeting.CertError),
				Next:  "On " + node + ", issue apiserver.crt again, with the control-plane endpoint among its SANs (kubeadm certs renew apiserver, or certSANs).",
			})
		case isBlocked && serves:
			j.addServerFault(node, finding.Finding{
				Cause: PortBlocked,
				Fact:  "serves, but " + addresses[node] + " is unreachable from here",
				Why: "kube-apiserver on " + node + " is in Service default/kubernetes and its machine is running, but connections to " +
					addresses[node] + " get no answer, unlike those to " + strings.Join(sound, ", ") + ".",
				Next: "Check the firewall on " + node + " for this port.",
			})
		}
	}
}

func (j judge) addServerFault(node string, why finding.Finding) {
	j.add(newFinding(OfAPIServer, kinds.Meta{UID: apiServerID(node) + "/" + why.Cause, Name: node}, why))
}
