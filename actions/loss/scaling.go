package loss

import (
	"context"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"fathom/actions"
	"fathom/internal/figure"
)

// A StatefulSet with whenScaled: Delete deletes the PVCs of the pods that it removes, whatever makes it remove them
// (kubernetes pkg/controller/statefulset/stateful_set_utils.go).

const retentionField = "persistentVolumeClaimRetentionPolicy"

// anyReplicas stands for pods of any ordinal.
const anyReplicas int32 = math.MaxInt32 / 2

func deletesWhenScaled(set *appsv1.StatefulSet) bool {
	return retention(set).WhenScaled == appsv1.DeletePersistentVolumeClaimRetentionPolicyType && len(set.Spec.VolumeClaimTemplates) > 0
}

func (s *Survey) checkScaleDown(ctx context.Context, c Change) (Result, error) {
	was, errWas := actions.Typed[appsv1.StatefulSet](c.Before)
	is, err := actions.Typed[appsv1.StatefulSet](c.After)
	if err = errors.Join(errWas, err); err != nil {
		return Result{}, err
	}

	// A new policy also applies to the pods that are still on their way out.
	scalingDown := was.Status.Replicas > ptr.Deref(was.Spec.Replicas, 1)
	if scalingDown && !deletesWhenScaled(was) {
		was.Spec.Replicas = new(anyReplicas)
	}

	from, to := ordinals(was)
	start, end := ordinals(is)
	keepsAllPods := start <= from && to <= end
	if !deletesWhenScaled(is) || keepsAllPods {
		return Result{}, nil
	}

	return lost(s.describeRemovedClaims(ctx, c.Target.Namespace, was, func(n int) bool { return n < start || n >= end })...), nil
}

// describeRemovedClaims names the PVCs of those pods of a StatefulSet that are removed.
func (s *Survey) describeRemovedClaims(ctx context.Context, namespace string, set *appsv1.StatefulSet, removed func(ordinal int) bool) []string {
	const why = retentionField + " is set to whenScaled: Delete."

	all, err := s.claimsIn(ctx, namespace)
	if err != nil {
		s.willDelete(namespace, "")
		return []string{"The removed pods' PVCs will be deleted, and their data may be lost (could not list PVCs).", why}
	}

	deleted := slices.DeleteFunc(slices.Clone(all), func(claim *corev1.PersistentVolumeClaim) bool {
		n, ofSet := ordinalOf(claim, set)
		return !ofSet || !removed(n)
	})
	if len(deleted) == 0 {
		return nil
	}

	return append(s.fates(ctx, deleted), why)
}

// checkAdoption finds orphaned pods that a new StatefulSet adopts and then removes.
func (s *Survey) checkAdoption(ctx context.Context, c Change) (Result, error) {
	if c.Before != nil {
		return Result{}, nil
	}

	set, err := actions.Typed[appsv1.StatefulSet](c.After)
	if err != nil || !deletesWhenScaled(set) {
		return Result{}, err
	}

	start, end := ordinals(set)
	surplus := map[int]bool{}
	var names []string

	pods := actions.Target{Version: "v1", Resource: "pods", Namespace: c.Target.Namespace}
	err = eachMetadata(ctx, s.Cluster, pods, func(pod *metav1.PartialObjectMetadata) {
		suffix, named := strings.CutPrefix(pod.Name, set.Name+"-")
		n, err := strconv.Atoi(suffix)
		if outside := n < start || n >= end; named && err == nil && outside {
			surplus[n] = true
			names = append(names, pod.Name)
		}
	})
	if err != nil {
		return Result{}, fmt.Errorf("cannot list pods: %w", err)
	}
	if len(names) == 0 {
		return Result{}, nil
	}

	set.Spec.Ordinals = nil
	set.Spec.Replicas = new(anyReplicas)
	claims := s.describeRemovedClaims(ctx, c.Target.Namespace, set, func(n int) bool { return surplus[n] })

	return lostBecause("The StatefulSet will adopt and remove Pod "+figure.Some(names, maxNamed)+".", claims), nil
}

// lostBecause puts a cause before the lines about a loss, if there are any.
func lostBecause(cause string, lines []string) Result {
	if len(lines) == 0 {
		return Result{}
	}

	return lost(append([]string{cause}, lines...)...)
}

// checkRetention warns of a policy that deletes PVCs later. With an autoscaler, nobody will be asked again.
func (s *Survey) checkRetention(ctx context.Context, c Change) (Result, error) {
	var result Result

	if c.becomes("Delete", "spec", retentionField, "whenDeleted") {
		result.Warnings = append(result.Warnings, "From now on, deleting the StatefulSet also deletes its PVCs (whenDeleted: Delete).")
	}
	if !c.becomes("Delete", "spec", retentionField, "whenScaled") {
		return result, nil
	}
	result.Warnings = append(result.Warnings, "From now on, scaling down deletes the removed pods' PVCs (whenScaled: Delete).")

	autoscalers, err := s.autoscalersOf(ctx, c.Target)
	if err != nil {
		result.Warnings = append(result.Warnings, unreadAutoscalers)
	}

	for _, hpa := range autoscalers {
		found, err := s.checkLowerBound(ctx, "HorizontalPodAutoscaler "+hpa.Name, c.Target, c.After, int(ptr.Deref(hpa.Spec.MinReplicas, 1)))
		if err != nil {
			return result, err
		}
		result.Lost = append(result.Lost, found.Lost...)
	}

	return result, nil
}

