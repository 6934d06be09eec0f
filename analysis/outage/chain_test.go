package outage

import (
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/cluster/discover"
	"fathom/internal/finding"
	"fathom/watchers/host"
)

func mustLead(t *testing.T, e *host.Evidence, kind, text string) Cause {
	t.Helper()
	r := Explain(e)
	first, _, _ := strings.Cut(said(r), "\n")
	if len(r.Causes) == 0 || r.Causes[0].Cause != kind || !strings.Contains(first, text) {
		t.Fatalf("want %s with %q, got\n%s", kind, text, said(r))
	}
	return r.Causes[0]
}

func mustNotSay(t *testing.T, e *host.Evidence, text string) {
	t.Helper()
	if got := said(Explain(e)); strings.Contains(got, text) {
		t.Errorf("says %q:\n%s", text, got)
	}
}

// exit ends a component's newest run now, after some last lines.
func exit(e *host.Evidence, component string, code int, lines ...string) {
	run := &e.StaticPod(component).Containers[0]
	run.Running = false
	run.Finished = e.At
	run.ExitCode = code
	if p := e.Process(component); p != nil {
		*p = host.Process{}
	}

	e.Health[component] = host.Answer{URL: "u", Refused: true}
	for _, text := range lines {
		e.Logs[component] = append(e.Logs[component], host.Line{At: e.At, Text: text})
	}
}

// restart starts a component's next run, and lets it run for a while.
func restart(e *host.Evidence, component string, age time.Duration) {
	started := e.At.Add(2 * time.Second)
	pod := e.StaticPod(component)
	pod.Containers = append([]host.Container{{Name: component, Running: true, Created: started}}, pod.Containers...)
	e.Processes = append(e.Processes, host.Process{Name: component, Started: started, Flags: e.Manifest(component).Flags})
	e.At = started.Add(age)
}

// setKubeletJournal writes one line a second, up to now. systemd's lines start with "# ".
func setKubeletJournal(e *host.Evidence, lines ...string) {
	var log host.Log
	for i, line := range lines {
		text, systemd := strings.CutPrefix(line, "# ")
		log = append(log, host.Line{At: e.At.Add(time.Duration(i+1-len(lines)) * time.Second), Text: text, Systemd: systemd})
	}
	e.Services = map[string]host.Service{e.Kubelet: {Log: log}}
}

const (
	unitStarted = "# Started kubelet.service."
	unitExited  = "# kubelet.service: Main process exited, code=exited, status=1/FAILURE"
	unitRetries = "# kubelet.service: Scheduled restart job, restart counter is at 2."
	klogError   = "E0101 00:00:00.000000 1 run.go:1] "
)

func TestUnfamiliarErrorIsQuotedAndMasked(t *testing.T) {
	e := recorded(t, "healthy")
	exit(e, host.APIServer, 1, klogError+`"command failed" err="flux capacitor at postgres://me:hunter2@db is empty"`)

	mustLead(t, e, Exits, "flux capacitor")
	mustNotSay(t, e, "hunter2")
}

func TestLogOfAKilledProcessIsNoCause(t *testing.T) {
	for _, code := range []int{0, 2, 137, 143} {
		e := recorded(t, "healthy")
		exit(e, host.Etcd, code, `{"level":"error","msg":"wal: crc mismatch"}`)

		mustLead(t, e, NotStarted, "stopped by a signal")
		mustNotSay(t, e, "crc")
	}
}

func TestIntactDataIsNotCalledDamaged(t *testing.T) {
	for _, lines := range [][]string{
		{`{"level":"warn","msg":"repaired","error":"wal: crc mismatch"}`, `{"level":"fatal","msg":"something else"}`},
		{`{"level":"panic","msg":"failed to open database","error":"cannot allocate memory"}`, "panic: failed to open database"},
	} {
		e := recorded(t, "healthy")
		exit(e, host.Etcd, 2, lines...)
		mustNotSay(t, e, DataDamaged)
	}
}

func TestCrashLoopIsStableUntilARunOutlivesIt(t *testing.T) {
	e := recorded(t, "wal-damaged")
	restart(e, host.Etcd, time.Second)
	mustLead(t, e, DataDamaged, "restarted 1s ago")

	e.At = e.At.Add(30 * time.Second)
	mustLead(t, e, Unanswered, "etcd is not responding")
}

func TestExitBeforeARebootIsNoCause(t *testing.T) {
	e := recorded(t, "wal-damaged")
	e.StaticPod(host.Etcd).SandboxCreated = e.At
	mustNotSay(t, e, DataDamaged)
}

