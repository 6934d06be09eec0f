package outage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/internal/kube/componentlog"
	"fathom/internal/logline"
	"fathom/watchers/host"
)

// This file finds components that pass their probes, but do not do their work.

// warmUp is how long a node takes to work after a restart: caches sync, Leases expire, and clients back off.
const warmUp = time.Minute

// hasWarmedUp reports whether the kubelet, the API server and something that began at a time have had their time.
func (r *Report) hasWarmedUp(began ...time.Time) bool {
	api, _ := r.runningSince(host.APIServer)
	began = append(began, api)
	if kubelet := r.Process(r.KubeletProgram()); kubelet != nil {
		began = append(began, kubelet.Started)
	}

	return r.Work != nil && r.Work.At.Sub(slices.MaxFunc(began, time.Time.Compare)) > warmUp
}

// complaint returns the error that explains why a running process does not do its work, or "".
func (r *Report) complaint(log host.Log) string {
	const longestBackOff = 3 * time.Minute

	log = log.Since(r.At.Add(-longestBackOff)).Since(r.dependencyRestarted(r.Kubelet))
	if said := repeatedError(log, r.At); said != nil {
		return gist(said.Text)
	}

	// Informers fail in turns, each with its own text, and CoreDNS logs their errors as information.
	var last string
	seen := map[logline.Class]int{}
	for _, line := range log[max(0, len(log)-50):] {
		isError := componentlog.Parse(line.Text).Level != componentlog.Info || strings.Contains(line.Text, "failed to")
		if !isError || routine.MatchString(line.Text) {
			continue
		}

		class := logline.Classify(line.Text).Class
		if seen[class]++; class != "" && seen[class] > 1 {
			last = line.Text
		}
	}

	return gist(last)
}

func (r *Report) backlogOf(component string) []host.Waiting {
	if r.Work == nil {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(r.Work.Backlog), func(w host.Waiting) bool { return w.Component != component })
}

func (r *Report) checkBacklog(component string) {
	backlog := r.backlogOf(component)
	started, _ := r.runningSince(component)
	if len(backlog) == 0 || r.Has(Webhook, NodeCondition) != nil ||
		!r.hasWarmedUp(started, r.Work.Leaders[component].Acquired.Add(-host.Overdue)) {
		return
	}

	for _, w := range backlog {
		if reason, next := r.explainWaiting(w, started); reason != "" {
			r.reportBacklog(w, len(backlog), reason, next)
			return
		}
	}

	// The other controllers also leave an object alone for reasons of its own, such as a rejected pod.
	isTelling := func(w host.Waiting) bool { return w.Kind == "Pod" || w.Kind == "ReplicaSet" || w.Kind == "Deployment" }
	if i := slices.IndexFunc(backlog, isTelling); i >= 0 {
		r.reportBacklog(backlog[i], len(backlog), "", r.adviseOnIdle(component))
	}
}

func (r *Report) reportBacklog(w host.Waiting, count int, reason, next string) {
	why := fmt.Sprintf("%s is running, but %s %s %s%s", w.Component, w.Kind, w.Name, w.State, prefixed(": ", reason))
	leader := prefixed("the Lease is held by ", r.Work.Leaders[w.Component].Holder)

	isStopped := reason != "" && w.Error == "" && w.Kind != "CSR" // a component that reports in the status does its other work
	r.add(level(isStopped), Stalled, w.Component, sentence(why), next, figure.Plural(count, "object")+" waiting", leader)
}

// otherLeader returns the holder of a component's Lease, if that is not on this node.
func (r *Report) otherLeader(component string) string {
	name, _, _ := strings.Cut(strings.ToLower(r.Work.Leaders[component].Holder), "_")
	if name == strings.ToLower(r.Name) || name == r.Node.Name {
		return ""
	}

	return name
}

func (r *Report) explainWaiting(w host.Waiting, started time.Time) (reason, next string) {
	m, leader := r.Manifest(w.Component), r.Work.Leaders[w.Component]
	other := r.otherLeader(w.Component)

	switch {
	case w.State == host.Unschedulable:
		return shortened(w.Error), r.adviseOnClosedNodes()
	case w.Error != "":
		return shortened(w.Error), r.advise(w.Error, "See :faults.")
	case other != "" && r.Work.At.Sub(leader.Renewed).Abs() > warmUp:
		return fmt.Sprintf("its Lease is held by %s, with renewTime %s", other, stamp(leader.Renewed)),
			"If that instance is gone: kubectl -n kube-system delete lease " + w.Component
	case other != "":
		return "", ""
	case w.Kind == "CSR" && m != nil && cmp.Or(m.Flags["cluster-signing-key-file"], m.Flags["cluster-signing-kubelet-client-key-file"]) == "":
		return "--cluster-signing-key-file is not set", "Set it and --cluster-signing-cert-file in " + m.File + ", or check the external signer."
	case w.Component == host.ControllerManager && m != nil && isDisabled(controllerOf(w.Kind), m.URLs("controllers")):
		return fmt.Sprintf("--controllers=%s disables its controller (%s)", m.Flags["controllers"], place(m, "controllers")),
			"Enable the controller." + startsAgain
	}

	// An error about another object explains nothing. One about the component's own access does.
	log := slices.DeleteFunc(slices.Clone(r.Logs[w.Component].Since(started)), func(l host.Line) bool { return !ownAccess.MatchString(l.Text) })
	if said := r.complaint(log); said != "" {
		return "it keeps logging: " + said, r.advise(said, readLog)
	}
	return "", ""
}

