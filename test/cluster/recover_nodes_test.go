package cluster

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

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"fathom/test/kit/testcluster"
)

// etcdNodes treats the members of a sandbox as nodes. It plays the operator, who pastes the commands that fathom recover
// prints, and the kubelets, which the sandbox does not have. test/proof/kubeadm has real ones.
type etcdNodes struct {
	*testcluster.Cluster
	t     *testing.T
	env   []string
	roots map[string]string // by the name under which fathom knows the node
	stop  map[string]func() // ends a member; it can be called twice
	seen  map[string]string // the manifest on which the kubelet has last acted
}

func startEtcdNodes(t *testing.T, members int) *etcdNodes {
	c := ownEtcd(t, "--members", fmt.Sprint(members))
	n := &etcdNodes{
		Cluster: c,
		t:       t,
		env:     []string{"HOME=" + t.TempDir(), "TMPDIR=" + t.TempDir(), "PATH=" + os.Getenv("PATH")},
		roots:   map[string]string{"root": c.HostRoot(), "etcd-1": c.HostRoot()},
		stop:    map[string]func(){},
		seen:    map[string]string{},
	}

	for i := 1; i <= members; i++ {
		name := fmt.Sprintf("etcd-%d", i)
		if i > 1 {
			n.roots[name] = filepath.Join(c.Dir, "members", name)
		}

		n.seen[name] = n.manifest(name)
		n.stop[name] = sync.OnceFunc(func() { c.Run(t, "kill", name) })
		t.Cleanup(func() { n.stop[name]() })
	}

	n.paste(t.Context(), "root", "rm /etc/kubernetes/manifests/kube-*") // these servers do not run
	n.put("/registry/namespaces/kube-system", `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"kube-system"}}`)
	n.put("/registry/configmaps/kube-system/kubeadm-config",
		`{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"kubeadm-config","namespace":"kube-system"}}`)

	return n
}

func (n *etcdNodes) manifest(name string) string {
	for _, file := range []string{"etcd.yaml", "etcd-forced.yaml"} {
		if text, err := os.ReadFile(filepath.Join(n.roots[name], "etc/kubernetes/manifests", file)); err == nil {
			return string(text)
		}
	}

	return ""
}

// syncKubelets restarts each member whose manifest has changed.
func (n *etcdNodes) syncKubelets() {
	for name, before := range n.seen {
		n.seen[name] = n.manifest(name)
		if n.seen[name] == before {
			continue
		}

		n.stop[name]()
		if n.seen[name] != "" {
			n.startMember(name)
		}
	}
}

func (n *etcdNodes) startMember(name string) {
	var pod corev1.Pod
	if err := yaml.Unmarshal([]byte(n.manifest(name)), &pod); err != nil {
		n.t.Fatal(err)
	}

	args := []string{"child", name, "--unsafe-no-fsync"}
	for _, flag := range pod.Spec.Containers[0].Command[1:] {
		args = append(args, strings.Replace(flag, "=/", "="+n.roots[name]+"/", 1))
	}

	member := exec.Command(testcluster.Binary(n.t, "fathom-sandbox"), args...)
	member.Env = []string{fmt.Sprintf("FATHOM_SANDBOX_PARENT=%d", os.Getpid())}
	if err := member.Start(); err != nil {
		n.t.Fatal(err)
	}

	n.stop[name] = sync.OnceFunc(func() {
		_ = member.Process.Kill() // it may have exited
		_ = member.Wait()
	})
}

var nodePath = regexp.MustCompile(`([ =>'])(/etc/kubernetes|/var/)`)

// paste runs commands in a shell, with the node's paths moved below its root.
func (n *etcdNodes) paste(ctx context.Context, node, script string) {
	n.t.Helper()

	root, exists := n.roots[node]
	if !exists {
		return // a member that never started has no machine
	}

	testcluster.Binary(n.t, "etcdutl")
	tools := filepath.Dir(testcluster.Binary(n.t, "etcdctl"))

	shell := exec.CommandContext(ctx, "sh", "-ec", "systemctl() { :; }\n"+nodePath.ReplaceAllString(script, "${1}"+root+"${2}"))
	shell.Env = []string{"PATH=" + tools + ":" + os.Getenv("PATH")}
	if out, err := shell.CombinedOutput(); err != nil {
		n.t.Fatalf("%s: %v\n%s", script, err, out)
	}

	n.syncKubelets()
}

var (
	commandsFor      = regexp.MustCompile(`^  Run as root on (\S+):`)
	recoveryQuestion = regexp.MustCompile(`^Type "?([^\s"]+)"? to (?:begin|resume)|^  When .* type "(\S+)"\.$|rejoin\? Type "(yes)"|type "(another cluster)"`)
)

