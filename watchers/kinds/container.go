package kinds

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"fathom/watchers/feed"
)

// Containers is how a pod is read whose containers are shown.
var Containers = declare(Kind{Resource: podKind.Resource}, (*Projector).podContainers)

// PodContainers is a single pod with its containers.
type PodContainers struct {
	Meta
	Names      Names      // of its containers
	Containers []feed.Row // of type *ContainerRow
}

// ContainerGroup says what a container is for.
type ContainerGroup uint8

// The groups of containers, in the order in which they are listed.
const (
	MainContainer ContainerGroup = iota
	SidecarContainer
	InitContainer
	DebugContainer // an ephemeral container, as kubectl debug adds
)

// String returns the group as one word.
func (g ContainerGroup) String() string { return [...]string{"main", "sidecar", "init", "debug"}[g] }

// ContainerRow is a container of a pod.
type ContainerRow struct {
	Pod   *PodContainers
	Name  string
	Group ContainerGroup
	Index int // position among the containers of its group
	Image string

	State    string // "Running", "Completed", "CrashLoopBackOff", ...
	Class    PodClass
	Started  time.Time // when the current run began; zero if there is none
	Ready    bool
	Restarts int32
	LastExit *corev1.ContainerStateTerminated // how the last run ended; nil if none has, or it is not known
	Message  string                           // why the container is waiting or has failed

	Probes   string // "startup, readiness, liveness", as far as there are any
	Ports    string // "8080/http, 9090"
	Requests Amount
	Limits   Amount
	Resize   *Resize // nil: it has what it is to have

	steady time.Time // see PodState.Steady
}

// ID returns the pod's UID and the container's name.
func (r *ContainerRow) ID() string { return r.Pod.ID() + "/" + r.Name }

// GetNamespace returns the pod's namespace.
func (r *ContainerRow) GetNamespace() string { return r.Pod.Namespace }

// GetName returns the container's name.
func (r *ContainerRow) GetName() string { return r.Name }

// Base returns the metadata of the pod; see [MetaOf].
func (r *ContainerRow) Base() *Meta { return &r.Pod.Meta }

// StateAt returns the state to show at a given time. As with a pod, it stays the same while the container runs, crashes
// and waits in turn.
func (r *ContainerRow) StateAt(now time.Time) (string, PodClass) {
	recovered := !r.steady.IsZero() && now.Sub(r.steady) >= Recovered
	if e := r.LastExit; r.State == "Running" && r.Restarts > 1 && e != nil && crashedSoon(e) && now.Sub(e.FinishedAt.Time) < CrashLoop && !recovered {
		return StatusCrashLoop, PodFailing
	}
	return r.State, r.Class
}

// Exit returns how the last run ended, such as "exit code 137 (OOMKilled)", or "" if none has ended.
func (r *ContainerRow) Exit() string {
	if r.LastExit == nil {
		return ""
	}
	return ExitOf(r.LastExit)
}

func (p *Projector) podContainers(o *corev1.Pod) *PodContainers {
	o = withMaskedStatus(o)
	r := &PodContainers{Meta: p.Meta(&o.ObjectMeta)}
	add := func(g ContainerGroup, c *corev1.Container, of []corev1.ContainerStatus) {
		row := &ContainerRow{Pod: r, Name: c.Name, Group: g, Index: len(r.Containers), Image: c.Image,
			Probes: probesOf(c), Ports: portsOf(c), Requests: amountOf(c.Resources.Requests), Limits: amountOf(c.Resources.Limits)}
		var st corev1.ContainerStatus // of a container that the kubelet has not reported yet
		for i := range of {
			if of[i].Name == c.Name {
				st = of[i]
			}
		}
		row.setStatus(o, &st)
		row.Resize = resizeOf(o, c, &st)
		r.Names = Names(strings.TrimPrefix(string(r.Names)+","+c.Name, ","))
		r.Containers = append(r.Containers, row)
	}
	for i := range o.Spec.Containers {
		add(MainContainer, &o.Spec.Containers[i], o.Status.ContainerStatuses)
	}
	for i := range o.Spec.InitContainers {
		c, group := &o.Spec.InitContainers[i], InitContainer
		if IsSidecar(c) {
			group = SidecarContainer
		}
		add(group, c, o.Status.InitContainerStatuses)
	}
	for i := range o.Spec.EphemeralContainers {
		c := corev1.Container(o.Spec.EphemeralContainers[i].EphemeralContainerCommon)
		add(DebugContainer, &c, o.Status.EphemeralContainerStatuses)
	}
	return r
}

func (r *ContainerRow) setStatus(pod *corev1.Pod, st *corev1.ContainerStatus) {
	r.Ready, r.Restarts, r.LastExit = st.Ready, st.RestartCount, st.LastTerminationState.Terminated
	switch w, t := st.State.Waiting, st.State.Terminated; {
	case st.State.Running != nil:
		r.State, r.Class, r.Started = "Running", PodRunning, st.State.Running.StartedAt.Time
		if r.LastExit != nil {
			r.steady = readySince(pod, st)
		}
		if !st.Ready && (r.Group == MainContainer || r.Group == SidecarContainer) {
			r.Class = PodNotReady
		}
	case t != nil:
		r.State, r.Class, r.LastExit = terminatedReason(t), PodFailing, t
		if t.ExitCode == 0 {
			r.Class = PodCompleted
		}
		r.Message = bounded(t.Message)
	case pod.Spec.NodeName == "":
		r.State, r.Class = "Pending", PodPending
	case w == nil || w.Reason == "" || w.Reason == "PodInitializing" || w.Reason == "ContainerCreating":
		r.State, r.Class = "Waiting", PodStarting
		if w != nil {
			r.State, r.Message = cmp.Or(w.Reason, r.State), bounded(w.Message)
		}
	default:
		// As in the list of pods, the two states of an image that cannot be pulled are one.
		r.State, r.Class, r.Message = strings.Replace(w.Reason, "ErrImagePull", "ImagePullBackOff", 1), PodFailing, bounded(w.Message)
	}
	if r.Message == "" && r.LastExit != nil && r.LastExit.ExitCode != 0 {
		r.Message = bounded(r.LastExit.Message)
	}
}

func probesOf(c *corev1.Container) string {
	var s []string
	for _, p := range []struct {
		name  string
		probe *corev1.Probe
	}{{"startup", c.StartupProbe}, {"readiness", c.ReadinessProbe}, {"liveness", c.LivenessProbe}} {
		if p.probe != nil {
			s = append(s, p.name)
		}
	}
	return strings.Join(s, ", ")
}

func portsOf(c *corev1.Container) string {
	var s []string
	for _, p := range c.Ports {
		port := fmt.Sprint(p.ContainerPort)
		if p.Protocol != "" && p.Protocol != corev1.ProtocolTCP {
			port += "/" + string(p.Protocol)
		}
		if p.Name != "" {
			port = p.Name + ":" + port
		}
		s = append(s, port)
	}
	return strings.Join(s, ", ")
}

// ExitOf describes how a run ended, such as "exit code 137 (OOMKilled)".
func ExitOf(t *corev1.ContainerStateTerminated) string {
	if t.Reason == "" {
		return fmt.Sprintf("exit code %d", t.ExitCode)
	}
	return fmt.Sprintf("exit code %d (%s)", t.ExitCode, t.Reason)
}

func (p *Projector) debugContainers(ephemeral []corev1.EphemeralContainer) Names {
	var named []corev1.Container
	for i := range ephemeral {
		named = append(named, corev1.Container{Name: ephemeral[i].Name})
	}

	return p.containers(named)
}
