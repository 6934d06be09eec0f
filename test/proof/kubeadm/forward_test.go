//go:build proof

package kubeadm

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/test/kit/testcluster"
)

// TestProofForward runs fathom outside the nodes, with only a kubeconfig, and then with a client certificate.
func TestProofForward(t *testing.T) {
	cp1 := startControlPlane(t, "3.6.17")["cp1"]
	home := t.TempDir()
	copyFile := func(from, to string) {
		if err := os.WriteFile(filepath.Join(home, to), []byte(cp1.sh(t, "cat /etc/kubernetes/"+from)), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	copyFile("admin.conf", "kubeconfig")
	env := []string{"HOME=" + home, "KUBECONFIG=" + home + "/kubeconfig", "PATH=" + os.Getenv("PATH"), "TERM=xterm-256color", "LANG=C.UTF-8"}
	outside := []string{"-t", cp1.hubPID(t), "-n", testcluster.Binary(t, "fathom"), "--etcd-forward"}

	expectLeader := func() (leader, follower string) {
		testcluster.Eventually(t, time.Minute, "fathom and etcdctl agree", func() error {
			want := cp1.raftStatus(t)
			cmd := exec.Command("nsenter", append(slices.Clone(outside), "print", "members", "-o", "json")...)
			cmd.Env = env
			out, err := cmd.Output()

			var got []raftMember
			if err != nil || json.Unmarshal(out, &got) != nil || !slices.Equal(got, want) {
				return fmt.Errorf("etcdctl: %v\nfathom: %v %s", want, err, out)
			}
			for _, m := range got {
				if m.Role == "leader" {
					leader = m.ID
				} else {
					follower = m.ID
				}
			}
			t.Log(got)
			return nil
		})
		return leader, follower
	}

	_, follower := expectLeader()
	cp1.sh(t, etcdctl+" "+allEndpoints+" move-leader "+follower)
	if leader, _ := expectLeader(); leader != follower {
		t.Errorf("the leader is %s, not %s", leader, follower)
	}

	copyFile("pki/etcd/ca.crt", "ca.crt")
	copyFile("pki/etcd/healthcheck-client.crt", "client.crt")
	copyFile("pki/etcd/healthcheck-client.key", "client.key")

	screen := testcluster.NewTerminal(t, 200, 60, env)
	screen.Line("cd; nsenter " + strings.Join(outside, " ") + " --etcd-cacert ca.crt --etcd-cert client.crt --etcd-key client.key dashboard")
	screen.WaitFor("faults", "quorum 3/3", "placement", "cp3", "logs", "registry")
}

const allEndpoints = "--endpoints https://192.0.2.10:2379,https://192.0.2.11:2379,https://192.0.2.12:2379"

type raftMember struct {
	ID, Role string
	Term     uint64
}

// raftStatus returns what etcdctl says about cp1, cp2 and cp3.
func (n node) raftStatus(t *testing.T) (members []raftMember) {
	var statuses []struct {
		Status struct {
			Header struct {
				MemberID uint64 `json:"member_id"`
			}
			Leader, RaftTerm uint64
		}
	}
	if err := json.Unmarshal([]byte(n.sh(t, etcdctl+" "+allEndpoints+" endpoint status -w json")), &statuses); err != nil {
		t.Fatal(err)
	}

	for _, s := range statuses {
		m := raftMember{ID: fmt.Sprintf("%x", s.Status.Header.MemberID), Role: "follower", Term: s.Status.RaftTerm}
		if s.Status.Leader == s.Status.Header.MemberID {
			m.Role = "leader"
		}
		members = append(members, m)
	}

	return members
}

// hubPID returns a process in the network namespace of the bridge between the nodes.
func (n node) hubPID(t *testing.T) string {
	cmd := exec.Command("sh", "-c", `cat "$HA_DIR/hub.pid"`)
	cmd.Env = n.env

	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}
