package cluster

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fathom/test/kit/testcluster"
)

// These are parts of TestRestore.

func rewriteFile(t *testing.T, from, to string, edit func([]byte) []byte) {
	t.Helper()

	data, err := os.ReadFile(from)
	if err == nil {
		err = os.WriteFile(to, edit(data), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func restoreFromForeignSnapshot(t *testing.T, c *testcluster.Cluster, snapshot string) {
	uid := c.Kubectl(t, "get", "namespace/kube-system", "-o", "jsonpath={.metadata.uid}")
	foreign := filepath.Join(t.TempDir(), "staging.db")

	rewriteFile(t, snapshot, foreign, func(data []byte) []byte {
		database := bytes.ReplaceAll(data[:len(data)-sha256.Size], []byte(uid), bytes.Repeat([]byte("f"), len(uid)))
		sum := sha256.Sum256(database)
		return append(database, sum[:]...)
	})

	c.Kubectl(t, "patch", "-n", "books", "cm/settings", "-p", `{"data":{"mode":"production"}}`)

	term := testcluster.Open(t, 140, 40, c.Env(t), "--source "+foreign+" -c 'cm books /settings'")
	term.WaitFor("▸", "ctrl+p restore")
	term.Keys("C-p")
	term.WaitFor("The source is from ANOTHER cluster")
	term.Answer(strings.TrimSpace(c.Kubectl(t, "config", "current-context")))

	if mode := c.Kubectl(t, "get", "-n", "books", "cm/settings", "-o", "jsonpath={.data.mode}"); mode != "on" {
		t.Errorf("the mode is %q:\n%s", mode, term.Screen())
	}
}

// planRecoveryAfterKeyRotation destroys the sandbox's etcd.
func planRecoveryAfterKeyRotation(t *testing.T, c *testcluster.Cluster, snapshot string) {
	c.Run(t, "kill", "etcd-1")
	database := filepath.Join(c.HostRoot(), "var/lib/etcd/member/snap/db")
	rewriteFile(t, database, database, func([]byte) []byte { return make([]byte, 1<<16) })

	plan := func() (text string) {
		eventually(t, "a plan", func() error {
			env := []string{"HOME=" + t.TempDir()}
			stdout, stderr, _ := testcluster.Fathom(t, env, "recover", "--host-root", c.HostRoot(), "--plan", "--read-only", snapshot)
			if text = strings.Join(strings.Fields(stdout+stderr), " "); !strings.Contains(text, "etcdutl snapshot restore") {
				return fmt.Errorf("the plan is: %s", text)
			}
			return nil
		})
		return text
	}

	if text := plan(); strings.Contains(text, "EncryptionConfiguration") {
		t.Errorf("the node has the key, but the plan says: %s", text)
	}

	const config = "/etc/kubernetes/enc/encryption-config.yaml"
	rewriteFile(t, c.HostRoot()+config, c.HostRoot()+config, func(data []byte) []byte {
		return bytes.ReplaceAll(data, []byte("name: key1"), []byte("name: key2"))
	})

	const want = `needs secretbox key "key1" for secrets, which ` + config + " lacks"
	if text := plan(); strings.Count(text, want) != 2 {
		t.Errorf("want %q as a caution and among the sources: %s", want, text)
	}
}
