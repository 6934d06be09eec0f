package controlplane

import (
	"fmt"
	"os"

	"fathom/cmd/sandbox/internal/layout"
)

const egressConfigPath = layout.KubernetesDir + "/egress-selector.yaml"

// EgressSocket is the Unix socket through which the API server connects to nodes, pods and Services, as with Konnectivity.
func (s *Spec) EgressSocket() string {
	return fmt.Sprintf("@fathom-sandbox-%d", s.APIServerPort)
}

func (s *Spec) writeEgressConfig(d layout.Dir) error {
	return os.WriteFile(d.Host(egressConfigPath), fmt.Appendf(nil, `apiVersion: apiserver.k8s.io/v1beta1
kind: EgressSelectorConfiguration
egressSelections:
- name: cluster
  connection: {proxyProtocol: HTTPConnect, transport: {uds: {udsName: %q}}}
`, s.EgressSocket()), 0o600)
}
