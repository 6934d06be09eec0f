package outage

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"fathom/internal/finding"
	"fathom/internal/kube/componentlog"
	"fathom/watchers/host"
)

func (r *Report) checkRuntime() {
	if r.Runtime.Down == "" {
		return
	}
	unit := r.Runtime.Unit()
	process := r.Process(r.Runtime.Program())
	failure := r.serviceFailure(unit, process)
	down := func(why, next string) { r.add(finding.Critical, RuntimeDown, Runtime, why, next, r.Runtime.Down) }

	switch {
	case process != nil && process.Frozen:
		r.frozen(Runtime, process)
	case r.Distribution != host.Kubeadm && failure == nil && process == nil && !r.Health[r.Kubelet].OK():
		// The server starts its runtime late, so the server's own error comes first.
	case r.Distribution != host.Kubeadm && r.kubeletStopped() && (failure == nil || r.At.Sub(failure.At) > recently):
	case failure != nil:
		down(unit+" failed: "+sentence(gist(failure.Text)), r.adviseOnService(unit, failure))
	case strings.Contains(r.Runtime.Down, "unknown service"):
		why := unit + " is running without its CRI plugin, so the kubelet cannot use it"
		if said := lastWhere(r.serviceLog(unit, process), criPluginFailed.MatchString); said != nil {
			down(why+": "+sentence(gist(said.Text)), "Correct the runtime configuration and restart "+unit+". "+r.readMore(unit))
		} else {
			down(why+".", "Check whether disabled_plugins in the runtime configuration includes cri. "+r.readMore(unit))
		}
	case r.Runtime.Socket != r.Socket && r.Process("containerd") != nil && unit != "cri-docker": // Docker has a containerd
		down("The kubelet's runtime endpoint is not responding, although containerd is running: "+sentence(r.Runtime.Down),
			"Check the container runtime endpoint in "+r.KubeletConfig.File+" and "+host.KubeletFlagsFile+".")
	case process == nil && r.Unknown[host.OfProcesses] == "" && r.Distribution == host.Kubeadm:
		down(unit+" is not running, so containers cannot be started or stopped. Existing containers keep running.", r.adviseStart(unit))
	default:
		down(unit+" is not responding: "+sentence(r.Runtime.Down), r.readMore(unit))
	}
}

var (
	criPluginFailed = regexp.MustCompile(`failed to load plugin.*\.cri\b`)
	// needsAPI matches the kubelet's errors that only follow from not reaching the API server.
	needsAPI = regexp.MustCompile(`CSINode|node "[^"]*" not found|no relationship found`)
)

func (r *Report) kubeletStopped() bool {
	return r.HasKubelet && r.Unknown[host.OfProcesses] == "" && r.Process(r.KubeletProgram()) == nil && !r.Health[r.Kubelet].OK()
}

func (r *Report) kubeletTitle() string {
	if r.Distribution == host.Kubeadm {
		return "The kubelet"
	}
	return r.Distribution
}

// checkKubelet judges the kubelet, or the server process of k3s or RKE2.
func (r *Report) checkKubelet() {
	process := r.Process(r.KubeletProgram())
	failure := r.serviceFailure(r.Kubelet, process)
	config := r.KubeletConfig

	for _, file := range r.Rancher.InvalidFiles { // the parser's error is left out: it may quote the token
		r.add(level(failure != nil || r.kubeletStopped()), BadConfig, r.Kubelet, file+" is not valid YAML.",
			"Correct the file before "+r.Kubelet+" is restarted.")
	}

	switch {
	case process != nil && process.Frozen:
		r.frozen(r.Kubelet, process)
	case failure != nil && needsAPI.MatchString(failure.Text): // left to the node's link
	case failure != nil && r.failed[Runtime] && (strings.Contains(failure.Text, "runtime") || r.Distribution != host.Kubeadm):
	case failure != nil && r.failed[Certificates] && strings.Contains(failure.Text, "bootstrap kubeconfig"):
		r.failed[r.Kubelet] = true
	case failure != nil:
		r.reportKubeletFailure(r.kubeletTitle(), r.Kubelet, failure)
	case r.kubeletStopped():
		why := r.kubeletTitle() + " is not running, so pods on this node cannot be started or restarted."
		r.add(finding.Critical, KubeletDown, r.Kubelet, why, r.adviseStart(r.Kubelet), "no process found")
	case config.IgnoresManifests && slices.ContainsFunc(host.Components, r.fails):
		why := fmt.Sprintf("The kubelet is not reading %s: its staticPodPath is %s.", r.Manifests, cmp.Or(config.StaticPodPath, "not set"))
		r.add(finding.Critical, BadFlag, r.Kubelet, why, "Correct staticPodPath in "+config.File+", then run: systemctl restart kubelet")
	}
}

