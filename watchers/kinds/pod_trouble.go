package kinds

import (
	"cmp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// Trouble is what explains a pod that does not work. It is zero for a healthy pod.
type Trouble struct {
	Failing      string        // the first container that cannot start, has failed or is not ready
	Blocked      string        // why that container was never created, such as ImagePullBackOff; empty if it was
	Initializing bool          // an init container runs
	Ran          time.Duration // how long the previous run of [PodState.Container] lasted
	Exited       time.Time     // when that run ended

	// FirstStart is when the kubelet began to start a pod that has neither been ready nor failed since. It is zero for others.
	FirstStart time.Time

	// That container keeps being restarted, although it is ready in between.
	LoopRestarts int32
	LoopEnds     time.Time // without another restart by then, the loop is over

	spec string // in protobuf, so that the pods of a workload share it
}

// InSlowLoop reports whether a container keeps being restarted, however long it runs in between.
func (t *Trouble) InSlowLoop(now time.Time) bool { return t.LoopRestarts > 0 && now.Before(t.LoopEnds) }

// Spec returns the fields that decide about scheduling or, once the pod has a node, about restarts and image pulls.
// Rows of a projection have only those that its cut keeps.
func (t *Trouble) Spec() *corev1.PodSpec {
	spec := &corev1.PodSpec{}
	_ = spec.Unmarshal([]byte(t.spec)) // this package has encoded it

	return spec
}

// SharedSpec is [Trouble.Spec] for callers that change nothing in it. The pods of a workload are read in turn, and share one.
func (t *Trouble) SharedSpec() *corev1.PodSpec {
	last := lastSpec.Load()
	if last == nil || last.id != t.spec {
		last = &decodedSpec{t.spec, t.Spec()}
		lastSpec.Store(last)
	}

	return last.spec
}

type decodedSpec struct {
	id   string
	spec *corev1.PodSpec
}

var lastSpec atomic.Pointer[decodedSpec]

// SpecID is equal for pods with an equal [Trouble.Spec].
func (t *Trouble) SpecID() string { return t.spec }

// What counts as a slow restart loop.
const (
	loopKills    = 3 // by the OOM killer or a liveness probe
	loopRestarts = 5
	loopInterval = 6 * time.Hour // the longest mean time between restarts
	loopMemory   = time.Hour     // the longest time since the last one
)

// mayHaveTrouble does not depend on the fields that rows usually do without.
func mayHaveTrouble(state *PodState, restarts int32) bool {
	switch state.Class {
	case PodPending, PodFailing, PodNotReady:
		return true
	case PodRunning, PodStarting:
		return state.Loops || restarts >= loopKills
	default:
		return false
	}
}

// addTrouble may choose another container as the worst one.
func (p *Projector) addTrouble(state *PodState, o *corev1.Pod, st *podColumns) {
	if st.restarts == 0 && (state.Class == PodStarting || state.Class == PodNotReady && wasNeverReady(o, state.Since)) {
		state.FirstStart = cmp.Or(o.Status.StartTime, &o.CreationTimestamp).Time
	}
	if state.Class == PodStarting {
		runs := func(cs corev1.ContainerStatus) bool { return cs.State.Running != nil }
		state.Initializing = slices.ContainsFunc(o.Status.InitContainerStatuses, runs)
		state.Failing = p.share(failingContainer(o))
	}
	if !mayHaveTrouble(state, st.restarts) {
		return
	}

	if looping, ends := findSlowLoop(o); looping != nil {
		crashesNow := st.worst != nil && (state.Loops || !st.worst.Ready)
		if !crashesNow || looping.Name == st.worst.Name {
			st.worst = looping
			state.LoopRestarts = looping.RestartCount
			state.LoopEnds = ends
		}
	}
	if state.Class == PodRunning && !state.Loops && state.LoopRestarts == 0 {
		return
	}

	if st.worst != nil {
		last := st.worst.LastTerminationState.Terminated
		state.Ran = runTime(last)
		state.Exited = last.FinishedAt.Time
	}

	state.Failing = p.share(failingContainer(o))
	if blocked := findBlocked(o); blocked != nil && state.Class == PodFailing {
		waiting := blocked.State.Waiting
		_, pullError, _ := strings.Cut(waiting.Message, ": ErrImagePull: ")

		state.Failing, state.Blocked = p.share(blocked.Name), p.share(strings.Replace(waiting.Reason, "ErrImagePull", "ImagePullBackOff", 1))
		state.Message = cmp.Or(state.Message, bounded(cmp.Or(pullError, waiting.Message)))
	}
	if encoded, err := diagnosticSpec(&o.Spec).Marshal(); err == nil {
		state.spec = p.shareBytes(encoded)
	}
}

// findBlocked returns a container that the kubelet has never been able to create, or nil. Others may only crash for lack of it.
func findBlocked(o *corev1.Pod) *corev1.ContainerStatus {
	for i := range o.Status.ContainerStatuses {
		cs := &o.Status.ContainerStatuses[i]
		if waiting := cs.State.Waiting; waiting != nil && cs.LastTerminationState.Terminated == nil {
			if strings.Contains(waiting.Reason, "Image") || strings.HasPrefix(waiting.Reason, "CreateContainer") {
				return cs
			}
		}
	}

	return nil
}

// wasNeverReady relies on the kubelet setting Ready to False before it starts any container.
func wasNeverReady(o *corev1.Pod, unreadySince time.Time) bool {
	var lastStart time.Time
	for _, cs := range o.Status.ContainerStatuses {
		if cs.State.Running == nil {
			return false
		}
		if started := cs.State.Running.StartedAt.Time; started.After(lastStart) {
			lastStart = started
		}
	}

	// With all containers ready, only a gate holds a start back. Otherwise the control plane has marked the pod of a silent node.
	awaitsGate := func(gate corev1.PodReadinessGate) bool { return !hasCondition(o, gate.ConditionType) }
	isHeldBack := slices.ContainsFunc(slices.Concat(o.Status.InitContainerStatuses, o.Status.ContainerStatuses), unwell) ||
		slices.ContainsFunc(o.Spec.ReadinessGates, awaitsGate)

	return isHeldBack && !unreadySince.After(lastStart)
}

func runTime(t *corev1.ContainerStateTerminated) time.Duration {
	if t.StartedAt.Unix() <= 0 { // it never started
		return 0
	}

	return t.FinishedAt.Sub(t.StartedAt.Time)
}

func failingContainer(o *corev1.Pod) (name string) {
	for _, list := range [][]corev1.ContainerStatus{o.Status.InitContainerStatuses, o.Status.ContainerStatuses} {
		for _, cs := range list {
			waiting, exited := cs.State.Waiting, cs.State.Terminated
			if waiting != nil && waiting.Message != "" || exited != nil && exited.ExitCode != 0 {
				return cs.Name
			}
			if name == "" && unwell(cs) {
				name = cs.Name
			}
		}
	}

	return name
}

// findSlowLoop returns the container whose loop lasts longest, or nil.
func findSlowLoop(o *corev1.Pod) (looping *corev1.ContainerStatus, ends time.Time) {
	statuses := slices.Concat(o.Status.InitContainerStatuses, o.Status.ContainerStatuses)

	for i := range statuses {
		cs := &statuses[i]
		last := cs.LastTerminationState.Terminated
		if done := cs.State.Terminated; last == nil || done != nil && done.ExitCode == 0 {
			continue
		}

		if window := loopWindow(o, cs); window > 0 && last.FinishedAt.Add(window).After(ends) {
			looping = cs
			ends = last.FinishedAt.Add(window)
		}
	}

	return looping, ends
}

// loopWindow returns how long after its last exit a container is expected to exit again, or 0.
func loopWindow(o *corev1.Pod, cs *corev1.ContainerStatus) time.Duration {
	last := cs.LastTerminationState.Terminated

	switch {
	case wasRebooted(o, cs):
		return 0
	case last.Reason == "OOMKilled" && cs.RestartCount >= loopKills:
		return loopMemory
	case cs.RestartCount >= loopKills && cs.RestartCount < loopRestarts && mayBeProbeKill(o, cs):
		return 2 * runTime(last)
	case cs.RestartCount < loopRestarts:
		return 0
	case last.ExitCode == 0 && ContainerNamed(&o.Spec, cs.Name).LivenessProbe == nil: // a worker that recycles itself
		return 0
	}

	// A shorter mean is that of a crash loop, which may be over.
	mean := last.FinishedAt.Sub(o.CreationTimestamp.Time) / time.Duration(cs.RestartCount)
	ran := runTime(last)
	if mean >= CrashLoop && mean <= loopInterval {
		return loopMemory
	}
	if ran > loopMemory {
		return 0
	}

	return min(2*ran, loopMemory)
}

// mayBeProbeKill reports whether a short run has ended as it does when the kubelet stops it. Many servers then exit with 0.
func mayBeProbeKill(o *corev1.Pod, cs *corev1.ContainerStatus) bool {
	last := cs.LastTerminationState.Terminated
	wasStopped := last.ExitCode == 0 || last.ExitCode == 137 || last.ExitCode == 143

	return wasStopped && runTime(last) < CrashLoop && ContainerNamed(&o.Spec, cs.Name).LivenessProbe != nil
}

// ContainerNamed returns a container or init container, or an empty one.
func ContainerNamed(spec *corev1.PodSpec, name string) *corev1.Container {
	for _, list := range [][]corev1.Container{spec.Containers, spec.InitContainers} {
		for i := range list {
			if list[i].Name == name {
				return &list[i]
			}
		}
	}

	return &corev1.Container{}
}

func diagnosticSpec(spec *corev1.PodSpec) *corev1.PodSpec {
	grace := spec.TerminationGracePeriodSeconds
	kept := &corev1.PodSpec{
		InitContainers:   diagnosticContainers(spec.InitContainers, grace),
		Containers:       diagnosticContainers(spec.Containers, grace),
		Resources:        spec.Resources,
		HostNetwork:      spec.HostNetwork,
		ImagePullSecrets: spec.ImagePullSecrets,
		ReadinessGates:   spec.ReadinessGates,
	}

	if spec.NodeName == "" {
		kept.SchedulerName = spec.SchedulerName
		kept.NodeSelector = spec.NodeSelector
		kept.Affinity = spec.Affinity
		kept.Tolerations = spec.Tolerations
		kept.TopologySpreadConstraints = spec.TopologySpreadConstraints
		kept.Overhead = spec.Overhead
	}

	return kept
}

func diagnosticContainers(all []corev1.Container, grace *int64) (kept []corev1.Container) {
	for _, c := range all {
		kept = append(kept, corev1.Container{
			Name:           c.Name,
			Ports:          c.Ports,
			Resources:      c.Resources,
			RestartPolicy:  c.RestartPolicy,
			LivenessProbe:  diagnosticProbe(c.LivenessProbe, grace),
			ReadinessProbe: diagnosticProbe(c.ReadinessProbe, grace),
			StartupProbe:   diagnosticProbe(c.StartupProbe, grace),
		})
	}

	return kept
}

// diagnosticProbe fills in the effective grace period, and drops the parts in which people put passwords.
func diagnosticProbe(probe *corev1.Probe, podGrace *int64) *corev1.Probe {
	if probe == nil {
		return nil
	}

	probe = probe.DeepCopy()
	probe.TerminationGracePeriodSeconds = cmp.Or(probe.TerminationGracePeriodSeconds, podGrace)

	if probe.Exec != nil {
		probe.Exec.Command = nil
	}
	if get := probe.HTTPGet; get != nil {
		get.HTTPHeaders = nil
		get.Path, _, _ = strings.Cut(get.Path, "?")
	}

	return probe
}
