package rootcause

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/utils/ptr"

	"fathom/watchers"
	"fathom/watchers/kinds"
)

// outdatedRevision finds the pod that a StatefulSet waits for, although its template has been corrected.
func (in *inquiry) outdatedRevision(ctx context.Context) Finding {
	var set appsv1.StatefulSet
	if owner := in.Row.Owner; owner.Kind != "StatefulSet" || in.Row.Class == kinds.PodRunning ||
		!in.get(ctx, kinds.StatefulSets(), in.Pod.Namespace, owner.Name, &set) {
		return Finding{}
	}

	revision, wanted := in.Pod.Labels[appsv1.StatefulSetRevisionLabel], set.Status.UpdateRevision
	if revision == "" || wanted == "" || revision == wanted || set.Spec.PodManagementPolicy == appsv1.ParallelPodManagement {
		return Finding{}
	}

	strategy := set.Spec.UpdateStrategy
	if strategy.Type == appsv1.OnDeleteStatefulSetStrategyType || strategy.RollingUpdate != nil && ptr.Deref(strategy.RollingUpdate.Partition, 0) > 0 {
		return Finding{} // old pods are kept on purpose
	}

	// A deleted pod comes back on the update revision, so that helps only if no pod fails on it.
	query := watchers.Query{GVR: kinds.Pods(), Namespace: in.Pod.Namespace, Labels: appsv1.StatefulSetRevisionLabel + "=" + wanted, FirstPage: true}
	updated, read := watchers.ListRows[*kinds.PodRow](ctx, in.reader, query)
	fails := func(p *kinds.PodRow) bool { return p.ClassAt(in.reader.Now()) != kinds.PodRunning }

	if read.Err != nil || slices.ContainsFunc(updated, fails) {
		return Finding{}
	}

	return Finding{
		Short: "pod " + in.Pod.Name + " is stuck on an old revision",
		Why:   fmt.Sprintf("Pod %s is still on revision %s, not %s.", in.Pod.Name, revision, wanted),
		Next:  "A StatefulSet does not replace an unready pod, so delete the pod.",
	}
}

// hostPortOfOldPod finds a rolling update that waits for itself.
func (in *inquiry) hostPortOfOldPod(ctx context.Context) Finding {
	var deployment appsv1.Deployment
	if owner := in.Row.Workload; owner.Kind != "Deployment" || !strings.Contains(in.Row.Unscheduled, "free ports") ||
		!in.get(ctx, kinds.Deployments(), in.Pod.Namespace, owner.Name, &deployment) || deployment.Spec.Strategy.RollingUpdate == nil {
		return Finding{}
	}

	replicas := int(ptr.Deref(deployment.Spec.Replicas, 1))
	if unavailable, err := intstr.GetScaledValueFromIntOrPercent(deployment.Spec.Strategy.RollingUpdate.MaxUnavailable, replicas, false); err != nil || unavailable > 0 {
		return Finding{}
	}

	// Without a surge, the controller takes an old pod down all the same (ResolveFenceposts).
	if surge, err := intstr.GetScaledValueFromIntOrPercent(deployment.Spec.Strategy.RollingUpdate.MaxSurge, replicas, true); err == nil && surge == 0 {
		return Finding{}
	}

	var holder string
	query := watchers.Query{GVR: kinds.Pods(), Namespace: in.Pod.Namespace, Labels: metav1.FormatLabelSelector(deployment.Spec.Selector), FirstPage: true}
	in.reader.List(ctx, query, watchers.AsTyped("Pod", nil, func(o watchers.Object) {
		const hash = appsv1.DefaultDeploymentUniqueLabelKey

		other := o.(*corev1.Pod)
		isOld := other.Labels[hash] != in.Pod.Labels[hash] && other.Status.Phase == corev1.PodRunning
		if holder == "" && isOld && len(hostPorts(other).Intersection(hostPorts(in.Pod))) > 0 {
			holder = other.Name
		}
	}))
	if holder == "" {
		return Finding{}
	}

	return Finding{
		Short: "hostPort held by its own old pod",
		Why:   "The old pod " + holder + " is still using the port, and maxUnavailable evaluates to 0.",
		Next:  "Set maxUnavailable to 1, or use strategy Recreate.",
	}
}

func hostPorts(pod *corev1.Pod) sets.Set[int32] {
	ports := sets.New[int32]()
	for _, c := range pod.Spec.Containers {
		for _, port := range c.Ports {
			ports.Insert(port.HostPort)
		}
	}

	return ports.Delete(0)
}

func (in *inquiry) lingeringSidecar(context.Context) Finding {
	var completed, running []string
	for _, cs := range in.Pod.Status.ContainerStatuses {
		if exited := cs.State.Terminated; exited != nil && exited.ExitCode == 0 {
			completed = append(completed, cs.Name)
		} else if cs.State.Running != nil {
			running = append(running, cs.Name)
		}
	}

	if in.Row.Owner.Kind != "Job" || completed == nil || running == nil {
		return Finding{}
	}

	return Finding{Why: fmt.Sprintf("Completed: %s. Still running: %s.", strings.Join(completed, ", "), strings.Join(running, ", "))}
}

// defaultedMemoryLimit finds a limit that is in no manifest. The admission plugin records what it has set.
func (in *inquiry) defaultedMemoryLimit(ctx context.Context) Finding {
	isDefaulted := func(part string) bool {
		resources, container, _ := strings.Cut(part, " limit for ")
		return strings.Contains(resources, "memory") && strings.HasSuffix(container, "container "+in.Container)
	}

	if !in.wasOOMKilled() || !slices.ContainsFunc(strings.Split(in.Pod.Annotations["kubernetes.io/limit-ranger"], "; "), isDefaulted) {
		return Finding{}
	}

	source, culprit := "a LimitRange", kinds.ObjectName{}
	query := watchers.Query{GVR: core("limitranges"), Namespace: in.Pod.Namespace}
	in.reader.List(ctx, query, watchers.AsTyped("LimitRange", nil, func(o watchers.Object) {
		for _, limit := range o.(*corev1.LimitRange).Spec.Limits {
			if limit.Default.Memory().Equal(*in.container.Resources.Limits.Memory()) {
				source, culprit = "LimitRange "+o.GetName(), in.local("LimitRange", o.GetName())
			}
		}
	}))

	return Finding{Culprit: culprit, Why: "The container's memory limit is the default set by " + source + "."}
}
