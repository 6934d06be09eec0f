package discover

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

const k3sServer = "var/lib/rancher/k3s/server/"

func TestDistributionInUse(t *testing.T) {
	const k3sCA, kubeadmCert = k3sServer + "tls/server-ca.crt", "etc/kubernetes/pki/apiserver.crt"
	const k0sConfig = "var/lib/k0s/pki/admin.conf"
	for _, x := range []struct {
		files         []string
		process, want string
	}{
		{[]string{"etc/kubernetes/pki/ca.crt"}, "kubelet", ""}, // a worker
		{[]string{kubeadmCert}, "", Kubeadm},
		{[]string{kubeadmCert, "etc/ssl/etcd/ssl/member-n1.pem"}, "kubelet", "Kubespray"},
		{[]string{"var/lib/rancher/rke2/server/tls/server-ca.crt", kubeadmCert}, "rke2\x00server", RKE2},
		{[]string{k3sCA, kubeadmCert}, "/usr/local/bin/k3s server", K3s},
		{[]string{k3sCA, kubeadmCert, "var/lib/etcd/member"}, "k3s\x00kubectl", Kubeadm},
		{[]string{k0sConfig, kubeadmCert}, "k0s\x00controller", "k0s"},
		{[]string{k0sConfig, kubeadmCert}, "", Kubeadm}, // an outage must still be diagnosed
		{[]string{"var/snap/microk8s/current/var/kubernetes/backend/info.yaml"}, "", "MicroK8s"},
		{[]string{"etc/kubernetes/static-pod-resources/kube-apiserver-certs/x"}, "kubelet", "OpenShift"},
	} {
		files := map[string]string{"proc/7/cmdline": x.process}
		for _, file := range x.files {
			files[file] = ""
		}

		got := ""
		if d := ReadNode(hostTree(t, files)).InUse; d != nil {
			got = d.Name
		}
		if got != x.want {
			t.Errorf("%q with process %q: %q, want %q", x.files, x.process, got, x.want)
		}
	}
}

// k3s on SQLite has etcd's certificates and db/etcd/name too.
func TestK3sOnSQLiteHasNoEtcd(t *testing.T) {
	files := map[string]string{}
	for _, name := range []string{"tls/etcd/server-ca.crt", "tls/etcd/client.crt", "tls/etcd/client.key", "db/etcd/name", "db/state.db"} {
		files[k3sServer+name] = ""
	}
	if f, m := find(t, Options{HostRoot: hostTree(t, files)}); f != nil || !strings.Contains(m.Why, "kine.sock does not exist") {
		t.Errorf("stopped: %+v, %+v", f, m)
	}

	files[k3sServer+"kine.sock"] = ""
	root := hostTree(t, files)
	f, m := find(t, Options{HostRoot: root})
	if f == nil || !slices.Equal(f.Endpoints, []string{"unix://" + root + "/" + k3sServer + "kine.sock"}) || f.Cert != "" {
		t.Errorf("running: %+v, %+v", f, m)
	}

	files["etc/rancher/k3s/config.yaml"] = "kine-tls: true"
	if f, m := find(t, Options{HostRoot: hostTree(t, files)}); f != nil || !strings.Contains(m.Why, "TLS") {
		t.Errorf("with TLS: %+v, %+v", f, m)
	}
}

func TestEtcdUnitSettings(t *testing.T) {
	const unit = "etc/systemd/system/etcd.service"
	for name, x := range map[string]struct{ files, want map[string]string }{
		"no unit": {map[string]string{"etc/etcd.env": "ETCD_NAME=a"}, nil},
		"environment file": {
			map[string]string{
				unit:           "Environment=\"ETCD_NAME=a\" ETCD_DATA_DIR=/a\nEnvironmentFile=-/etc/etcd.env",
				"etc/etcd.env": "ETCD_NAME=b\nETCD_INITIAL_CLUSTER_TOKEN=secret",
			},
			map[string]string{"name": "b", "data-dir": "/a"},
		},
		"package with a drop-in": {
			map[string]string{
				"lib/systemd/system/etcd.service": "Environment=ETCD_NAME=%H\nExecStart=/bin/etcd --data-dir=/a",
				unit + ".d/1.conf":                "ExecStart=\nExecStart=/bin/etcd \\\n --data-dir /b",
			},
			map[string]string{"data-dir": "/b"},
		},
		"configuration file": {
			map[string]string{unit: "ExecStart=/bin/etcd --name=a --config-file=/c", "c": "data-dir: /d"},
			map[string]string{"data-dir": "/d"},
		},
	} {
		if got := ReadEtcdUnit(hostTree(t, x.files)); !maps.Equal(got, x.want) || (got == nil) != (x.want == nil) {
			t.Errorf("%s: %v, want %v", name, got, x.want)
		}
	}
}
