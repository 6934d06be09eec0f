package outage

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"fathom/analysis/finding"
	"fathom/internal/figure"
	"fathom/watchers/host"
)

const (
	fullDisk  = 4 << 20   // free bytes below which writes fail, or are about to
	tightDisk = 128 << 20 // etcd makes each file of its log with 64 MB, one ahead
)

func (r *Report) disks() {
	for _, d := range r.Disks {
		whose, next := "The disk of "+d.Path, "Free some space there; du -xh --max-depth=2 shows what takes it."
		room := fmt.Sprintf("%s: %s of %s free", d.Path, figure.Bytes(d.Free), figure.Bytes(d.Total))
		var said *host.Line
		if d.Etcd {
			whose, next = "etcd's disk ("+d.Path+")", "Free some space there, but delete nothing in the folder member. etcd then starts again by itself; this needs no restore."
			if !r.works(host.Etcd) {
				said = r.Logs[host.Etcd].Last("no space left on device")
			}
		}
		switch {
		case d.ReadOnly:
			r.add(finding.Critical, DiskFull, Disks, whose+" is read-only.", "Look for errors of the disk in dmesg, repair it, and mount it again.")
		case d.NoInodes:
			r.add(finding.Critical, DiskFull, Disks, whose+" is full: it has no inodes left.", "Delete files there that are not needed; du -x --inodes shows where many are.")
		case d.Free < fullDisk, said != nil && d.Free < tightDisk:
			r.add(finding.Critical, DiskFull, Disks, whose+" is full.", next, room, quote(host.Etcd, said))
		case d.Free < tightDisk && (d.Etcd || d.Free < d.Total/10):
			r.add(finding.Warning, DiskFull, Disks, whose+" is nearly full.", "Free some space there.", room)
		}
	}
}

// services judges the container runtime and the kubelet.
func (r *Report) services() {
	unit := r.Runtime.Unit()
	switch p := r.Process(unit); {
	case r.Runtime.Down == "" || r.Distribution != host.Kubeadm && r.kubeletStopped(): // it starts its own runtime
	case p != nil && p.Frozen:
		r.frozen(Runtime, p)
	case r.Distribution != host.Kubeadm:
		r.add(finding.Critical, RuntimeDown, Runtime, "The containerd of "+r.Distribution+" does not answer.", "systemctl restart "+r.Kubelet, r.Runtime.Down)
	case p == nil && r.Unknown[host.OfProcesses] == "":
		r.add(finding.Critical, RuntimeDown, Runtime, unit+" is not running, so no container can be started or stopped. Those that run go on.",
			"systemctl start "+unit, r.Runtime.Down, r.lastWords(unit))
	case strings.Contains(r.Runtime.Down, "unknown service"):
		r.add(finding.Critical, RuntimeDown, Runtime, unit+" runs without its CRI plugin, so the kubelet cannot use it.",
			"Look for cri under disabled_plugins in its configuration, and for errors in journalctl -u "+unit+". Then: systemctl restart "+unit, r.Runtime.Down)
	default:
		r.add(finding.Critical, RuntimeDown, Runtime, unit+" does not answer the kubelet.", "systemctl restart "+unit, r.Runtime.Down, r.lastWords(unit))
	}
	name, words := "The kubelet", r.lastWords(r.Kubelet)
	if r.Distribution != host.Kubeadm {
		name = r.Distribution
	}
	switch p := r.Process(r.KubeletProgram()); {
	case p != nil && p.Frozen:
		r.frozen(r.Kubelet, p)
	case !r.kubeletStopped():
	case r.Has(RuntimeDown) != nil && strings.Contains(words, "runtime"), r.Has(Expired) != nil && strings.Contains(words, "bootstrap kubeconfig"):
	case r.failure(r.Kubelet) != "":
		r.add(finding.Critical, KubeletDown, r.Kubelet, name+" exits: "+sentence(r.failure(r.Kubelet)),
			fmt.Sprintf("Correct that; systemd starts it again. journalctl -u %s has more.", r.Kubelet), words)
	default:
		r.add(finding.Critical, KubeletDown, r.Kubelet, name+" is not running, so nothing on this node is started or restarted.", "systemctl start "+r.Kubelet,
			"it has no process", words)
	}
}

func (r *Report) kubeletStopped() bool {
	return r.HasKubelet && r.Unknown[host.OfProcesses] == "" && r.Process(r.KubeletProgram()) == nil && !r.Health[r.Kubelet].OK()
}

func (r *Report) frozen(part string, p *host.Process) {
	r.add(finding.Critical, Frozen, part, p.Name+" is frozen: its process was stopped by a signal or a debugger.", fmt.Sprintf("kill -CONT %d", p.PID),
		fmt.Sprintf("process %d is in state T", p.PID))
}

var (
	fatal     = regexp.MustCompile(`"command failed" err="(.*)"|level=fatal msg="(.*)"|^F\d{4} [^\]]*\] (.*)|^(?:Error|containerd): (.*)`)
	complaint = regexp.MustCompile(`^E\d{4} `)
)

// failure returns the error with which a unit has last ended, or "" if it was stopped or killed.
func (r *Report) failure(unit string) string {
	lines := r.Journal[unit]
	for i, line := range slices.Backward(lines) {
		if strings.HasPrefix(line, "Stopping ") || strings.Contains(line, "Main process exited, code=killed") {
			break
		}
		if m := fatal.FindStringSubmatch(line); m != nil {
			return unescape(cmp.Or(m[1:]...))
		}
		if complaint.MatchString(line) && i+1 < len(lines) && strings.Contains(lines[i+1], "Main process exited, code=exited") {
			return gist(line)
		}
	}
	return ""
}

// lastWords quotes why a unit has ended, or else the last line of its journal.
func (r *Report) lastWords(unit string) string {
	lines := r.Journal[unit]
	if len(lines) == 0 {
		return ""
	}
	return "journal: " + shortened(cmp.Or(r.failure(unit), lines[len(lines)-1]))
}
