// Package host gathers evidence on a control-plane node: its static pod manifests, processes, containers, logs, health endpoints, disks,
// certificates, and what etcd says. It only reads. What the evidence means, package outage says.
package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"fathom/cluster"
	"fathom/cluster/discover"
	"fathom/internal/bounded"
)

// The distributions that are diagnosed.
const (
	Kubeadm = discover.Kubeadm
	K3s     = discover.K3s
	RKE2    = discover.RKE2
)

// The components of a control plane, by the names of their programs.
const (
	Etcd              = "etcd"
	APIServer         = "kube-apiserver"
	ControllerManager = "kube-controller-manager"
	Scheduler         = "kube-scheduler"
)

// Components are the static pods of a control plane. Each needs those before it, except that the last two do not need each other.
var Components = []string{Etcd, APIServer, ControllerManager, Scheduler}

// Host is a control-plane node.
type Host struct {
	Layout
	root    string
	cluster *cluster.Cluster

	lastWork atomic.Pointer[Work]
}

// Find returns the control-plane node below --host-root, or nil if there is none that can be diagnosed. It only reads files.
func Find(c *cluster.Cluster) *Host {
	root := cmp.Or(c.Options().Etcd.HostRoot, "/")
	d := discover.ReadNode(root).InUse
	if d == nil || !d.Diagnosed {
		return nil
	}
	return &Host{Layout: layoutOf(*d), root: root, cluster: c}
}

// ErrNotFound is for a machine on which no distribution was recognised.
var ErrNotFound = errors.New("this machine is not a kubeadm, k3s or RKE2 control-plane node; run fathom on one, or pass --host-root")

// WhyNotFound says in one line why [Find] returns nil. It reads files.
func WhyNotFound(c *cluster.Cluster) error {
	d := discover.ReadNode(c.Options().Etcd.HostRoot).InUse
	if d == nil || d.Diagnosed {
		return ErrNotFound
	}
	return fmt.Errorf("fathom cannot diagnose or recover %s nodes; for this node's logs, run journalctl -u %s", d.Name, d.Unit)
}

// Serves reports whether the cluster that fathom is connected to is this node's, or there is none. It reads files.
func (h *Host) Serves() bool {
	if h.cluster.Kube() != nil {
		return h.cluster.APIOfThisNode()
	}
	return h.cluster.Etcd() == nil || h.HasEtcd()
}

// HasEtcd reports whether the etcd that fathom is connected to is this node's. It reads a file.
func (h *Host) HasEtcd() bool {
	e := h.cluster.Etcd()
	if e == nil || !e.Given() {
		return e != nil
	}
	text, _ := h.read(h.Manifests + "/etcd.yaml")
	if aside, err := h.read(RecoveryDir + "/etcd.yaml"); err == nil {
		text = aside
	}
	m := h.manifest("", text)
	if len(text) == 0 {
		m.Flags = discover.ReadEtcdUnit(h.root)
	}
	own := m.clientURLs()
	return slices.ContainsFunc(e.Members(), func(m *cluster.Member) bool { return discover.Overlap([]string{m.Endpoint}, own) })
}

// Path returns where a path of the node is for this process.
func (h *Host) Path(ofNode string) string { return filepath.Join(h.root, ofNode) }

// Own reports whether fathom runs on the node itself, so that its programs and its process IDs are the node's.
func (h *Host) Own() bool { return filepath.Clean(h.root) == "/" }

// Exists reports whether the node is known to have a file.
func (h *Host) Exists(path string) bool {
	_, err := os.Lstat(h.Path(path))
	return err == nil
}

// closed reports whether a folder is there, but not for this user.
func (h *Host) closed(dir string) bool {
	_, err := os.ReadDir(h.Path(dir))
	return h.Exists(dir) && errors.Is(err, fs.ErrPermission)
}

// Evidence is what was seen on a node at one time. It is immutable, and all its text is untrusted.
type Evidence struct {
	Layout
	At            time.Time
	Name          string // of the node
	Credentials   Credentials
	Files         []Manifest // in the order in which the kubelet reads them
	Aside         []string   // manifests of components that lie in the folder above
	Oversized     []string   // names of other files among the manifests that exceed the size limit
	Processes     []Process  // of the control plane, the kubelet and the runtime
	HasKubelet    bool       // one is set up here
	Runtime       Runtime
	Pods          []Pod
	PodLogs       map[string]string  // the folder of each pod, by namespace/name
	Logs          map[string]Log     // of components; and of failing system pods, by namespace/name
	Services      map[string]Service // by unit; only read if something fails
	KubeletConfig KubeletConfig
	Endpoints     []Endpoint // the kubelet's first
	Node          Node
	Work          *Work // nil unless the node is Ready and passes its probes
	Kernel        Kernel
	Stats         map[string]PathStat // by the path in an error
	NewerFiles    []NewerFile
	BadKeyPairs   []KeyPair
	Firewall      []Rule             // only read if something fails
	Probed        map[string]Answer  // by the URL of each probe
	Health        map[string]Answer  // of components and the kubelet
	Ports         map[string]Process // who listens on the port of a component that does not run
	Disks         []Disk
	Certificates  []Certificate
	Store         Store
	EtcdUnit      *EtcdUnit `json:",omitempty"`
	Recovery      *Recovery
	Snapshot      Snapshot          `json:",omitzero"` // the newest of k3s or RKE2
	Unknown       map[string]string // why something could not be read, by one of the constants below

	needsRoot bool
}

