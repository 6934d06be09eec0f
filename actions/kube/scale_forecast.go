package kube

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/actions"
	"fathom/analysis/schedule"
	"fathom/cluster"
	"fathom/cluster/typed"
	"fathom/internal/figure"
	"fathom/internal/ownership"
)

func previewScale(ctx context.Context, c *cluster.Cluster, t actions.Target, before, after *unstructured.Unstructured) []string {
	added := int(replicas(after) - replicas(before))
	if added <= 0 {
		return nil
	}

	ctx, cancel := forecastTime(ctx)
	defer cancel()

	lines := []string{figure.Plural(added, "pod") + " will be created."}
	selector, _, _ := unstructured.NestedString(before.Object, "status", "selector")

	workload, err := actions.GetObject(ctx, c, t, "")
	if err != nil {
		return append(lines, "No forecast of how many fit: "+cluster.Explain(err)+".")
	}

	pod, unjudged, err := nextPod(workload, templatePod(ctx, c, workload), newestPod(ctx, c, t, selector))
	if err != nil {
		return append(lines, "No forecast of how many fit: "+cluster.Explain(err)+".")
	}

	growth := schedule.Grow(ctx, c.Kube().EachOfKind, pod, added)
	growth.Unjudged = append(growth.Unjudged, unjudged...)
	growth.IsOrdered, growth.Doubt = isOrderedReady(workload), cmp.Or(doubtScaleUp(workload), growth.Doubt)

	return append(lines, growth.Lines()...)
}

func isOrderedReady(workload *unstructured.Unstructured) bool {
	policy, _, _ := unstructured.NestedString(workload.Object, "spec", "podManagementPolicy")
	return workload.GetKind() == "StatefulSet" && policy != string(appsv1.ParallelPodManagement)
}

func statusCount(workload *unstructured.Unstructured, field string) int64 {
	count, _, _ := unstructured.NestedInt64(workload.Object, "status", field)
	return count
}

// doubtScaleUp says why a workload's controller may not simply add pods of its template, or returns "".
func doubtScaleUp(workload *unstructured.Unstructured) string {
	existing, updated := statusCount(workload, "replicas"), statusCount(workload, "updatedReplicas")
	unready := existing - statusCount(workload, "readyReplicas")
	partition, _, _ := unstructured.NestedInt64(workload.Object, "spec", "updateStrategy", "rollingUpdate", "partition")

	switch kind := workload.GroupVersionKind(); {
	case workload.GetDeletionTimestamp() != nil:
		return "the " + kind.Kind + " is being deleted"
	case kind.Group != appsv1.GroupName && kind.Group != "":
		return "depends on the " + kind.Kind + "'s controller"
	case isOrderedReady(workload) && unready > 0:
		return "OrderedReady waits for " + figure.Plural(int(unready), "unready pod")
	case kind.Kind == "Deployment" && updated < existing:
		return "during a rollout, old ReplicaSets are scaled too"
	case partition > existing && updated < existing:
		return "pods below the partition get the old revision"
	default:
		return ""
	}
}

// forecastTime leaves half of a confirmation's time to the safety check and the other targets.
func forecastTime(ctx context.Context) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		return context.WithTimeout(ctx, time.Until(deadline)/2)
	}

	return context.WithCancel(ctx)
}

// nextPod returns a pod like those that a workload would create. Its newest one also has what admission adds, such as sidecars.
// template and newest may be nil.
func nextPod(workload *unstructured.Unstructured, template, newest *corev1.Pod) (pod *corev1.Pod, unjudged []string, err error) {
	switch {
	case newest == nil && template == nil:
		return nil, nil, errors.New("it has neither a pod nor a pod template")
	case template == nil:
		pod = schedule.Successor(newest)
	case template.Spec.NodeName != "":
		return nil, nil, errors.New("its pods set nodeName, and bypass the scheduler")
	default:
		if pod = asCreated(workload, template, newest); pod == nil {
			pod, unjudged = schedule.Successor(template), []string{"what admission adds to its pods"}
		}
	}

	_, hasClaimTemplates, _ := unstructured.NestedSlice(workload.Object, "spec", "volumeClaimTemplates")
	if dropOwnClaims(pod, template) || hasClaimTemplates {
		unjudged = append(unjudged, "each new pod's own volumes and devices")
	}

	return pod, unjudged, nil
}

