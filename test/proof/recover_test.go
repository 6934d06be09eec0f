//go:build proof

package proof

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"fathom/internal/testutil/testcluster"
)

// Of three members one is lost, then two. The commands that fathom recover prints are run as they stand, each in the file system of its
// member. The sandbox has no kubelet, so the test stands in for one: it runs an etcd while its manifest is there.
func TestProofRecoverMembers(t *testing.T) {
	if out, err := exec.Command("unshare", "--mount", "true").CombinedOutput(); err != nil {
		t.Skipf("the commands have a node's paths, so they need root and a mount namespace: %s", out)
	}
	for _, lost := range [][]string{{"etcd-3"}, {"etcd-2", "etcd-3"}} {
		t.Run(strings.Join(lost, "+"), func(t *testing.T) {
			c := testcluster.Start(t, "--lean", "--members", "3", "--nodes", "1", "--seed", "none")
			c.Kubectl(t, "create", "configmap", "before")
			roots := map[string]string{"root": c.HostRoot(), "etcd-1": c.HostRoot()}
			for _, name := range []string{"etcd-1", "etcd-2", "etcd-3"} {
				flags := flagsOf(t, c, name)
				roots[name] = strings.TrimSuffix(flags["data-dir"], "/var/lib/etcd")
				standIn(t, c, name, roots[name])
			}
			for _, name := range lost {
				c.Run(t, "kill", name)
				if err := os.RemoveAll(roots[name] + "/var/lib/etcd/member/snap"); err != nil {
					t.Fatal(err)
				}
			}
			env, way := []string{"HOME=" + t.TempDir(), "PATH=" + os.Getenv("PATH")}, map[int]string{1: "Replace etcd-3", 2: "Make a new cluster"}[len(lost)]
			testcluster.Eventually(t, time.Minute, way, func() error {
				if out, errs, _ := testcluster.Fathom(t, env, "recover", "--plan", "--host-root", c.HostRoot()); !strings.Contains(out, way) {
					return fmt.Errorf("%s%s", out, errs)
				}
				return nil
			})
			follow(t, env, roots)
			testcluster.Eventually(t, time.Minute, "a write", func() error { return c.KubectlCommand("create", "configmap", "after").Run() })
			c.Kubectl(t, "get", "configmap", "before")
			list, err := c.Etcd(t).MemberList(t.Context())
			if err != nil || len(list.Members) != 3 || list.Members[0].IsLearner || list.Members[1].IsLearner || list.Members[2].IsLearner {
				t.Errorf("the members: %v, %v", list, err)
			}
			if text, _ := os.ReadFile(c.HostRoot() + "/etc/kubernetes/manifests/etcd.yaml"); len(text) == 0 || strings.Contains(string(text), "force-new-cluster") {
				t.Errorf("the manifest of the survivor:\n%s", text)
			}
		})
	}
}

var (
	runOn   = regexp.MustCompile(`^  Run as root on (\S+):`)
	confirm = regexp.MustCompile(`^Type (\S+) to begin|When .* type (\S+)\.|to join again\? Type (yes)`)
)

// follow does what fathom recover says.
func follow(t *testing.T, env []string, roots map[string]string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, testcluster.Binary(t, "fathom"), "recover", "--host-root", roots["root"])
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	cmd.Env, cmd.Stderr = env, cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var on, script string
	for lines := bufio.NewScanner(out); lines.Scan(); {
		line := lines.Text()
		t.Log(line)
		if m := runOn.FindStringSubmatch(line); m != nil {
			on = m[1]
		} else if strings.HasPrefix(line, "    ") {
			script += line + "\n"
		} else if script != "" {
			runIn(ctx, t, roots[on], script)
			script = ""
		}
		if m := confirm.FindStringSubmatch(line); m != nil {
			fmt.Fprintln(in, m[1]+m[2]+m[3])
		}
	}
	if err := cmd.Wait(); err != nil {
		t.Fatal(err)
	}
}

// runIn runs commands below a root, with this machine's programs, etcdctl, and a systemctl that does nothing.
func runIn(ctx context.Context, t *testing.T, root, script string) {
	t.Helper()
	const enter = `cd "$1"; for d in usr dev; do mkdir -p $d; mount --rbind /$d $d; done; for d in bin lib lib64; do ln -sfn usr/$d $d; done
		mkdir -p tools; cp "$2" tools/; cp /usr/bin/true tools/systemctl; PATH=/tools:$PATH exec chroot . sh -ec "$3"`
	if out, err := exec.CommandContext(ctx, "unshare", "--mount", "sh", "-ec", enter, "sh", root, testcluster.Binary(t, "etcdctl"), script).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// flagsOf returns the flags with which the sandbox runs a member.
func flagsOf(t *testing.T, c *testcluster.Cluster, name string) map[string]string {
	t.Helper()
	pid := regexp.MustCompile(`(?m)^` + name + ` +\D*(\d+)`).FindStringSubmatch(c.Run(t, "status"))
	line, err := os.ReadFile("/proc/" + pid[1] + "/cmdline")
	if err != nil {
		t.Fatal(err)
	}
	flags := map[string]string{}
	for word := range strings.SplitSeq(string(line), "\x00") {
		flag, value, _ := strings.Cut(strings.TrimPrefix(word, "--"), "=")
		flags[flag] = value
	}
	return flags
}

// standIn ends a member when its manifest changes, and starts what that says.
func standIn(t *testing.T, c *testcluster.Cluster, name, root string) {
	file, sandbox := filepath.Join(root, "etc/kubernetes/manifests/etcd.yaml"), testcluster.Binary(t, "fathom-sandbox")
	was, _ := os.ReadFile(file)
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	wg.Go(func() {
		stop := func() { _ = exec.Command(sandbox, "kill", name, "--dir", c.Dir).Run() } // it may be dead
		defer func() { stop() }()
		for tick := time.Tick(100 * time.Millisecond); t.Context().Err() == nil; <-tick {
			text, err := os.ReadFile(file)
			if err != nil {
				text, _ = os.ReadFile(filepath.Dir(file) + "/etcd-forced.yaml")
			}
			if string(text) == string(was) {
				continue
			}
			stop()
			was, stop = text, func() {}
			var pod corev1.Pod
			if yaml.Unmarshal(text, &pod) != nil || len(pod.Spec.Containers) == 0 {
				continue
			}
			args := []string{"child", name}
			for _, flag := range pod.Spec.Containers[0].Command[1:] {
				args = append(args, strings.Replace(flag, "=/", "="+root+"/", 1))
			}
			member := exec.Command(sandbox, append(args, "--unsafe-no-fsync")...)
			member.Env = []string{fmt.Sprintf("FATHOM_SANDBOX_PARENT=%d", os.Getpid())}
			if err := member.Start(); err != nil {
				t.Error(err)
				return
			}
			stop = func() { _ = member.Process.Kill(); _ = member.Wait() }
		}
	})
}
