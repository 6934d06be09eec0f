package main

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/spf13/pflag"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

const twoContexts = `{apiVersion: v1, kind: Config, current-context: a,
  contexts: [{name: a, context: {cluster: a, user: a, namespace: a}}, {name: b, context: {cluster: b, user: b}}],
  clusters: [{name: a, cluster: {server: "https://a.invalid", certificate-authority-data: YQ==, tls-server-name: a}},
             {name: b, cluster: {server: "https://b.invalid", insecure-skip-tls-verify: true}}],
  users: [{name: a, user: {client-certificate-data: YQ==, client-key-data: YQ==, as: a, as-uid: a, as-groups: [a], as-user-extra: {a: [a]}}},
          {name: b, user: {token: b}}]}`

// loaded is all that fathom takes from a kubeconfig loader.
type loaded struct {
	Config                  rest.Config
	Proxy, Namespace, Error string
	Files                   []string
}

func loadWith(loader clientcmd.ClientConfig) loaded {
	l := loaded{Files: loader.ConfigAccess().GetLoadingPrecedence()}
	l.Namespace, _, _ = loader.Namespace()

	config, err := loader.ClientConfig()
	if err != nil {
		l.Error = err.Error()
		return l
	}

	if config.Proxy != nil { // functions cannot be compared
		l.Proxy = fmt.Sprint(config.Proxy(nil))
	}
	l.Config, l.Config.Proxy = *config, nil
	return l
}

// Each flag that cli-runtime declares, alone and with all before it, has the effect that it has in kubectl.
func TestFlagsActAsInKubectl(t *testing.T) {
	kubeconfig, other := filepath.Join(t.TempDir(), "config"), filepath.Join(t.TempDir(), "other")
	for _, file := range []string{kubeconfig, other} {
		if err := os.WriteFile(file, []byte(twoContexts), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("KUBECONFIG", kubeconfig)

	values := map[string][]string{
		"kubeconfig": {other, other + ".missing"}, "context": {"b", "missing"}, "cluster": {"b"}, "user": {"b"}, "namespace": {"shop"},
		"server": {"https://c.invalid"}, "tls-server-name": {"c"}, "certificate-authority": {other}, "proxy-url": {"http://proxy.invalid"},
		"request-timeout": {"3s", "soon"}, "insecure-skip-tls-verify": {"true"}, "disable-compression": {"true"},
		"client-certificate": {other}, "client-key": {kubeconfig}, "token": {"t"},
		"as": {"jane"}, "as-uid": {"7"}, "as-group": {"dev"}, "as-user-extra": {"k=v=w", "no-value"},
		"cache-dir": {t.TempDir()},
	}

	compare := func(args ...string) {
		t.Helper()
		kubectl, set := newFlags().kube, pflag.NewFlagSet("", pflag.ContinueOnError)
		kubectl.AddFlags(set)
		if err := set.Parse(args); err != nil {
			t.Fatal(err)
		}

		got, want := loadWith(connectionFlags(kubectl).Loader()), loadWith(kubectl.ToRawKubeConfigLoader())
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%v:\n got %#v\nwant %#v", args, got, want)
		}
	}
	compare()
	compare("--as-user-extra=k=1", "--as-user-extra=k=2", "--as-group=a", "--as-group=b")
	compare("--user=b", "--client-certificate="+other, "--client-key="+kubeconfig)

	declared := pflag.NewFlagSet("", pflag.ContinueOnError)
	newFlags().kube.AddFlags(declared)

	var earlier []string
	declared.VisitAll(func(flag *pflag.Flag) {
		if values[flag.Name] == nil {
			t.Fatalf("kubectl has the new flag --%s: add it to cluster.Flags, and to this test", flag.Name)
		}
		for _, value := range values[flag.Name] {
			compare("--" + flag.Name + "=" + value)
		}

		earlier = append(earlier, "--"+flag.Name+"="+values[flag.Name][0])
		compare(earlier...)
	})
}