// recover does what fathom recover says. Unless killAt is empty, it kills fathom at the first line that begins a step
// with this title.
func (n *etcdNodes) recover(killAt string, args ...string) {
	n.t.Helper()

	ctx, cancel := context.WithTimeout(n.t.Context(), 5*time.Minute)
	defer cancel()

	cmd := exec.CommandContext(ctx, testcluster.Binary(n.t, "fathom"), append([]string{"recover", "--host-root", n.HostRoot()}, args...)...)
	stdin, _ := cmd.StdinPipe()
	stdout, _ := cmd.StdoutPipe()
	cmd.Env = n.env
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		n.t.Fatal(err)
	}

	var node, script string
	killLine := regexp.MustCompile(`^\d+/\d+ ` + regexp.QuoteMeta(killAt))

	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		line := lines.Text()
		n.t.Log(line)

		switch match := commandsFor.FindStringSubmatch(line); {
		case killAt != "" && killLine.MatchString(line):
			cancel()
			_ = cmd.Wait() // it was killed
			return
		case match != nil:
			node = match[1]
		case node != "" && strings.HasPrefix(line, "    "):
			script += line + "\n"
		case script != "":
			n.paste(ctx, node, script)
			script = ""
		}

		if match := recoveryQuestion.FindStringSubmatch(line); match != nil {
			fmt.Fprintln(stdin, strings.Join(match[1:], ""))
		}
	}

	if err := cmd.Wait(); err != nil || killAt != "" {
		n.t.Fatalf("fathom recover ended with %v; it was to be killed at %q", err, killAt)
	}
}

// fathom returns all output of a command on the first node, which gets no input.
func (n *etcdNodes) fathom(args ...string) string {
	stdout, stderr, _ := testcluster.Fathom(n.t, n.env, append(args, "--host-root", n.HostRoot())...)
	return stdout + stderr
}

// answer runs fathom recover with its input typed ahead, and pastes nothing.
func (n *etcdNodes) answer(input string) string {
	ctx, cancel := context.WithTimeout(n.t.Context(), testcluster.Patience)
	defer cancel()

	cmd := exec.CommandContext(ctx, testcluster.Binary(n.t, "fathom"), "recover", "--host-root", n.HostRoot())
	cmd.Env = n.env
	cmd.Stdin = strings.NewReader(input)

	output, _ := cmd.CombinedOutput() // it says how it has ended
	return string(output)
}

// awaitPlan waits until the members have noticed a failure, and returns the plan.
func (n *etcdNodes) awaitPlan(text string) string {
	n.t.Helper()

	var plan string
	eventually(n.t, text, func() error {
		if plan = n.fathom("recover", "--plan"); !strings.Contains(plan, text) {
			return fmt.Errorf("the plan is:\n%s", plan)
		}
		return nil
	})

	return plan
}

func (n *etcdNodes) expect(output string, texts ...string) {
	n.t.Helper()

	for _, text := range texts {
		if !strings.Contains(output, text) {
			n.t.Fatalf("no %q in:\n%s", text, output)
		}
	}
}

// put writes a key, waits until every member has it in its database file, and returns the revision.
func (n *etcdNodes) put(key, value string) int64 {
	n.t.Helper()

	client := n.Etcd(n.t)
	var revision int64

	eventually(n.t, "a write", func() error {
		ctx, cancel := context.WithTimeout(n.t.Context(), 10*time.Second)
		defer cancel()

		written, err := client.Put(ctx, key, value)
		if err != nil {
			return err
		}

		revision = written.Header.Revision
		return nil
	})

	for _, endpoint := range client.Endpoints() {
		eventually(n.t, "a commit on "+endpoint, func() error {
			if _, err := client.HashKV(n.t.Context(), endpoint, revision); err != nil {
				return err
			}

			conn, err := client.Dial(endpoint)
			if err != nil {
				return err
			}
			defer conn.Close()

			_, err = pb.NewMaintenanceClient(conn).Hash(n.t.Context(), &pb.HashRequest{}) // it commits first
			return err
		})
	}

	return revision
}

// expectHealthy checks that all members vote, take a write, agree on their hash, and have a key.
func (n *etcdNodes) expectHealthy(key string) int64 {
	n.t.Helper()

	revision := n.put("/after", "written")
	client := n.Etcd(n.t)

	list, err := client.MemberList(n.t.Context())
	if err != nil || len(list.Members) != len(n.seen) {
		n.t.Fatalf("the members: %v, %v", list, err)
	}

	hashes := map[uint32]bool{}
	for _, member := range list.Members {
		hash, err := client.HashKV(n.t.Context(), member.ClientURLs[0], revision)
		if err != nil || member.IsLearner {
			n.t.Fatalf("%v: %v", member, err)
		}
		hashes[hash.Hash] = true
	}
	if len(hashes) != 1 {
		n.t.Errorf("the hashes differ: %v", hashes)
	}

	if got, err := client.Get(n.t.Context(), key); err != nil || len(got.Kvs) != 1 {
		n.t.Errorf("%s is lost: %v", key, err)
	}
	if strings.Contains(n.manifest("etcd-1"), "force-new-cluster") {
		n.t.Error("--force-new-cluster is still in the manifest")
	}

	return revision
}

// logPanic leaves the log that a kubelet would keep of the first member's crash.
func (n *etcdNodes) logPanic(text string) {
	n.t.Helper()

	line := time.Now().UTC().Format(time.RFC3339Nano) + " stderr F panic: " + text
	n.paste(n.t.Context(), "root", "logs=/var/log/pods/kube-system_etcd-root_1/etcd; mkdir -p $logs; echo '"+line+"' >$logs/0.log")
}
