package loss

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"fathom/actions"
	"fathom/internal/figure"
)

// These rules find what a controller deletes after a change that is no scale-down.

// checkActivePods follows manageJob in kubernetes pkg/controller/job.
func (s *Survey) checkActivePods(_ context.Context, c Change) (Result, error) {
	allowed := func(job *unstructured.Unstructured) int {
		if suspended, _, _ := unstructured.NestedBool(job.Object, "spec", "suspend"); suspended {
			return 0
		}
		return numberAt(job, 1, "spec", "parallelism")
	}

	surplus := numberAt(c.Before, 0, "status", "active") - allowed(c.After)
	if surplus <= 0 || allowed(c.After) >= allowed(c.Before) {
		return Result{}, nil
	}

	return warning(figure.Plural(surplus, "active pod") + " of the Job will be deleted before completion."), nil
}

func (s *Survey) checkNodeSelection(_ context.Context, c Change) (Result, error) {
	isNew := func(field []string) bool {
		path := append([]string{"spec", "template", "spec"}, field...)
		was, _, _ := unstructured.NestedMap(c.Before.Object, path...)
		is, _, _ := unstructured.NestedMap(c.After.Object, path...)

		return len(is) > 0 && !reflect.DeepEqual(was, is)
	}

	fields := [][]string{{"nodeSelector"}, {"affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution"}}
	if !slices.ContainsFunc(fields, isNew) {
		return Result{}, nil
	}

	return warning("Pods on nodes that the DaemonSet no longer selects will be deleted at once, without a rolling update."), nil
}

// checkPodLabels finds the ReplicaSet that adopts a relabelled pod, and then has one too many.
func (s *Survey) checkPodLabels(ctx context.Context, c Change) (Result, error) {
	if metav1.GetControllerOf(c.Before) != nil || maps.Equal(c.Before.GetLabels(), c.After.GetLabels()) {
		return Result{}, nil
	}

	sets, err := readOnce(&s.mu, s.replicaSets, c.Target.Namespace, func() ([]*appsv1.ReplicaSet, error) {
		return actions.ListAll[*appsv1.ReplicaSet](ctx, "the ReplicaSets", s.Cluster.Kube().Typed().AppsV1().ReplicaSets(c.Target.Namespace).List)
	})
	if err != nil {
		return warning("Could not check whether a ReplicaSet will adopt the pod."), nil
	}

	for _, set := range sets {
		selector, err := metav1.LabelSelectorAsSelector(set.Spec.Selector)
		if err == nil && selector.Matches(labels.Set(c.After.GetLabels())) {
			return warning(fmt.Sprintf("ReplicaSet %s will adopt the pod, so this or another of its pods will be deleted as surplus.", set.Name)), nil
		}
	}

	return Result{}, nil
}

// checkTokenAccount follows syncSecret in kubernetes pkg/controller/serviceaccount.
func (s *Survey) checkTokenAccount(ctx context.Context, c Change) (Result, error) {
	was, is := c.Before.GetAnnotations(), c.After.GetAnnotations()
	name, uid := is[corev1.ServiceAccountNameKey], is[corev1.ServiceAccountUIDKey]

	unchanged := name == was[corev1.ServiceAccountNameKey] && uid == was[corev1.ServiceAccountUIDKey]
	if unchanged || stringAt(c.After, "type") != string(corev1.SecretTypeServiceAccountToken) {
		return Result{}, nil
	}

	const deletion = "Secret %s will be DELETED by the token controller: ServiceAccount %s %s."

	switch account, err := s.Cluster.Kube().Typed().CoreV1().ServiceAccounts(c.Target.Namespace).Get(ctx, name, metav1.GetOptions{}); {
	case apierrors.IsNotFound(err):
		return lost(fmt.Sprintf(deletion, c.Target.Name, name, "does not exist")), nil
	case err == nil && uid != "" && uid != string(account.UID):
		return lost(fmt.Sprintf(deletion, c.Target.Name, name, "has another UID")), nil
	default:
		return Result{}, err
	}
}
