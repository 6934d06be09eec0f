package host

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	cri "k8s.io/cri-api/pkg/apis/runtime/v1"

	"fathom/cluster/discover"
)

func TestHealthyNode(t *testing.T) {
	e := newNode(t).look(true)

	if len(e.Unknown) > 0 || len(e.Services) > 0 || e.KubeletConfig.IgnoresManifests {
		t.Errorf("unknown %v, service logs %v, kubelet %+v", e.Unknown, e.Services, e.KubeletConfig)
	}
	if !e.Node.Ready() || e.Node.Name != "cp1" {
		t.Errorf("want the Ready node that the static pods name, got %+v", e.Node)
	}
	if started := e.Process("kubelet").Started; started.Unix() != 1700000001 {
		t.Errorf("the kubelet started at %v", started)
	}
	if endpoint := e.Endpoints[0]; !endpoint.Answer.OK() || endpoint.Untrusted != "" {
		t.Errorf("endpoint: %+v", endpoint)
	}

	m := e.Manifest(APIServer)
	if m.MemoryLimit != "64Mi" || m.Lines["secure-port"] != 9 || m.Probes[1].KillsAfter != 80*time.Second {
		t.Errorf("manifest: %+v", m)
	}
	if !e.Health[APIServer].OK() || !e.Probed[m.Probes[1].URL].OK() {
		t.Errorf("probes: %+v", e.Probed)
	}
}

func TestReadyNeedsALease(t *testing.T) {
	n := newNode(t)
	n.mu.Lock()
	n.renewed = time.Now().Add(-time.Hour)
	n.mu.Unlock()

	if node := n.look(true).Node; node.Ready() || !node.LeaseExpired {
		t.Errorf("%+v", node)
	}
}

func TestReadOnlyStartsNoJournalctl(t *testing.T) {
	n := newNode(t)
	n.mu.Lock()
	n.unregistered = true
	n.mu.Unlock()

	e := n.look(true)
	if _, err := os.Stat(n.root + "/bin/journalctl.ran"); err == nil || e.Unknown[OfJournal] == "" || !e.Node.Missing {
		t.Errorf("journalctl ran: %t, unknown %v, node %+v", err == nil, e.Unknown, e.Node)
	}

	log := n.look(false).Services["kubelet"].Log
	if len(log) != 1 || !log[0].Systemd || log[0].At.Unix() != 1700000000 {
		t.Errorf("journal: %+v", log)
	}
}

func TestProbeOutsideTheAllowListIsNotSent(t *testing.T) {
	const file = "/etc/kubernetes/manifests/kube-apiserver.yaml"
	n := newNode(t)
	text, err := os.ReadFile(n.root + file)
	must(t, err)
	n.write(file, strings.Replace(string(text), "/readyz", "/quit", 1))

	if answer := n.look(false).Health[APIServer]; answer.URL != "" {
		t.Errorf("%+v", answer)
	}
}

func TestLogIsThatOfTheNewestPod(t *testing.T) {
	n := newNode(t)
	n.addAPIServerPod("old", time.Now().Add(-2*time.Hour), cri.ContainerState_CONTAINER_EXITED) // its directory is newer

	e := n.look(true)
	if log := e.Logs[APIServer]; len(log) != 1 || log[0].Text != "new" {
		t.Errorf("log: %v", log)
	}
	if runs := e.Runs(APIServer); len(runs) != 2 || !runs[0].Running || runs[1].Reason != "OOMKilled" {
		t.Errorf("runs: %+v", runs)
	}
}

func TestRestartDuringALookHidesNoLog(t *testing.T) {
	n := newNode(t)
	n.addAPIServerPod("crashed", time.Now(), cri.ContainerState_CONTAINER_EXITED)
	n.write(podLogs+"/kube-system_kube-apiserver-cp1_crashed/kube-apiserver/1.log", "")

	if log := n.look(true).Logs[APIServer]; log.Last("crashed") == nil {
		t.Errorf("log: %v", log)
	}
}

func TestEndpointProblems(t *testing.T) {
	const file = "/etc/kubernetes/kubelet.conf"
	n := newNode(t)

	n.writeKubeconfig(file, "tls-server-name: other.invalid")
	if e := n.look(true).Endpoints[0]; !strings.Contains(e.Untrusted, "not other.invalid") {
		t.Errorf("wrong name: %+v", e)
	}

	n.writeKubeconfig(file, "proxy-url: "+n.api.URL)
	if e := n.look(true).Endpoints[0]; e.Skipped == "" || e.Answer.URL != "" {
		t.Errorf("proxy: %+v", e)
	}

	n.write(file, "users: hunter2")
	if e := n.look(true).Endpoints[0]; e.Invalid == "" || strings.Contains(e.Invalid, "hunter2") {
		t.Errorf("invalid: %+v", e)
	}
}

