//go:build proof

package kubeadm

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/test/kit/pty"
	"fathom/test/kit/testcluster"
)

// outage is one of node/stage.sh.
type outage struct {
	name   string
	begun  string // a line that succeeds once it has taken effect
	cause  string
	says   string
	next   string // the end of the next step, if a long error could push it off the screen
	serves bool   // the cluster works
	stays  string // a pattern for the first cause and its next step, in three samples 20 s apart
}

func logged(pod, text string) string {
	return fmt.Sprintf("find /var/log/pods/kube-system_%s-cp1_* -type f -newer /run/staged | xargs -r grep -l %q | grep -q .", pod, text)
}

func journaled(unit, text string) string {
	return fmt.Sprintf("journalctl -u %s --since @$(stat -c %%Y /run/staged) | grep -q %q", unit, text)
}

const (
	apiGone = "! curl -ksfm2 https://127.0.0.1:6443/livez"
	// Work is judged only after a minute without a restart.
	warmedUp = "! ps -o etimes= -C kubelet,kube-apiserver | awk '$1 < 65' | grep -q ."
	// The kubelet looks at the manifests every 20 s, and may restart the pod then. The API server's clients may exit meanwhile.
	apiSettled = "for i in $(seq 25); do " +
		"curl -ksfm2 --fail-early https://127.0.0.1:{6443/readyz,10259/readyz,10257/healthz} && sleep 1 || exit; done"
)