// CRI-O and Docker have no reason of their own for a container that a reboot has ended.
func TestExitCode255InAStoppedSandbox(t *testing.T) {
	for ran, isCause := range map[time.Duration]bool{time.Second: true, time.Hour: false} {
		e := recorded(t, "wal-damaged")
		pod := e.StaticPod(host.Etcd)
		pod.Stopped = true

		for i := range pod.Containers {
			run := &pod.Containers[i]
			run.ExitCode, run.Reason = 255, "Error"
			run.Finished = run.Created.Add(ran)
		}

		if got := said(Explain(e)); strings.Contains(got, DataDamaged) != isCause {
			t.Errorf("after a run of %s:\n%s", ran, got)
		}
	}
}

func TestSandboxErrorBeforeTheRuntimeRestartedIsNoCause(t *testing.T) {
	e := recorded(t, "cgroup-driver")
	e.At = e.At.Add(5 * time.Second)
	e.Process("containerd").Started = e.At
	mustNotSay(t, e, "cgroup")
}

func TestOnlyTheLogIsLeft(t *testing.T) {
	e := recorded(t, "wal-damaged")
	e.Runtime = host.Runtime{}
	e.Pods = nil
	mustLead(t, e, DataDamaged, "crc mismatch")

	e.Logs[host.Etcd] = host.Log{{At: e.At, Text: `{"level":"warn","msg":"rejected connection"}`}}
	mustNotSay(t, e, "rejected connection")
}

func TestKubeletRuns(t *testing.T) {
	const boom = klogError + `"command failed" err="boom"`
	e := recorded(t, "healthy")
	setKubeletJournal(e, unitStarted, boom, unitExited, unitRetries, unitStarted)
	e.Process("kubelet").Started = e.At
	mustLead(t, e, KubeletDown, "boom")

	e.At = e.At.Add(20 * time.Second)
	mustNotSay(t, e, "boom")

	e = recorded(t, "kubelet")
	setKubeletJournal(e, unitStarted, boom, unitExited, unitRetries, unitStarted, "# Stopping kubelet.service...")
	mustLead(t, e, KubeletDown, "systemctl start kubelet")

	setKubeletJournal(e, unitStarted, klogError+"boom", "# kubelet.service: Main process exited, code=killed, status=9/KILL")
	mustNotSay(t, e, "boom")
}

func TestUnreadJournalIsUnknown(t *testing.T) {
	for name, kind := range map[string]string{"containerd-toml": RuntimeDown, "cgroup-driver": NotStarted} {
		e := recorded(t, name)
		e.At = e.At.Add(settles)
		e.Services = nil
		e.Unknown[host.OfJournal] = "read-only mode"

		mustLead(t, e, kind, "unknown")
		mustNotSay(t, e, "systemctl start")
	}
}

func TestConsequencesOfNoQuorumDoNotBlockRecovery(t *testing.T) {
	e := recorded(t, "member-added")
	*e.Process("kubelet") = host.Process{}
	e.Health["kubelet"] = host.Answer{URL: "u", Refused: true}
	setKubeletJournal(e, unitStarted, "F0101 00:00:00.000000 1 csi_plugin.go:1] Failed to initialize CSINode after retrying", unitExited)

	if cause := mustLead(t, e, NoQuorum, "etcd is running"); cause.BlocksRecovery() || len(Explain(e).Causes) > 1 {
		t.Error(said(Explain(e)))
	}
}

func TestNoQuorumSurvivesTheStartupProbe(t *testing.T) {
	e := recorded(t, "member-added")
	e.Manifest(host.Etcd).Probes = []host.Probe{{Kind: "startupProbe", KillsAfter: time.Second}}
	exit(e, host.Etcd, 2)
	e.At = e.At.Add(4 * time.Minute)
	mustLead(t, e, NoQuorum, "being restarted")

	restart(e, host.Etcd, time.Second)
	mustLead(t, e, NoQuorum, "being restarted")
}

