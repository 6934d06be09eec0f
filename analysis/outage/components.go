package outage

import (
	"cmp"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/internal/kube/componentlog"
	"fathom/watchers/host"
)

func (r *Report) componentLink(component string, needs ...string) link {
	return link{
		name:     component,
		needs:    needs,
		faults:   func() { r.checkComponentFaults(component) },
		symptoms: func() { r.checkComponentSymptoms(component) },
	}
}

// works reports whether a component is known to work.
func (r *Report) works(component string) bool {
	if a := r.Health[component]; a.URL != "" {
		// A server that has not loaded its RBAC rules yet answers 403, however it is doing.
		return a.OK() && (a.Code != http.StatusForbidden || !r.isStarting(component))
	}
	if own := r.Local(); component == host.Etcd && own != nil {
		return own.Answers
	}
	runs := r.Runs(component)
	return len(runs) > 0 && runs[0].Running
}

// fails reports whether a component is known not to work.
func (r *Report) fails(component string) bool {
	return r.Manifest(component) != nil && !r.works(component) && (r.Health[component].URL != "" || r.containersKnown())
}

func isController(component string) bool {
	return component == host.ControllerManager || component == host.Scheduler
}

// currentExit explains the exit that keeps a component from working, or is nil. A crash loop can pass through a
// healthy phase: controllers answer before they start their work, and memory runs out later.
func (r *Report) currentExit(component string) *Cause {
	last := r.lastAttempt(component)
	if last == nil {
		return nil
	}
	if _, running := r.runningSince(component); running && lastWhere(last.log, componentlog.LostLease.MatchString) != nil {
		return nil // if the reason lasts, the new run logs it
	}

	if r.works(component) {
		if last.lasted() > 2*time.Minute {
			return nil
		}
		if !last.outOfMemory() && (!isController(component) || exitLine(last.log) == nil || last.lostItsDependency()) {
			return nil
		}
	}
	return r.explainExit(component)
}

func (a *attempt) lostItsDependency() bool {
	said := exitLine(a.log)
	return said != nil && !a.outOfMemory() && lostDependency.MatchString(said.Text)
}

func (r *Report) checkComponentFaults(c string) {
	r.checkManifest(c)

	exit := r.currentExit(c)
	switch p := r.Process(c); {
	case r.isDown(c):
	case p != nil && p.Frozen:
		r.frozen(c, p)
	case r.fails(c) && r.checkRefusal(c):
	case exit == nil || exit.Cause == Exits:
	case exit.Cause != DataDamaged || !r.failed[Disks]:
		r.Causes = append(r.Causes, *exit)
	}

	switch c {
	case host.Etcd:
		r.checkEtcdUnit()
		r.checkStore()
	case host.APIServer:
		r.etcdServers()
	}
}

func (r *Report) checkComponentSymptoms(c string) {
	if c == host.APIServer {
		r.checkWebhook()
	}
	m := r.Manifest(c)
	if m == nil || r.isDown(c) {
		return
	}

	_, running := r.runningSince(c)
	exit := r.currentExit(c)
	switch {
	case r.fails(c) && !running && r.cannotStartPods() && exit == nil:
		r.failed[c] = true
	case exit != nil && r.exitIsOvertaken(c) && !running:
		r.reportWaiting(m)
	case exit != nil && !r.exitIsOvertaken(c):
		r.Causes = append(r.Causes, *exit)
	case r.checkProbes(m):
	case !r.fails(c):
		r.checkLeaderElection(m)
	case !running && r.containersKnown():
		r.reportWaiting(m)
	default:
		r.reportUnready(m)
	}
}

// exitIsOvertaken reports whether a component exited for want of a server that has been restarted since.
func (r *Report) exitIsOvertaken(component string) bool {
	last := r.lastAttempt(component)
	return last.lostItsDependency() && r.dependencyRestarted(component).After(last.Finished)
}

