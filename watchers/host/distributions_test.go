package host

import (
	"encoding/pem"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
)

func TestCopiedKubeconfigIsTheNodesOwn(t *testing.T) {
	for _, product := range []string{"k3s", "rke2"} {
		n := newNode(t)
		n.writeKubeconfig("/home/config", "")
		t.Setenv("KUBECONFIG", n.root+"/home/config")
		must(t, os.RemoveAll(n.root+"/etc/kubernetes"))
		ca := "/var/lib/rancher/" + product + "/server/tls/server-ca.crt"

		n.write(ca, "another cluster's")
		if n.open(true).Serves() {
			t.Errorf("%s serves a cluster with another CA", product)
		}

		n.write(ca, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: n.api.Certificate().Raw})))
		if !n.open(true).Serves() {
			t.Errorf("%s does not serve the cluster with its CA", product)
		}
	}
}

func TestDataDirOfRKE2(t *testing.T) {
	const dir = "/var/lib/rancher/rke2/server/db/etcd"
	n := newNode(t)
	must(t, os.RemoveAll(n.root+"/etc/kubernetes/manifests"))
	n.write("/var/lib/rancher/rke2/server/tls/server-ca.crt", "")
	n.write(dir+"/member/wal/0.wal", "")

	if got := n.open(true).EtcdDataDir(); got != n.root+dir {
		t.Error(got)
	}
}

func TestUndiagnosedDistributionIsNamed(t *testing.T) {
	n := newNode(t)
	c := n.open(true).cluster
	must(t, os.RemoveAll(n.root+"/etc/kubernetes"))
	n.write("/var/lib/k0s/pki/admin.conf", "")

	if why := WhyNotFound(c).Error(); Find(c) != nil || !strings.Contains(why, "k0s nodes") || !strings.Contains(why, "-u k0scontroller") {
		t.Error(why)
	}
}

func TestStoppedEtcdUnit(t *testing.T) {
	n := newNode(t)
	gone := httptest.NewServer(nil)
	gone.Close()
	n.write("/etc/systemd/system/etcd.service", "[Service]\nEnvironmentFile=-/etc/etcd.env\nExecStart=/usr/local/bin/etcd\n")
	n.write("/etc/etcd.env", "ETCD_DATA_DIR=/data\nETCD_LISTEN_CLIENT_URLS="+gone.URL)
	n.write("/proc/8/cmdline", "/usr/local/bin/etcd")
	n.write("/proc/8/stat", "8 (etcd) S"+strings.Repeat(" 100", 50))
	n.write("/proc/8/cgroup", "0::/system.slice/etcd-events.service\n")
	if unit := n.look(true).EtcdUnit; unit != nil {
		t.Errorf("a unit that the API server does not use: %+v", unit)
	}

	const manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml"
	text, err := os.ReadFile(n.root + manifest)
	must(t, err)
	n.write(manifest, strings.Replace(string(text), "- --secure-port", "- --etcd-servers="+gone.URL+"\n    - --secure-port", 1))

	e := n.look(false)
	if e.EtcdUnit == nil || e.EtcdUnit.Refused != gone.URL || !e.EtcdUnit.NoData || e.DataDir() != "/data" || e.Process(Etcd) != nil {
		t.Errorf("%+v in %s, process %+v", e.EtcdUnit, e.DataDir(), e.Process(Etcd))
	}
	if len(e.Services[Etcd].Log) == 0 {
		t.Errorf("the journal was not read: %v", e.Unknown)
	}
}