// asCreated returns a pod as it was when it had been admitted, or nil unless it is from the workload's present template.
func asCreated(workload *unstructured.Unstructured, template, pod *corev1.Pod) *corev1.Pod {
	if pod == nil {
		return nil
	}

	if pod = schedule.Successor(pod); schedule.WasResized(pod) {
		pod = schedule.WithResourcesOf(pod, template)
	}
	pod.Spec.SchedulingGates = template.Spec.SchedulingGates

	isCurrent := statusCount(workload, "updatedReplicas") > 0
	if kind := workload.GetKind(); kind == "StatefulSet" {
		revision, _, _ := unstructured.NestedString(workload.Object, "status", "updateRevision")
		isCurrent = pod.Labels[appsv1.StatefulSetRevisionLabel] == revision
	} else if kind != "Deployment" {
		isCurrent = schedule.IsPlacedLike(pod, &template.Spec)
	}

	if !isCurrent {
		return nil
	}
	return pod
}

// templatePod returns nil if a workload has no pod template.
func templatePod(ctx context.Context, c *cluster.Cluster, workload *unstructured.Unstructured) *corev1.Pod {
	var template corev1.PodTemplateSpec

	fields, _, _ := unstructured.NestedMap(workload.Object, "spec", "template")
	if runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &template) != nil || len(template.Spec.Containers) == 0 {
		return nil
	}

	var ranges []*corev1.LimitRange
	list := typed.CoreV1(c.Kube().REST()).LimitRanges(workload.GetNamespace()).List
	_ = cluster.Each(ctx, list, func(r *corev1.LimitRange) { ranges = append(ranges, r) }) // they only fill what the template leaves out

	return schedule.PodOf(&template, workload.GetNamespace(), ranges)
}

// newestPod returns nil if none can be read.
func newestPod(ctx context.Context, c *cluster.Cluster, t actions.Target, selector string) (newest *corev1.Pod) {
	if selector == "" {
		return nil
	}

	list := func(ctx context.Context, o metav1.ListOptions) (*corev1.PodList, error) {
		o.LabelSelector = selector
		return typed.CoreV1(c.Kube().REST()).Pods(t.Namespace).List(ctx, o)
	}

	workload := ownership.Ref{Group: t.Group, Kind: t.Kind, Namespace: t.Namespace, Name: t.Name}
	_ = cluster.Each(ctx, list, func(pod *corev1.Pod) {
		isOwn := t.Group != "apps" || ownership.Owns(workload, ownership.ControllerOf(pod), labels.Set(pod.Labels), nil)
		if isOwn && pod.DeletionTimestamp == nil && (newest == nil || pod.CreationTimestamp.After(newest.CreationTimestamp.Time)) {
			newest = pod
		}
	})

	return newest
}

// dropOwnClaims removes the claims that another replica would not share, and reports whether there were any.
func dropOwnClaims(pod, template *corev1.Pod) bool {
	spec := &pod.Spec
	before := len(spec.Volumes) + len(spec.ResourceClaims)

	spec.Volumes = slices.DeleteFunc(slices.Clone(spec.Volumes), func(own corev1.Volume) bool {
		isShared := template != nil && slices.ContainsFunc(template.Spec.Volumes, func(v corev1.Volume) bool {
			return v.PersistentVolumeClaim != nil && own.PersistentVolumeClaim != nil && *v.PersistentVolumeClaim == *own.PersistentVolumeClaim
		})
		return own.Ephemeral != nil || own.PersistentVolumeClaim != nil && !isShared
	})
	spec.ResourceClaims = slices.DeleteFunc(spec.ResourceClaims, func(c corev1.PodResourceClaim) bool { return c.ResourceClaimName == nil })

	return len(spec.Volumes)+len(spec.ResourceClaims) < before
}
