package cluster

import (
	"bytes"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

func wantStatus(t *testing.T, k *Kube, status int) {
	t.Helper()
	if got, err := livez(t, k.HTTP(), k.Server().String()); err != nil || got != status {
		t.Errorf("status %d, %v; want %d", got, err, status)
	}
}

// rewrite changes the kubeconfig with which a cluster was opened.
func rewrite(t *testing.T, o Options, cfg *clientcmdapi.Config) {
	t.Helper()
	b, err := clientcmd.Write(*cfg)
	if err == nil {
		err = os.WriteFile(*o.Flags.KubeConfig, b, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// If the API server rejects the token in the kubeconfig, and the kubeconfig now contains credentials of a different
// kind, the next request uses these.
func TestRenewedKindOfCredentials(t *testing.T) {
	for name, tc := range map[string]struct {
		user func(token, file string) *clientcmdapi.AuthInfo // whose token is also in a file
		want int
		log  string
	}{
		"a plugin": {func(_, file string) *clientcmdapi.AuthInfo {
			return &clientcmdapi.AuthInfo{Exec: &clientcmdapi.ExecConfig{APIVersion: "client.authentication.k8s.io/v1", Command: "/bin/sh",
				Args:            []string{"-c", `echo '{"kind":"ExecCredential","apiVersion":"client.authentication.k8s.io/v1","status":{"token":"'$(cat ` + file + `)'"}}'`},
				InteractiveMode: clientcmdapi.IfAvailableExecInteractiveMode}}
		}, http.StatusOK, ""},
		"a file": {func(_, file string) *clientcmdapi.AuthInfo { return &clientcmdapi.AuthInfo{TokenFile: file} }, http.StatusOK, ""},
		"a password": {func(token, _ string) *clientcmdapi.AuthInfo {
			return &clientcmdapi.AuthInfo{Username: "admin", Password: token}
		}, http.StatusUnauthorized, "restart fathom"},
	} {
		t.Run(name, func(t *testing.T) {
			cleanEnv(t)
			ca := newAuthority(t)
			var token atomic.Value
			token.Store("t2")
			server := tokenServer(ca, &token)
			cfg := ca.kubeconfig(server.URL)
			cfg.AuthInfos["admin"] = &clientcmdapi.AuthInfo{Token: "t1"}
			o := options(t, cfg)
			var log bytes.Buffer
			o.Log = &log
			k := open(t, o).Kube()
			file := write(t, "token", []byte("t2"))
			cfg.AuthInfos["admin"] = tc.user("t2", file)
			rewrite(t, o, cfg)
			wantStatus(t, k, http.StatusUnauthorized)
			wantStatus(t, k, tc.want)
			if !strings.Contains(log.String(), tc.log) || strings.Contains(log.String(), "nil") {
				t.Errorf("the log: %s", log.String())
			}
			if tc.want != http.StatusOK {
				return
			}
			token.Store("t3")
			if err := os.WriteFile(file, []byte("t3"), 0o600); err != nil {
				t.Fatal(err)
			}
			wantStatus(t, k, http.StatusUnauthorized)
			wantStatus(t, k, http.StatusOK)
		})
	}
}

// A token that was renewed in the kubeconfig is used by the same clients after Ctrl-R. It is not sent anywhere if the
// kubeconfig now refers to a different server.
func TestRenewedKubeconfig(t *testing.T) {
	cleanEnv(t)
	ca := newAuthority(t)
	var token atomic.Value
	token.Store("t1")
	server := tokenServer(ca, &token)
	cfg := ca.kubeconfig(server.URL)
	user := &clientcmdapi.AuthInfo{Token: "t1"}
	cfg.AuthInfos["admin"] = user
	o := options(t, cfg)
	c := open(t, o)
	want := func(status int) { t.Helper(); wantStatus(t, c.Kube(), status) }
	write := func() { t.Helper(); rewrite(t, o, cfg) }
	want(http.StatusOK)
	user.Token = "t2"
	write()
	token.Store("t2")
	c.Renew()
	want(http.StatusOK)

	user.Token = "t3"
	cfg.Clusters["cluster"].Server = "https://127.0.0.1:1"
	write()
	c.Renew()
	want(http.StatusOK) // still t2
	if err := os.WriteFile(*o.Flags.KubeConfig, []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	c.Renew()
	want(http.StatusOK)
}

func TestChangedKubeconfigEndsThePauseOfAPlugin(t *testing.T) {
	var token atomic.Value
	token.Store("t1")
	ca := newAuthority(t)
	server := tokenServer(ca, &token)

	c, _ := pluginCluster(t, ca, server.URL, "exit 1")
	if _, err := livez(t, c.Kube().HTTP(), server.URL); err == nil {
		t.Fatal("the plugin has not failed")
	}

	cfg := ca.kubeconfig(server.URL)
	cfg.AuthInfos["admin"] = &clientcmdapi.AuthInfo{Token: "t1"}
	rewrite(t, c.Options(), cfg)
	wantStatus(t, c.Kube(), http.StatusOK)
}
