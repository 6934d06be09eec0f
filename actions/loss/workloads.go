package loss

import (
	"context"
	"errors"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/actions"
	"fathom/internal/figure"
	"fathom/internal/ownership"
)

// selectorOf returns the label selector of a workload or of its Scale, or "" if it has none.
func selectorOf(o *unstructured.Unstructured) string {
	if plain, _, _ := unstructured.NestedStringMap(o.Object, "spec", "selector"); len(plain) > 0 {
		return labels.Set(plain).String()
	}

	fields, found, _ := unstructured.NestedMap(o.Object, "spec", "selector")
	if !found {
		return stringAt(o, "status", "selector")
	}

	typed, errType := actions.Typed[metav1.LabelSelector](&unstructured.Unstructured{Object: fields})
	selector, err := metav1.LabelSelectorAsSelector(typed)
	if errType != nil || err != nil {
		return ""
	}

	return selector.String()
}

var errNoSelector = errors.New("the object has no pod selector")

// activePods returns the pods of a workload that are neither finished nor terminating.
func (s *Survey) activePods(ctx context.Context, c Change) ([]*corev1.Pod, error) {
	in := selection{c.Target.Namespace, selectorOf(c.Before)}
	if in.selector == "" {
		return nil, errNoSelector
	}

	workload := ownership.Ref{Group: c.Target.Group, Kind: c.Target.Kind, Namespace: in.namespace, Name: c.Target.Name}

	// Only a ReplicaSet with an unusual name has to be read. If it cannot be, the selector decides.
	adopted := func(set ownership.Ref) (ownership.Ref, bool) {
		all, _ := s.replicaSetsIn(ctx, in)
		if i := slices.IndexFunc(all, func(other *appsv1.ReplicaSet) bool { return other.Name == set.Name }); i >= 0 {
			return ownership.ControllerOf(all[i]), true
		}
		return workload, kindOf(c.Target) == deploymentKind && set.IsReplicaSet()
	}

	pods, err := s.podsIn(ctx, in)

	return filter(pods, func(pod *corev1.Pod) bool {
		if !ownership.IsActive(pod) {
			return false
		}

		// An operator may put any chain of owners between its resource and the pods.
		return kindOf(c.Target).isCustom() || ownership.WorkloadOf(pod) == workload ||
			ownership.Owns(workload, ownership.ControllerOf(pod), labels.Set(pod.Labels), adopted)
	}), err
}

// endSurplus ends all but some of a workload's pods, which its controller chooses.
func (s *Survey) endSurplus(ctx context.Context, c Change, keep int) ending {
	pods, err := s.activePods(ctx, c)
	return ending{pods: pods, spared: keep, unread: err}
}

// isReadyReplica is false for a pod that runs to completion, such as a Job's: nobody waits for it to serve.
func isReadyReplica(pod *corev1.Pod) bool {
	completes := pod.Spec.RestartPolicy == corev1.RestartPolicyNever || pod.Spec.RestartPolicy == corev1.RestartPolicyOnFailure
	return !completes && ownership.IsServing(pod) && metav1.GetControllerOfNoCopy(pod) != nil
}

// describeOutages names the workloads whose ready replicas are all among some pods, or among the other marked ones.
func (s *Survey) describeOutages(ctx context.Context, from string, pods []*corev1.Pod) Result {
	ending := map[ownership.Ref]sets.Set[types.UID]{}
	for _, pod := range filter(pods, isReadyReplica) {
		ending[ownership.WorkloadOf(pod)] = sets.New[types.UID]()
	}
	for _, pod := range filter(slices.Concat(pods, s.doomedPods), isReadyReplica) {
		if replicas, affected := ending[ownership.WorkloadOf(pod)]; affected {
			replicas.Insert(pod.UID)
		}
	}

	workloads := slices.Collect(maps.Keys(ending))
	ready := make([]int, len(workloads))
	errs := make([]error, len(workloads))

	actions.AtOnce(workloads, func(i int, workload ownership.Ref) {
		ready[i], errs[i] = s.ready.Get(workload, func() (int, error) { return s.countReady(ctx, workload) })
	})

	var result Result
	var names []string

	for i, workload := range workloads {
		if errs[i] != nil {
			result = unchecked("for other ready replicas", errs[i])
		} else if ready[i] <= len(ending[workload]) {
			names = append(names, workload.Kind+" "+nameFrom(from, workload.Namespace, workload.Name))
		}
	}

	if len(names) > 0 {
		slices.Sort(names)
		result.add(warning(figure.Some(names, maxNamed) + " will have no ready replica: expect downtime."))
	}

	return result
}

// countReady prefers a workload's status, because its namespace may have thousands of pods.
func (s *Survey) countReady(ctx context.Context, workload ownership.Ref) (int, error) {
	if k := builtIn(workload.Group, workload.Kind); k.runsPods() {
		if o, err := actions.GetObject(ctx, s.Cluster, k.target(workload.Namespace, workload.Name), ""); err == nil {
			return numberAt(o, numberAt(o, 0, "status", "numberReady"), "status", "readyReplicas"), nil
		}
	}

	pods, err := s.podsIn(ctx, selection{namespace: workload.Namespace})
	return len(filter(pods, func(pod *corev1.Pod) bool { return isReadyReplica(pod) && ownership.WorkloadOf(pod) == workload })), err
}