func controllerOf(kind string) string {
	return strings.ToLower(strings.Replace(kind, "CSR", "csrsigning", 1))
}

// isDisabled follows IsControllerEnabled in k8s.io/controller-manager, for a controller that is on by default.
func isDisabled(controller string, flag []string) bool {
	for _, entry := range flag {
		if name, off := strings.CutPrefix(strings.TrimSuffix(entry, "-controller"), "-"); name == controller {
			return off
		}
	}

	return len(flag) > 0 && !slices.Contains(flag, "*")
}

func (r *Report) adviseOnClosedNodes() string {
	var taints []string
	for _, taint := range r.Node.Taints {
		taints = append(taints, taint.ToString())
	}

	switch node := "Node " + r.Node.Name; {
	case r.Node.Cordoned:
		return node + " is cordoned. Uncordon a node in :nodes."
	case len(taints) > 0:
		return node + " has the taint " + figure.Some(taints, 3) + ". Check the workers in :nodes; without any, remove or tolerate the taint."
	default:
		return fmt.Sprintf("%s allows %d pods. Raise the kubelet's maxPods, or add a node.", node, r.Node.MaxPods)
	}
}

func (r *Report) adviseOnIdle(component string) string {
	m := r.Manifest(component)

	switch other := r.otherLeader(component); {
	case other != "":
		return "Run fathom on the leader, " + other + "."
	case m != nil && component == host.Scheduler && m.Paths["config"] != "":
		return "Check that " + m.Paths["config"] + " has a profile with schedulerName default-scheduler. " + readLog
	default:
		return "Check the object's events, and the component's RBAC permissions and flags. " + readLog
	}
}

func (r *Report) checkKubeletAccess() {
	if !r.hasWarmedUp() || r.Work.KubeletError == "" {
		return
	}

	err := r.Work.KubeletError
	next := "Check that port 10250 is open at the Node's address " + r.Node.Address + ", and --kubelet-preferred-address-types."

	switch class := logline.Classify(err).Class; {
	case strings.Contains(err, "tls: internal error"):
		next = "The kubelet has no serving certificate. With serverTLSBootstrap, approve its CSR: kubectl get csr"
	case class == logline.TLS:
		next = "Check the kubelet's serving certificate against --kubelet-certificate-authority and the Node's address."
	case class == logline.Authentication, strings.Contains(err, "credentials"):
		next = "Check --kubelet-client-certificate against the kubelet's authentication.x509.clientCAFile."
	case class == logline.Forbidden, strings.Contains(err, "Forbidden"):
		next = "Grant the user of --kubelet-client-certificate the ClusterRole system:kubelet-api-admin."
	}

	why := "kubectl logs and exec fail, because the API server cannot call this node's kubelet: " + sentence(shortened(err))
	r.add(finding.Warning, NoKubeletAccess, r.Kubelet, why, next)
}

// mentionNewerFiles adds to the causes of running processes. Without a failure, a newer file is only a change in progress.
func (r *Report) mentionNewerFiles() {
	for i := range r.Causes {
		c := &r.Causes[i]
		if !slices.Contains([]string{Stalled, NoLease, Unanswered, NotReady, NoSandbox, NoKubeletAccess, AddonNotReady, NoServices}, c.Cause) {
			continue
		}

		program := cmp.Or(map[string]string{Node: "kubelet", Runtime: "containerd"}[c.Part], c.Part)
		isRejected := logline.Classify(c.Why).Class == logline.Authentication

		for _, file := range r.NewerFiles {
			if file.Program == program || isRejected && file.Program == host.APIServer {
				c.Evidence = append(c.Evidence, fmt.Sprintf("%s was changed %s, after %s started", file.Path, r.ago(file.Changed), file.Program))
				c.Next = fmt.Sprintf("%s does not reload %s; restart it if that file is the fix. %s", file.Program, file.Path, c.Next)
				break
			}
		}
	}
}
