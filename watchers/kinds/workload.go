package kinds

import (
	"math"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"fathom/watchers/encoded"
)

// All kinds that keep a number of pods running share one row type.
var (
	deploymentKind  = declare(workloadOf("deployments", "Deployment"), (*Projector).deployment)
	replicaSetKind  = declare(workloadOf("replicasets", "ReplicaSet"), (*Projector).replicaSet)
	statefulSetKind = declare(workloadOf("statefulsets", "StatefulSet"), (*Projector).statefulSet)
	daemonSetKind   = declare(workloadOf("daemonsets", "DaemonSet"), (*Projector).daemonSet)
)

// templateFields has the number of the pod template in each kind's spec.
var templateFields = map[schema.GroupResource]protowire.Number{
	appsv1.Resource("deployments"): 3, appsv1.Resource("replicasets"): 3, appsv1.Resource("statefulsets"): 3, appsv1.Resource("daemonsets"): 2,
}

func workloadOf(resource, name string) Kind {
	const containers, image, labels = 2, 2, 11

	gvr := appsv1.SchemeGroupVersion.WithResource(resource)
	template := encoded.Cut{
		encoded.Metadata: encoded.Only(labels),
		encoded.Spec:     encoded.Only().Into(containers, encoded.Only(image)),
	}

	return Kind{Resource: Resource{GVR: gvr, Kind: name, Namespaced: true}, Cut: encoded.Cut{
		encoded.Metadata: encoded.Drop(2, 4, 12).Into(17, encoded.Drop(1, 2, 3, 6, 7, 8)), // as [encoded.CutMeta], but with the times of managedFields
		encoded.Spec:     {templateFields[gvr.GroupResource()]: template},
	}}
}

// Deployments returns a resource of WorkloadRow.
func Deployments() schema.GroupVersionResource { return deploymentKind.GVR }

// ReplicaSets returns a resource of WorkloadRow.
func ReplicaSets() schema.GroupVersionResource { return replicaSetKind.GVR }

// StatefulSets returns a resource of WorkloadRow.
func StatefulSets() schema.GroupVersionResource { return statefulSetKind.GVR }

// DaemonSets returns a resource of WorkloadRow.
func DaemonSets() schema.GroupVersionResource { return daemonSetKind.GVR }

// WorkloadRow is a Deployment, ReplicaSet, StatefulSet or DaemonSet.
type WorkloadRow struct {
	Meta
	Judged
	Kind       string // "Deployment", ...
	Desired    int32
	Current    int32 // pods that exist
	Ready      int32
	Updated    int32
	Available  int32
	Kept       int32 // pods that are meant to keep an old version: below a partition, or until somebody deletes them
	Old        int32 // pods of a Deployment's earlier versions
	Generation int64
	Observed   int64 // status.observedGeneration; less than Generation if the controller has not acted on the latest change
	Paused     bool
	Changed    time.Time // when its spec or status last did
	Down       time.Time // since when a Deployment has had too few available pods; zero if it has enough
	Progressed time.Time // when a Deployment last made progress with an update or a rollback; zero if it is stuck
	Updating   bool      // its pods are being replaced; a Deployment also says whether it makes progress
	Owner      ObjectName
	Images     Names
	Selector   string // in the syntax of a label selector
	Strategy   string
	Problem    string // why pods are missing: the message of a condition (ReplicaFailure, Progressing)

	ProgressDeadline time.Duration // of a Deployment; 0 if it has none
	TimedOut         bool          // its controller reports ProgressDeadlineExceeded

	// IdleLabels are those of the pod template, for a Deployment or StatefulSet that is scaled to 0 and so has no pod to show them.
	IdleLabels Labels
}

// ObjectName returns the name of the workload.
func (w *WorkloadRow) ObjectName() ObjectName {
	return ObjectName{appsv1.GroupName, w.Kind, w.Namespace, w.Name}
}

// AtStrength reports whether all desired pods are ready and updated, and the controller has seen the latest change.
func (w *WorkloadRow) AtStrength() bool {
	return w.Ready >= w.Desired && w.Updated+w.Kept >= w.Desired && w.Old == 0 && w.Available >= w.Desired && w.Observed >= w.Generation
}

func (p *Projector) workload(kind string, m *metav1.ObjectMeta, sel *metav1.LabelSelector, spec *corev1.PodSpec) *WorkloadRow {
	changed := m.CreationTimestamp.Time
	for _, by := range m.ManagedFields {
		if by.Time != nil && by.Time.After(changed) {
			changed = by.Time.Time
		}
	}
	return &WorkloadRow{
		Meta: p.Meta(m), Kind: kind, Changed: changed, Generation: m.Generation, Owner: p.controller(m),
		Images: p.images(spec.Containers), Selector: p.selector(sel),
	}
}

