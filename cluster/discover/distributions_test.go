package discover

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestMicroK8sDatastore(t *testing.T) {
	const (
		data   = "var/snap/microk8s/current/"
		dqlite = `--etcd-servers="unix://${SNAP_DATA}/var/kubernetes/backend/kine.sock:12379"` + "\n"
		certs  = "--etcd-cafile=${SNAP_DATA}/certs/ca.crt\n--etcd-certfile=${SNAP_DATA}/certs/server.crt\n" +
			"--etcd-keyfile ${SNAP_DATA}/certs/server.key\n"
	)

	for args, want := range map[string][]string{
		dqlite:                     nil,
		"--storage-backend=dqlite": nil,
		dqlite + "# --etcd-servers=https://127.0.0.1:12379\n":                    nil,
		certs + "--etcd-servers=https://127.0.0.1:12379\n#" + dqlite:             {"https://127.0.0.1:12379"},
		certs + `--etcd-servers "https://a.example:2379,https://b.example:2379"`: {"https://a.example:2379", "https://b.example:2379"},
	} {
		root := hostTree(t, map[string]string{
			data + "var/kubernetes/backend/info.yaml": "x", data + "args/kube-apiserver": args,
			data + "certs/ca.crt": "x", data + "certs/server.crt": "x", data + "certs/server.key": "x",
		})

		switch found, missing := find(t, Options{HostRoot: root}); {
		case want == nil:
			if missing == nil || !strings.Contains(missing.Why, "dqlite") {
				t.Errorf("%q: found %+v, missing %+v; want dqlite", args, found, missing)
			}
		case found == nil || !slices.Equal(found.Endpoints, want) || found.Key != filepath.Join(root, data, "certs/server.key"):
			t.Errorf("%q: found %+v, missing %+v; want %v", args, found, missing, want)
		}
	}
}

func TestOpenShiftEtcdCA(t *testing.T) {
	const certs = "etc/kubernetes/static-pod-resources/etcd-certs/"
	files := map[string]string{certs + "secrets/etcd-all-certs/etcd-peer-n1.crt": "x", certs + "secrets/etcd-all-certs/etcd-peer-n1.key": "x"}

	// The bundle of 4.16, and then that of 4.17 beside it.
	for _, ca := range []string{"configmaps/etcd-serving-ca/ca-bundle.crt", "configmaps/etcd-all-bundles/server-ca-bundle.crt"} {
		files[certs+ca] = "x"
		root := hostTree(t, files)
		if found, missing := find(t, Options{HostRoot: root}); found == nil || found.CACert != filepath.Join(root, certs, ca) {
			t.Errorf("with %s: found %+v, missing %+v", ca, found, missing)
		}
	}
}
