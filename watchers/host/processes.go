package host

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"fathom/cluster/discover"
)

// Process is a process of the node.
type Process struct {
	PID     int
	Name    string
	Flags   map[string]string
	Frozen  bool      // by SIGSTOP
	Started time.Time // up to a second early; zero if unknown
}

// Process returns the process of a program, or nil.
func (e *Evidence) Process(name string) *Process {
	if i := slices.IndexFunc(e.Processes, func(p Process) bool { return p.Name == name }); i >= 0 {
		return &e.Processes[i]
	}
	return nil
}

// KubeletProgram is the name of the process that the kubelet runs in or, on RKE2, that starts it.
func (l Layout) KubeletProgram() string { return cmp.Or(l.Program, l.Kubelet) }

func (l *looking) processes() {
	l.HasKubelet = l.Host.Distribution != Kubeadm || l.Exists(KubeletFlagsFile) || l.Exists(kubeletConfigFile)
	fs, err := procfs.NewFS(l.Path("/proc"))
	if err == nil {
		_, err = os.Stat(l.Path("/proc/1/cmdline")) // hidepid hides all processes of others
	}
	var all procfs.Procs
	if err == nil {
		all, err = fs.AllProcs()
	}
	if err != nil {
		l.unknown(OfProcesses, errors.New(l.Path("/proc")+" does not show the node's processes"))
	}
	wanted := append([]string{l.Host.KubeletProgram(), "kubelet", "containerd", "crio", "cri-dockerd", KubeProxy}, Components...)
	for _, p := range all {
		args, _ := p.CmdLine() // it may have ended
		name := programOf(args)
		if !slices.Contains(wanted, name) || !sameNetwork(p, fs) || isRancherTool(args) {
			continue
		}
		flags := discover.ParseFlags(args)
		if m := l.Manifest(Etcd); name == Etcd && m != nil && flags["name"] != m.Flags["name"] && flags["data-dir"] != m.Flags["data-dir"] { // a second one
			continue
		}
		if name == Etcd && l.isOfOtherEtcdUnit(p.PID) {
			continue
		}
		stat, err := p.Stat()
		if errors.Is(err, os.ErrNotExist) {
			continue
		}

		process := Process{PID: p.PID, Name: name, Flags: flags, Frozen: stat.State == "T"}
		if seconds, err := stat.StartTime(); err == nil {
			process.Started = time.UnixMilli(int64(seconds * 1000))
		}
		l.Processes = append(l.Processes, process)
	}
}

// isRancherTool reports whether a command line is one such as "k3s kubectl", which is not the server.
func isRancherTool(args []string) bool {
	name := programOf(args)
	return (name == "k3s" || name == "rke2") && !slices.Contains(strings.Fields(strings.Join(args, " ")), "server")
}

// programOf returns the name of a program. k3s writes its subcommand into it.
func programOf(args []string) string {
	if len(args) == 0 {
		return ""
	}
	name, _, _ := strings.Cut(args[0], " ")
	return path.Base(name)
}

// sameNetwork tells a component of the control plane from the same program in an ordinary pod, such as an etcd of an application.
func sameNetwork(p procfs.Proc, fs procfs.FS) bool {
	first, _ := fs.Proc(1)
	own, err := p.Namespaces()
	node, failed := first.Namespaces()
	return err != nil || failed != nil || own["net"].Inode == node["net"].Inode
}

// Ports returns the ports on which a component listens.
func (m *Manifest) Ports() (ports []string) {
	if m.Component != Etcd {
		return []string{cmp.Or(m.Flags["secure-port"], map[string]string{APIServer: "6443", ControllerManager: "10257", Scheduler: "10259"}[m.Component])}
	}
	for _, listen := range slices.Concat(m.URLs("listen-client-urls"), m.URLs("listen-peer-urls"), m.URLs("listen-metrics-urls")) {
		if u, err := url.Parse(listen); err == nil && !slices.Contains(ports, u.Port()) {
			ports = append(ports, u.Port())
		}
	}
	return ports
}

// ports finds who holds a port that a component could not get.
func (l *looking) ports() {
	l.Ports = map[string]Process{}
	for _, c := range Components {
		m := l.Manifest(c)
		if m == nil || l.Logs[c].Last("address already in use") == nil {
			continue
		}
		for _, port := range m.Ports() {
			if p, ok := l.listener(port); ok && p.Name != c {
				l.Ports[port] = p
			}
		}
	}
}

// listener returns the process that listens on a TCP port of the node.
func (h *Host) listener(port string) (Process, bool) {
	const local, state, inode, listening = 1, 3, 9, "0A" // see proc_net(5); netlink cannot be asked below --host-root
	fs, err := procfs.NewFS(h.Path("/proc"))
	number, failed := strconv.Atoi(port)
	if err != nil || failed != nil {
		return Process{}, false
	}
	var sockets []string
	for _, table := range []string{"tcp", "tcp6"} {
		text, _ := os.ReadFile(h.Path("/proc/1/net/" + table))
		for line := range strings.Lines(string(text)) {
			if f := strings.Fields(line); len(f) > inode && f[state] == listening && strings.HasSuffix(f[local], fmt.Sprintf(":%04X", number)) {
				sockets = append(sockets, "socket:["+f[inode]+"]")
			}
		}
	}
	all, _ := fs.AllProcs()
	for _, p := range slices.Backward(all) { // systemd may hold the socket of a service, too
		if len(sockets) == 0 {
			break
		}
		open, _ := p.FileDescriptorTargets()
		if slices.ContainsFunc(open, func(target string) bool { return slices.Contains(sockets, target) }) {
			args, _ := p.CmdLine()
			return Process{PID: p.PID, Name: programOf(args)}, true
		}
	}
	return Process{}, false
}
