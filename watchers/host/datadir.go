package host

// EtcdDataDir returns where this process finds the data directory of the node's etcd, or "" if it has none. It reads files.
func (h *Host) EtcdDataDir() string {
	l := h.begin()
	l.manifests()

	dir := l.DataDir()
	if h.Distribution != Kubeadm {
		dir = h.etcdData
	}

	if !h.Exists(dir+"/member") && !h.closed(dir) && !h.closed(h.EtcdData) {
		return ""
	}
	return h.Path(dir)
}
