package cluster

import (
	"cmp"
	"slices"
	"strings"

	"fathom/internal/mask"
)

// ContextInfo describes a context of the kubeconfig. All of it is untrusted text.
type ContextInfo struct {
	Name, Cluster, User, Namespace, Server string
	Current                                bool // the context that these options open
	// Seen is the cluster that the context last led to, or nil if that is not remembered.
	Seen *Seen
}

// Contexts returns the contexts of the kubeconfig, sorted by name. It reads files. Without a kubeconfig there are none.
func (o Options) Contexts() ([]ContextInfo, error) {
	if o.Demo {
		return nil, nil
	}

	flags := copyFlags(o.Flags)
	raw, err := flags.Loader().RawConfig()
	if err != nil {
		return nil, &kubeProblem{why: "cannot read the kubeconfig: " + mask.OneLine(err.Error()), fix: fixKube}
	}
	current := cmp.Or(str(flags.Context), raw.CurrentContext)
	out := make([]ContextInfo, 0, len(raw.Contexts))
	seen := o.Memory.List()
	for name, c := range raw.Contexts {
		i := ContextInfo{Name: name, Cluster: c.Cluster, User: c.AuthInfo, Namespace: c.Namespace, Current: name == current}
		if cl := raw.Clusters[c.Cluster]; cl != nil {
			i.Server = bare(cl.Server)
		}
		i.Seen = lastOf(seen, way(Identity{Context: name, Source: originOf(raw, name, flags)}))
		out = append(out, i)
	}
	slices.SortFunc(out, func(a, b ContextInfo) int { return strings.Compare(a.Name, b.Name) })
	return out, nil
}

// WithContext returns options for another context of the same kubeconfig. Read-only mode and --as are kept. Anything
// that was given for the original context is removed: its namespace, above all its credentials, and its etcd, unless
// [Cluster.TakeEtcd] finds that the etcd belongs to the other context. Always call it on the options with which fathom
// was started, not on a result of WithContext, so that everything is there again when switching back.
func (o Options) WithContext(name string) Options {
	o = o.Pinned()
	current := str(o.Flags.Context)
	o.Flags.Context = &name
	if current == name {
		return o
	}
	o.Prometheus, o.AuditLogs = "", nil
	if !o.Etcd.Disabled {
		o.Etcd.Disabled, o.Etcd.Why = true, "the configured etcd belongs to context "+current
	}
	f := o.Flags
	f.ClusterName, f.AuthInfoName, f.APIServer, f.Namespace, f.ProxyURL = nil, nil, nil, nil, nil
	f.TLSServerName, f.Insecure, f.CertFile, f.KeyFile, f.CAFile, f.BearerToken = nil, nil, nil, nil, nil, nil
	return o
}

// Pinned returns options that name their context, so that they stay in it when the kubeconfig's current context changes.
// [Options.WithContext] then reads no file.
func (o Options) Pinned() Options {
	o.Flags = copyFlags(o.Flags)
	if given(o.Flags.Context) {
		return o
	}

	list, _ := o.Contexts() // opening reports an invalid kubeconfig
	if i := slices.IndexFunc(list, func(c ContextInfo) bool { return c.Current }); i >= 0 {
		o.Flags.Context = &list[i].Name
	}
	return o
}