func TestKubeletFlagsOverrideItsFile(t *testing.T) {
	n := newNode(t)
	n.write("/run/lock", "")
	n.write("/proc/7/cmdline", "kubelet\x00--pod-manifest-path=/etc\x00--container-runtime-endpoint=unix:///var/run/none")

	e := n.look(true)
	if !e.KubeletConfig.IgnoresManifests || e.Runtime.Down != "no socket at /run/none" {
		t.Errorf("%+v, %+v", e.KubeletConfig, e.Runtime)
	}
}

func TestPipesAreNotOpened(t *testing.T) {
	n := newNode(t)
	must(t, syscall.Mkfifo(n.root+"/etc/kubernetes/manifests/etcd.yaml", 0o600))
	must(t, syscall.Mkfifo(n.root+podLogs+"/kube-system_kube-apiserver-cp1_new/kube-apiserver/1.log", 0o600))

	if e := n.look(true); len(e.Files) != 1 || e.Unknown[OfManifests] == "" {
		t.Errorf("%+v", e.Files)
	}
}

func TestDeniedReadAsksForSudo(t *testing.T) {
	l := (&Host{root: t.TempDir()}).begin()
	if l.unknown(OfLogs, fs.ErrNotExist); l.NeedsRoot() {
		t.Error("root would not find a missing file either")
	}
	if l.unknown(OfManifests, &fs.PathError{Path: "etcd.yaml", Err: fs.ErrPermission}); !l.NeedsRoot() {
		t.Error(l.Unknown)
	}
}

func TestRKE2InAnotherDataDir(t *testing.T) {
	n := newNode(t) // for its journalctl
	n.write("/etc/rancher/rke2/config.yaml", "data-dir: /data\n")
	n.write("/proc/7/cmdline", "rke2 server")
	n.write("/data/server/tls/server-ca.crt", "")
	n.write("/data/agent/logs/kubelet.log", "E0102 03:04:05.000006 1 run.go:72] boom\n")
	n.write("/data/agent/containerd/containerd.log", "containerd: bang\n")
	for age, name := range []string{"next.part", "etcd-snapshot-cp1-2.zip", "on-demand-cp1-1"} {
		file := "/data/server/db/snapshots/" + name
		n.write(file, "x")
		must(t, os.Chtimes(n.root+file, time.Time{}, time.Now().Add(-time.Duration(age)*time.Hour)))
	}

	l := n.open(true).begin() // a whole look would ask the kubelet's fixed port
	l.processes()
	l.Runtime.Down = "no socket"
	l.readServiceLogs(t.Context())

	if l.Host.Manifests != "/data/agent/pod-manifests" || !strings.HasSuffix(l.newestSnapshot(t.Context()).File, "cp1-2.zip") {
		t.Errorf("%+v, %+v", l.Host.Layout, l.newestSnapshot(t.Context()))
	}
	if l.Services["kubelet"].Log.Last("boom") == nil || l.Services["containerd"].Log.Last("bang") == nil {
		t.Errorf("%+v", l.Services)
	}
}

func TestLogFileAcrossNewYear(t *testing.T) {
	now := time.Date(2027, 1, 1, 0, 1, 0, 0, time.UTC)
	log := parseLogFile("E1231 23:59:00.000000 1 a.go:1] \"failed\" err=<\n\tfirst\n\tsecond\n >\n"+
		"time=\"2027-01-01T00:00:30Z\" level=info msg=up\n", now)

	if len(log) != 2 || now.Sub(log[0].At) != 2*time.Minute || now.Sub(log[1].At) != 30*time.Second {
		t.Fatalf("%+v", log)
	}
	if !strings.HasSuffix(log[0].Text, "err=< first second >") {
		t.Errorf("not joined: %q", log[0].Text)
	}
}

func TestKubeletDropIns(t *testing.T) {
	n := newNode(t)
	n.write("/proc/7/cmdline", "kubelet\x00--config-dir=/d")
	n.write("/d/10.conf", "healthzPort: 1\nhealthzBindAddress: '::1'\ncontainerRuntimeEndpoint: unix:///run/cri-dockerd.sock")

	l := n.open(true).begin()
	l.processes()
	l.readKubeletConfig()
	if l.KubeletConfig.healthzURL != "http://[::1]:1/healthz" || l.Runtime.Unit() != "cri-docker" {
		t.Errorf("%+v, %+v", l.KubeletConfig, l.Runtime)
	}
}

func TestLeftoverOfK3s(t *testing.T) {
	n := newNode(t)
	n.write("/var/lib/rancher/k3s/server/tls/server-ca.crt", "")

	if got := n.open(true).Distribution; got != Kubeadm {
		t.Error(got)
	}
}

func TestBackupPodIsNotEtcd(t *testing.T) {
	n := newNode(t)
	n.write("/etc/kubernetes/manifests/snapshots.yaml",
		"apiVersion: v1\nkind: Pod\nmetadata: {name: etcd-backup, namespace: kube-system}\nspec: {containers: [{name: etcd}]}")

	e := n.look(true)
	e.Pods = []Pod{{Namespace: "kube-system", Name: "etcd-backup-cp1", Static: true, Containers: []Container{{Name: Etcd}}}}
	if e.Manifest(Etcd) != nil || len(e.Runs(Etcd)) > 0 {
		t.Errorf("%+v, %+v", e.Manifest(Etcd), e.Runs(Etcd))
	}
}