// checkLeaderElection finds a controller that passes its probes but cannot take its Lease, and so does nothing.
func (r *Report) checkLeaderElection(m *host.Manifest) {
	const retries = 15 * time.Second // it tries every two to four seconds, and an attempt may take five
	if !isController(m.Component) || r.isStarting(host.APIServer) {
		return
	}

	failures := leaseErrors(r.currentLog(m.Component))
	if len(failures) < 2 || len(failures.Since(r.At.Add(-retries))) == 0 {
		return
	}

	why := m.Component + " is running, but cannot acquire its leader Lease: " + sentence(gist(failures[len(failures)-1].Text))
	r.add(finding.Critical, NoLease, m.Component, why,
		"Check the server URL and credentials in "+cmp.Or(m.Paths["kubeconfig"], "its kubeconfig")+", and that user's RBAC permissions on Leases. "+readLog)
}

// leaseErrors returns the errors of the leader election since the Lease was last acquired.
func leaseErrors(log host.Log) (failures host.Log) {
	for _, line := range log {
		switch {
		case !componentlog.IsOfElection(line.Text):
		case componentlog.Parse(line.Text).Level == componentlog.Error:
			failures = append(failures, line)
		case strings.Contains(line.Text, "acquired lease"):
			failures = nil
		}
	}
	return failures
}

// answersOtherwise reports whether a component has served another request than its main probe.
func (r *Report) answersOtherwise(m *host.Manifest) bool {
	if m.Component == host.Etcd { // its /livez also passes without a quorum
		return r.Local() != nil && r.Local().Leader != 0
	}
	return slices.ContainsFunc(m.Probes, func(p host.Probe) bool { return r.Probed[p.URL].Code == http.StatusOK })
}

// reportUnready reports a component that may be running, but does not serve.
func (r *Report) reportUnready(m *host.Manifest) {
	c := m.Component
	answer := r.Health[c]
	evidence := []string{describeAnswer(answer)}
	if started, _ := r.runningSince(c); !started.IsZero() {
		evidence = append(evidence, "started "+r.ago(started))
	}

	if p := r.Process(c); p != nil && r.At.Sub(m.Changed) < settles && differing(m.Flags, p.Flags) != "" {
		why := fmt.Sprintf("%s is being replaced, because %s was changed %s. Changed flags: %s.",
			c, path.Base(m.File), r.ago(m.Changed), differing(m.Flags, p.Flags))
		r.add(finding.Critical, Unanswered, c, why, "Check these flags. The new container starts after the old one exits.", evidence...)
		return
	}

	log := r.currentLog(c)
	needsEtcd := answer.Code == 0 || strings.Contains(strings.Join(answer.Failing, " "), "etcd")
	if dial := etcdDialError(log); c == host.APIServer && needsEtcd && dial != nil {
		r.Causes = append(r.Causes, *r.explainEtcdConnection(Unanswered, dial, evidence...))
		return
	}

	why := c + " is not responding" + prefixed(" at ", answer.URL)
	if answer.TimedOut {
		why += " within 2s"
	}
	if answer.TimedOut && r.answersOtherwise(m) { // the kubelet waits longer
		r.add(finding.Warning, Unanswered, c, why+", but is serving other requests.", "Check the node's load and disk latency. "+readLog)
		return
	}
	if answer.Code != 0 {
		why = c + " is not ready"
	}
	if said := repeatedError(log, r.At); said != nil {
		r.add(finding.Critical, Unanswered, c, why+", and keeps logging: "+sentence(gist(said.Text)), r.adviseOnStorage(m, said), evidence...)
		return
	}

	next := readLog
	if missing := r.missingLog(c); missing != "" {
		evidence = append(evidence, missing)
		next = r.adviseOnMissingLog()
	}

	why += prefixed(": failing ", figure.Some(answer.Failing, 3))
	switch unknown := r.Unknown[host.OfContainers]; {
	case unknown != "":
		why += ", and the cause is unknown: " + unknown
		next = ""
	case r.isStarting(c), isController(c) && r.isStarting(host.APIServer):
		next = "The control plane is starting; wait a moment."
	case answer.Code == 0 && !answer.Refused:
		next += " If the logs show no errors, check the node's load and firewall rules."
	}
	r.add(finding.Critical, Unanswered, c, why+".", next, evidence...).seenByClients = true
}

func describeAnswer(a host.Answer) string {
	if a.Code == 0 {
		return prefixed(a.URL+": ", a.Err)
	}
	return fmt.Sprintf("%s: HTTP %d%s", a.URL, a.Code, prefixed(", failing: ", strings.Join(a.Failing, ", ")))
}
