// Package testcluster starts the sandbox for tests: a real Kubernetes control plane on a real etcd cluster, in a
// temporary folder. It is removed when the test ends.
package testcluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// ReadyTimeout is how long a sandbox may take to start and settle. It usually takes seconds, but the machine may be
// busy.
const ReadyTimeout = 4 * time.Minute

// Patience ends a wait for what will never come. It is no limit on how long anything may take.
const Patience = 2 * time.Minute

// machineCannot is the exit code of a sandbox that this machine cannot run.
const machineCannot = 3

// Cluster is a running sandbox.
type Cluster struct {
	Dir string
	bin string
	pid int // of the sandbox, if this process has started it
}

// Binary returns the path of a program in bin/, which `make build` builds.
func Binary(t testing.TB, name string) string {
	t.Helper()
	p := filepath.Join(root(t), "bin", name)
	if _, err := os.Stat(p); err != nil {
		if !SandboxesWanted() {
			skipAloud(t, "tests that need bin/"+name+": run make test")
		}
		t.Fatalf("%s is not built (%v): run `make build` first", name, err)
	}
	return p
}

// root returns the folder that contains go.mod.
func root(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "Makefile")); err == nil {
			return dir
		}
		if dir == filepath.Dir(dir) {
			t.Fatal("no Makefile above the test's folder")
		}
		dir = filepath.Dir(dir)
	}
}

// Start starts a sandbox with arguments for `up`, and waits until it has settled. It is stopped and removed when the
// test ends. If the machine cannot run it, the test is skipped with the reason.
func Start(t testing.TB, args ...string) *Cluster {
	t.Helper()
	if !impliedByTag {
		t.Fatal("a test in CI gets its sandbox from Sandbox.Use in test/cluster, which queues and counts it")
	}

	c, stop := launch(t, launchOptions{args: args})
	t.Cleanup(func() { stop(t) })
	return c
}

type launchOptions struct {
	args   []string // for `up`
	env    []string // in addition to that of the test
	parent string   // of the sandbox's directory; "" is the temporary directory
}

// launch starts a sandbox in a new directory. stop ends and removes it, and tells test/timings what it has cost.
func launch(t testing.TB, o launchOptions) (c *Cluster, stop func(testing.TB)) {
	t.Helper()
	NeedSandbox(t)
	bin := Binary(t, "fathom-sandbox")
	dir, err := os.MkdirTemp(o.parent, "fathom-test-") // not t.TempDir: its names are too long for a Unix socket
	if err != nil {
		t.Fatal(err)
	}
	c = &Cluster{Dir: dir, bin: bin}
	var out bytes.Buffer
	cmd := exec.Command(c.bin, append([]string{"up", "--dir", dir}, o.args...)...)
	cmd.Env = append(os.Environ(), o.env...)
	cmd.Stdout, cmd.Stderr = &out, &out
	done, err := startChild(cmd)
	if err != nil {
		t.Fatal(errors.Join(err, os.Remove(dir)))
	}
	c.pid = cmd.Process.Pid
	startedAt := time.Now()
	stop = func(t testing.TB) {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		select {
		case <-done:
		case <-time.After(30 * time.Second):
			_ = cmd.Process.Kill()
			<-done
		}

		cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime() // includes the components, for which the sandbox has waited
		t.Attr("sandbox", fmt.Sprintf("%3.0fs of CPU in %3.0fs, until %s: %s", cpu.Seconds(), time.Since(startedAt).Seconds(), t.Name(), strings.Join(o.args, " ")))
		if err := removeAll(dir); err != nil {
			t.Error(err)
		}
	}
	settled := false
	defer func() {
		if !settled {
			stop(t) // the test has failed or is skipped already
		}
	}()
	deadline := time.After(ReadyTimeout)
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		if _, err := os.Stat(filepath.Join(dir, "ready")); err == nil {
			break
		}
		select {
		case <-done:
			if cmd.ProcessState.ExitCode() == machineCannot {
				t.Skip(strings.TrimSpace(out.String()))
			}
			t.Fatalf("the sandbox ended: %v\n%s", cmd.ProcessState, out.String())
		case <-deadline:
			t.Fatalf("the sandbox is not ready after %v:\n%s", ReadyTimeout, out.String())
		case <-tick.C:
		}
	}
	c.Run(t, "wait", "--timeout", ReadyTimeout.String())
	settled = true
	return c, stop
}

