package cluster

import (
	"fmt"
	"os"
	"strings"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/utils/ptr"

	"fathom/internal/figure"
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

	return clientcmd.NewNonInteractiveDeferredLoadingClientConfig(boundedRules{rules}, o)
}

// maxKubeconfig is room for thousands of contexts with their certificates, in bytes.
const maxKubeconfig = 64 << 20

// boundedRules refuses a file that cannot be a kubeconfig, such as a snapshot, because client-go would read it whole.
type boundedRules struct {
	*clientcmd.ClientConfigLoadingRules
}

func (r boundedRules) Load() (*clientcmdapi.Config, error) {
	if err := checkSizes(maxKubeconfig, r.GetLoadingPrecedence()...); err != nil {
		return nil, err
	}

	return r.ClientConfigLoadingRules.Load()
}

// maxPEM is far more than a bundle of all public CAs, in bytes.
const maxPEM = 16 << 20

// checkSizes refuses a file that is too large. It leaves a missing one to its reader.
func checkSizes(limit int64, files ...string) error {
	for _, file := range files {
		if info, err := os.Stat(file); err == nil && info.Size() > limit {
			return fmt.Errorf("%s exceeds the limit of %s", file, figure.Bytes(limit))
		}
	}

	return nil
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
