package discover

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func rootWith(t *testing.T, files map[string]string) string {
	t.Helper()
	tree := fstest.MapFS{}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}

	root := t.TempDir()
	if err := os.CopyFS(root, tree); err != nil {
		t.Fatal(err)
	}
	return root
}

func TestRancherDataDirPrecedence(t *testing.T) {
	files := map[string]string{}
	for _, next := range []struct{ file, text, want string }{
		{"etc/hostname", "", "/var/lib/rancher/k3s"},
		{"etc/systemd/system/k3s.service.env", "K3S_DATA_DIR='/env'", "/env"},
		{"etc/rancher/k3s/config.yaml", "data-dir: /config", "/config"},
		{"etc/rancher/k3s/config.yaml.d/9.yaml", "data-dir: /drop-in/", "/drop-in"},
		{"etc/systemd/system/k3s.service", "ExecStart=/bin/k3s \\\n server \\\n\t'-d' \\\n\t'/unit' \\\n", "/unit"},
	} {
		files[next.file] = next.text
		if got := ReadRancher(rootWith(t, files), "k3s").DataDir; got != next.want {
			t.Errorf("with %s: %s, want %s", next.file, got, next.want)
		}
	}
}

func TestRancherDatastore(t *testing.T) {
	for _, x := range []struct {
		config, file string
		want         Datastore
	}{
		{"", "state.db", SQLite},
		{"cluster-init: true", "state.db", SQLite}, // not migrated yet
		{"", "etcd/member/wal/0.wal", EmbeddedEtcd},
		{"cluster-init: true", "other", EmbeddedEtcd},
		{"datastore-endpoint: mysql://", "state.db", ExternalDatastore},
		{"datastore-endpoint: mysql://", "etcd/member/wal/0.wal", UnknownDatastore},
		{"[", "etcd/member/wal/0.wal", UnknownDatastore},
		{"", "etcd/name", UnknownDatastore},
	} {
		root := rootWith(t, map[string]string{"etc/rancher/k3s/config.yaml": x.config, "var/lib/rancher/k3s/server/db/" + x.file: ""})
		if got := ReadRancher(root, "k3s").Datastore; got != x.want {
			t.Errorf("%q with %s: %q, want %q", x.config, x.file, got, x.want)
		}
	}
}

func TestEtcdIsFoundInTheDataDir(t *testing.T) {
	files := map[string]string{"etc/rancher/k3s/config.yaml": "data-dir: /data"}
	for _, name := range []string{"tls/etcd/server-ca.crt", "tls/etcd/client.crt", "tls/etcd/client.key", "db/etcd/member/wal/0.wal"} {
		files["data/server/"+name] = ""
	}

	found, missing, err := Find(Options{HostRoot: rootWith(t, files), Env: func(string) string { return "" }})
	if found == nil || !strings.HasSuffix(found.Cert, "/data/server/tls/etcd/client.crt") {
		t.Errorf("%+v, %+v, %v", found, missing, err)
	}
}

func TestRKE2ReadsTheEnvironmentFileOfItsPackage(t *testing.T) {
	for _, prefix := range []string{"usr", "usr/local", "opt/rke2"} {
		root := rootWith(t, map[string]string{
			"etc/default/rke2-server":                      "RKE2_CONFIG_FILE=/overridden.yaml",
			prefix + "/lib/systemd/system/rke2-server.env": "HOME=/root\nRKE2_CONFIG_FILE=/opt/config.yaml",
			"opt/config.yaml":                              "data-dir: /data",
		})
		if got := ReadRancher(root, "rke2").DataDir; got != "/data" {
			t.Errorf("under /%s: %s, want /data", prefix, got)
		}
	}
}
