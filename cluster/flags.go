package cluster

import (
	"strings"

	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/utils/ptr"
)

// Flags are the values of kubectl's connection flags; nil is a flag that was not given. They mirror cli-runtime's
// ConfigFlags, whose package would link kustomize into every test binary that can reach a cluster.
// TestFlagsActAsInKubectl compares the two.
type Flags struct {
	KubeConfig, Context, ClusterName, AuthInfoName, Namespace *string

	APIServer, TLSServerName, CAFile, ProxyURL, Timeout *string
	Insecure, DisableCompression                        *bool

	CertFile, KeyFile, BearerToken         *string
	Impersonate, ImpersonateUID            *string
	ImpersonateGroup, ImpersonateUserExtra *[]string
}

// Loader returns the kubeconfig with the flags applied. It never prompts on the terminal.
func (f *Flags) Loader() clientcmd.ClientConfig {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.DefaultClientConfig, rules.ExplicitPath = &clientcmd.DefaultClientConfig, str(f.KubeConfig)

	o := &clientcmd.ConfigOverrides{ClusterDefaults: clientcmd.ClusterDefaults, CurrentContext: str(f.Context), Timeout: str(f.Timeout)}
	o.Context.Cluster, o.Context.AuthInfo, o.Context.Namespace = str(f.ClusterName), str(f.AuthInfoName), str(f.Namespace)

	server := &o.ClusterInfo
	server.Server, server.ProxyURL = str(f.APIServer), str(f.ProxyURL)
	server.TLSServerName, server.CertificateAuthority = str(f.TLSServerName), str(f.CAFile)
	server.InsecureSkipTLSVerify, server.DisableCompression = ptr.Deref(f.Insecure, false), ptr.Deref(f.DisableCompression, false)

	user := &o.AuthInfo
	user.ClientCertificate, user.ClientKey, user.Token = str(f.CertFile), str(f.KeyFile), str(f.BearerToken)
	user.Impersonate, user.ImpersonateUID = str(f.Impersonate), str(f.ImpersonateUID)
	user.ImpersonateGroups, user.ImpersonateUserExtra = ptr.Deref(f.ImpersonateGroup, nil), parseUserExtra(ptr.Deref(f.ImpersonateUserExtra, nil))

	return clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, o)
}

// parseUserExtra groups KEY=VALUE pairs by key. Like kubectl, it ignores an entry without "=".
func parseUserExtra(pairs []string) map[string][]string {
	if len(pairs) == 0 {
		return nil
	}

	extra := map[string][]string{}
	for _, pair := range pairs {
		if key, value, ok := strings.Cut(pair, "="); ok {
			extra[key] = append(extra[key], value)
		}
	}
	return extra
}

// copyFlags never returns nil.
func copyFlags(f *Flags) *Flags { return new(ptr.Deref(f, Flags{})) }
