package kinds

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	resourcehelper "k8s.io/component-helpers/resource"

	"fathom/watchers/encoded"
)

var podKind = declare(Kind{
	Resource: Resource{GVR: corev1.SchemeGroupVersion.WithResource("pods"), Kind: "Pod", Namespaced: true},
	Cut: encoded.Cut{
		// The numbers are fields of the spec and the status.
		2: encoded.Drop(1, 7, 14, 15, 18, 22, 23, 26, 33, 34, 39).Into(2, cutContainer).Into(20, cutContainer),
		3: encoded.Drop(5, 12, 13, 15, 16, 18, 19, 20, 21, 22).Into(2, encoded.Drop(3)).Into(8, cutContainerStatus).Into(10, cutContainerStatus),
	},
}, (*Projector).Pod)

var (
	cutContainer       = encoded.Drop(2, 3, 4, 5, 6, 7, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 25) // keep only name, resources and restartPolicy
	cutContainerStatus = encoded.Drop(6, 7, 8, 10, 11, 12, 13, 14, 15)                                                 // image, ids, resources, mounts
)

// Pods returns the resource of PodRow.
func Pods() schema.GroupVersionResource { return podKind.GVR }

// PodClass groups the many words in a pod's STATUS by what the reader has to do about them.
type PodClass uint8

// The classes of pods.
const (
	PodRunning     PodClass = iota // running and ready
	PodNotReady                    // running, but a container is not ready or the node is lost
	PodStarting                    // scheduled, being created or initialised
	PodPending                     // not scheduled
	PodFailing                     // CrashLoopBackOff, ImagePullBackOff, Error, OOMKilled, ...: needs attention
	PodTerminating                 // being deleted
	PodCompleted                   // finished successfully
	PodUnknown                     // its node does not respond
)

// String returns the class as one word.
func (c PodClass) String() string {
	return [...]string{"running", "not ready", "starting", "pending", "failing", "terminating", "completed", "unknown"}[c]
}

// PodRow is a pod. There may be 150,000 of them, so what many pods have in common is shared.
type PodRow struct {
	Meta
	*PodTemplate // never nil
	*PodState    // never nil
	Restarts     int32
	LastRestart  time.Time // zero if nothing was restarted
	IP           string
	Node         string // empty until the pod is scheduled
}

// CrashLoop is how long after a crash a pod counts as crash-looping. A container that has run for longer is not in a
// loop: the kubelet resets its back-off then.
const CrashLoop = 10 * time.Minute

// crashedSoon reports whether a container has failed soon after its start.
func crashedSoon(t *corev1.ContainerStateTerminated) bool {
	return t.ExitCode != 0 && t.FinishedAt.Sub(t.StartedAt.Time) < CrashLoop
}

// NotConfirmed is the message of a pod that the control plane has marked as not ready. The pod alone does not tell whether its node is back.
const NotConfirmed = "its containers are ready, but the pod was marked as not ready, as happens when a node stops answering"

// StatusCrashLoop is a pod's status while the kubelet waits before it restarts a container.
const StatusCrashLoop = "CrashLoopBackOff"

// CrashLooping reports whether a container keeps crashing. Between crashes it runs for a while, and the pod's status is
// Running.
func (r *PodRow) CrashLooping(now time.Time) bool {
	if !r.Loops { // nearly all pods; a list of 150,000 is sorted by this
		return r.Status == StatusCrashLoop
	}
	over := r.Class == PodTerminating || r.Phase == "Succeeded" || r.Phase == "Failed"
	return r.Status == StatusCrashLoop || !over && now.Sub(r.LastRestart) < CrashLoop
}

// StatusAt returns the status to show at a given time. For a crash-looping pod it stays the same while the container
// runs, crashes and waits in turn. It also tells a running pod that is not ready from one that is.
func (r *PodRow) StatusAt(now time.Time) string {
	if r.CrashLooping(now) {
		return StatusCrashLoop
	}
	if r.Class == PodNotReady && r.Status == "Running" {
		return "NotReady"
	}
	return r.Status
}