// What can be unknown.
const (
	OfManifests    = "manifests"
	OfProcesses    = "processes"
	OfContainers   = "containers"
	OfLogs         = "logs"
	OfJournal      = "journal"
	OfCertificates = "certificates"
)

// Credentials are the files with which fathom has connected.
type Credentials struct {
	Kubeconfig, Etcd string
	Refused          bool // the API server does not let the kubeconfig's user list nodes
}

// patience is how long a server on the same machine may take to answer.
const patience = 2 * time.Second

// looking is evidence that is being gathered.
type looking struct {
	*Host
	*Evidence
	mu sync.Mutex // guards the maps
}

func (h *Host) begin() *looking {
	return &looking{Host: h, Evidence: &Evidence{Layout: h.Layout, At: time.Now(), Name: h.name(), Unknown: map[string]string{}, Health: map[string]Answer{}}}
}

// Look gathers the evidence. It takes a few seconds more than the judge at most, also if servers hang.
func (h *Host) Look(ctx context.Context, judge Judge) *Evidence {
	return h.lookWithin(ctx, judge, patience)
}

func (h *Host) lookWithin(ctx context.Context, judge Judge, timeout time.Duration) *Evidence {
	l := h.begin()
	l.manifests()
	l.processes()
	l.readKubeletConfig()
	l.certificates()
	l.disks()
	l.Recovery = h.ReadRecovery()
	l.Snapshot = h.newestSnapshot(ctx)
	asking, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var wg sync.WaitGroup
	wg.Go(func() {
		l.runtime(asking)
		l.logs() // at once: when a run ends, the kubelet deletes the log of the one before

		// The static pods tell the node's name. A runtime that hangs must not use up the API server's time.
		fresh, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		l.readNode(fresh)
	})
	wg.Go(func() { l.etcd(ctx, judge, timeout) })
	for _, ask := range []func(context.Context){l.health, l.checkEndpoints, l.probeEtcdUnit, l.credentials} {
		wg.Go(func() { ask(asking) })
	}
	wg.Wait()
	l.inferAPIHealth()
	l.ports()
	l.findFailingWebhook(ctx)
	l.readKernel()
	l.findNewerFiles()
	if !l.hasFailingProbe() { // a control plane that is down needs no more load, and its cause must not wait
		l.readWork(ctx, timeout)
	}
	l.readAddonLogs()

	reading, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	l.readServiceLogs(reading)
	l.readEtcdJournal(reading)
	l.statErrorPaths()
	l.findBadKeyPairs()
	if l.hasFailingProbe() || l.Work.fails() {
		l.Firewall = l.readFirewall(reading, "INPUT", "OUTPUT")
	}
	return l.Evidence
}

func (h *Host) name() string {
	if text, err := h.read("/etc/hostname"); err == nil && !h.Own() {
		return strings.TrimSpace(string(text))
	} else if !h.Own() {
		return filepath.Base(h.root)
	}
	name, _ := os.Hostname()
	return strings.ToLower(name)
}

// unknown notes the first reason for which something could not be read.
func (l *looking) unknown(what string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.Unknown[what] == "" {
		l.Unknown[what] = whyUnreadable(err)
		l.needsRoot = l.needsRoot || errors.Is(err, errNeedsRoot) || forbiddenPath(err) != nil
	}
}

var errNeedsRoot = errors.New("run fathom with sudo")

// forbiddenPath returns nil unless the error is that of a file that this user may not read.
func forbiddenPath(err error) *fs.PathError {
	if path, ok := errors.AsType[*fs.PathError](err); ok && errors.Is(err, fs.ErrPermission) {
		return path
	}
	return nil
}

func whyUnreadable(err error) string {
	if path := forbiddenPath(err); path != nil {
		return "no permission to read " + path.Path + "; " + errNeedsRoot.Error()
	}
	return err.Error()
}

// NeedsRoot reports whether evidence is missing because this user may not read it.
func (e *Evidence) NeedsRoot() bool { return e.needsRoot }

// maxFile is the size of the largest manifest, certificate or kubeconfig that is read.
const maxFile = 1 << 20

// read reads a small file of the node. It opens no pipe or device, which could block.
func (h *Host) read(path string) ([]byte, error) {
	info, err := os.Stat(h.follow(path))
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, &fs.PathError{Op: "read", Path: path, Err: errors.New("not a regular file")}
	}
	return bounded.ReadFile(h.follow(path), maxFile)
}

// follow is like Path, and keeps a link to an absolute path on the node.
func (h *Host) follow(path string) string {
	if to, err := os.Readlink(h.Path(path)); err == nil && filepath.IsAbs(to) {
		return h.Path(to)
	}
	return h.Path(path)
}

// ofNode is the reverse of Path.
func (h *Host) ofNode(path string) string {
	if within, err := filepath.Rel(h.root, path); err == nil && filepath.IsLocal(within) {
		return "/" + within
	}
	return path
}

// ReadFile returns a file of the node of at most 1 MB.
func (h *Host) ReadFile(path string) ([]byte, error) { return h.read(path) }
