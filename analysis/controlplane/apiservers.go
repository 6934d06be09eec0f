package controlplane

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"fathom/internal/figure"
	"fathom/internal/finding"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/kinds"
)

const (
	// restartPatience covers an upgrade: the shutdown, and the start.
	restartPatience = 90 * time.Second
	// stopPatience covers the shutdown, during which no object shows that a pod is being replaced.
	stopPatience = time.Minute
)

// apiServer is one that should serve.
type apiServer struct {
	node  *kinds.NodeRow
	pod   *kinds.PodRow  // nil if its manifest was removed
	lease *collect.Lease // nil before Kubernetes 1.26
}

func apiServerID(node string) string { return "apiserver/" + node }

func (s apiServer) has(address string) bool {
	isOfPod := s.pod != nil && address == s.pod.IP
	return isOfPod || address == s.node.InternalIP || address == s.node.ExternalIP
}

// apiServers leaves out those whose Node was deleted, or is no longer in the control plane.
func (j judge) apiServers() (all []apiServer) {
	byNode := map[string]apiServer{}

	for _, pod := range j.Pods {
		if node := j.Nodes[pod.Node]; node != nil && collect.Runs(pod, collect.APIServer) {
			byNode[node.Name] = apiServer{node: node, pod: pod}
		}
	}
	for _, lease := range j.Leases {
		if node := j.Nodes[lease.IdentityHost()]; node != nil && strings.Contains(node.Roles, "control-plane") {
			byNode[node.Name] = apiServer{node: node, pod: byNode[node.Name].pod, lease: lease}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(byNode)) {
		all = append(all, byNode[name])
	}
	return all
}

// listsNodes is false if the Service has the address of a load balancer or of another interface. That of a node then says nothing.
func (j judge) listsNodes() bool {
	servers := j.apiServers()
	isForeign := func(address string) bool {
		return !slices.ContainsFunc(servers, func(s apiServer) bool { return s.has(address) })
	}

	return len(j.Addresses) > 0 && !slices.ContainsFunc(j.Addresses, isForeign)
}

// findAPIServers goes by the endpoint reconciler. An API server adds its address once it is ready, and keeps it with a key in
// etcd that lasts 15 s. The others remove the address when that key expires.
func (j judge) findAPIServers() {
	servers, listsNodes := j.apiServers(), j.listsNodes()

	before := j.Earlier.MissingSince
	j.Memory.MissingSince = map[string]time.Time{}

	for _, s := range servers {
		name := s.node.Name
		if s.pod != nil && !s.node.Lost && !failsByItself(s.pod, j.Now) {
			j.link(s.pod.ID(), j.etcdCausesOn(name)...)
		}
		if !listsNodes || s.node.Leaving || slices.ContainsFunc(j.Addresses, s.has) {
			continue
		}

		since := cmp.Or(before[name], j.Now)
		j.Memory.MissingSince[name] = since
		if s.lease != nil {
			since = earlier(since, s.lease.Renewed)
		}

		j.raise(j.isOverdue(s, since), j.apiServerFinding(s, since, len(servers)))
	}
}

// isOverdue reports whether a restart no longer explains that an API server does not serve.
func (j judge) isOverdue(s apiServer, since time.Time) bool {
	switch {
	case s.node.Lost, s.pod != nil && failsByItself(s.pod, j.Now), j.fatalErrorOn(s.node.Name, collect.APIServer) != "":
		return true
	case s.pod != nil && j.Now.Sub(s.pod.Created) < restartPatience:
		return false
	case j.isChanging(s.node.Name), s.pod != nil && s.pod.LastRestart.After(since):
		return j.Now.Sub(since) >= restartPatience
	default:
		return j.Now.Sub(since) >= stopPatience
	}
}

// apiServerFinding also links it.
func (j judge) apiServerFinding(s apiServer, since time.Time, servers int) Finding {
	name, id := s.node.Name, apiServerID(s.node.Name)

	why := finding.Finding{
		Cause: NotServing,
		Fact:  fmt.Sprintf("not ready or cannot reach etcd; %d of %d serve", len(j.Addresses), servers),
		Why: fmt.Sprintf("kube-apiserver on %s is stopped, not ready or cannot reach etcd: Service default/kubernetes has %s, but not %s.",
			name, figure.Some(j.Addresses, 4), s.node.InternalIP),
		Next:  "On " + name + ", run fathom host, or check kube-apiserver's log and its --etcd-servers.",
		Since: since,
	}
	if s.pod == nil && !j.LacksPods {
		why.Fact = fmt.Sprintf("static pod is gone; %d of %d serve", len(j.Addresses), servers)
		why.Next = "Restore the manifest of kube-apiserver on " + name + ", or delete the Node if it has left the cluster."
	}

	why = withFatalError(why, name, j.fatalErrorOn(name, collect.APIServer))

	isMachineDown := s.node.Lost && !j.isRunning(name)
	switch {
	case isMachineDown:
		j.link(id, s.node.ID())
	case s.pod == nil:
	case s.pod.ClassAt(j.Now) == kinds.PodFailing:
		j.link(id, s.pod.ID())
	default:
		j.link(id, j.etcdCausesOn(name)...)
		j.link(s.pod.ID(), id)
	}

	if s.node.Lost && !isMachineDown { // kubeadm points a control-plane node's kubelet at the local API server
		why.Why += " etcd shows that the machine is running, so its kubelet probably depends on this API server."
		j.link(s.node.ID(), id)
	}

	return newFinding(OfAPIServer, kinds.Meta{UID: id, Name: name}, why)
}
