package loss

import (
	"context"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/duration"

	"fathom/cluster/typed"
	"fathom/internal/figure"
)

// These rules find what a controller deletes after a change that is no scale-down.

// checkActivePods follows manageJob in kubernetes pkg/controller/job.
func (s *Survey) checkActivePods(ctx context.Context, c Change) (Result, error) {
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

	line := figure.Plural(surplus, "active pod") + " of the Job will be deleted before completion."
	return Result{Warnings: []string{line}, ending: s.endSurplus(ctx, c, allowed(c.After))}, nil
}

// checkDeadline follows pastActiveDeadline in kubernetes pkg/controller/job: a deadline counts from the Job's start.
func (s *Survey) checkDeadline(ctx context.Context, c Change) (Result, error) {
	seconds := numberAt(c.After, math.MaxInt32, "spec", "activeDeadlineSeconds")
	shortened := seconds < numberAt(c.Before, math.MaxInt32, "spec", "activeDeadlineSeconds")
	suspended, _, _ := unstructured.NestedBool(c.After.Object, "spec", "suspend")
	active := numberAt(c.Before, 0, "status", "active")

	started, err := time.Parse(time.RFC3339, stringAt(c.Before, "status", "startTime"))
	if running := err == nil && active > 0 && !suspended; !running || !shortened {
		return Result{}, nil
	}

	when := "activeDeadlineSeconds has already elapsed, so"
	if left := time.Until(started.Add(time.Duration(seconds) * time.Second)); left > 0 {
		when = "Unless it completes within " + duration.HumanDuration(left) + " (activeDeadlineSeconds),"
	}

	line := fmt.Sprintf("%s the Job will fail, and %s will be deleted.", when, figure.Plural(active, "active pod"))
	return Result{Warnings: []string{line}, ending: s.endSurplus(ctx, c, 0)}, nil
}

func (s *Survey) checkNodeSelection(ctx context.Context, c Change) (Result, error) {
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

	// The nodes are not read, so any pod may be among them.
	const line = "Pods on nodes that the DaemonSet no longer selects will be deleted at once, without a rolling update."
	return Result{Warnings: []string{line}, ending: s.endSurplus(ctx, c, 0)}, nil
}

// checkPodLabels finds the ReplicaSet that adopts a relabelled pod, and then has one too many.
func (s *Survey) checkPodLabels(ctx context.Context, c Change) (Result, error) {
	if metav1.GetControllerOf(c.Before) != nil || maps.Equal(c.Before.GetLabels(), c.After.GetLabels()) {
		return Result{}, nil
	}

	sets, err := s.replicaSetsIn(ctx, selection{namespace: c.Target.Namespace})
	if err != nil {
		return warning("Could not check whether a ReplicaSet will adopt the pod."), nil
	}

	for _, set := range sets {
		selector, err := metav1.LabelSelectorAsSelector(set.Spec.Selector)
		if err == nil && selector.Matches(labels.Set(c.After.GetLabels())) {
			pods, err := s.podsIn(ctx, selection{set.Namespace, selector.String()})
			pods = filter(pods, func(pod *corev1.Pod) bool { return metav1.IsControlledBy(pod, set) })

			surplus := ending{pods: pods, spared: len(pods), unread: err}
			if pod, ok := podOf(c); ok {
				surplus.pods = append(pods, pod)
			}

			line := fmt.Sprintf("ReplicaSet %s will adopt the pod, so this or another of its pods will be deleted as surplus.", set.Name)
			return Result{Warnings: []string{line}, ending: surplus}, nil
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

	switch account, err := typed.CoreV1(s.Cluster.Kube().REST()).ServiceAccounts(c.Target.Namespace).Get(ctx, name, metav1.GetOptions{}); {
	case apierrors.IsNotFound(err):
		return lost(fmt.Sprintf(deletion, c.Target.Name, name, "does not exist")), nil
	case err == nil && uid != "" && uid != string(account.UID):
		return lost(fmt.Sprintf(deletion, c.Target.Name, name, "has another UID")), nil
	default:
		return Result{}, err
	}
}