// ClassAt returns the pod's class at a given time. A crash-looping pod is failing, even while its container happens to
// run.
func (r *PodRow) ClassAt(now time.Time) PodClass {
	if r.CrashLooping(now) {
		return PodFailing
	}
	return r.Class
}

// PodTemplate is what the pods of a workload have in common. Their rows share one.
type PodTemplate struct {
	Owner          ObjectName // the controller: a ReplicaSet, StatefulSet, Job, ...
	Workload       ObjectName // the Deployment, if Owner is one of its ReplicaSets; otherwise Owner
	QoS            string
	PriorityClass  string
	ServiceAccount string
	Requests       Amount // effective requests, as the scheduler counts them (component-helpers/resource.PodRequests)
	Limits         Amount // zero if there is no limit
	InitContainers Names
	Containers     Names
}

// BelongsTo returns the workload of a pod, or the pod itself if it has none.
func (r *PodRow) BelongsTo() ObjectName {
	if kind := r.Workload.Kind; kind != "" && kind != "Node" { // static pods belong to their node
		return r.Workload
	}
	return podKind.NameOf(r)
}

// EventUID returns the UID that events about the pod have. It is empty for a static pod, for which the kubelet uses a UID of its own.
func (r *PodRow) EventUID() string {
	if r.Owner.Kind == "Node" {
		return ""
	}
	return r.UID
}

// PodState is the state of a pod. Healthy pods share one.
type PodState struct {
	Phase          string // status.phase
	Status         string // the STATUS column as kubectl prints it (CrashLoopBackOff, Init:0/1, Terminating, ...), but with ImagePullBackOff for ErrImagePull
	Class          PodClass
	Loops          bool  // a container was restarted more than once, and has failed soon after its start; see CrashLooping
	Killed         int32 // restarts of a container that was last killed because it used too much memory, if there were several
	Gates          uint8 // number of readiness gates
	GatesReady     uint8 // number of gates whose condition is true
	ReadyCount     int32
	ContainerCount int32 // including sidecars (restartable init containers), as kubectl counts
	NominatedNode  string
	Unscheduled    string    // the scheduler's message while PodScheduled is False
	Since          time.Time // if the pod is in trouble: since when, as far as its status says; if it is being deleted: when it should be gone
	Message        string    // status.message, such as why it was evicted, the message of a failing container, or the finalizers that keep it
}

// nodeLost is the reason that the node lifecycle controller gives pods on a node that does not respond.
const nodeLost = "NodeLost"

func (p *Projector) Pod(o *corev1.Pod) *PodRow {
	tpl := PodTemplate{
		Owner:          p.controller(&o.ObjectMeta),
		QoS:            p.share(string(o.Status.QOSClass)),
		PriorityClass:  p.share(o.Spec.PriorityClassName),
		ServiceAccount: p.share(o.Spec.ServiceAccountName),
		InitContainers: p.containers(o.Spec.InitContainers),
		Containers:     p.containers(o.Spec.Containers),
	}
	tpl.Requests, tpl.Limits = podAmounts(o)
	tpl.Workload = tpl.Owner
	// A Deployment names its ReplicaSets NAME-HASH, with the hash of the pod template.
	if hash := o.Labels["pod-template-hash"]; tpl.Owner.Kind == "ReplicaSet" && hash != "" {
		if name, ok := strings.CutSuffix(tpl.Owner.Name, "-"+hash); ok {
			tpl.Workload.Kind, tpl.Workload.Name = "Deployment", p.share(name)
		}
	}
	meta, ip := p.metaAnd(&o.ObjectMeta, o.Status.PodIP)
	st := podStatus(o)
	return &PodRow{
		Meta:        meta,
		PodTemplate: shareIn(p, p.templates, tpl),
		PodState:    p.podState(o, &st),
		Restarts:    st.restarts,
		LastRestart: st.lastRestart,
		IP:          ip,
		Node:        p.share(o.Spec.NodeName),
	}
}

