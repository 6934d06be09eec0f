package host

import (
	"cmp"
	"path"

	"fathom/cluster/discover"
)

// Layout says where a distribution keeps things. Paths are those of the node.
type Layout struct {
	Distribution string
	Manifests    string // empty if the control plane has no static pods
	Kubelet      string // the program and the unit that the kubelet runs in
	PKI          string
	CA           string // the cluster's
	Kubeconfigs  []string
	Socket       string           // of the container runtime, unless the kubelet names another
	EtcdData     string           // the datastore's directory, unless the manifest names another
	Rancher      discover.Rancher `json:",omitzero"`
	Program      string           `json:",omitempty"` // of the unit, if its name differs

	logFiles   discover.LogFiles
	etcdData   string // etcd's own directory; on k3s, EtcdData is the one above
	etcdAsUnit bool
}

func layoutOf(d discover.Distribution) Layout {
	layout := Layout{
		Distribution: cmp.Or(d.Base, d.Name),
		Manifests:    d.Manifests,
		Kubelet:      d.Unit,
		PKI:          d.PKI,
		CA:           d.CA,
		Kubeconfigs:  d.Kubeconfigs,
		Socket:       d.RuntimeSocket,
		EtcdData:     d.StoreDir,
		Rancher:      d.Rancher,
		logFiles:     d.Logs,
		etcdData:     d.EtcdData,
		etcdAsUnit:   d.EtcdAsUnit,
	}

	if d.Program != d.Unit {
		layout.Program = d.Program
	}
	if layout.Distribution == Kubeadm { // those of the components are beside the administrator's
		layout.Kubeconfigs = []string{path.Dir(d.Kubeconfigs[0]) + "/*.conf"}
	}
	return layout
}

// checkRancherConfig parses the configuration again, because a file may have been edited since Find.
func (l *looking) checkRancherConfig() {
	l.Evidence.Rancher.InvalidFiles = discover.ReadRancher(l.root, l.Host.KubeletProgram()).InvalidFiles
}
