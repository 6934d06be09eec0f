package loss

import (
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
)

// These rules are each about one field of a built-in kind.

// checkTTL says what goes when a Job's TTL is over. It counts from when the Job finished, not from when it was set.
func (s *Survey) checkTTL(ctx context.Context, c Change) (Result, error) {
	was, had := ttlOf(c.Before)
	ttl, has := ttlOf(c.After)
	if shortened := !had || ttl < was; !has || !shortened {
		return Result{}, nil
	}

	job, err := actions.Typed[batchv1.Job](c.Before)
	if err != nil {
		return Result{}, err
	}

	expired := slices.ContainsFunc(job.Status.Conditions, func(condition batchv1.JobCondition) bool {
		final := condition.Type == batchv1.JobComplete || condition.Type == batchv1.JobFailed
		return final && condition.Status == corev1.ConditionTrue && time.Since(condition.LastTransitionTime.Time) >= ttl
	})

	line := "When the TTL expires, the Job will be deleted with its pods and logs."
	if expired {
		line = "This TTL has already expired, so the Job will be deleted immediately, with its pods and logs."
	}

	result := warning(line)
	result.add(s.describeCascade(ctx, Change{Target: c.Target, Before: c.Before}, false))

	return result, nil
}

func (s *Survey) checkLoadBalancer(_ context.Context, c Change) (Result, error) {
	const balanced = string(corev1.ServiceTypeLoadBalancer)
	if stringAt(c.Before, "spec", "type") != balanced || stringAt(c.After, "spec", "type") == balanced {
		return Result{}, nil
	}

	return warning("The load balancer will be deleted. A new one may get a different address."), nil
}

var historyLimits = []struct {
	group, field string
	fallback     int
	what         string
}{
	{"apps", "revisionHistoryLimit", 10, "Old revisions"},
	{"batch", "successfulJobsHistoryLimit", 3, "Completed Jobs and their logs"},
	{"batch", "failedJobsHistoryLimit", 1, "Failed Jobs and their logs"},
}

func (s *Survey) checkHistoryLimits(_ context.Context, c Change) (Result, error) {
	var lines []string

	for _, limit := range historyLimits {
		kept := numberAt(c.After, limit.fallback, "spec", limit.field)
		if c.Target.Group == limit.group && kept < numberAt(c.Before, limit.fallback, "spec", limit.field) {
			lines = append(lines, fmt.Sprintf("%s beyond %s (%d) will be deleted.", limit.what, limit.field, kept))
		}
	}

	return warning(lines...), nil
}

// checkSecretValues names the values of a Secret that are removed or replaced.
func (s *Survey) checkSecretValues(_ context.Context, c Change) (Result, error) {
	was, is := secretValues(c.Before), secretValues(c.After)
	recorded := secretValues(c.Recorded)
	var keys []string
	for _, key := range slices.Sorted(maps.Keys(was)) {
		if value := was[key]; value != "" && value != is[key] && value != recorded[key] {
			keys = append(keys, key)
		}
	}
	if keys == nil {
		return Result{}, nil
	}
	return lostValues("The current content of " + strings.Join(keys, ", ") + " will be lost: fathom does not store secret values, so this cannot be undone."), nil
}

// secretValues returns data and stringData in base64. secret may be nil.
func secretValues(secret *unstructured.Unstructured) map[string]string {
	values := map[string]string{}
	if secret == nil {
		return values
	}

	encoded, _, _ := unstructured.NestedNullCoercingStringMap(secret.Object, "data")
	maps.Copy(values, encoded)

	plain, _, _ := unstructured.NestedNullCoercingStringMap(secret.Object, "stringData")
	for key, text := range plain {
		values[key] = base64.StdEncoding.EncodeToString([]byte(text))
	}

	return values
}

// checkTaints says what is lost with the pods that new taints end, as for a drain.
func (s *Survey) checkTaints(ctx context.Context, c Change) (Result, error) {
	added := AddedTaints(c.Before, c.After)
	if !slices.ContainsFunc(added, evicts) {
		return Result{}, nil
	}
	result := s.endPodsOn(ctx, c.Target, func(pod *corev1.Pod) bool {
		_, ends, _ := Tolerance(pod, added)
		return ends
	})
	if result.ending.unread != nil {
		return Result{}, result.ending.unread
	}
	if why, _ := OfPods(result.ending.pods); why != "" {
		result.Lost, result.ending.localDataNamed = []string{why}, true
	}
	return result, nil
}

// ttlOf returns how long a Job stays after it has finished.
func ttlOf(job *unstructured.Unstructured) (ttl time.Duration, has bool) {
	seconds, has, _ := unstructured.NestedInt64(job.Object, "spec", "ttlSecondsAfterFinished")
	return time.Duration(seconds) * time.Second, has
}