var outages = []outage{
	{name: "flag-typo", begun: logged("kube-apiserver", "unknown flag"), cause: "flag", says: "kube-apiserver exits on startup: unknown flag --authorisation-mode (kube-apiserver.yaml, line 17)"},
	{name: "bad-yaml", cause: "manifest-invalid", says: "The kubelet cannot read kube-apiserver.yaml"},
	{name: "backup-copy", begun: apiSettled, cause: "manifest-copy", says: "kube-apiserver.yaml.bak overrides kube-apiserver.yaml", serves: true},
	{name: "backup-wins", begun: logged("kube-apiserver", "unknown flag"), cause: "manifest-copy", says: "kube-apiserver.yaml.bak overrides kube-apiserver.yaml"},
	{name: "cert-apiserver", cause: "certificate", says: "Certificate apiserver.crt has expired"},
	{name: "cert-etcd-client", cause: "certificate", says: "Certificate apiserver-etcd-client.crt has expired"},
	{name: "cert-all", cause: "certificate", says: "certificates on this node have expired"},
	{name: "etcd-servers", begun: apiGone, cause: "flag", says: "kube-apiserver expects etcd at https://127.0.0.1:2479"},
	{name: "nospace", cause: "etcd-full", says: "etcd has reached its quota"},
	{name: "disk-full", cause: "disk-full", says: "etcd's disk (/var/lib/etcd) is full"},
	{name: "db-corrupt", begun: logged("etcd", "panic"), cause: "data-damaged", says: "its data in /var/lib/etcd is corrupt"},
	{name: "db-missing", begun: logged("etcd", "panic"), cause: "data-damaged", says: "its database is missing"},
	{name: "data-gone", begun: "curl -sfm2 http://127.0.0.1:2381/readyz", cause: "data-lost", says: "The cluster's data is lost"},
	{name: "kubelet", cause: "kubelet-down", says: "The kubelet is not running"},
	{name: "containerd", cause: "runtime-down", says: "containerd is not running"},
	{name: "port", begun: logged("kube-apiserver", "already in use"), cause: "port-taken", says: "port 6443 is in use by busybox"},
	{name: "webhook", begun: logged("kube-scheduler", "check.policy"), cause: "webhook", says: "Calls to webhook check.policy.example.com are failing"},
	{name: "kubelet-cert", begun: "journalctl -u kubelet -n 20 | grep -q 'bootstrap-kubelet.conf: no such file'", cause: "certificate", says: "kubelet-client-current.pem has expired"},
	{name: "address-changed", begun: logged("etcd", "cannot assign requested address"), cause: "flag", says: "192.0.2.10 (set in etcd.yaml) is not an address of this node"},
	{name: "cri-disabled", begun: "journalctl -u kubelet -n 20 | grep -q 'unknown service runtime.v1'", cause: "runtime-down", says: "CRI plugin"},
	{name: "audit-unmounted", begun: logged("kube-apiserver", "audit-policy.yaml: no such file"), cause: "file-missing", says: "audit-policy.yaml is on the node, but not mounted in its pod"},
	{name: "half-joined", begun: "curl -sm8 http://127.0.0.1:2381/health | grep -q 'NO LEADER'", cause: "no-quorum", says: "which was added but never started"},
	{name: "kubelet-flag", begun: journaled("kubelet", "unknown flag"), cause: "kubelet-down",
		says: "unknown flag: --container-runtime", stays: `unknown flag.*--container-runtime`},
	{name: "containerd-toml", begun: journaled("containerd", "duplicated tables"), cause: "runtime-down",
		says: "containerd failed", stays: `config\.toml`},
	{name: "cgroup-driver", begun: journaled("kubelet", "CreatePodSandboxError"), cause: "pod-sandbox",
		says: "expected cgroupsPath", stays: `cgroup`},
	{name: "pause-missing", begun: journaled("kubelet", "CreatePodSandboxError"), cause: "pod-sandbox",
		says: "failed to get sandbox image", stays: `pause:3\.6|sandbox.image`},
	{name: "image-missing", begun: journaled("kubelet", "ErrImagePull"), cause: "not-started",
		says: "cannot pull image", next: "or pull or import the image on this node", stays: `kube-apiserver:v1\.34\.4`},
	{name: "oom", begun: journaled("containerd", "TaskOOM"), cause: "exits",
		says: "its memory limit is 64Mi", stays: `memory limit`},
	{name: "probe-401", begun: "curl -ksm2 https://127.0.0.1:6443/livez | grep -q Unauthorized", cause: "probe",
		says: "is failing its startupProbe", stays: `anonymous|probe`},
	{name: "key-lost", begun: logged("kube-apiserver", "tried to read encrypted data"), cause: "no-answer",
		says: "kube-apiserver is not ready", stays: `(en|de)crypt`},
	{name: "etcd-ca", begun: logged("kube-apiserver", "storage factory"), cause: "exits",
		says: "kube-apiserver cannot connect to etcd", stays: `etcd-cafile|etcd.*unknown authority`},
	{name: "cni-missing", cause: "node-not-ready",
		says: "Node cp1 is NotReady", stays: `cni|network plugin`},
	{name: "endpoint-dead", cause: "endpoint-down",
		says: "https://192.0.2.100:6443", stays: `192\.0\.2\.100`},
	{name: "wal-damaged", begun: logged("etcd", "crc mismatch"), cause: "data-damaged",
		says: "its data in /var/lib/etcd is corrupt", stays: `corrupt.*fathom recover`},
	{name: "member-added", begun: logged("etcd", "failed to publish local member"), cause: "no-quorum",
		says: "cannot reach enough members", stays: `quorum`},
	{name: "kubelet-config", cause: "kubelet-down", says: "failed to load kubelet config file",
		stays: `kubelet/config\.yaml.{0,60}(no such file|missing|not exist|not there|not found|gone|absent)|(missing|no|lacks) [^.]{0,40}/kubelet/config\.yaml`},
	{name: "hostname", cause: "node-missing", says: "Node srv-042 is not registered",
		stays: `(host|node).?name.{0,80}(chang|differ|mismatch|not match|srv-042.*cp1|cp1.*srv-042)|(host|node|machine).{0,30}renamed|set-hostname cp1|hostname-override`},
	{name: "proxy-env", cause: "node-not-ready", says: "stopped posting status for node cp1",
		stays: `(https?|no)_proxy|http-proxy\.conf|(through|via|uses) (a|an|the) (https? )?proxy|proxy (setting|variable|environment)`},
	{name: "resolv-missing", cause: "pod-sandbox", says: "resolv.conf: no such file",
		stays: `resolve/resolv\.conf.{0,80}(no such file|missing|not exist|not there|not found|gone|absent)|(missing|resolvConf).{0,80}resolve/resolv\.conf`},
	{name: "dns-loop", cause: "exits", says: "plugin/loop", serves: true,
		stays: `(\bloop|itself|127\.0\.0\.53).*resolv.?conf|resolv.?conf.*(\bloop|itself|127\.0\.0\.53)|forwarding loop|forwards.{0,30}to itself`},
	{name: "disk-pressure", cause: "node-condition", says: "Node cp1 has DiskPressure", serves: true,
		stays: `nodefs|evictionHard|(disk|ephemeral.storage).*(threshold|free (up |some )?(disk )?space)|(low on|short of|little|free) disk`},
	{name: "containerd-db", cause: "runtime-down", says: "containerd failed: panic",
		stays: `\bmeta\.db|containerd('s)? (own |bolt |metadata )*(database|metadata|store).{0,60}(corrupt|damaged)|(corrupt|damaged)[a-z]* containerd (database|metadata)`},
	{name: "cluster-cidr", cause: "exits", says: "failed to mark cidr",
		stays: `cluster.cidr.*(pod.?cidr|10\.244\.0\.0)|(pod.?cidr|10\.244\.0\.0).*cluster.cidr`},
	{name: "ip-forward", begun: warmedUp, cause: "preflight", says: "net.ipv4.ip_forward is 0", next: "sysctl -w net.ipv4.ip_forward=1"},
	{name: "etcd-owner", cause: "file-missing", says: "permission denied", next: "/var/lib/etcd has owner 998:998 and mode 0700"},
	{name: "runc-missing", cause: "pod-sandbox", says: "Cannot create the pod sandbox", next: "Install runc"},
	{name: "kubelet-client", begun: warmedUp, cause: "kubelet-access", says: "kubectl logs and exec fail",
		next: "kubelet-api-admin", serves: true},
}