// checkAutoscaler is for a HorizontalPodAutoscaler, and for KEDA's ScaledObject.
func (s *Survey) checkAutoscaler(ctx context.Context, c Change) (Result, error) {
	if stringAt(c.After, "spec", "scaleTargetRef", "kind") != "StatefulSet" || !mayScaleLower(c) {
		return Result{}, nil
	}

	target := actions.Target{Kind: "StatefulSet", Group: "apps", Version: "v1", Resource: "statefulsets"}
	target.Namespace = c.Target.Namespace
	target.Name = stringAt(c.After, "spec", "scaleTargetRef", "name")

	set, err := actions.GetObject(ctx, s.Cluster, target, "")
	if apierrors.IsNotFound(err) {
		return Result{}, nil
	} else if err != nil {
		return Result{}, err
	}

	least, _ := replicaBounds(c.After)
	return s.checkLowerBound(ctx, "The autoscaler", target, set, least)
}

func (s *Survey) checkLowerBound(ctx context.Context, autoscaler string, t actions.Target, o *unstructured.Unstructured, least int) (Result, error) {
	set, err := actions.Typed[appsv1.StatefulSet](o)
	if err != nil {
		return Result{}, err
	}

	start, end := ordinals(set)
	if !deletesWhenScaled(set) || start+least >= end {
		return Result{}, nil
	}

	claims := s.describeRemovedClaims(ctx, t.Namespace, set, func(n int) bool { return n >= start+least })
	return lostBecause(fmt.Sprintf("%s can scale %s down to %d. If it does:", autoscaler, t, least), claims), nil
}

func replicaBounds(autoscaler *unstructured.Unstructured) (least, most int) {
	if autoscaler.GetKind() != "ScaledObject" {
		return numberAt(autoscaler, 1, "spec", "minReplicas"), numberAt(autoscaler, 0, "spec", "maxReplicas")
	}

	if paused, err := strconv.Atoi(autoscaler.GetAnnotations()["autoscaling.keda.sh/paused-replicas"]); err == nil {
		return paused, paused
	}

	least = numberAt(autoscaler, 0, "spec", "minReplicaCount")
	return numberAt(autoscaler, least, "spec", "idleReplicaCount"), numberAt(autoscaler, 100, "spec", "maxReplicaCount")
}

// mayScaleLower is false if a change at most raises an autoscaler's bounds. Other metrics can lead to any count.
func mayScaleLower(c Change) bool {
	if c.Before == nil {
		return true
	}

	withoutBounds := func(o *unstructured.Unstructured) *unstructured.Unstructured {
		spec, _, _ := unstructured.NestedMap(o.Object, "spec")
		for _, bound := range []string{"minReplicas", "maxReplicas", "minReplicaCount", "maxReplicaCount"} {
			delete(spec, bound)
		}
		return &unstructured.Unstructured{Object: spec}
	}

	oldLeast, oldMost := replicaBounds(c.Before)
	least, most := replicaBounds(c.After)

	return least < oldLeast || most < oldMost || !reflect.DeepEqual(withoutBounds(c.Before), withoutBounds(c.After))
}

const unreadAutoscalers = "Could not check for a HorizontalPodAutoscaler."

// checkReplicas says how many pods another replica count deletes, and which autoscaler overrides it.
func (s *Survey) checkReplicas(ctx context.Context, c Change) (Result, error) {
	have := numberAt(c.Before, 1, "spec", "replicas")
	want := numberAt(c.After, 1, "spec", "replicas")

	// The replicas of a custom resource may be anything, such as copies of a Kafka topic.
	countsPods := c.Target.Group == "apps" || groupResource(c.Target) == "replicationcontrollers" || c.Scales

	var lines []string
	switch {
	case want == have:
		return Result{}, nil
	case countsPods && want == 0:
		lines = append(lines, fmt.Sprintf("All its pods (%d) will be deleted. The workload will be unavailable until it is scaled up again.", have))
	case countsPods && want < have:
		lines = append(lines, figure.Plural(have-want, "pod")+" will be deleted"+nameRemovedPods(c, have, want)+".")
	}

	autoscalers, err := s.autoscalersOf(ctx, c.Target)
	if err != nil {
		lines = append(lines, unreadAutoscalers)
	}
	for _, hpa := range autoscalers {
		lines = append(lines, fmt.Sprintf("HorizontalPodAutoscaler %s (min %d, max %d) will override this replica count. Scaling to 0 disables autoscaling.",
			hpa.Name, ptr.Deref(hpa.Spec.MinReplicas, 1), hpa.Spec.MaxReplicas))
	}

	return warning(lines...), nil
}

// nameRemovedPods is empty unless the workload is a StatefulSet. Other controllers choose the pods only when they scale.
func nameRemovedPods(c Change, have, want int) string {
	if !isStatefulSet(c.Target) {
		return ""
	}

	var names []string
	for n := want; n < have; n++ {
		names = append(names, fmt.Sprintf("%s-%d", c.Target.Name, numberAt(c.Before, 0, "spec", "ordinals", "start")+n))
	}

	return ": " + figure.Some(names, maxNamed)
}

func (s *Survey) autoscalersOf(ctx context.Context, t actions.Target) ([]*autoscalingv2.HorizontalPodAutoscaler, error) {
	all, err := readOnce(&s.mu, s.autoscalers, t.Namespace, func() ([]*autoscalingv2.HorizontalPodAutoscaler, error) {
		client := s.Cluster.Kube().Typed().AutoscalingV2().HorizontalPodAutoscalers(t.Namespace)
		return actions.ListAll[*autoscalingv2.HorizontalPodAutoscaler](ctx, "the autoscalers", client.List)
	})

	return slices.DeleteFunc(slices.Clone(all), func(hpa *autoscalingv2.HorizontalPodAutoscaler) bool {
		ref := hpa.Spec.ScaleTargetRef
		return ref.Kind != t.Kind || ref.Name != t.Name || schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind).Group != t.Group
	}), err
}
