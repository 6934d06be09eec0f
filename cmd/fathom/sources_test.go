package main

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"fathom/cluster"
	"fathom/test/kit/pty"
	"fathom/test/kit/testapi"
	"fathom/test/kit/testetcd"
)

// If the terminal accepts nothing while fathom switches to another context (Ctrl-S, or a stalled line), fathom does not
// end.
func TestSwitchContextOnBlockedTerminal(t *testing.T) {
	t.Parallel()
	api := testapi.Start(t).SetCluster("u-1")
	dir := t.TempDir()
	file := filepath.Join(dir, "config")
	text := fmt.Sprintf(`{"apiVersion":"v1","kind":"Config","current-context":"first",
		"contexts":[{"name":"first","context":{"cluster":"c","user":"u"}},{"name":"second","context":{"cluster":"c","user":"u"}}],
		"clusters":[{"name":"c","cluster":{"server":%q,"insecure-skip-tls-verify":true}}],"users":[{"name":"u","user":{"token":"t"}}]}`, api.URL)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	env := []string{"TERM=xterm-256color", "LANG=C.UTF-8", "HOME=" + dir, "XDG_STATE_HOME=" + dir, "KUBECONFIG=" + file}
	x := startSelf(t, env, pty.Options{Cols: 120, Rows: 30}, "--no-etcd", "-c", "contexts")
	if _, err := x.WaitText(time.Minute, "first", "second", "current"); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(x.Hold(true), x.Send(":ctx second\r")); err != nil {
		t.Fatal(err)
	}
	select {
	case <-x.Exited():
		t.Fatalf("fathom has ended with %d", x.ExitCode())
	case <-time.After(3 * time.Second):
	}
	if err := x.Hold(false); err != nil {
		t.Fatal(err)
	}
	if _, err := x.WaitText(time.Minute, "fathom second", " faults "); err != nil {
		t.Fatal(err)
	}
}

// If fathom was started in a dead context, the etcd that was found at the start is available after switching to the
// right one.
func TestEtcdAfterADeadContext(t *testing.T) {
	api := testapi.Start(t).SetCluster("u-1")
	etcd := testetcd.Start(t)
	etcd.Set("/registry/namespaces/kube-system", testapi.KubeSystem("u-1"))
	dead := httptest.NewServer(nil)
	dead.Close()

	file := filepath.Join(t.TempDir(), "config")
	text := fmt.Sprintf(`{"apiVersion":"v1","kind":"Config","current-context":"old",
		"contexts":[{"name":"old","context":{"cluster":"old","user":"u"}},{"name":"new","context":{"cluster":"new","user":"u"}}],
		"clusters":[{"name":"old","cluster":{"server":%q}},{"name":"new","cluster":{"server":%q,"insecure-skip-tls-verify":true}}],"users":[{"name":"u","user":{"token":"t"}}]}`, dead.URL, api.URL)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	opts := cluster.Options{Flags: &cluster.Flags{}}
	opts.Flags.KubeConfig = &file
	opts.Etcd = cluster.EtcdOptions{Endpoints: []string{etcd.URL}, Env: func(string) string { return "" }, HostRoot: t.TempDir()}
	old, err := cluster.Open(opts)
	if err != nil {
		t.Fatal(err)
	}
	defer old.Close()
	c, err := cluster.Open(opts.WithContext("new"))
	if err == nil {
		err = reach(t.Context(), c, opts, old.Recognition())
	}
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if c.Etcd() == nil {
		t.Fatalf("there is no etcd: %+v", c.Missing())
	}
	if r := c.Recognition(); r.Verdict() != cluster.Same || !strings.Contains(r.Cluster(), "cluster new") {
		t.Errorf("it is %s, of %s", r.Verdict(), r.Cluster())
	}
}
