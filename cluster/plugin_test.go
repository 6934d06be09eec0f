package cluster

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"fathom/cluster/credentials"
)

// pluginCluster connects to a cluster with a shell script as the credential plugin. runs returns how often it was
// started.
func pluginCluster(t *testing.T, ca *authority, server, script string) (c *Cluster, runs func() int) {
	t.Helper()
	cleanEnv(t)
	log := filepath.Join(t.TempDir(), "runs")
	cfg := ca.kubeconfig(server)
	cfg.AuthInfos["admin"] = &clientcmdapi.AuthInfo{Exec: &clientcmdapi.ExecConfig{
		APIVersion: "client.authentication.k8s.io/v1", Command: "/bin/sh", Args: []string{"-c", "echo run >>" + log + "\n" + script},
		InteractiveMode: clientcmdapi.IfAvailableExecInteractiveMode, ProvideClusterInfo: true,
	}}
	return open(t, options(t, cfg)), func() int {
		b, _ := os.ReadFile(log)
		return strings.Count(string(b), "run")
	}
}

func livez(t *testing.T, client *http.Client, server string) (int, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, server+"/livez", nil)
	if err != nil {
		t.Fatal(err)
	}
	res, err := client.Do(req)
	if err != nil {
		return 0, err
	}
	res.Body.Close()
	return res.StatusCode, nil
}

