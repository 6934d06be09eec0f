package outage

import (
	"strings"
	"testing"
	"time"

	"fathom/internal/finding"
	"fathom/watchers/host"
)

// withEtcdUnit returns a node on which etcd.service has no process, after some lines of its journal.
func withEtcdUnit(journal ...string) *host.Evidence {
	e := &host.Evidence{At: time.Now(), Layout: host.Layout{Distribution: host.Kubeadm, Kubelet: "kubelet", Manifests: "/manifests"}}
	e.EtcdUnit = &host.EtcdUnit{Flags: map[string]string{"name": "etcd1", "data-dir": "/data"}}
	setKubeletJournal(e, journal...)
	e.Services = map[string]host.Service{host.Etcd: e.Services[e.Kubelet]}
	return e
}

const damagedWAL = `{"level":"fatal","msg":"failed to read WAL, cannot be repaired","error":"wal: crc mismatch"}`

func TestEtcdUnitIsDown(t *testing.T) {
	const badURL = `{"level":"fatal","msg":"discovery failed","error":"bad peer URL"}`
	for _, x := range []struct {
		journal    []string
		kind, text string
	}{
		{nil, NotStarted, "etcd.service is not running"},
		{[]string{unitStarted, "# Stopping etcd..."}, NotStarted, "systemctl start etcd"},
		{[]string{unitStarted, damagedWAL, unitExited}, DataDamaged, "its data in /data is corrupt"},
		{[]string{unitStarted, damagedWAL, unitExited}, DataDamaged, "etcdutl snapshot restore"},
		{[]string{unitStarted, damagedWAL, unitExited, unitStarted, badURL, unitExited}, Exits, "bad peer URL"},
	} {
		e := withEtcdUnit(x.journal...)
		mustLead(t, e, x.kind, x.text)
		mustNotSay(t, e, "fathom recover")

		if part := Explain(e).Parts[0]; part.Health != finding.Down || !strings.HasPrefix(part.Facts, "not running") {
			t.Errorf("%q: %+v", x.journal, part)
		}
	}
}

func TestEtcdUnitWithoutDataIsNotStarted(t *testing.T) {
	e := withEtcdUnit()
	e.EtcdUnit.NoData = true

	mustLead(t, e, DataLost, "/data has no etcd data")
	mustNotSay(t, e, "systemctl start")
}

func TestRunningEtcdUnit(t *testing.T) {
	const campaign = `{"level":"info","msg":"1 is starting a new election at term 2"}`
	running := func(journal ...string) *host.Evidence {
		e := withEtcdUnit(journal...)
		e.Processes = []host.Process{{Name: host.Etcd, Started: e.At.Add(-time.Hour)}}
		return e
	}
	mustLead(t, running(unitStarted, campaign, campaign, campaign), NoQuorum, "cannot reach enough members")

	e := running()
	if r := Explain(e); len(r.Causes) > 0 || r.Parts[0].Health != finding.Unknown {
		t.Errorf("not asked: %+v\n%s", r.Parts[0], said(r))
	}

	e.Store.Members = []host.Member{{ID: 1, Name: "etcd1", Answers: true, Leader: 1}}
	if r := Explain(e); len(r.Causes) > 0 || r.Parts[0].Health != finding.Fine {
		t.Errorf("healthy: %+v\n%s", r.Parts[0], said(r))
	}
}

func TestEtcdUnitWithoutAProcessList(t *testing.T) {
	e := withEtcdUnit()
	e.Unknown = map[string]string{host.OfProcesses: "hidden"}
	mustNotSay(t, e, "etcd")

	e.EtcdUnit.Refused = "https://127.0.0.1:2379"
	mustLead(t, e, NotStarted, "connection refused")
}