func TestPanicAboveALongTrace(t *testing.T) {
	n := newNode(t)
	n.write("/log", "panic: boom\n"+strings.Repeat("goroutine 1 [select]:\n", 10_000))

	if text, err := readTail(n.root + "/log"); !strings.HasPrefix(string(text), "panic: boom\ngoroutine") {
		t.Errorf("%.40q, %v", text, err)
	}
}

func TestWebhookMatchesExactly(t *testing.T) {
	for webhook, want := range map[string]bool{
		`{"name":"policy.example.com","failurePolicy":"Fail"}`:        true,
		`{"name":"policy.example.com","failurePolicy":"Ignore"}`:      false,
		`{"name":"mutate.policy.example.com","failurePolicy":"Fail"}`: false,
	} {
		if _, got := failsClosed([]byte(`{"webhooks":[`+webhook+`]}`), "policy.example.com"); got != want {
			t.Errorf("%s: %t", webhook, got)
		}
	}
}

func TestParkedManifestNamesEtcd(t *testing.T) {
	n := newNode(t)
	n.write(RecoveryDir+"/etcd.yaml", "spec: {containers: [{name: etcd, command: [etcd, '--advertise-client-urls=http://127.0.0.1:1']}]}")

	found, missing, err := discover.Find(discover.Options{HostRoot: n.root, Env: func(string) string { return "" }})
	if found == nil || found.Endpoints[0] != "http://127.0.0.1:1" {
		t.Errorf("%+v, %+v, %v", found, missing, err)
	}
}

func TestPodLogsDir(t *testing.T) {
	n := newNode(t)
	n.write(kubeletConfigFile, "healthzPort: 0\npodLogsDir: /logs\ncontainerRuntimeEndpoint: unix:///cri\n")
	must(t, os.Rename(n.root+podLogs, n.root+"/logs"))

	if log := n.look(true).Logs[APIServer]; len(log) != 1 || log[0].Text != "new" {
		t.Errorf("log: %v", log)
	}
}

func TestDisksOfK3s(t *testing.T) {
	n := &testNode{t: t, root: t.TempDir()}
	n.write("/etc/rancher/k3s/config.yaml", "data-dir: /data")
	n.write("/data/agent/etc/kubelet.conf.d/10.conf", "podLogsDir: /logs/")
	n.write("/data/server/tls/server-ca.crt", "")

	l := (&Host{root: n.root, Layout: layoutOf(*discover.ReadNode(n.root).InUse)}).begin()
	l.readKubeletConfig()
	want := []string{"/data/server/db", "/var/lib/kubelet", "/var/lib/containerd", "/var/log", "/logs", "/data/agent/containerd"}
	if got := l.diskPaths(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEtcdWithAHealthProbe(t *testing.T) {
	n := newNode(t) // its server fails the test if it is asked for /health
	probe := n.api.URL + "/health?serializable=true"
	l := n.open(true).begin()
	l.Files = []Manifest{{Component: Etcd, Pod: "kube-system/etcd", Probe: probe, Probes: []Probe{{URL: probe}}}}

	l.health(t.Context())
	if answer := l.Health[Etcd]; answer.URL != "" {
		t.Errorf("listening: %+v", answer)
	}

	n.api.Close()
	l.health(t.Context())
	if answer := l.Health[Etcd]; answer.URL != probe || !answer.Refused {
		t.Errorf("stopped: %+v", answer)
	}
}

func TestInvalidDropIn(t *testing.T) {
	const file = "/etc/rancher/rke2/config.yaml.d/50.yaml"
	n := &testNode{t: t, root: t.TempDir()}
	n.write("/var/lib/rancher/rke2/server/tls/server-ca.crt", "")
	h := &Host{root: n.root, Layout: layoutOf(*discover.ReadNode(n.root).InUse)}

	for text, want := range map[string][]string{"token: [": {file}, "token: x": nil, "# empty": nil} {
		n.write(file, text)
		l := h.begin()
		l.readKubeletConfig()
		if got := l.Evidence.Rancher.InvalidFiles; !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestLinesWithoutATimestamp(t *testing.T) {
	n := &testNode{t: t, root: t.TempDir()}
	l := (&Host{root: n.root}).begin()
	l.Services = map[string]Service{}
	stamped := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	written := stamped.Add(time.Hour)

	for text, want := range map[string]time.Time{
		"Usage:\nError: boom\n": written,
		"old\ntime=\"2026-01-01T00:00:00Z\" up\ntime=\"?\" boom\n": stamped,
	} {
		n.write("/log", text)
		must(t, os.Chtimes(n.root+"/log", written, written))
		l.readLogFile("kubelet", "/log")
		if log := l.Services["kubelet"].Log; len(log) != 2 || !log[0].At.Equal(want) || !log[1].At.Equal(want) {
			t.Errorf("%q: want two lines at %v, got %v", text, want, log)
		}
	}
}
