package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/test/kit/testcluster"
)

// keyHand is somebody who writes keys of etcd with fathom, and another client that reads every effect back. The editor is a script.
type keyHand struct {
	c   *testcluster.Cluster
	cli *clientv3.Client
	dir string
}

func newKeyHand(t *testing.T, c *testcluster.Cluster) *keyHand {
	return &keyHand{c: c, cli: c.Etcd(t), dir: t.TempDir()}
}

// open opens fathom on a prefix; script is what the editor does, with the file as $1.
func (h *keyHand) open(t *testing.T, args, script string) *testcluster.Terminal {
	t.Helper()
	term := testcluster.Open(t, 110, 34, h.envWithEditor(t, script), args)
	term.WaitFor("fathom ", "etcd 3/3")
	return term
}

func (h *keyHand) envWithEditor(t *testing.T, script string) []string {
	t.Helper()
	file := filepath.Join(h.dir, strings.ReplaceAll(t.Name(), "/", "-"))
	if err := os.WriteFile(file, []byte("#!/bin/sh\necho opened >>"+file+".log\n"+script+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	env := append(h.c.Env(t), "EDITOR="+file+" -w", "XDG_RUNTIME_DIR="+h.dir)
	return testcluster.Without(env, "KUBECONFIG=")
}

func (h *keyHand) put(t *testing.T, key, value string, opts ...clientv3.OpOption) {
	t.Helper()
	if _, err := h.cli.Put(t.Context(), key, value, opts...); err != nil {
		t.Fatal(err)
	}
}

// holds waits until a key has a value and a lease, as the other client sees it.
func (h *keyHand) holds(t *testing.T, key, value string, lease clientv3.LeaseID) {
	t.Helper()
	eventually(t, fmt.Sprintf("%s holds %q", key, value), func() error {
		r, err := h.cli.Get(t.Context(), key)
		if err != nil {
			return err
		}
		if len(r.Kvs) == 0 {
			return fmt.Errorf("there is no such key")
		}
		if kv := r.Kvs[0]; string(kv.Value) != value || kv.Lease != int64(lease) {
			return fmt.Errorf("it holds %q under lease %x", kv.Value, kv.Lease)
		}
		return nil
	})
}

func TestKeysPutEditDelete(t *testing.T) {
	h := newKeyHand(t, sharedEtcd(t))
	lease, err := h.cli.Grant(t.Context(), 3600)
	if err != nil {
		t.Fatal(err)
	}
	h.put(t, "/app/first", "1")
	term := h.open(t, "-c 'keys /app'", "exit 1")
	term.WaitFor("first")
	term.Type("a")
	term.WaitFor("new key: /app/")
	term.Type("second")
	term.Keys("Enter")
	term.WaitFor("Create key", "Key /app/second", "Value", "Enter: continue")
	term.Keys("C-u")
	term.Type("2")
	term.WaitUntil("the value to be typed", regexp.MustCompile(`│ 2 +│`).MatchString)
	term.Keys("Enter")
	term.WaitFor(testcluster.AsksYes)
	s := term.WaitFor("will be created in etcd", "no lease", "+2")
	if !strings.Contains(s, "Key /app/second") {
		t.Errorf("the dialog does not name the key:\n%s", s)
	}
	term.Answer("y")
	r, err := h.cli.Get(t.Context(), "/app/second")
	eventually(t, "the key is made", func() error {
		if r, err = h.cli.Get(t.Context(), "/app/second"); err != nil || len(r.Kvs) != 1 {
			return fmt.Errorf("%v, %v", r, err)
		}
		return nil
	})
	if value := string(r.Kvs[0].Value); value != "2" {
		t.Errorf("the key holds %q", value)
	}

	// Under a lease, which stays; in the dialog's line.
	h.put(t, "/app/second", "two", clientv3.WithLease(lease.ID))
	term.WaitUntil("the row of the new key", regexp.MustCompile(`(?m)^│[▸ ]   second`).MatchString)
	term.Keys("G")
	term.WaitFor("▸   second")
	term.Type("e")
	term.WaitFor("Write key", "two", "Enter: continue")
	term.Keys("BSpace")
	term.WaitUntil("the cursor at work", func(s string) bool { return !strings.Contains(s, "two") })
	term.Keys("Enter")
	term.WaitFor(testcluster.AsksYes)
	term.WaitFor("replaced", fmt.Sprintf("lease %x", lease.ID), "-two", "+tw")
	term.Answer("y")
	h.holds(t, "/app/second", "tw", lease.ID)

	term.Keys("C-d")
	term.WaitFor("Type second to continue")
	term.WaitFor("will be deleted", "-tw")
	term.Answer("second")
	eventually(t, "the key is gone", func() error {
		r, err := h.cli.Get(t.Context(), "/app/second")
		if err != nil || len(r.Kvs) != 0 {
			return fmt.Errorf("%v, %v", r, err)
		}
		return nil
	})
	term.WaitUntil("the key gone from the tree", func(s string) bool { return strings.Contains(s, "first") && !strings.Contains(s, "▸   second") })

	term.Command("journal", "Delete key")
	term.Type("u")
	term.WaitFor("will be re-created", "+tw", testcluster.AsksYes)
	term.Answer("y")
	h.holds(t, "/app/second", "tw", lease.ID)
}
