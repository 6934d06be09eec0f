package cluster

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"

	"fathom/cluster/discover"
)

// OnOneNode reports whether etcd was found on this control-plane node, and the API server is that of the same node.
func (c *Cluster) OnOneNode() bool { return c.etcd != nil && !c.etcd.given && c.APIOfThisNode() }

// Given reports whether a flag or a variable has named etcd. Otherwise it was found on this machine.
func (e *Etcd) Given() bool { return e.given }

// IsEtcdNamed reports whether a flag, an environment variable or the configuration asks for an etcd, by its endpoints
// or through port-forwards. [Cluster.Etcd] may be nil all the same.
func (c *Cluster) IsEtcdNamed() bool { return c.isEtcdNamed }

// APIOfThisNode reports whether the kubeconfig is this control-plane node's own, or trusts only the node's CA, as a copy in
// ~/.kube/config does. It reads files.
func (c *Cluster) APIOfThisNode() bool {
	if c.kube == nil {
		return false
	}
	root := c.opt.Etcd.HostRoot
	node := discover.ReadNode(root)

	isSource := func(file string) bool { return filepath.Join(root, file) == c.identity.Source }
	isTrusted := func(file string) bool {
		ca, err := os.ReadFile(filepath.Join(root, file))
		return err == nil && len(ca) > 0 && bytes.Equal(ca, c.kube.cfg.CAData)
	}
	return slices.ContainsFunc(node.Kubeconfigs(), isSource) || slices.ContainsFunc(node.CAs(), isTrusted)
}
