package discover

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"strings"

	"sigs.k8s.io/yaml"
)

// Rancher is the configuration of a k3s or RKE2 server, with paths of the node. It holds no token or password.
type Rancher struct {
	DataDir     string
	Datastore   Datastore
	SnapshotDir string
	S3          bool // snapshots also go to S3
	NodeName    string
	Socket      string // of an external container runtime
	Agentless   bool   // the server runs no kubelet
	KineTLS     bool   `json:",omitempty"`

	InvalidFiles []string `json:",omitempty"` // configuration files that cannot be parsed
}

// RancherDir holds the default data directories, "k3s" and "rke2".
const RancherDir = "/var/lib/rancher/"

// rke2EnvFiles are the last EnvironmentFile of rke2-server.service: from the RPM, from the tarball, and from the tarball
// where /usr/local is read-only or a mount point (install.sh).
var rke2EnvFiles = []string{
	"/usr/lib/systemd/system/rke2-server.env",
	"/usr/local/lib/systemd/system/rke2-server.env",
	"/opt/rke2/lib/systemd/system/rke2-server.env",
}

// ReadRancher reads the configuration of a product, "k3s" or "rke2". Without one it returns the defaults.
func ReadRancher(hostRoot, product string) Rancher {
	s := &search{root: hostRoot}
	settings, invalidFiles := s.rancherSettings(product)
	enabled := func(name string) bool {
		value, set := settings[name]
		return set && value != "false"
	}

	r := Rancher{
		DataDir:   path.Join("/", cmp.Or(settings["data-dir"], RancherDir+product)),
		S3:        enabled("etcd-s3"),
		NodeName:  settings["node-name"],
		Socket:    strings.TrimPrefix(settings["container-runtime-endpoint"], "unix://"),
		Agentless: enabled("disable-agent"),
		KineTLS:   enabled("kine-tls"),

		InvalidFiles: invalidFiles,
	}
	db := r.DataDir + "/server/db"
	r.SnapshotDir = cmp.Or(settings["etcd-snapshot-dir"], db+"/snapshots")
	if enabled("docker") {
		r.Socket = "/run/k3s/cri-dockerd/cri-dockerd.sock"
	}

	hasWAL := s.exists(db + "/etcd/member/wal")
	external := settings["datastore-endpoint"] != ""
	switch {
	case len(s.problems) > 0, len(invalidFiles) > 0, hasWAL && external: // unreadable or contradictory
	case hasWAL:
		r.Datastore = EmbeddedEtcd
	case external:
		r.Datastore = ExternalDatastore
	case s.exists(db + "/state.db"):
		r.Datastore = SQLite
	case enabled("disable-etcd"):
	case enabled("cluster-init"), s.exists(db + "/etcd/config"): // the member's data is gone
		r.Datastore = EmbeddedEtcd
	}
	return r
}

// rancherSettings merges the environment, the configuration files and the unit's flags. Later ones win.
func (s *search) rancherSettings(product string) (settings map[string]string, invalidFiles []string) {
	unit, besideUnit := product, []string(nil)
	if product == "rke2" {
		unit, besideUnit = "rke2-server", rke2EnvFiles
	}
	envFiles := []string{"/etc/default/" + unit, "/etc/sysconfig/" + unit, "/etc/systemd/system/" + unit + ".service.env",
		"/etc/rancher/" + product + "/" + unit + ".env"}

	settings = map[string]string{}
	for _, file := range s.readMatching(append(envFiles, besideUnit...)...) {
		for name, value := range parseEnv(file.text) {
			if name, ok := strings.CutPrefix(name, strings.ToUpper(product)+"_"); ok {
				settings[strings.ToLower(strings.ReplaceAll(name, "_", "-"))] = value
			}
		}
	}

	flags := s.unitFlags(unit)
	config := cmp.Or(flags["config"], flags["c"], settings["config-file"], "/etc/rancher/"+product+"/config.yaml")
	for _, file := range s.readMatching(config, config+".d/*.y*ml") {
		var values map[string]json.RawMessage
		if yaml.Unmarshal([]byte(file.text), &values) != nil {
			invalidFiles = append(invalidFiles, file.path)
		}
		for name, value := range values {
			if string(value) != "null" {
				settings[name] = strings.Trim(string(value), `"`)
			}
		}
	}

	maps.Copy(settings, flags)
	settings["data-dir"] = cmp.Or(flags["d"], settings["data-dir"])
	return settings, invalidFiles
}

// nodeFile is a file with its path on the node.
type nodeFile struct{ path, text string }

// readMatching returns the node's files that match some patterns, in order.
func (s *search) readMatching(patterns ...string) (found []nodeFile) {
	for _, pattern := range patterns {
		files, _ := filepath.Glob(s.host(pattern))
		for _, file := range files {
			text, err := readBounded(file)
			if err == nil {
				onNode := path.Join(path.Dir(pattern), filepath.Base(file))
				found = append(found, nodeFile{path: onNode, text: string(text)})
			} else if !errors.Is(err, fs.ErrNotExist) {
				s.problem(err.Error(), "")
			}
		}
	}
	return found
}
