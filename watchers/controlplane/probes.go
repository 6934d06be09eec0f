package controlplane

import (
	"fmt"
	"net"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"fathom/cluster/discover"
	"fathom/watchers/kinds"
)

// ProbeMismatchOf says how a component's flags make it listen elsewhere than its probes ask, or returns "".
func ProbeMismatchOf(pod *corev1.Pod) string {
	container := kinds.ContainerNamed(&pod.Spec, strings.TrimSuffix(pod.Name, "-"+pod.Spec.NodeName))
	if container == nil {
		return ""
	}

	flags := discover.Flags(*container)
	bound, port := flags["bind-address"], flags["secure-port"]

	for _, probe := range []*corev1.Probe{container.StartupProbe, container.LivenessProbe} {
		if probe == nil || probe.HTTPGet == nil {
			continue
		}

		askedHost, boundHost := net.ParseIP(probe.HTTPGet.Host), net.ParseIP(bound)
		areSpecific := askedHost != nil && boundHost != nil && !boundHost.IsUnspecified()
		if areSpecific && !askedHost.Equal(boundHost) {
			return fmt.Sprintf("--bind-address is %s, but its probes ask %s", boundHost, askedHost)
		}

		askedPort := portOf(container, probe.HTTPGet)
		if boundPort, err := strconv.Atoi(port); err == nil && askedPort != 0 && askedPort != boundPort {
			return fmt.Sprintf("--secure-port is %d, but its probes ask port %d", boundPort, askedPort)
		}
	}

	return ""
}

func portOf(container *corev1.Container, get *corev1.HTTPGetAction) int {
	for _, port := range container.Ports {
		if port.Name != "" && port.Name == get.Port.StrVal {
			return int(port.ContainerPort)
		}
	}

	return int(get.Port.IntVal)
}