// startChild starts a process that does not outlive this one. done is closed when it has ended.
func startChild(cmd *exec.Cmd) (done chan struct{}, err error) {
	cmd.SysProcAttr = childAttributes()
	started, done := make(chan error), make(chan struct{})
	go func() { // the process dies with the thread that has started it: one that stays
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		defer close(done)
		err := cmd.Start()
		if started <- err; err == nil {
			_ = cmd.Wait()
		}
	}()
	return done, <-started
}

// At returns a sandbox that is already running in a folder. It keeps running after the test.
func At(t testing.TB, dir string) *Cluster {
	t.Helper()
	return &Cluster{Dir: dir, bin: Binary(t, "fathom-sandbox")}
}

// removeAll deletes a folder to which a dying process may still be writing.
func removeAll(dir string) error {
	for i := 0; ; i++ {
		err := os.RemoveAll(dir)
		if i == 100 || !errors.Is(err, syscall.ENOTEMPTY) && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
}

// Run runs a subcommand of the sandbox and returns its output.
func (c *Cluster) Run(t testing.TB, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), ReadyTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, c.bin, append(args, "--dir", c.Dir)...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("fathom-sandbox %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

// Kubeconfig returns the cluster admin's kubeconfig.
func (c *Cluster) Kubeconfig() string { return filepath.Join(c.Dir, "admin.kubeconfig") }

// ViewerKubeconfig returns the kubeconfig of a user with the ClusterRole view.
func (c *Cluster) ViewerKubeconfig() string { return filepath.Join(c.Dir, "viewer.kubeconfig") }

// HostRoot returns the root folder of a control-plane node, as kubeadm leaves it.
func (c *Cluster) HostRoot() string { return filepath.Join(c.Dir, "root") }

// EtcdEnv returns the ETCDCTL_ variables in the format of exec.Cmd.Env.
func (c *Cluster) EtcdEnv(t testing.TB) []string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(c.Dir, "etcd.env"))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(data))
}

// Env returns an environment in which fathom only finds this cluster, and keeps its state in a temporary folder.
func (c *Cluster) Env(t testing.TB) []string {
	t.Helper()
	home := t.TempDir()
	env := []string{
		"HOME=" + home, "XDG_STATE_HOME=" + filepath.Join(home, "state"), "PATH=" + os.Getenv("PATH"),
		"KUBECONFIG=" + c.Kubeconfig(), "LANG=C.UTF-8", "TERM=xterm-256color",
	}
	return append(env, c.EtcdEnv(t)...)
}

// Eventually polls until check returns nil. If that takes too long, the test fails with the last error.
func Eventually(t testing.TB, within time.Duration, what string, check func() error) {
	t.Helper()
	for began := time.Now(); ; pause(began, longestPause) {
		err := check()
		if err == nil {
			return
		}
		if time.Since(began) > within {
			t.Fatalf("%s: not within %v: %v", what, within, err)
		}
	}
}

const longestPause = 300 * time.Millisecond

// pause sleeps between two looks: the longer something has taken, the longer. Most looks start a process.
func pause(began time.Time, most time.Duration) {
	time.Sleep(min(20*time.Millisecond+time.Since(began)/8, most))
}

// Etcd returns an etcd client that is independent of fathom.
func (c *Cluster) Etcd(t testing.TB) *clientv3.Client {
	t.Helper()
	return c.EtcdAs(t, "", "")
}

// EtcdAs is like Etcd with a user and a password.
func (c *Cluster) EtcdAs(t testing.TB, user, password string) *clientv3.Client {
	t.Helper()
	env := map[string]string{}
	for _, kv := range c.EtcdEnv(t) {
		k, v, _ := strings.Cut(kv, "=")
		env[k] = v
	}
	tls, err := transport.TLSInfo{TrustedCAFile: env["ETCDCTL_CACERT"], CertFile: env["ETCDCTL_CERT"], KeyFile: env["ETCDCTL_KEY"]}.ClientConfig()
	if err != nil {
		t.Fatal(err)
	}
	cli, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(env["ETCDCTL_ENDPOINTS"], ","), TLS: tls, Logger: zap.NewNop(),
		Username: user, Password: password})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cli.Close() })
	return cli
}
