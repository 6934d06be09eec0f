package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericclioptions"

	"fathom/cluster"
)

// A plugin must not change another cluster, or act as another user, because the kubeconfig was edited while fathom ran.
func TestPluginsStayOnTheWay(t *testing.T) {
	file := filepath.Join(t.TempDir(), "config")
	const text = "contexts: [{name: work, context: {cluster: one, user: joe}}]\nclusters: [{name: one, cluster: {server: 'https://one:6443', proxy-url: 'http://p'}}]\n"
	read := func(text string) cluster.Route {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return readRoute(file, "work")
	}
	was := read(text)
	if was != (cluster.Route{Server: "https://one:6443", Proxy: "http://p", User: "joe"}) {
		t.Errorf("%+v", was)
	}
	for _, edit := range []string{"one:6443", "http://p", "user: joe", "name: work"} {
		if read(strings.Replace(text, edit, "other", 1)) == was {
			t.Errorf("a change of %s is not noticed", edit)
		}
	}
	if read(text+"users: []\n") != was {
		t.Error("a change that does not matter counts")
	}
}

func TestOtherIdentity(t *testing.T) {
	f := &flags{kube: genericclioptions.NewConfigFlags(true)}
	if flag := f.otherIdentity(); flag != "" {
		t.Errorf("without flags: %s", flag)
	}
	*f.kube.Impersonate = "joe"
	if flag := f.otherIdentity(); flag != "as" {
		t.Errorf("--as: %q", flag)
	}
}
