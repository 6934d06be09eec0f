package controlplane

import (
	"fmt"
	"os"

	"fathom/cmd/sandbox/internal/layout"
)

const egressConfigPath = layout.KubernetesDir + "/egress-selector.yaml"

// Tunnel is the Unix socket through which the API server of a demo reaches the simulated kubelets, as with Konnectivity. It is empty if there is none.
// An API server does not proxy to loopback addresses, so only this way do kubelets answer at nodes/proxy.
func (s *Spec) Tunnel() string {
	if s.Seed != SeedDemo || s.RealNode != "" {
		return ""
	}
	return fmt.Sprintf("@fathom-sandbox-%d", s.KubeletPort)
}

func (s *Spec) writeEgressConfig(d layout.Dir) error {
	return os.WriteFile(d.Host(egressConfigPath), fmt.Appendf(nil, `apiVersion: apiserver.k8s.io/v1beta1
kind: EgressSelectorConfiguration
egressSelections:
- name: cluster
  connection: {proxyProtocol: HTTPConnect, transport: {uds: {udsName: %q}}}
`, s.Tunnel()), 0o600)
}
