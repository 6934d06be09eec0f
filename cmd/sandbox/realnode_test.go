package main

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"fathom/cmd/sandbox/internal/controlplane"
	"fathom/cmd/sandbox/internal/realnode"
)

// A real node can be frozen, and it can lose its power. When the sandbox is killed meanwhile, nothing of the node is left.
func TestRealNode(t *testing.T) {
	integration(t)
	programs, err := filepath.Abs("../../bin/real-node")
	if err != nil {
		t.Fatal(err)
	}
	if err := realnode.Check(programs); err != nil {
		t.Skip(err)
	}
	r := start(t, "--members", "1", "--nodes", "8", "--real-node="+programs)
	r.must("wait", "--timeout", "3m")
	log := func() string {
		out, _ := command("kubectl", "--dir", r.dir.Path(), "logs", "-l", "app=web", "-c", "clock", "--tail=1", "--request-timeout=2s").Output()
		return string(out)
	}
	changes := func() {
		t.Helper()
		was := log()
		r.eventually("a new line in the log", func() bool { now := log(); return now != "" && now != was })
	}
	spec, err := controlplane.Load(r.dir)
	if err != nil {
		t.Fatal(err)
	}
	_, pods, err := net.ParseCIDR(realnode.Object(spec).Spec.PodCIDR)
	if err != nil {
		t.Fatal(err)
	}
	// used are the cgroups of the node, and the addresses of this machine's interfaces to its pods.
	used := func() (all []string) {
		for _, dir := range []string{"/sys/fs/cgroup", "/sys/fs/cgroup/*"} {
			found, _ := filepath.Glob(fmt.Sprintf("%s/fathom-sandbox-%d", dir, r.up.Process.Pid))
			all = append(all, found...)
		}
		addresses, _ := net.InterfaceAddrs()
		for _, a := range addresses {
			if n, ok := a.(*net.IPNet); ok && pods.Contains(n.IP) {
				all = append(all, n.String())
			}
		}
		return all
	}
	nothingUsed := func() {
		t.Helper()
		r.eventually("cgroups and interfaces to be removed", func() bool { return len(used()) == 0 })
	}

	changes()
	r.must("stop", "real-node")
	if got := log(); got != "" {
		t.Errorf("a stopped node answers: %s", got)
	}
	r.must("cont", "real-node")
	changes()

	r.must("kill", "real-node")
	nothingUsed()
	r.must("restart", "real-node")
	changes()
	if got := used(); len(got) < 3 {
		t.Errorf("the node and its three pods use %q", got)
	}

	r.must("stop", "real-node")
	if err := r.up.Process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	r.nothingLeft()
	nothingUsed()
	if mounts, err := os.ReadFile("/proc/mounts"); err != nil || bytes.Contains(mounts, []byte(r.dir.Path())) {
		t.Errorf("mounts left: %v\n%s", err, mounts)
	}
}
