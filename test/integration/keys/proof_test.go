//go:build proof

package keys

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"fathom/test/kit/foreign"
)

func TestProofLiveKeys(t *testing.T) {
	for _, version := range []string{"v3.5.36", "v3.6.17", "v3.7.4"} {
		t.Run(version, func(t *testing.T) {
			binary := foreign.Go(t, "go.etcd.io/etcd/server/v3", version)
			proveLiveTree(startProcesses(t, binary), 8)
			proveUndo(startProcesses(t, binary), 15)
			proveInterruptions(startProcesses(t, binary), 2, flavour{name: version}, flavour{name: version + " with 3 operations", mostOps: 3})
		})
	}

	t.Run("kine", func(t *testing.T) {
		binary := foreign.Go(t, "github.com/k3s-io/kine", "v0.17.6")
		proveLiveTree(startKine(t, binary), 8)
		proveUndo(startKine(t, binary), 6)
		proveInterruptions(startKine(t, binary), 2, flavour{name: "kine"})
	})
}

func startKine(t *testing.T, binary string) *etcd {
	address := freeURL(t)[0]

	kine := exec.CommandContext(t.Context(), binary, "--listen-address", address.Host, "--metrics-bind-address", "0")
	kine.Dir = t.TempDir() // it keeps its database there
	if err := kine.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = kine.Wait() })

	e := connect(t, address.String())
	e.isKine = true
	return e
}

func startProcesses(t *testing.T, binary string) *etcd {
	const size = 3

	var clientURLs, peerURLs, peers []string
	for i := range size {
		clientURLs, peerURLs = append(clientURLs, freeURL(t)[0].String()), append(peerURLs, freeURL(t)[0].String())
		peers = append(peers, fmt.Sprintf("m%d=%s", i, peerURLs[i]))
	}

	dir, members := t.TempDir(), make([]*exec.Cmd, size)
	start := func(i int) {
		name := fmt.Sprint("m", i)
		members[i] = exec.CommandContext(t.Context(), binary, "--name", name, "--data-dir", filepath.Join(dir, name), "--initial-cluster", strings.Join(peers, ","),
			"--listen-client-urls", clientURLs[i], "--advertise-client-urls", clientURLs[i], "--listen-peer-urls", peerURLs[i], "--initial-advertise-peer-urls", peerURLs[i])
		if err := members[i].Start(); err != nil {
			t.Fatal(err)
		}
	}
	kill := func(i int) {
		_ = members[i].Process.Kill()
		_ = members[i].Wait()
	}

	for i := range size {
		start(i)
		t.Cleanup(func() { kill(i) })
	}

	e := connect(t, clientURLs...)
	e.restart = func(i int) func() {
		kill(i)
		return func() { start(i) }
	}
	return e
}
