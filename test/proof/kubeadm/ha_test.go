//go:build proof

package kubeadm

import (
	"bufio"
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/test/kit/testcluster"
)

var runningHA = flag.String("ha", "", "the HA_DIR of three nodes that are up already; none is started")

const (
	kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf --request-timeout 10s"
	etcdctl = "etcdctl --cacert /etc/kubernetes/pki/etcd/ca.crt --cert /etc/kubernetes/pki/etcd/healthcheck-client.crt " +
		"--key /etc/kubernetes/pki/etcd/healthcheck-client.key"

	// killEtcd leaves the kubelet stopped, so that the data can be damaged before etcd restarts.
	killEtcd = "systemctl stop kubelet; " + killContainers + "kill_containers etcd kube-apiserver; flock /var/lib/etcd/member/snap/db true"
	// killContainers stands in for crictl stop, which the node does not have.
	killContainers = `kill_containers() { for name; do
		for id in $(ctr -n k8s.io containers ls -q "labels.\"io.kubernetes.container.name\"==$name"); do
			ctr -n k8s.io tasks kill -s KILL $id 2>/dev/null || true
		done
	done; }; `
	destroyDatabase = "head -c 65536 /dev/zero >/var/lib/etcd/member/snap/db"
)

// controlPlane is three nodes behind one endpoint, by name.
type controlPlane map[string]node

func startControlPlane(t *testing.T, etcd string) controlPlane {
	t.Helper()

	dir := *runningHA
	if dir == "" {
		dir = t.TempDir()
	}

	hub := node{append(environment(t, etcd), "HA_DIR="+dir)}
	if *runningHA == "" {
		t.Cleanup(func() { hub.script(t, "ha.sh", "down") })
		hub.script(t, "ha.sh", "up")
	}

	nodes := controlPlane{}
	for _, name := range []string{"cp1", "cp2", "cp3"} {
		nodes[name] = node{append(slices.Clone(hub.env), "NODE_DIR="+dir+"/"+name)}
	}

	return nodes
}

func TestProofRecoverThreeNodes(t *testing.T) {
	for _, etcd := range []string{"3.5.16", "3.6.17"} {
		t.Run(etcd, func(t *testing.T) {
			nodes := startControlPlane(t, etcd)
			nodes["cp1"].await(t, kubectl+" create configmap before || "+kubectl+" get configmap before")

			// Each scenario needs the healthy cluster that the one before leaves.
			_ = t.Run("partitioned", nodes.testPartition) &&
				t.Run("one lost", nodes.testOneLost) &&
				t.Run("two lost", nodes.testTwoLost)
		})
	}
}

func (c controlPlane) testPartition(t *testing.T) {
	cp1 := c["cp1"]
	c.expectHealthy(t)

	cp1.script(t, "ha.sh", "link", "cp1", "down")
	defer c.expectHealthy(t)
	defer cp1.script(t, "ha.sh", "link", "cp1", "up")

	cp1.sh(t, killEtcd+"; systemctl start kubelet")
	plan := cp1.awaitPlan(t, "--force-new-cluster")
	expectTexts(t, plan, "cp2: https://192.0.2.11:2380", "cp3: https://192.0.2.12:2380", "only partitioned")

	const state = "ls /etc/kubernetes /var/lib/etcd; sha256sum /etc/kubernetes/manifests/*"
	before := cp1.sh(t, state)

	expectTexts(t, cp1.sh(t, "! echo cp1 | fathom recover --other-members none"), "cp2 is also a member")
	expectTexts(t, cp1.sh(t, `! printf 'cp1\ncp2\nnone\nyes\n' | fathom recover`), "cp3 was not confirmed as stopped")

	if after := cp1.sh(t, state); after != before {
		t.Errorf("before:\n%s\nafter:\n%s", before, after)
	}
}

// The first node is the hard case: without its data, nothing on it names the others.
func (c controlPlane) testOneLost(t *testing.T) {
	c["cp1"].sh(t, killEtcd+"; rm -r /var/lib/etcd/member; systemctl start kubelet")
	c["cp1"].await(t, "test -e /var/lib/etcd/member/wal")
	c["cp1"].awaitPlan(t, "Replace cp1")

	c.recover(t, "cp1")
	c.expectHealthy(t)
}

func (c controlPlane) testTwoLost(t *testing.T) {
	for _, name := range []string{"cp1", "cp3"} {
		c[name].sh(t, killEtcd+"; "+destroyDatabase+"; systemctl start kubelet")
	}
	c["cp2"].awaitPlan(t, "--force-new-cluster")

	c.recover(t, "cp2")
	c.expectHealthy(t)
}

// awaitPlan waits until a failure has taken effect.
func (n node) awaitPlan(t *testing.T, text string) string {
	t.Helper()

	var plan string
	testcluster.Eventually(t, 3*time.Minute, text, func() error {
		before := plan
		if plan = n.sh(t, "fathom recover --plan || true"); plan != before {
			t.Log(plan)
		}
		if !strings.Contains(plan, text) {
			return fmt.Errorf("the plan is:\n%s", plan)
		}
		return nil
	})

	return plan
}

func expectTexts(t *testing.T, output string, texts ...string) {
	t.Helper()

	for _, text := range texts {
		if !strings.Contains(output, text) {
			t.Errorf("no %q in:\n%s", text, output)
		}
	}
}

var (
	commandsFor  = regexp.MustCompile(`^  Run as root on (\S+):`)
	stillAnswers = regexp.MustCompile(`^  (\S+) is still responding`)
	question     = regexp.MustCompile(`^Type (\S+) to begin|^  When .* type "(\S+)"\.$|rejoin\? Type "(yes)"`)
)

// recover runs fathom recover on one node, and pastes the commands that it prints for the others.
func (c controlPlane) recover(t *testing.T, name string) {
	t.Helper()

	cmd := c[name].command("enter.sh", "timeout", "15m", "fathom", "recover")
	stdin, _ := cmd.StdinPipe()
	stdout, _ := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	var target, script string
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		line := lines.Text()
		t.Log(line)

		switch match := commandsFor.FindStringSubmatch(line); {
		case match != nil:
			target = match[1]
			script = ""
		case target != "" && strings.HasPrefix(line, "    "):
			script += line + "\n"
		case target != "":
			c[target].sh(t, script)
			target = ""
		}

		if match := stillAnswers.FindStringSubmatch(line); match != nil {
			c[match[1]].sh(t, killContainers+"kill_containers etcd kube-apiserver")
		}
		if match := question.FindStringSubmatch(line); match != nil {
			fmt.Fprintln(stdin, strings.Join(match[1:], ""))
		}
	}

	if err := cmd.Wait(); err != nil {
		t.Fatal(err)
	}
}

// expectHealthy writes through each API server, and compares the members' hashes.
func (c controlPlane) expectHealthy(t *testing.T) {
	t.Helper()

	for name, n := range c {
		n.await(t, kubectl+" --server https://"+name+":6443 annotate --overwrite configmap before at=$RANDOM")
		n.sh(t, "rm -rf /var/lib/etcd/member.before-*") // the disk is small
	}

	status := etcdctl + " endpoint status --cluster -w json"
	hashes := strings.Fields(c["cp1"].sh(t, fmt.Sprintf(
		`revision=$(%s | jq 'map(.Status.header.revision) | min'); %s endpoint hashkv --cluster --rev $revision -w json | jq '.[].HashKV.hash'`,
		status, etcdctl)))

	t.Log("hashes:", hashes)
	if len(hashes) != 3 || len(slices.Compact(hashes)) != 1 {
		t.Fatal("three voting members should have one hash")
	}
}