func (p *Projector) podState(o *corev1.Pod, st *podColumns) *PodState {
	r := PodState{
		Phase: p.share(string(o.Status.Phase)),
		// The kubelet alternates between trying to pull an image and waiting. Show both as one status, with one reason.
		Status:         p.share(strings.Replace(st.reason, "ErrImagePull", "ImagePullBackOff", 1)),
		Class:          classify(o, st),
		Loops:          st.loops(),
		Killed:         st.killed,
		ReadyCount:     st.ready,
		ContainerCount: st.total,
		NominatedNode:  p.share(o.Status.NominatedNodeName),
		Message:        bounded(o.Status.Message),
	}
	for i := range o.Status.Conditions {
		c := &o.Status.Conditions[i]
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse {
			// Every pod of a workload that does not fit has the same message.
			r.Unscheduled = p.share(bounded(c.Message))
		}
	}
	if r.Class != PodRunning && r.Class != PodCompleted { // healthy pods share their state
		r.Since = troubleSince(o)
	}
	for _, g := range o.Spec.ReadinessGates {
		r.Gates++
		if hasCondition(o, g.ConditionType) {
			r.GatesReady++
		}
	}
	if r.Message == "" && r.Loops {
		r.Message = bounded(st.crash)
	}
	if r.Message == "" && r.Class == PodNotReady && st.ready == st.total && r.GatesReady == r.Gates {
		r.Message = NotConfirmed
	}
	if r.Message == "" && r.Class == PodFailing {
		r.Message = bounded(waitingMessage(o))
		if _, why, ok := strings.Cut(r.Message, ": ErrImagePull: "); ok {
			r.Message = why
		}
	}
	if r.Class == PodTerminating {
		r.Message = "" // what it had before no longer matters
		if len(o.Finalizers) > 0 {
			r.Message = "finalizer " + strings.Join(o.Finalizers, ", ")
		}
	}
	if strings.Contains(r.Message, o.Name) { // the message names the pod, so no other has it
		own := r
		return &own
	}
	r.Message = p.share(r.Message)
	return shareIn(p, p.states, r)
}

// troubleSince returns when a pod stopped being ready, or should have been deleted.
func troubleSince(o *corev1.Pod) time.Time {
	if o.DeletionTimestamp != nil {
		return o.DeletionTimestamp.Time
	}
	for i := range o.Status.Conditions {
		if c := &o.Status.Conditions[i]; c.Type == corev1.PodReady {
			return c.LastTransitionTime.Time
		}
	}
	return time.Time{}
}

// podAmounts returns the effective requests, as the scheduler counts them, and the most that the running pod may use. If
// one of its containers has no limit for a resource, the pod has none, unless it has one of its own. For nearly all pods
// only the containers matter for the requests, and these are added up here: the library builds maps for them, which took
// nine tenths of the time to make a row.
func podAmounts(o *corev1.Pod) (requests, limits Amount) {
	var anyCPU, anyMemory bool // a container may use any amount
	add := func(r *corev1.ResourceRequirements) {
		l := amountOf(r.Limits)
		requests, limits = requests.Add(amountOf(r.Requests)), limits.Add(l)
		anyCPU, anyMemory = anyCPU || l.MilliCPU == 0, anyMemory || l.Memory == 0
	}
	for i := range o.Spec.Containers {
		add(&o.Spec.Containers[i].Resources)
	}
	for i := range o.Spec.InitContainers {
		if c := &o.Spec.InitContainers[i]; IsSidecar(c) { // the others have ended
			add(&c.Resources)
		}
	}
	var own Amount
	if o.Spec.Resources != nil {
		own = amountOf(o.Spec.Resources.Limits)
	}
	if anyCPU || own.MilliCPU > 0 && own.MilliCPU < limits.MilliCPU {
		limits.MilliCPU = own.MilliCPU
	}
	if anyMemory || own.Memory > 0 && own.Memory < limits.Memory {
		limits.Memory = own.Memory
	}
	if len(o.Spec.InitContainers) > 0 || len(o.Spec.Overhead) > 0 || o.Spec.Resources != nil {
		requests = amountOf(resourcehelper.PodRequests(o, resourcehelper.PodResourcesOptions{}))
	}
	return requests, limits
}

