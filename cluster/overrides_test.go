package cluster

import (
	"fmt"
	"os"
	"testing"

	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

func TestOverrides(t *testing.T) {
	context := func(name string) string {
		return fmt.Sprintf("contexts: [{name: %s, context: {cluster: k, user: admin}}]\n", name)
	}
	file := func(name string, port int, token string) string {
		return context(name) + fmt.Sprintf("clusters: [{name: k, cluster: {server: 'https://127.0.0.1:%d'}}]\n", port) +
			fmt.Sprintf("users: [{name: admin, user: {token: %s}}]\n", token)
	}

	for name, test := range map[string]struct{ a, b, c, want string }{
		"cluster":                  {a: file("prod", 1, "x"), b: file("test", 2, "x"), want: `cluster "k" from a, which overrides b`},
		"user":                     {a: file("prod", 1, "x"), b: file("test", 1, "z"), want: `user "admin" from a, which overrides b`},
		"same context name":        {a: file("test", 1, "x"), b: file("test", 2, "z"), want: `cluster "k" and user "admin" from a, which overrides b`},
		"context in its own file":  {a: context("test"), b: file("eu", 1, "x"), c: file("us", 2, "x"), want: `cluster "k" from b, which overrides c`},
		"equal definitions":        {a: file("prod", 1, "x"), b: file("test", 1, "x"), c: file("test-2", 2, "z")},
		"only the other one loses": {a: file("test", 1, "x"), b: file("test-2", 2, "z")},
	} {
		t.Run(name, func(t *testing.T) {
			cleanEnv(t)
			t.Chdir(t.TempDir())
			t.Setenv("KUBECONFIG", "a:missing::b:c:a")
			for path, text := range map[string]string{"a": test.a, "b": test.b, "c": test.c} {
				if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}

			want := test.want
			if want != "" {
				want = "context test uses " + want + ": make the names unique, or pass --kubeconfig"
			}

			o := options(t, nil)
			o.Flags.Context = new("test")
			if got := open(t, o).Identity().Override; got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestFlattenedCopyIsNoOverride(t *testing.T) {
	file := t.TempDir() + "/ca.crt"
	if err := os.WriteFile(file, []byte("one"), 0o600); err != nil {
		t.Fatal(err)
	}

	for data, want := range map[string]bool{"one": true, "another": false} {
		inline := clusterDefinition(&clientcmdapi.Cluster{CertificateAuthorityData: []byte(data)})
		if got := inline.equals(clusterDefinition(&clientcmdapi.Cluster{CertificateAuthority: file})); got != want {
			t.Errorf("%s: equal is %t", data, got)
		}
	}
}
