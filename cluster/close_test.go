package cluster

import (
	"runtime"
	"testing"
	"weak"

	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// Each switch of context closes a Cluster.
func TestClosedClusterIsFreed(t *testing.T) {
	cleanEnv(t)
	withCertificate, withPlugin := newAuthority(t).kubeconfig("https://127.0.0.1:1"), newAuthority(t).kubeconfig("https://127.0.0.1:1")
	withPlugin.AuthInfos["admin"] = &clientcmdapi.AuthInfo{Exec: &clientcmdapi.ExecConfig{
		APIVersion: "client.authentication.k8s.io/v1", Command: "/bin/false", InteractiveMode: clientcmdapi.NeverExecInteractiveMode,
	}}

	for name, config := range map[string]*clientcmdapi.Config{"certificate": withCertificate, "plugin": withPlugin} {
		c, err := Open(options(t, config))
		if err != nil {
			t.Fatal(err)
		}

		closed := weak.Make(c)
		c.Close()
		runtime.GC()

		if closed.Value() != nil {
			t.Errorf("with a %s, the closed cluster is still referenced", name)
		}
	}
}
