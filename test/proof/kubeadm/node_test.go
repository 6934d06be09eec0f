//go:build proof

// Package kubeadm proves :host and fathom recover on a real control-plane node of kubeadm, with systemd, containerd and a kubelet.
// The scripts in node/ start it in namespaces of its own, from which no network leads out, and stage its outages.
package kubeadm

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	nodeoutage "fathom/analysis/outage"
	"fathom/cluster"
	"fathom/test/kit/foreign"
	"fathom/test/kit/testcluster"
	"fathom/watchers/host"
)

var (
	running = flag.String("node", "", "the NODE_DIR of a node that is up already; none is started")
	record  = flag.Bool("record", false, "write the evidence of each outage to analysis/outage/testdata")
)

// TestMain is also the program that records evidence on the node.
func TestMain(m *testing.M) {
	if os.Getenv("RECORD_EVIDENCE") == "" {
		os.Exit(m.Run())
	}
	c, err := cluster.Open(cluster.Options{})
	if err == nil {
		err = json.NewEncoder(os.Stdout).Encode(nodeoutage.Gather(context.Background(), host.Find(c), c))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// node is a node that is up.
type node struct{ env []string }

// start starts a node with a version of etcd. Its programs and images are kept in bin/kubeadm-node.
func start(t *testing.T, etcd string) node {
	t.Helper()
	if *running != "" {
		return node{append(os.Environ(), "NODE_DIR="+*running)}
	}
	n := node{append(environment(t, etcd), "NODE_DIR="+t.TempDir())}
	t.Cleanup(func() { n.script(t, "down.sh") })
	n.script(t, "up.sh")
	return n
}

// environment returns what the scripts need, or skips the test if this machine cannot run a node.
func environment(t *testing.T, etcd string) []string {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("the node needs root, for its namespaces and cgroups")
	}
	for _, program := range []string{"apt-get", "micromamba", "python3", "unshare", "nsenter", "ip", "jq", "curl", "openssl", "/lib/systemd/systemd"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("the node needs %s, on Debian 12", program)
		}
	}
	if out, err := exec.Command("unshare", "--mount", "--net", "--pid", "--cgroup", "--fork", "true").CombinedOutput(); err != nil {
		t.Skipf("the node needs namespaces of its own: %s", out)
	}
	bin := filepath.Dir(testcluster.Binary(t, "fathom-sandbox"))
	defaults := []string{"FATHOM_BIN=" + bin, "TOOLS=" + bin + "/kubeadm-node/tools", "PEERS=" + bin + "/kubeadm-node/peers/bin"}
	defaults = append(defaults, "ETCD36="+foreign.Go(t, "go.etcd.io/etcd/server/v3", "v3.6.17"))
	return slices.Concat(defaults, os.Environ(), []string{"ETCD=" + etcd})
}

func (n node) command(script string, args ...string) *exec.Cmd {
	cmd := exec.Command("node/"+script, args...)
	cmd.Env = n.env
	return cmd
}

func (n node) script(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := n.command(name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", name, args, err, out)
	}
	return string(out)
}

// sh runs a line on the node.
func (n node) sh(t *testing.T, line string) string {
	t.Helper()
	return n.script(t, "enter.sh", "bash", "-ec", line)
}

// await runs a line on the node until it succeeds.
func (n node) await(t *testing.T, line string) {
	t.Helper()
	testcluster.Eventually(t, 3*time.Minute, line, func() error { return n.command("enter.sh", "bash", "-c", line).Run() })
}

type cause struct{ Cause, Severity, Why, Next string }

// doctor returns the causes that fathom doctor --check names in an empty environment, and its exit code.
func (n node) doctor(t *testing.T) ([]cause, int) {
	t.Helper()
	cmd := n.command("enter.sh", "env", "-i", "/usr/local/bin/fathom", "doctor", "--check", "-o", "json")
	out, _ := cmd.Output()
	var report struct{ Host struct{ Causes []cause } }
	if err := json.Unmarshal(out, &report); err != nil {
		t.Fatalf("doctor: %v\n%s", err, out)
	}
	return report.Host.Causes, cmd.ProcessState.ExitCode()
}

// record keeps the evidence that the node has now, for the fast tests of the rules.
func (n node) record(t *testing.T, name string) {
	t.Helper()
	if !*record {
		return
	}
	self, err := os.Open("/proc/self/exe")
	if err != nil {
		t.Fatal(err)
	}
	defer self.Close()
	cmd := n.command("enter.sh", "bash", "-ec", "cat >/var/tmp/record; chmod +x /var/tmp/record; RECORD_EVIDENCE=1 /var/tmp/record")
	var packed bytes.Buffer
	zip := gzip.NewWriter(&packed)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = self, zip, os.Stderr
	if err = cmd.Run(); err == nil && zip.Close() == nil {
		err = os.WriteFile("../../../analysis/outage/testdata/"+name+".json.gz", packed.Bytes(), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// flat returns a text without the frames and line ends of a screen.
func flat(text string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(text, "│", " ")), " ")
}
