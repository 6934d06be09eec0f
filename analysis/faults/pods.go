package faults

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/analysis/kubelet"
	"fathom/analysis/refs"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

// lately is how long the failure of a pod that has a controller counts. After that, only the controller can tell whether it matters.
const lately = time.Hour

// PodHealth returns the verdict on a pod, but for a fault not its cause, which takes events. It is fast enough to sort 150,000 pods by.
func PodHealth(p *kinds.PodRow, now time.Time) finding.Verdict {
	class := p.ClassAt(now)
	if class == kinds.PodRunning && !p.InSlowLoop(now) {
		return finding.Is(finding.Fine, "")
	}
	since := now.Sub(cmp.Or(p.Since, p.Created))
	switch {
	case p.LacksStatus():
		return statusNotSaved
	case class == kinds.PodCompleted:
		return finding.Is(finding.Resting, "completed")
	case replaced(p), p.Ended() && p.BelongsTo().Kind != "Pod" && since > lately:
		return finding.Is(finding.Resting, "ended")
	case class == kinds.PodTerminating && (p.Since.IsZero() || since < patience): // Since is the end of its grace period
		return finding.Is(finding.Progressing, "terminating")
	case class == kinds.PodRunning, class == kinds.PodTerminating:
		return finding.Faulty(finding.Finding{Severity: finding.Info})
	case p.Stepping && p.BelongsTo().Kind != "Job": // in a job, that is a sidecar which keeps it from ending
		return finding.Is(finding.Fine, "")
	case p.Status == "SchedulingGated":
		return finding.Is(finding.Resting, "gated")
	case class == kinds.PodNotReady && since <= patience && p.InSlowLoop(now):
		return finding.Faulty(finding.Finding{Severity: finding.Info})
	case class != kinds.PodFailing && class != kinds.PodUnknown && (since <= patience || p.Probing):
		return finding.Is(finding.Progressing, "starting")
	}
	return finding.Faulty(finding.Finding{Severity: finding.Critical})
}

// replaced reports whether a pod has failed, and its controller makes another instead, as if it had been deleted.
func replaced(p *kinds.PodRow) bool {
	of := p.BelongsTo()
	return p.Phase == "Failed" && of.Kind != "Pod" && (p.Evicted || refs.MakesPods(of) && of.Kind != "Job")
}

// podFault returns the fault of a pod, or nil.
func (j *Judge) podFault(p *kinds.PodRow, now time.Time) *Fault {
	v := PodHealth(p, now)
	if !v.Health.IsFault() {
		return nil
	}
	return j.fault(p, podResource, v.Severity, j.podReason(p, now))
}

// podReason says what is wrong with a pod that has a fault, or what was wrong with one that has failed.
func (j *Judge) podReason(p *kinds.PodRow, now time.Time) *Reason {
	events := j.eventsOf(p)
	warning := currentWarning(events, now)

	f := j.explainPod(p, events, now)
	if hasNoAnswer := f.Cause == "not ready" || f.Cause == StuckDeletion; hasNoAnswer && warning != nil {
		f.silent = "Event " + warning.Reason
	}
	f.addEvent(warning, j.eventCoverage(p.Namespace))

	n := j.nodes[nodeNamed(p.Node)]
	switch waits := f.Cause == StuckDeletion || p.Message == kinds.NotConfirmed || p.Class == kinds.PodStarting; {
	case p.Class == kinds.PodUnknown, waits && n != nil && n.Lost:
		f = onFailedNode(p, NodeLost, "down")
	case waits && n != nil && !n.Ready:
		f = onFailedNode(p, "node not ready", "not ready")
	}
	if f.node != "" && n != nil && p.Class == kinds.PodTerminating { // the eviction is no new fault
		f.Since = n.Since
	}
	f.Since = cmp.Or(f.Since, p.Since, p.Created)
	return f
}

func onFailedNode(p *kinds.PodRow, cause, state string) *Reason {
	why := "Node " + p.Node + " is " + state
	if p.Class == kinds.PodTerminating {
		why += ", and pod " + p.Name + " is stuck on it"
	}

	return &Reason{Cause: cause, Short: "node " + p.Node + " " + state, Why: why + ".", Culprit: nodeNamed(p.Node), node: p.Node}
}

func eviction(p *kinds.PodRow) *Reason {
	why := &Reason{Cause: "evicted", Short: "evicted: " + p.Message, Why: "Evicted from node " + p.Node + ": " + withPeriod(p.Message)}
	if containsAny(p.Message, "The node was low", "The node had condition") { // and not a limit of the pod's own
		why.Culprit = nodeNamed(p.Node)
	}

	return why
}

