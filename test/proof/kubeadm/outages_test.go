//go:build proof

package kubeadm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/internal/testutil/pty"
	"fathom/internal/testutil/testcluster"
)

// outage is one of node/stage.sh.
type outage struct {
	name   string
	begun  string // a line that succeeds once it has taken effect
	cause  string
	says   string
	serves bool // the cluster works
}

func logged(pod, text string) string {
	return fmt.Sprintf("find /var/log/pods/kube-system_%s-cp1_* -type f -newer /run/staged | xargs -r grep -l %q | grep -q .", pod, text)
}

const (
	apiGone = "! curl -ksfm2 https://127.0.0.1:6443/livez"
	// The kubelet looks at the manifests every 20 s, and may restart the pod then.
	apiSettled = "for i in $(seq 25); do curl -ksfm2 https://127.0.0.1:6443/readyz && sleep 1 || exit; done"
)

var outages = []outage{
	{name: "flag-typo", begun: logged("kube-apiserver", "unknown flag"), cause: "flag", says: "kube-apiserver exits at once: unknown flag --authorisation-mode (kube-apiserver.yaml, line 17)"},
	{name: "bad-yaml", cause: "manifest-invalid", says: "The kubelet cannot read kube-apiserver.yaml"},
	{name: "backup-copy", begun: apiSettled, cause: "manifest-copy", says: "kube-apiserver.yaml.bak takes the place of kube-apiserver.yaml", serves: true},
	{name: "backup-wins", begun: logged("kube-apiserver", "unknown flag"), cause: "manifest-copy", says: "kube-apiserver.yaml.bak takes the place of kube-apiserver.yaml"},
	{name: "cert-apiserver", cause: "certificate", says: "The certificate apiserver.crt has expired"},
	{name: "cert-etcd-client", cause: "certificate", says: "The certificate apiserver-etcd-client.crt has expired"},
	{name: "cert-all", cause: "certificate", says: "certificates of this node have expired"},
	{name: "etcd-servers", begun: apiGone, cause: "flag", says: "kube-apiserver looks for etcd at https://127.0.0.1:2479"},
	{name: "nospace", cause: "etcd-full", says: "etcd has reached its quota"},
	{name: "disk-full", cause: "disk-full", says: "etcd's disk (/var/lib/etcd) is full"},
	{name: "db-corrupt", begun: logged("etcd", "panic"), cause: "data-damaged", says: "its data in /var/lib/etcd is damaged"},
	{name: "db-missing", begun: logged("etcd", "panic"), cause: "data-damaged", says: "its database is missing"},
	{name: "data-gone", begun: "curl -sfm2 http://127.0.0.1:2381/readyz", cause: "data-lost", says: "The cluster's data is lost"},
	{name: "kubelet", cause: "kubelet-down", says: "The kubelet is not running"},
	{name: "containerd", cause: "runtime-down", says: "containerd is not running"},
	{name: "port", begun: logged("kube-apiserver", "already in use"), cause: "port-taken", says: "port 6443 is taken by busybox"},
	{name: "webhook", begun: logged("kube-scheduler", "check.policy"), cause: "webhook", says: "The webhook check.policy.example.com cannot be called"},
	{name: "kubelet-cert", begun: "journalctl -u kubelet -n 20 | grep -q 'bootstrap-kubelet.conf: no such file'", cause: "certificate", says: "kubelet-client-current.pem has expired"},
	{name: "address-changed", begun: logged("etcd", "cannot assign requested address"), cause: "flag", says: "192.0.2.10, which etcd.yaml names, is not an address of this node"},
	{name: "cri-disabled", begun: "journalctl -u kubelet -n 20 | grep -q 'unknown service runtime.v1'", cause: "runtime-down", says: "CRI plugin"},
	{name: "audit-unmounted", begun: logged("kube-apiserver", "audit-policy.yaml: no such file"), cause: "file-missing", says: "audit-policy.yaml is on the node, but not mounted in its pod"},
	{name: "half-joined", begun: "curl -sm8 http://127.0.0.1:2381/health | grep -q 'NO LEADER'", cause: "no-quorum", says: "which was added and never started"},
}

func (n node) stage(t *testing.T, name string) (o outage) {
	t.Helper()
	for _, o = range outages {
		if o.name == name {
			break
		}
	}
	n.sh(t, "touch /run/staged")
	if n.script(t, "stage.sh", name); o.begun != "" {
		n.await(t, o.begun)
	}
	return o
}

// healthy waits until the node has got over the last outage, by fathom's account too.
func (n node) healthy(t *testing.T) {
	t.Helper()
	testcluster.Eventually(t, 3*time.Minute, "no cause", func() error {
		if causes, code := n.doctor(t); len(causes) > 0 || code != 0 {
			return fmt.Errorf("exit code %d, %+v", code, causes)
		}
		return nil
	})
}

// A fathom that starts during an outage, with no flag and no variable but TERM, leads with the cause within 15 s.
func TestProofOutages(t *testing.T) {
	n := start(t, "3.6.8")
	t.Run("healthy", func(t *testing.T) {
		if causes, code := n.doctor(t); len(causes) > 0 || code != 0 {
			t.Errorf("exit code %d, %+v", code, causes)
		}
		n.record(t, "healthy")
	})
	n.script(t, "stage.sh", "snapshot") // a restore would be possible
	for _, o := range outages {
		t.Run(o.name, func(t *testing.T) {
			defer n.healthy(t)
			defer n.script(t, "stage.sh", "fix")
			n.stage(t, o.name)
			term, err := pty.Start("node/enter.sh", []string{"env", "-i", "TERM=xterm-256color", "/usr/local/bin/fathom"}, pty.Options{Cols: 80, Rows: 24, Env: n.env})
			if err != nil {
				t.Fatal(err)
			}
			defer term.Close()
			at, err := term.Wait(15*time.Second, o.says, func(s *pty.Screen) bool {
				return strings.Contains(flat(strings.ReplaceAll(s.Row(2)+" "+s.Row(3)+" "+s.Row(4)+" "+s.Row(5), "|", " ")), o.says)
			})
			if err != nil {
				t.Error(err)
			}
			t.Logf("after %v:\n%s", at.Sub(term.Started).Round(100*time.Millisecond), term.Text())
			n.record(t, o.name)
			if causes, code := n.doctor(t); len(causes) == 0 || causes[0].Cause != o.cause || (code == 0) != o.serves {
				t.Errorf("doctor --check: exit code %d, %+v", code, causes)
			}
			needed := slices.Contains([]string{"data-damaged", "data-lost", "no-quorum"}, o.cause)
			if out := n.sh(t, "test -s /root/good.db; fathom recover --plan /root/good.db 2>&1 || true"); strings.Contains(out, "Way back") != needed {
				t.Errorf("a recovery is needed: %t, but:\n%s", needed, out)
			}
			_ = term.Send(":quit\r") // closing the terminal ends it, too
		})
	}
}
