package cluster

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
)

// nodeCA is the CA of the cluster on a control-plane node of kubeadm.
const nodeCA = "/etc/kubernetes/pki/ca.crt"

// OnOneNode reports whether etcd was found on this control-plane node, and the API server is that of the same node.
func (c *Cluster) OnOneNode() bool { return c.etcd != nil && !c.etcd.given && c.APIOfThisNode() }

// Given reports whether a flag or a variable has named etcd. Otherwise it was found on this machine.
func (e *Etcd) Given() bool { return e.given }

// APIOfThisNode reports whether the kubeconfig is this control-plane node's own, or trusts only the node's CA, as a copy in
// ~/.kube/config does. It reads a file.
func (c *Cluster) APIOfThisNode() bool {
	if c.kube == nil {
		return false
	}
	root := c.opt.Etcd.HostRoot
	if slices.ContainsFunc(adminConfigs, func(f string) bool { return filepath.Join(root, f) == c.identity.Source }) {
		return true
	}
	ca, err := os.ReadFile(filepath.Join(root, nodeCA))
	return err == nil && len(ca) > 0 && bytes.Equal(ca, c.kube.cfg.CAData)
}
