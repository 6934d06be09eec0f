package controlplane

import "fathom/watchers/kinds"

// The names of static pods, without that of their node. The last two are also those of their Leases.
const (
	Etcd              = "etcd"
	APIServer         = "kube-apiserver"
	Scheduler         = "kube-scheduler"
	ControllerManager = "kube-controller-manager"
)

// Components are in the order of their dependencies.
var Components = []string{Etcd, APIServer, Scheduler, ControllerManager}

const systemNamespace = "kube-system"

// IsComponent reports whether a pod is the mirror pod of a control-plane component. Managed clusters and k3s have none.
func IsComponent(pod *kinds.PodRow) bool {
	return pod.Namespace == systemNamespace && ComponentOf(pod) != ""
}

// ComponentOf returns "" for any other pod.
func ComponentOf(pod *kinds.PodRow) string {
	for _, component := range Components {
		if Runs(pod, component) {
			return component
		}
	}

	return ""
}

// Runs reports whether a pod is the mirror pod of a component.
func Runs(pod *kinds.PodRow, component string) bool {
	return pod.Owner.Kind == "Node" && pod.Name == component+"-"+pod.Node
}