func (n node) stage(t *testing.T, name string) (o outage) {
	t.Helper()
	if i := slices.IndexFunc(outages, func(o outage) bool { return o.name == name }); i >= 0 {
		o = outages[i]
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

// All outages take over an hour, so each quarter is a proof group.
func TestProofOutages1(t *testing.T) { proveOutages(t, 1) }
func TestProofOutages2(t *testing.T) { proveOutages(t, 2) }
func TestProofOutages3(t *testing.T) { proveOutages(t, 3) }
func TestProofOutages4(t *testing.T) { proveOutages(t, 4) }

// A fathom that starts during an outage, with no flag and no variable but TERM, leads with the cause within 15 s.
func proveOutages(t *testing.T, quarter int) {
	n := start(t, "3.6.17")
	t.Run("healthy", func(t *testing.T) {
		if causes, code := n.doctor(t); len(causes) > 0 || code != 0 {
			t.Errorf("exit code %d, %+v", code, causes)
		}
		n.record(t, "healthy")
	})
	n.script(t, "stage.sh", "snapshot") // a restore would be possible
	for _, o := range outages[len(outages)*(quarter-1)/4 : len(outages)*quarter/4] {
		t.Run(o.name, func(t *testing.T) {
			defer n.await(t, kubectl+" -n kube-system rollout status deployment/coredns --timeout 5s") // doctor reports it only later
			defer n.healthy(t)
			defer n.script(t, "stage.sh", "fix")
			n.stage(t, o.name)
			term, err := pty.Start("node/enter.sh", []string{"env", "-i", "TERM=xterm-256color", "/usr/local/bin/fathom"}, pty.Options{Cols: 80, Rows: 24, Env: n.env})
			if err != nil {
				t.Fatal(err)
			}
			defer term.Close()
			at, err := term.Wait(15*time.Second, o.says, func(s *pty.Screen) bool {
				return strings.Contains(flat(strings.ReplaceAll(s.Row(2)+" "+s.Row(3)+" "+s.Row(4)+" "+s.Row(5), "|", " ")), o.says) &&
					strings.Contains(flat(strings.ReplaceAll(s.String(), "|", " ")), o.next)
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
			if out := n.sh(t, "test -s /root/good.db; fathom recover --plan /root/good.db 2>&1 || true"); strings.Contains(out, "As root on") != needed {
				t.Errorf("a recovery is needed: %t, but:\n%s", needed, out)
			}
			if o.name == "etcd-ca" {
				n.checkOtherViews(t, term)
			}
			_ = term.Send(":quit\r") // closing the terminal ends it, too
			if o.stays != "" {
				n.checkStable(t, o)
			}
		})
	}
}

// checkStable samples the first cause at three points of a crash loop.
func (n node) checkStable(t *testing.T, o outage) {
	t.Helper()
	want := regexp.MustCompile("(?i)" + o.stays)
	interval := time.NewTicker(20 * time.Second)
	defer interval.Stop()

	for sample := range 3 {
		if sample > 0 {
			<-interval.C
		}
		got := n.sh(t, `fathom print host -o json | tee /run/sample.json | jq -r '.[0] | .cause + "\n" + .why + " " + .next'`)
		if cause, text, _ := strings.Cut(got, "\n"); cause != o.cause || !want.MatchString(text) {
			t.Errorf("sample %d: %s", sample+1, n.sh(t, "cat /run/sample.json"))
		}
	}
}

// checkOtherViews is for an outage of the API server beside a healthy etcd.
func (n node) checkOtherViews(t *testing.T, term *pty.Terminal) {
	t.Helper()
	_ = term.Send(":pods kube-system\r") // the wait fails if this does
	down := regexp.MustCompile(`kube-apiserver-cp1 +0/1 .*Not(Running|Ready)`)
	_, err := term.Wait(30*time.Second, "a dead API server beside etcd", func(s *pty.Screen) bool {
		return s.Contains("etcd 1/1") && down.MatchString(s.String())
	})
	if err != nil {
		t.Error(err)
	}

	if out := n.sh(t, "fathom print pods -n kube-system --source etcd"); !down.MatchString(out) {
		t.Errorf("print pods:\n%s", out)
	}
	if out := n.sh(t, "fathom host"); !strings.HasPrefix(out, "DOWN") {
		t.Errorf("without a terminal:\n%s", out)
	}
	if out := n.sh(t, "setpriv --reuid 1000 --regid 1000 --clear-groups env -i /usr/local/bin/fathom host"); !strings.Contains(out, "sudo") {
		t.Errorf("without root:\n%s", out)
	}
}
