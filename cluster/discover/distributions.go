package discover

import (
	"cmp"
	"path"
	"strings"
)

// The distributions that other packages tell apart.
const (
	Kubeadm = "kubeadm"
	K3s     = "k3s"
	RKE2    = "RKE2"
)

// Datastore is where a distribution keeps the cluster's objects.
type Datastore string

// The datastores.
const (
	UnknownDatastore  Datastore = ""
	EmbeddedEtcd      Datastore = "etcd"
	SQLite            Datastore = "SQLite"
	ExternalDatastore Datastore = "external"
)

// Distribution says where a Kubernetes distribution keeps things on a control-plane node. Paths are those of the node.
// What it does not have, or fathom does not use, is empty.
type Distribution struct {
	Name string
	Base string // the distribution that it installs the control plane with

	// Diagnosed is whether package outage has rules for its control plane.
	Diagnosed bool

	Unit    string // the systemd unit that runs the kubelet, or the whole server
	Program string // that unit's process
	Logs    LogFiles

	Kubeconfigs   []string // of the administrator, the preferred one first
	PKI           string
	CA            string // signs the API server's certificate
	Manifests     string // of static pods
	RuntimeSocket string

	Datastore  Datastore
	StoreDir   string // holds the datastore's files
	EtcdData   string // etcd's --data-dir
	EtcdAsUnit bool   // it installs etcd as a systemd unit
	Rancher    Rancher

	signs      []string // patterns, of which a control-plane node has at least one
	privateDir string   // hides the signs from other users than root
	subcommand string   // tells the server from other uses of Program

	etcdClients  []pair // may be patterns
	etcdEndpoint string // empty for localEtcd
	etcdConfig   string // etcd's --config-file
	etcdEnv      string // the environment file of an etcd that systemd runs
	kineSocket   string // only if it needs no TLS
	// hasIdleEtcdCerts is whether etcdClients exist although no etcd runs here.
	hasIdleEtcdCerts bool
}

// LogFiles are the logs that are not in the journal.
type LogFiles struct {
	OpenRC  string // the unit's, on a node without systemd
	Kubelet string
	Runtime string
}

const localEtcd = "https://127.0.0.1:2379"

// distributions returns all records, with the settings of this node. Those that also have a kubelet process, or some of
// kubeadm's files, come before kubeadm.
func (s *search) distributions() []Distribution {
	all := []Distribution{s.k3s(), s.rke2(), s.k0s(), microK8sRecord(), openShiftRecord(), kubesprayRecord(), kubeadmRecord()}
	return append(all, etcdClientsOnly...)
}

// client returns a certificate and key that differ only in their extension.
func client(ca, stem string) pair { return pair{ca, stem + ".crt", stem + ".key"} }

func kubeadmRecord() Distribution {
	const pki, manifests = "/etc/kubernetes/pki", "/etc/kubernetes/manifests"
	return Distribution{
		Name:          Kubeadm,
		Diagnosed:     true,
		Unit:          "kubelet",
		Program:       "kubelet",
		Kubeconfigs:   []string{"/etc/kubernetes/admin.conf", "/etc/kubernetes/super-admin.conf"},
		PKI:           pki,
		CA:            pki + "/ca.crt",
		Manifests:     manifests,
		RuntimeSocket: "/run/containerd/containerd.sock",
		StoreDir:      "/var/lib/etcd",
		EtcdData:      "/var/lib/etcd",

		// A worker has the directories and the CA too.
		signs: []string{pki + "/apiserver.crt", manifests + "/kube-apiserver.yaml", manifests + "/etcd.yaml", RecoveryDir},
		etcdClients: []pair{
			client(pki+"/etcd/ca.crt", pki+"/apiserver-etcd-client"),
			client(pki+"/etcd/ca.crt", pki+"/etcd/healthcheck-client"),
		},
		etcdEnv: "/etc/default/etcd", // an external etcd from Debian's etcd-server
	}
}

// Kubespray runs kubeadm, but by default leaves etcd to systemd (roles/etcd/templates). KubeKey uses the same files.
func kubesprayRecord() Distribution {
	const ssl = "/etc/ssl/etcd/ssl"
	d := kubeadmRecord()
	d.Name, d.Base = "Kubespray", Kubeadm
	d.EtcdAsUnit = true
	d.signs = []string{ssl + "/member-*.pem"}
	d.etcdClients = []pair{{ssl + "/ca.pem", ssl + "/admin-*.pem", ssl + "/admin-*-key.pem"}}
	d.etcdEnv = "/etc/etcd.env"
	return d
}

// rancher returns what k3s and RKE2 have in common.
func (s *search) rancher(name, unit string) Distribution {
	product := strings.ToLower(name)
	config := ReadRancher(s.root, product)
	server := config.DataDir + "/server"
	etcdClient := client(server+"/tls/etcd/server-ca.crt", server+"/tls/etcd/client")

	return Distribution{
		Name:          name,
		Diagnosed:     true,
		Unit:          unit,
		Program:       product,
		Logs:          LogFiles{Runtime: config.DataDir + "/agent/containerd/containerd.log"},
		Kubeconfigs:   []string{"/etc/rancher/" + product + "/" + product + ".yaml"},
		PKI:           server + "/tls",
		CA:            server + "/tls/server-ca.crt",
		RuntimeSocket: cmp.Or(config.Socket, "/run/k3s/containerd/containerd.sock"),
		Datastore:     config.Datastore,
		StoreDir:      server + "/db",
		EtcdData:      server + "/db/etcd",
		Rancher:       config,

		signs:       []string{server + "/tls/server-ca.crt", etcdClient.ca},
		privateDir:  server,
		subcommand:  "server",
		etcdClients: []pair{etcdClient},
		etcdConfig:  server + "/db/etcd/config",
	}
}