// podColumns is what kubectl's columns say about a pod.
type podColumns struct {
	reason      string
	ready       int32
	total       int32
	restarts    int32
	lastRestart time.Time
	crashed     time.Time // when a container last failed soon after its start, having been restarted more than once
	crash       string    // how
	killed      int32     // see PodState
}

// loops reports whether that may have been the pod's last restart. Other containers may be restarted for other reasons.
func (st *podColumns) loops() bool {
	return !st.crashed.IsZero() && st.lastRestart.Sub(st.crashed) < CrashLoop
}

// podStatus computes READY, STATUS and RESTARTS as the server prints them for kubectl get pods. The algorithm is that
// of printPod in k8s.io/kubernetes/pkg/printers/internalversion/printers.go (v1.36).
func podStatus(o *corev1.Pod) podColumns {
	st := podColumns{reason: cmp.Or(o.Status.Reason, string(o.Status.Phase)), total: int32(len(o.Spec.Containers))}
	for i := range o.Status.Conditions {
		c := &o.Status.Conditions[i]
		if c.Type == corev1.PodScheduled && c.Reason == corev1.PodReasonSchedulingGated {
			st.reason = corev1.PodReasonSchedulingGated
		}
	}
	for i := range o.Spec.InitContainers {
		if IsSidecar(&o.Spec.InitContainers[i]) {
			st.total++
		}
	}
	initializing, sidecars := initStatus(o, &st)
	if !initializing || hasCondition(o, corev1.PodInitialized) {
		// Completed init containers no longer count, but sidecars do.
		st.restarts, st.lastRestart = sidecars.restarts, sidecars.lastRestart
		mainStatus(o, &st)
	}
	switch {
	case o.DeletionTimestamp != nil && o.Status.Reason == nodeLost:
		st.reason = "Unknown"
	case o.DeletionTimestamp != nil && o.Status.Phase != corev1.PodSucceeded && o.Status.Phase != corev1.PodFailed:
		st.reason = "Terminating"
	}
	return st
}

func (st *podColumns) count(cs *corev1.ContainerStatus) {
	st.restarts += cs.RestartCount
	t := cs.LastTerminationState.Terminated
	if t == nil {
		return
	}
	if st.lastRestart.Before(t.FinishedAt.Time) {
		st.lastRestart = t.FinishedAt.Time
	}
	if cs.RestartCount > 2 && t.Reason == "OOMKilled" {
		st.killed = max(st.killed, cs.RestartCount)
	}
	if cs.RestartCount > 1 && crashedSoon(t) && st.crashed.Before(t.FinishedAt.Time) {
		st.crashed, st.crash = t.FinishedAt.Time, crashText(t)
	}
}

// crashText says how a container terminated, in the words of its status.
func crashText(t *corev1.ContainerStateTerminated) string {
	s := fmt.Sprintf("exit code %d", t.ExitCode)
	if t.Reason != "" && t.Reason != "Error" {
		s = t.Reason + ", " + s
	}
	if t.Message != "" {
		s += ": " + t.Message
	}
	return s
}

// initStatus examines the init containers up to the first that is still running or has failed.
func initStatus(o *corev1.Pod, st *podColumns) (initializing bool, sidecars podColumns) {
	for i := range o.Status.InitContainerStatuses {
		cs := &o.Status.InitContainerStatuses[i]
		st.count(cs)
		sidecar := false
		for j := range o.Spec.InitContainers {
			if c := &o.Spec.InitContainers[j]; c.Name == cs.Name {
				sidecar = IsSidecar(c)
			}
		}
		if sidecar {
			sidecars.count(cs)
		}
		switch t, w := cs.State.Terminated, cs.State.Waiting; {
		case t != nil && t.ExitCode == 0:
			continue
		case sidecar && cs.Started != nil && *cs.Started:
			if cs.Ready {
				st.ready++
			}
			continue
		case t != nil:
			st.reason = "Init:" + terminatedReason(t)
		case w != nil && w.Reason != "" && w.Reason != "PodInitializing":
			st.reason = "Init:" + w.Reason
		default:
			st.reason = fmt.Sprintf("Init:%d/%d", i, len(o.Spec.InitContainers))
		}
		return true, sidecars
	}
	return false, sidecars
}

