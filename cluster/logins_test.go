package cluster

import (
	"testing"

	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"fathom/cluster/credentials"
)

func TestLoginsReachTheProvider(t *testing.T) {
	cleanEnv(t)

	cfg := newAuthority(t).kubeconfig("https://" + refusedPort(t))
	cfg.AuthInfos["admin"] = &clientcmdapi.AuthInfo{Exec: &clientcmdapi.ExecConfig{
		APIVersion: "client.authentication.k8s.io/v1", Command: "true", InteractiveMode: clientcmdapi.NeverExecInteractiveMode,
	}}
	cfg.Contexts["other"] = cfg.Contexts[cfg.CurrentContext]

	o := options(t, cfg)
	o.Logins = &credentials.Gate{}
	c := open(t, o.WithContext("other"))
	if provider := c.kube.login; provider.Gate != o.Logins || provider.Context != "other" {
		t.Errorf("gate %p for context %q", provider.Gate, provider.Context)
	}

	for _, idle := range []*Cluster{c, {}} {
		if why, waiting := idle.Login(); waiting {
			t.Errorf("without a request: %q", why)
		}
	}
}