func TestBlocksRecovery(t *testing.T) {
	for name, want := range map[string]bool{
		"disk-full": true, "containerd-toml": true, "kubelet-flag": true, "cgroup-driver": true, "image-missing": true, "flag-typo": true,
		"wal-damaged": false, "data-gone": false, "half-joined": false, "endpoint-dead": false, "cni-missing": false,
	} {
		if got := Explain(recorded(t, name)).Causes[0].BlocksRecovery(); got != want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

func TestVerifiedNeedsEveryCheck(t *testing.T) {
	if r := Explain(recorded(t, "healthy")); !r.Verified() || len(r.DownPods()) > 0 {
		t.Errorf("%+v, %v", r.Parts, r.DownPods())
	}

	for name, forget := range map[string]func(*host.Evidence){
		"node":     func(e *host.Evidence) { e.Node = host.Node{} },
		"lease":    func(e *host.Evidence) { e.Node.Renewed = time.Time{} },
		"endpoint": func(e *host.Evidence) { e.Endpoints = nil },
		"probes":   func(e *host.Evidence) { e.Probed = nil },
	} {
		e := recorded(t, "healthy")
		forget(e)
		if r := Explain(e); r.Verified() || len(r.Causes) > 0 {
			t.Errorf("without the %s: verified %t\n%s", name, r.Verified(), said(r))
		}
	}
}

func TestDownPods(t *testing.T) {
	for name, want := range map[string]string{"image-missing": "NotRunning", "key-lost": "NotReady", "endpoint-dead": ""} {
		down := Explain(recorded(t, name)).DownPods()
		if down["kube-system/kube-apiserver-cp1"] != want || down["kube-system/etcd-cp1"] != "" {
			t.Errorf("%s: %v", name, down)
		}
	}
}

func TestK3sIsResetOnlyWithEtcd(t *testing.T) {
	for store, want := range map[discover.Datastore]string{
		discover.SQLite:            "uses SQLite",
		discover.ExternalDatastore: "external datastore",
		discover.UnknownDatastore:  "is unknown",
		discover.EmbeddedEtcd:      "unzip -n /s/1.zip -d /s && k3s server --cluster-reset --data-dir='/my data' --cluster-reset-restore-path=/s/1`",
	} {
		e := &host.Evidence{At: time.Now(), HasKubelet: true, Snapshot: host.Snapshot{File: "/s/1.zip"}}
		e.Layout = host.Layout{Distribution: host.K3s, Kubelet: "k3s", Rancher: discover.Rancher{DataDir: "/my data", Datastore: store}}
		e.Runtime.Down = "there is no socket"
		setKubeletJournal(e, "# Starting k3s...", `time="t" level=fatal msg="database disk image is malformed"`, unitExited)

		mustLead(t, e, KubeletDown, want)
		if store != discover.EmbeddedEtcd {
			mustNotSay(t, e, "cluster-reset")
		}
	}
}

func TestFailureWithoutALog(t *testing.T) {
	e := recorded(t, "healthy")
	e.KubeletConfig.PodLogsDir = "/logs"
	delete(e.Logs, host.APIServer)
	e.Health[host.APIServer] = host.Answer{URL: "u", Code: 500}
	mustLead(t, e, Unanswered, "no log was found in /logs")

	exit(e, host.APIServer, 1)
	mustLead(t, e, Exits, "kube-apiserver failed, and no log was found in /logs.")
}

func TestDeadEtcdWithoutARuntime(t *testing.T) {
	e := recorded(t, "healthy")
	exit(e, host.Etcd, 1)
	e.Logs[host.Etcd] = e.Logs[host.Etcd].Since(e.Runs(host.Etcd)[0].Created) // only the last run is read then
	e.Pods = nil
	e.Runtime = host.Runtime{}
	e.Store = host.Store{}
	mustLead(t, e, Unanswered, "etcd is not responding")
}

func TestInvalidConfigIsNamed(t *testing.T) {
	const file = "/etc/rancher/k3s/config.yaml.d/50.yaml"
	e := &host.Evidence{At: time.Now(), HasKubelet: true, Layout: host.Layout{Distribution: host.K3s, Kubelet: "k3s"}}
	e.Rancher.InvalidFiles = []string{file}
	mustLead(t, e, BadConfig, "critical config-invalid: "+file+" is not valid YAML.")

	e.Processes = []host.Process{{Name: "k3s"}}
	mustLead(t, e, BadConfig, "warning config-invalid: "+file)
}

func TestUnknownTimeHasNoAge(t *testing.T) {
	if got := Explain(recorded(t, "healthy")).ago(time.Time{}); got != "at an unknown time" {
		t.Error(got)
	}
}

func TestComponentWithAnInvalidManifestIsOnThisNode(t *testing.T) {
	e := recorded(t, "bad-yaml")
	e.Pods = nil // as after a reboot

	parts := Explain(e).Parts
	i := slices.IndexFunc(parts, func(p Part) bool { return p.Facts == "its manifest is invalid" })
	if i < 0 || parts[i].Health != finding.Down {
		t.Errorf("%+v", parts)
	}
}