func (r *Report) reportKubeletFailure(title, service string, failure *host.Line) *Cause {
	return r.add(finding.Critical, KubeletDown, r.Kubelet, title+" failed: "+sentence(gist(failure.Text)),
		r.adviseOnService(service, failure), "logged "+r.ago(failure.At))
}

// checkKubeletHealth judges a kubelet that has not exited, as far as systemd knows.
func (r *Report) checkKubeletHealth() {
	answer := r.Health[r.Kubelet]
	process := r.Process(r.KubeletProgram())
	if answer.URL == "" || answer.OK() || process == nil || r.Node.Ready() && answer.Refused { // it listens elsewhere
		return
	}

	if r.Distribution == host.RKE2 {
		if failure := r.serviceFailure("kubelet", r.Process("kubelet")); failure != nil {
			r.reportKubeletFailure("RKE2's kubelet", "kubelet", failure)
			return
		}
	}

	why := r.kubeletTitle() + " is running, but is failing its health check"
	said := r.serviceComplaint(process)
	if said != nil {
		why += ", and keeps logging: " + gist(said.Text)
	} else if r.At.Sub(process.Started) < startup && r.Distribution == host.Kubeadm {
		return
	}
	r.add(finding.Critical, Unanswered, r.Kubelet, sentence(why), r.adviseOnService(r.Kubelet, said),
		describeAnswer(answer), "started "+r.ago(process.Started))
}

// serviceComplaint returns what keeps the kubelet's unit from serving, or nil. k3s logs a wait for etcd as info.
func (r *Report) serviceComplaint(process *host.Process) *host.Line {
	log := r.serviceLog(r.Kubelet, process).Since(r.At.Add(-recently))
	return cmp.Or(log.Last("Failed to test data store connection", "Failed to test etcd connection"), repeatedError(log, r.At))
}

// adviseStart does not promise that a start helps if the journal, which would show a failure, was not read.
func (r *Report) adviseStart(unit string) string {
	switch service := r.Services[unit]; {
	case service.Masked:
		return fmt.Sprintf("The systemd unit is masked. Run: systemctl unmask %[1]s && systemctl start %[1]s", unit)
	case service.File != "":
		return "rc-service " + unit + " start"
	case r.Unknown[host.OfJournal] != "":
		return fmt.Sprintf("The unit stopped for an unknown reason (%s). See: systemctl status %s", r.Unknown[host.OfJournal], unit)
	}
	return "systemctl start " + unit
}

// adviseOnService points to what an error names. said may be nil.
func (r *Report) adviseOnService(service string, said *host.Line) string {
	more := r.readMore(service)
	if said == nil {
		return more
	}

	text := componentlog.ErrorText(said.Text)
	flag := unknownFlag.FindStringSubmatch(text)
	switch {
	case r.Distribution != host.Kubeadm && service == r.Kubelet && (isDamage(text) || strings.Contains(text, "disk image is malformed")):
		return r.DistributionRecovery()
	case flag != nil && slices.Contains(r.KubeletConfig.FileFlags, flag[1]):
		return "Remove --" + flag[1] + " from " + host.KubeletFlagsFile + ", then run: systemctl restart " + service
	case flag != nil && r.Distribution == host.Kubeadm:
		return "Remove the flag. To see where it is set: systemctl cat " + service
	case strings.Contains(text, "bootstrap kubeconfig"): // only read if the usual one is of no use
		return "Check " + r.KubeletConfig.Kubeconfig + " and its client certificate. " + more
	case service == "containerd" && isDamage(text): // it uses bbolt, like etcd
		return "containerd's own database (meta.db, or a snapshotter's metadata.db) is corrupt; restoring etcd will not help. " + more
	}
	return r.advise(text, more)
}

func (r *Report) frozen(part string, p *host.Process) {
	r.add(finding.Critical, Frozen, part, p.Name+" is frozen: its process was stopped by a signal.",
		fmt.Sprintf("kill -CONT %d", p.PID), fmt.Sprintf("process %d is in state T", p.PID))
}