// tokenServer accepts a single token, which can be changed.
func tokenServer(ca *authority, token *atomic.Value) *httptest.Server {
	return ca.serve(ca.serverTLS(time.Hour, tls.NoClientCert), func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer "+token.Load().(string) {
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
}

// A token is used until the server rejects it, and then the plugin provides another one. If a token was never accepted,
// the plugin is not run again at once.
func TestPluginToken(t *testing.T) {
	var token atomic.Value
	token.Store("t1")
	ca := newAuthority(t)
	server := tokenServer(ca, &token)
	file := filepath.Join(t.TempDir(), "token")
	set := func(s string) {
		if err := os.WriteFile(file, []byte(s), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	set("t1")
	c, runs := pluginCluster(t, ca, server.URL,
		`echo '{"kind":"ExecCredential","apiVersion":"client.authentication.k8s.io/v1","status":{"token":"'$(cat `+file+`)'"}}'`)
	want := func(status, n int) {
		t.Helper()
		if got, err := livez(t, c.Kube().HTTP(), server.URL); err != nil || got != status || runs() != n {
			t.Errorf("status %d, %v after %d runs of the plugin; want %d after %d", got, err, runs(), status, n)
		}
	}
	for range 5 {
		want(http.StatusOK, 1)
	}
	token.Store("t2")
	set("t2")
	want(http.StatusUnauthorized, 1)
	want(http.StatusOK, 2)
	token.Store("t3")
	want(http.StatusUnauthorized, 2)
	for range 5 {
		want(http.StatusUnauthorized, 3) // t2 again
	}
}

// A token that has expired according to our clock is still sent to the server, and the plugin is not run for every
// request.
func TestPluginExpiredToken(t *testing.T) {
	for _, sent := range []string{"t1", "stale"} {
		var token atomic.Value
		token.Store("t1")
		ca := newAuthority(t)
		server := tokenServer(ca, &token)
		c, runs := pluginCluster(t, ca, server.URL, `echo '{"kind":"ExecCredential","apiVersion":"client.authentication.k8s.io/v1",`+
			`"status":{"token":"`+sent+`","expirationTimestamp":"2020-01-01T00:00:00Z"}}'`)
		want := http.StatusOK
		if sent == "stale" {
			want = http.StatusUnauthorized
		}
		began := time.Now()
		for range 20 {
			wantStatus(t, c.Kube(), want)
		}
		if most := 1 + int(time.Since(began)/credentials.FirstPause); runs() > most {
			t.Errorf("%s: the plugin was run %d times for 20 requests, want at most %d", sent, runs(), most)
		}
	}
}

// All clients use a certificate that the plugin provides.
func TestPluginCertificate(t *testing.T) {
	ca := newAuthority(t)
	server := ca.serve(ca.serverTLS(time.Hour, tls.RequireAndVerifyClientCert), func(http.ResponseWriter, *http.Request) {})
	cert, key := ca.issue("admin", time.Hour)
	answer, err := json.Marshal(map[string]any{"kind": "ExecCredential", "apiVersion": "client.authentication.k8s.io/v1",
		"status": map[string]string{"clientCertificateData": string(cert), "clientKeyData": string(key)}})
	if err != nil {
		t.Fatal(err)
	}
	c, runs := pluginCluster(t, ca, server.URL, "cat "+write(t, "answer", answer))
	hub, err := c.Kube().ClientFor(c.Kube().Config())
	if err != nil {
		t.Fatal(err)
	}
	for name, client := range map[string]*http.Client{"the cluster's": c.Kube().HTTP(), "another": hub} {
		if status, err := livez(t, client, server.URL); err != nil || status != http.StatusOK {
			t.Errorf("%s client: %d, %v", name, status, err)
		}
	}
	if runs() != 1 {
		t.Errorf("the plugin was run %d times", runs())
	}
	if cfg := c.Kube().Config(); string(cfg.CertData) != string(cert) {
		t.Error("the configuration for exec and port-forward has no certificate")
	}
}

// Errors quote a line of the plugin without escape sequences, but not its output with the credentials.
func TestPluginErrors(t *testing.T) {
	var token atomic.Value
	token.Store("t1")
	ca := newAuthority(t)
	server := tokenServer(ca, &token)
	for name, tc := range map[string]struct{ script, want string }{
		"fails":       {`printf 'first\n\033[2Jexpired\n' >&2; exit 3`, "sh failed (exit status 3); stderr: ␛[2Jexpired"},
		"says a key":  {`printf -- '-----BEGIN PRIVATE KEY-----\nSECRETabc\nSECRETdef\n' >&2; exit 3`, "stderr: -----BEGIN PRIVATE KEY-----<masked, "},
		"no JSON":     {`echo SECRET`, "invalid output: not an ExecCredential in JSON or YAML"},
		"no token":    {`echo '{"kind":"ExecCredential","apiVersion":"client.authentication.k8s.io/v1","status":{}}'`, "neither a token nor a certificate"},
		"old version": {`echo '{"kind":"ExecCredential","apiVersion":"client.authentication.k8s.io/v1beta1","status":{"token":"SECRET"}}'`, "apiVersion is"},
		"too long":    {`head -c 3000000 /dev/zero`, "invalid output"},
	} {
		t.Run(name, func(t *testing.T) {
			c, _ := pluginCluster(t, ca, server.URL, tc.script)
			_, err := livez(t, c.Kube().HTTP(), server.URL)
			if err == nil || !strings.Contains(Explain(err), tc.want) || strings.Contains(err.Error(), "SECRET") || strings.Contains(err.Error(), "\x1b") {
				t.Errorf("%v; want %q", err, tc.want)
			}
			if f := causeOf(err); f != causePlugin {
				t.Errorf("class %v", f)
			}
		})
	}
}

// The policy for credential plugins in kubectl's preferences applies to fathom, too.
func TestPluginPolicyOfKuberc(t *testing.T) {
	var token atomic.Value
	token.Store("t")
	ca := newAuthority(t)
	server := tokenServer(ca, &token)
	for policy, want := range map[string]string{
		"": "", "credentialPluginPolicy: AllowAll": "", "credentialPluginPolicy: DenyAll": "does not allow credential plugins",
		"credentialPluginPolicy: Allowlist\ncredentialPluginAllowlist: [{command: sh}, {command: /bin/sh}]": "",
		"credentialPluginPolicy: Allowlist\ncredentialPluginAllowlist: [{command: cat}]":                    "sh is not in your kuberc's credentialPluginAllowlist",
		"credentialPluginPolicy: Allowlist": "allowlist is unspecified",
	} {
		c, runs := pluginCluster(t, ca, server.URL, `echo '{"kind":"ExecCredential","apiVersion":"client.authentication.k8s.io/v1","status":{"token":"t"}}'`)
		file := filepath.Join(t.TempDir(), "kuberc")
		if err := os.WriteFile(file, []byte("apiVersion: kubectl.config.k8s.io/v1beta1\nkind: Preference\n"+policy), 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv("KUBERC", file)
		_, err := livez(t, c.Kube().HTTP(), server.URL)
		if want == "" && (err != nil || runs() != 1) || want != "" && (err == nil || !strings.Contains(err.Error(), want) || runs() > 0) {
			t.Errorf("%q: %v after %d runs, want %q", policy, err, runs(), want)
		}
	}
}