func (p *Projector) deployment(o *appsv1.Deployment) *WorkloadRow {
	r := p.workload("Deployment", &o.ObjectMeta, o.Spec.Selector, &o.Spec.Template.Spec)
	s := &o.Status
	r.Desired, r.Ready = ptr.Deref(o.Spec.Replicas, 1), s.ReadyReplicas
	r.Current = s.Replicas
	r.Updated, r.Available, r.Observed = s.UpdatedReplicas, s.AvailableReplicas, s.ObservedGeneration
	r.Old = max(0, s.Replicas-s.UpdatedReplicas)
	if r.Desired == 0 {
		r.IdleLabels = p.labels(o.Spec.Template.Labels)
	}
	r.Paused, r.Strategy = o.Spec.Paused, p.share(string(o.Spec.Strategy.Type))
	if seconds := ptr.Deref(o.Spec.ProgressDeadlineSeconds, 0); seconds != math.MaxInt32 { // which turns the deadline off
		r.ProgressDeadline = time.Duration(seconds) * time.Second
	}
	for _, c := range s.Conditions {
		r.TimedOut = r.TimedOut || c.Reason == "ProgressDeadlineExceeded"
		switch {
		case c.Type == appsv1.DeploymentAvailable && c.Status == corev1.ConditionFalse:
			r.Down = c.LastTransitionTime.Time
		case c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue: // such as an exceeded quota, which also causes the timeout
			r.Problem = quoted(c.Message, o)
		case c.Type == appsv1.DeploymentProgressing && c.Status == corev1.ConditionFalse && r.Problem == "":
			r.Problem = quoted(c.Message, o)
		case c.Type == appsv1.DeploymentProgressing:
			r.Updating = c.Status == corev1.ConditionTrue && c.Reason != "NewReplicaSetAvailable" // which it keeps after an update
			r.Progressed = c.LastUpdateTime.Time
		}
	}
	return r
}

func (p *Projector) replicaSet(o *appsv1.ReplicaSet) *WorkloadRow {
	r := p.workload("ReplicaSet", &o.ObjectMeta, o.Spec.Selector, &o.Spec.Template.Spec)
	s := &o.Status
	r.Desired, r.Ready = ptr.Deref(o.Spec.Replicas, 1), s.ReadyReplicas
	r.Current = s.Replicas
	r.Updated, r.Available, r.Observed = s.Replicas, s.AvailableReplicas, s.ObservedGeneration
	for _, c := range s.Conditions {
		if c.Type == appsv1.ReplicaSetReplicaFailure && c.Status == corev1.ConditionTrue {
			r.Problem = quoted(c.Message, o)
		}
	}
	return r
}

func (p *Projector) statefulSet(o *appsv1.StatefulSet) *WorkloadRow {
	r := p.workload("StatefulSet", &o.ObjectMeta, o.Spec.Selector, &o.Spec.Template.Spec)
	s := &o.Status
	r.Desired, r.Ready = ptr.Deref(o.Spec.Replicas, 1), s.ReadyReplicas
	r.Current = s.Replicas
	r.Updated, r.Available, r.Observed = s.UpdatedReplicas, s.AvailableReplicas, s.ObservedGeneration
	if r.Desired == 0 {
		r.IdleLabels = p.labels(o.Spec.Template.Labels)
	}
	if o.Spec.MinReadySeconds == 0 { // before 1.22 there is no availableReplicas
		r.Available = max(r.Available, s.ReadyReplicas)
	}
	r.Strategy = p.share(string(o.Spec.UpdateStrategy.Type))
	if o.Spec.UpdateStrategy.Type == appsv1.OnDeleteStatefulSetStrategyType {
		r.Kept = r.Desired
	} else if u := o.Spec.UpdateStrategy.RollingUpdate; u != nil && u.Partition != nil {
		r.Kept = min(*u.Partition, r.Desired)
	}
	r.Updating = r.Updated+r.Kept < r.Desired
	return r
}

func (p *Projector) daemonSet(o *appsv1.DaemonSet) *WorkloadRow {
	r := p.workload("DaemonSet", &o.ObjectMeta, o.Spec.Selector, &o.Spec.Template.Spec)
	s := &o.Status
	r.Desired, r.Ready = s.DesiredNumberScheduled, s.NumberReady
	r.Current = s.CurrentNumberScheduled
	r.Updated, r.Available, r.Observed = s.UpdatedNumberScheduled, s.NumberAvailable, s.ObservedGeneration
	r.Strategy = p.share(string(o.Spec.UpdateStrategy.Type))
	if o.Spec.UpdateStrategy.Type == appsv1.OnDeleteDaemonSetStrategyType {
		r.Kept = r.Desired
	}
	r.Updating = r.Updated+r.Kept < r.Desired
	return r
}
