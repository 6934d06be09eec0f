package controlplane

import (
	"fmt"
	"net"
	"testing"
)

// Without a reservation, about 25 pairs among these 800 ports would be equal.
func TestSandboxesDoNotSharePortsWhileChildrenAreDown(t *testing.T) {
	owners := map[int]int{}

	for sandbox := range 40 {
		for _, port := range chooseUnusedPorts(t) {
			if owner, isTaken := owners[port]; isTaken {
				t.Errorf("sandboxes %d and %d both have port %d", owner, sandbox, port)
			}
			owners[port] = sandbox
		}
	}
}

func TestChildrenCanListenOnReservedPorts(t *testing.T) {
	for _, port := range chooseUnusedPorts(t) {
		listener, err := net.Listen("tcp4", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			t.Fatal(err)
		}
		_ = listener.Close()
	}
}

// chooseUnusedPorts returns the ports of a sandbox in which nothing listens.
func chooseUnusedPorts(t *testing.T) []int {
	t.Helper()

	spec := &Spec{Members: 3}
	ports, err := spec.ChoosePorts()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(ports.Release)

	all := []int{spec.APIServerPort, spec.ControllerPort, spec.SchedulerPort, spec.KubeletPort, spec.RealKubeletPort}
	for i, member := range spec.Etcd {
		_ = ports.Peers[i].Close()
		_ = ports.Clients[i].Close()
		all = append(all, member.Listen, member.Peer, member.Metrics, member.Proxy, member.Client)
	}

	return all
}