func mainStatus(o *corev1.Pod, st *podColumns) {
	running, failure := false, ""
	for i := len(o.Status.ContainerStatuses) - 1; i >= 0; i-- {
		cs := &o.Status.ContainerStatuses[i]
		st.count(cs)
		switch {
		case cs.State.Waiting != nil && cs.State.Waiting.Reason != "":
			st.reason = cs.State.Waiting.Reason
		case cs.State.Terminated != nil:
			st.reason = terminatedReason(cs.State.Terminated)
			if cs.State.Terminated.ExitCode != 0 {
				failure = st.reason
			}
		case cs.Ready && cs.State.Running != nil:
			running = true
			st.ready++
		}
	}
	if st.reason != "Completed" {
		return
	}
	switch {
	case running && hasCondition(o, corev1.PodReady):
		st.reason = "Running"
	case failure != "":
		st.reason = failure
	case running:
		st.reason = "NotReady"
	}
}

func terminatedReason(t *corev1.ContainerStateTerminated) string {
	switch {
	case t.Reason != "":
		return t.Reason
	case t.Signal != 0:
		return fmt.Sprintf("Signal:%d", t.Signal)
	}
	return fmt.Sprintf("ExitCode:%d", t.ExitCode)
}

func IsSidecar(c *corev1.Container) bool {
	return c.RestartPolicy != nil && *c.RestartPolicy == corev1.ContainerRestartPolicyAlways
}

func hasCondition(o *corev1.Pod, t corev1.PodConditionType) bool {
	for i := range o.Status.Conditions {
		if o.Status.Conditions[i].Type == t {
			return o.Status.Conditions[i].Status == corev1.ConditionTrue
		}
	}
	return false
}

// unready reports whether a condition means that the pod gets no requests. On a lost node, containers keep their ready
// status for ever.
func unready(c corev1.PodCondition) bool {
	return c.Type == corev1.PodReady && c.Status == corev1.ConditionFalse
}

// classify maps kubectl's status to a class.
func classify(o *corev1.Pod, st *podColumns) PodClass {
	switch st.reason {
	case "Terminating":
		return PodTerminating
	case "Unknown", nodeLost:
		return PodUnknown
	case "Completed", "Succeeded":
		return PodCompleted
	case "ContainerCreating", "PodInitializing":
		return PodStarting
	case "Running":
		if st.ready < st.total || slices.ContainsFunc(o.Status.Conditions, unready) {
			return PodNotReady
		}
		return PodRunning
	case "NotReady":
		return PodNotReady
	case "Pending", corev1.PodReasonSchedulingGated:
		if o.Spec.NodeName == "" {
			return PodPending
		}
		return PodStarting
	}
	if strings.HasPrefix(st.reason, "Init:") && strings.Contains(st.reason, "/") {
		return PodStarting
	}
	return PodFailing
}

// waitingMessage returns the message of the first container that is waiting or has terminated for a bad reason.
func waitingMessage(o *corev1.Pod) string {
	for _, list := range [][]corev1.ContainerStatus{o.Status.InitContainerStatuses, o.Status.ContainerStatuses} {
		for i := range list {
			if w := list[i].State.Waiting; w != nil && w.Message != "" {
				return w.Message
			}
			if t := list[i].State.Terminated; t != nil && t.ExitCode != 0 && (t.Message != "" || t.Reason == "Error") {
				return cmp.Or(t.Message, crashText(t))
			}
		}
	}
	return ""
}

// HoldsNode reports whether the pod takes up room on a node, as the scheduler counts: it is on one and has not
// finished.
func (r *PodRow) HoldsNode() bool {
	return r.Node != "" && r.Phase != "Succeeded" && r.Phase != "Failed"
}