// k3s writes etcd's certificates and db/etcd/name whatever its datastore is (k3s#13728), so only the WAL proves an etcd.
func (s *search) k3s() Distribution {
	d := s.rancher(K3s, "k3s")
	d.Logs.OpenRC = "/var/log/k3s.log"
	d.hasIdleEtcdCerts = d.Datastore != EmbeddedEtcd && !s.exists(d.EtcdData+"/member/wal") && !s.closed(d.privateDir)
	if !d.Rancher.KineTLS {
		d.kineSocket = d.Rancher.DataDir + "/server/kine.sock"
	}
	return d
}

func (s *search) rke2() Distribution {
	d := s.rancher(RKE2, "rke2-server")
	d.Manifests = d.Rancher.DataDir + "/agent/pod-manifests"
	d.Logs.Kubelet = d.Rancher.DataDir + "/agent/logs/kubelet.log"
	if d.Datastore != SQLite {
		d.StoreDir = d.EtcdData
	}
	return d
}

// k0s follows pkg/constant and pkg/component/controller/apiserver.go.
func (s *search) k0s() Distribution {
	const unit = "k0scontroller"
	dir := path.Join("/", cmp.Or(s.unitFlags(unit)["data-dir"], "/var/lib/k0s"))
	etcdClient := client(dir+"/pki/etcd/ca.crt", dir+"/pki/apiserver-etcd-client")

	d := Distribution{
		Name:        "k0s",
		Unit:        unit,
		Program:     "k0s",
		Kubeconfigs: []string{dir + "/pki/admin.conf"},
		CA:          dir + "/pki/ca.crt",

		signs:       []string{dir + "/pki/admin.conf", dir + "/db/state.db", etcdClient.ca},
		subcommand:  "controller",
		etcdClients: []pair{etcdClient},
		kineSocket:  "/run/k0s/kine/kine.sock:2379",
	}
	if s.exists(dir+"/db/state.db") && !s.exists(dir+"/etcd/member") {
		d.Datastore = SQLite
	}
	return d
}

func microK8sRecord() Distribution {
	const dir = microK8sData
	return Distribution{
		Name:        microK8s,
		Unit:        "snap.microk8s.daemon-kubelite",
		Program:     "kubelite",
		Kubeconfigs: []string{dir + "/credentials/client.config"},
		CA:          dir + "/certs/ca.crt",

		signs: []string{dir + "/var/kubernetes/backend"},
	}
}

func openShiftRecord() Distribution {
	const resources = "/etc/kubernetes/static-pod-resources"
	const bundles, peer = resources + "/etcd-certs/configmaps", resources + "/etcd-certs/secrets/etcd-all-certs/etcd-peer-*"
	return Distribution{
		Name:        "OpenShift",
		Unit:        "kubelet",
		Program:     "kubelet",
		Kubeconfigs: []string{resources + "/kube-apiserver-certs/secrets/node-kubeconfigs/localhost.kubeconfig"},

		signs: []string{resources + "/kube-apiserver-certs", resources + "/etcd-certs"},
		etcdClients: []pair{ // cluster-etcd-operator, pkg/etcdenvvar
			client(bundles+"/etcd-all-bundles/server-ca-bundle.crt", peer),
			client(bundles+"/etcd-serving-ca/ca-bundle.crt", peer), // up to 4.16
		},
	}
}

// etcdClientsOnly are distributions of which fathom knows nothing but the way to etcd.
var etcdClientsOnly = []Distribution{
	{Name: "minikube", etcdClients: []pair{
		client("/var/lib/minikube/certs/etcd/ca.crt", "/var/lib/minikube/certs/apiserver-etcd-client"),
		client("/var/lib/minikube/certs/etcd/ca.crt", "/var/lib/minikube/certs/etcd/healthcheck-client"),
	}},
	{Name: "Canonical Kubernetes", etcdClients: []pair{
		client("/var/snap/k8s/common/var/lib/etcd/ca.crt", "/var/snap/k8s/common/var/lib/etcd/server"),
	}},
	{Name: "Talos", etcdClients: []pair{client("/system/secrets/etcd/ca.crt", "/system/secrets/etcd/admin")}},
	{Name: "kops", etcdEndpoint: "https://127.0.0.1:4001", etcdClients: []pair{
		client("/srv/kubernetes/kube-apiserver/etcd-ca.crt", "/srv/kubernetes/kube-apiserver/etcd-client"),
		client("/etc/kubernetes/pki/kube-apiserver/etcd-ca.crt", "/etc/kubernetes/pki/kube-apiserver/etcd-client"),
	}},
}
