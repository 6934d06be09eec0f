package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/test/kit/testapi"
	"fathom/test/kit/testcluster"
)

// TestWhichCluster opens one etcd through the contexts of different clusters: fathom says whose it is, asks before it changes another
// cluster's, and helps when no API server is there to tell.
func TestWhichCluster(t *testing.T) {
	c := sample(t)
	cli := c.Etcd(t)
	kubeSystem, err := c.Kube(t).CoreV1().Namespaces().Get(t.Context(), "kube-system", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	uid := string(kubeSystem.UID)
	for i := range 4 {
		if _, err := cli.Put(t.Context(), fmt.Sprintf("/app/k%d", i), "v"); err != nil {
			t.Fatal(err)
		}
	}
	has := func(key string) bool {
		t.Helper()
		r, err := cli.Get(t.Context(), key)
		if err != nil {
			t.Fatal(err)
		}
		return len(r.Kvs) > 0
	}
	home := t.TempDir()
	base := testcluster.Without(c.Env(t), "HOME=", "XDG_STATE_HOME=", "KUBECONFIG=")
	open := func(context, server, args string) *testcluster.Terminal {
		t.Helper()
		file := testapi.Kubeconfig(t, home, context, server, `{"token":"t"}`)
		term := testcluster.Open(t, 80, 24, append(slices.Clone(base), "HOME="+home, "XDG_STATE_HOME="+home, "KUBECONFIG="+file), "-c 'keys /app' "+args)
		term.WaitFor("keys", "k3")
		return term
	}
	first := func(s string) string { line, _, _ := strings.Cut(s, "\n"); return line }
	firstLine := func(term *testcluster.Terminal, what, want string) {
		t.Helper()
		s := term.WaitUntil(what, func(s string) bool { return regexp.MustCompile(want).MatchString(first(s)) })
		checkFrame(t, s, 24)
		t.Log(first(s))
	}
	quit := func(term *testcluster.Terminal) {
		t.Helper()
		term.Command("q")
		term.WaitFor("exit=0")
	}
	journal := func() string {
		b, err := os.ReadFile(filepath.Join(home, "fathom", "journal.jsonl"))
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}

	prod, staging := testapi.Start(t).SetCluster(uid), testapi.Start(t).SetCluster("11111111-2222-3333-4444-555555555555")
	term := open("production", prod.URL, "")
	firstLine(term, "the cluster recognized", `^fathom production, user admin .*\S API up`)
	quit(term)

	// The etcd of production, under the name of staging.
	term = open("staging", staging.URL, "")
	firstLine(term, "the first line to say whose etcd it is", `staging.*(etcd [0-9a-f]+ belongs to production|production's etcd)`)
	term.Keys("C-d")
	s := term.WaitFor("Delete key", "belongs to production, not", "another cluster")
	if strings.Contains(s, "etcd of cluster staging") {
		t.Errorf("the dialog calls it staging's:\n%s", s)
	}
	for _, key := range []string{"y", "Enter"} {
		term.Keys(key)
	}
	until(term, "the phrase", func() { term.Keys("C-u"); term.Type("another cluster") }, func(s string) bool { return strings.Contains(s, "anyway: another cluster") })
	if !has("/app/k0") {
		t.Fatalf("the key is gone without the phrase")
	}
	term.Keys("Enter")
	term.WaitGone("Delete key")
	if has("/app/k0") {
		t.Fatalf("the key is there after the phrase:\n%s", term.Screen())
	}
	eventually(t, "the outcome is journalled", func() error {
		if n := strings.Count(journal(), `"fathom/same-cluster":"different"`); n != 2 {
			return fmt.Errorf("%d records: %s", n, journal())
		}
		return nil
	})
	for _, want := range []string{`"fathom/cluster":"production"`, `"fathom/etcd-uid":"` + uid + `"`, `"fathom/cluster-uid":"11111111-`, `"fathom/override":"another cluster"`} {
		if !strings.Contains(journal(), want) {
			t.Errorf("the journal has no %s: %s", want, journal())
		}
	}
	// A reconnect that leads to the right cluster after all.
	staging.SetCluster(uid)
	staging.CloseClientConnections()
	term.WaitUntil("the other cluster", func(s string) bool {
		return !strings.Contains(first(s), "belongs to production") && !strings.Contains(first(s), "production's etcd") && strings.Contains(s, "pointed to a different cluster")
	})
	quit(term)
	staging.SetCluster("")
	term = open("tenant", staging.URL, "--read-only")
	firstLine(term, "a cluster that cannot be recognized", `^fathom READ-ONLY tenant \(cluster ID unknown\)`)
	quit(term)

	// Production's API server is gone: its etcd is known all the same, and can be repaired.
	prod.CloseClientConnections()
	prod.Close()
	term = open("production", prod.URL, "")
	firstLine(term, "what is remembered", `^fathom production \(last seen \d+\w* ago\).*API`)
	term.Keys("C-d")
	s = term.WaitFor("Delete key", "last seen in production")
	if strings.Contains(s, "another cluster") || strings.Contains(s, "cluster changed") {
		t.Errorf("recovery is held up:\n%s", s)
	}
	term.Keys("Escape")
	term.WaitGone("Delete key")
	quit(term)
}
