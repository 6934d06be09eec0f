package controlplane

import "fmt"

// Tunnel is the Unix socket at which the simulated kubelets of a demo answer for their nodes' addresses. It is empty if there is none.
// An API server does not proxy to loopback addresses, so only this way do kubelets answer at nodes/proxy.
func (s *Spec) Tunnel() string {
	if s.Seed != SeedDemo || s.RealNode != "" {
		return ""
	}
	return fmt.Sprintf("@fathom-sandbox-%d", s.KubeletPort)
}