// explainPod knows the statuses of pods.
func (j *Judge) explainPod(p *kinds.PodRow, events podEvents, now time.Time) *Reason {
	switch status := strings.TrimPrefix(p.StatusAt(now), "Init:"); {
	case p.Class == kinds.PodTerminating && p.Message != "":
		return &Reason{Cause: StuckDeletion, Short: "deletion blocked by " + p.Message, Why: "Deletion is blocked by " + withPeriod(p.Message)}
	case p.Class == kinds.PodTerminating:
		return &Reason{Cause: StuckDeletion, Short: "stuck in Terminating",
			Why: "Stuck in Terminating: the containers have not exited, or the kubelet has not reported their exit."}
	case status == "CrashLoopBackOff":
		return crash(p, events)
	case status == "ImagePullBackOff", status == "ErrImagePull", status == "InvalidImageName", status == "ErrImageNeverPull", status == "ImageInspectError",
		status == "RegistryUnavailable", status == "SignatureValidationFailed":
		return imagePull(p, events)
	case status == "CreateContainerConfigError":
		return configuration(p)
	case status == "PostStartHookError":
		return failedHook(p, p.Failing)
	case status == "CreateContainerError", status == "RunContainerError", status == "StartError", status == "ContainerCannotRun",
		status == "PreCreateHookError", status == "PreStartHookError":
		return notStarted(p, p.Failing, p.Message)
	case p.Class == kinds.PodPending:
		return j.unscheduled(p, now)
	case p.Class == kinds.PodStarting:
		return starting(p, events, now)
	case p.Class == kinds.PodNotReady && p.InSlowLoop(now) && p.Failing == p.Container:
		return slowLoop(p, events)
	case p.Class == kinds.PodNotReady:
		return notReady(p, events)
	case kubelet.Refusal(p.Status) != "":
		return &Reason{Cause: "admission", Why: kubelet.Refusal(p.Status)}
	case p.Evicted && p.Message != "":
		return eviction(p)
	case p.Class == kinds.PodRunning:
		return slowLoop(p, events)
	case status == "Completed" && !p.Ended() && p.Exit != "":
		return crash(p, events)
	}
	return ended(p)
}

// describeContainer begins a sentence. The name may be empty.
func describeContainer(p *kinds.PodRow, name string) string {
	switch {
	case name != "" && slices.Contains(p.InitContainers.Split(), name):
		return "Init container " + name
	case name != "":
		return "Container " + name
	case p.Containers.Len() == 1 && p.InitContainers == "":
		return "Container " + string(p.Containers)
	default:
		return "A container"
	}
}

// notReady explains why a running pod gets no requests.
func notReady(p *kinds.PodRow, events podEvents) *Reason {
	if p.Message == kinds.NotConfirmed {
		return &Reason{Cause: "not ready", Why: "Node " + p.Node + " may be down: the kubelet is no longer reporting the pod's readiness."}
	}
	if p.GatesReady < p.Gates && p.ReadyCount == p.ContainerCount {
		var gates []string
		for _, gate := range p.SharedSpec().ReadinessGates {
			gates = append(gates, string(gate.ConditionType))
		}
		return &Reason{Cause: "readiness gate", Short: "readiness gate " + strings.Join(gates, " or "),
			Why: "All containers are ready, but readiness gate " + strings.Join(gates, " or ") + " is not True."}
	}

	events = events.ofContainer(p.Failing)
	for _, t := range []probeType{readiness, startup, liveness} { // readiness probes only run after the startup probe has passed
		if failure := events.probeFailure(t); failure != nil {
			why := describeContainer(p, p.Failing) + " is failing its " + t.cause() + describeProbeFailure(p, p.Failing, t, failure)
			return &Reason{Cause: t.cause(), Short: t.summarize(failure), Why: why, probeOutput: t.commandOutput(p, p.Failing, failure)}
		}
	}

	if p.Status == "Completed" || p.Status == "NotReady" {
		return &Reason{Cause: "ended", Short: "a sidecar keeps the pod running",
			Why: "A container has exited, but a sidecar is keeping the pod running. Declare sidecars in initContainers with restartPolicy Always."}
	}
	return &Reason{Cause: "not ready", Why: fmt.Sprintf("%d of %s not ready.", p.ContainerCount-p.ReadyCount, figure.IsAre(int(p.ContainerCount), "container"))}
}

// after returns what follows a part of a text, or the whole text.
func after(s, part string) string {
	if _, rest, ok := strings.Cut(s, part); ok {
		return strings.TrimSpace(rest)
	}
	return s
}
