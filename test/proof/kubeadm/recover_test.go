//go:build proof

package kubeadm

import (
	"bufio"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// recover runs fathom recover with an answer, and returns what it has printed. It is killed at the first line after the answer for which
// killAt is true.
func (n node) recover(t *testing.T, answer string, killAt func(line string) bool) (out string, killed bool) {
	t.Helper()
	cmd := n.command("enter.sh", "fathom", "recover", "--other-members", "none", "/root/good.db")
	cmd.Stdin = strings.NewReader(answer + "\n")
	pipe, _ := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	asked := false
	for lines := bufio.NewScanner(pipe); lines.Scan(); {
		out += lines.Text() + "\n"
		if asked && !killed && lines.Text() != "" && killAt != nil && killAt(lines.Text()) {
			child, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", cmd.Process.Pid)) // of nsenter
			pid, err := strconv.Atoi(strings.TrimSpace(string(child)))
			killed = err == nil && syscall.Kill(pid, syscall.SIGKILL) == nil
		}
		asked = asked || strings.Contains(lines.Text(), "ype cp1")
	}
	if err := cmd.Wait(); err != nil && !killed {
		t.Fatalf("fathom recover: %v\n%s", err, out)
	}
	return out, killed
}

// scales checks that the restored cluster does its work, and clears the small disk for the next turn.
func (n node) scales(t *testing.T) {
	t.Helper()
	n.sh(t, `export KUBECONFIG=/etc/kubernetes/admin.conf
		to=$((5 - $(kubectl get deployment web -o 'jsonpath={.spec.replicas}')))
		kubectl scale deployment web --replicas $to; kubectl wait deployment web --for "jsonpath={.status.readyReplicas}=$to" --timeout 180s
		test $(kubectl get --raw /api/v1/namespaces | jq -r .metadata.resourceVersion) -gt 1000000000
		test ! -e /etc/kubernetes/fathom-recovery; fathom journal verify
		rm -r /root/damaged /var/lib/etcd/member.before-*`)
	n.healthy(t)
}

func TestProofRecover(t *testing.T) {
	for _, etcd := range []string{"3.5.16", "3.6.17"} {
		t.Run(etcd, func(t *testing.T) {
			n := start(t, etcd)
			t.Run("wal-damaged", func(t *testing.T) {
				n.stage(t, "wal-damaged")
				n.readOnly(t)
				out, _ := n.recover(t, "cp1", nil)
				t.Log(out)
				n.sh(t, kubectl+" get configmap late")
				n.scales(t)
			})
			t.Run("running", func(t *testing.T) {
				n.sh(t, `fathom snapshot save /root/running.db; `+kubectl+` create configmap overwritten
					echo cp1 | fathom recover --overwrite-running-cluster /root/running.db
					grep -q overwritten /var/lib/etcd/before-restore-*.db
					test -z "$(`+kubectl+` get configmap overwritten --ignore-not-found)"
					rm /root/running.db /var/lib/etcd/before-restore-*.db; touch /root/damaged`)
				n.scales(t)
			})
			for _, name := range []string{"db-corrupt", "data-gone"} {
				t.Run(name, func(t *testing.T) {
					n.stage(t, name)
					n.readOnly(t)
					out, _ := n.recover(t, "cp1", nil)
					t.Log(out)
					n.scales(t)
				})
				t.Run(name+" killed", func(t *testing.T) {
					n.stage(t, name)
					if name == "db-corrupt" {
						n.goesBack(t)
					}
					n.killedAtEachLine(t)
					n.scales(t)
				})
			}
		})
	}
}

// killedAtEachLine kills fathom at each step, and at each command of one. Others report that, and the next goes on.
func (n node) killedAtEachLine(t *testing.T) {
	t.Helper()
	seen := map[string]bool{}
	for {
		out, killed := n.recover(t, "cp1", func(line string) bool {
			first := !seen[line] && (strings.HasPrefix(line, "  ") || line[0] >= '1' && line[0] <= '9')
			seen[line] = true
			return first
		})
		if !killed {
			t.Logf("killed at %d lines; the last run:\n%s", len(seen), out)
			return
		}
		if causes, code := n.doctor(t); len(causes) == 0 || causes[0].Cause != "unfinished-recovery" || code == 0 {
			t.Fatalf("after\n%s\ndoctor --check says %+v, exit code %d", out, causes, code)
		}
	}
}

// goesBack kills fathom when the new data is in place, and lets the next put everything back.
func (n node) goesBack(t *testing.T) {
	t.Helper()
	const state = "cd /etc/kubernetes; ls . manifests; sha256sum manifests/* /var/lib/etcd/member/snap/db"
	before := n.sh(t, state)
	n.recover(t, "cp1", func(line string) bool { return strings.Contains(line, "rmdir") })
	out, _ := n.recover(t, "back", nil)
	if after := n.sh(t, state+"; rm -r /var/lib/etcd/member.abandoned-*"); after != before {
		t.Fatalf("before:\n%s\nafter:\n%s\n%s", before, after, out)
	}
	n.await(t, "fathom recover --plan /root/good.db")
}

// readOnly checks that read-only mode shows all of this and changes no file. Those of the node's own servers cannot be compared.
func (n node) readOnly(t *testing.T) {
	t.Helper()
	out := n.sh(t, `touch /run/before; ls -a /var/lib/etcd >/run/listed
		for what in doctor 'print host' 'print certs' 'print recover /root/good.db' 'recover --plan /root/good.db'; do fathom --read-only $what || test "$what" = doctor; done
		if echo cp1 | fathom --read-only recover /root/good.db; then exit 1; fi
		ls -a /var/lib/etcd | diff - /run/listed
		echo changed: $(find /etc /root /tmp /var/tmp /usr/local -newer /run/before ! -path '/root/.local*' ! -path /root)`)
	for _, want := range []string{"etcdutl snapshot restore", "apiserver.crt", "allows only fathom recover --plan", "changed:\n"} {
		if !strings.Contains(out, want) {
			t.Errorf("no %q in\n%s", want, out)
		}
	}
}
