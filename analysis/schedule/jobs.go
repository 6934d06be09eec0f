package schedule

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

// These rules follow k8s.io/kubernetes/pkg/controller/job, for which an evicted pod is a failed one.

const (
	defaultBackoffLimit = 6
	replacementTime     = 2 * time.Minute // to notice a failure, and for the Job's back-off
)

func (s *simulation) askJob(r *replacement, job *batchv1.Job) {
	spec, name := &job.Spec, "Job "+job.Name

	if manager := ptr.Deref(spec.ManagedBy, batchv1.JobControllerName); manager != batchv1.JobControllerName {
		r.doubt(name + " is managed by " + manager)
		return
	}

	switch failures := s.failuresOf(r, job); {
	case ptr.Deref(spec.Suspend, false):
		r.settle(Lost, name+" is suspended")
	case spec.Completions == nil && job.Status.Succeeded > 0:
		r.settle(Lost, name+" starts no pod after its first success")
	case !slices.Contains(failures, ""):
		r.settle(Lost, failures[len(failures)-1])
	case slices.Max(failures) != "":
		r.doubt("depending on the exit code, " + slices.Max(failures))
	}

	if spec.ActiveDeadlineSeconds != nil && job.Status.StartTime != nil {
		age := time.Since(job.Status.StartTime.Time) + r.delay + replacementTime
		if age.Seconds() > float64(*spec.ActiveDeadlineSeconds) {
			r.doubt(name + " may reach its activeDeadlineSeconds first")
		}
	}

	// Only a kubelet or the pod GC moves a pod to the phase Failed. The Job's finalizer keeps it until then.
	awaitsFailure := spec.PodFailurePolicy != nil || ptr.Deref(spec.PodReplacementPolicy, "") == batchv1.Failed
	if awaitsFailure && s.isDead {
		r.heldBy, r.lingers = "podReplacementPolicy Failed", true
	}
}

// failuresOf says, for each action that the Job may take, why it would not replace a pod. That is "" if it would.
func (s *simulation) failuresOf(r *replacement, job *batchv1.Job) (failures []string) {
	limit := int(ptr.Deref(job.Spec.BackoffLimit, defaultBackoffLimit))
	ofIndex, _ := strconv.Atoi(r.Pod.Annotations[batchv1.JobIndexFailureCountAnnotation]) // the controller also takes 0 then

	for _, action := range possibleActions(job.Spec.PodFailurePolicy, !s.isDead) {
		failure := ""

		switch perIndex := job.Spec.BackoffLimitPerIndex; {
		case action == batchv1.PodFailurePolicyActionIgnore:
		case action != batchv1.PodFailurePolicyActionCount:
			failure = fmt.Sprintf("Job %s fails: podFailurePolicy %s", job.Name, action)
		case perIndex != nil && ofIndex >= int(*perIndex):
			failure = fmt.Sprintf("its index fails: backoffLimitPerIndex %d exceeded", *perIndex)
		case int(job.Status.Failed)+s.leavingOf[r.owner] > limit:
			failure = fmt.Sprintf("Job %s fails: backoffLimit %d exceeded", job.Name, limit)
		}

		failures = append(failures, failure)
	}

	return failures
}

// possibleActions returns the action of the first rule that matches an evicted pod, after those of the rules that may.
func possibleActions(policy *batchv1.PodFailurePolicy, hasExitCode bool) (actions []batchv1.PodFailurePolicyAction) {
	isDisruption := func(pattern batchv1.PodFailurePolicyOnPodConditionsPattern) bool {
		return pattern.Type == corev1.DisruptionTarget && (pattern.Status == corev1.ConditionTrue || pattern.Status == "")
	}

	for _, rule := range ptr.Deref(policy, batchv1.PodFailurePolicy{}).Rules {
		if slices.ContainsFunc(rule.OnPodConditions, isDisruption) {
			return append(actions, rule.Action)
		}
		if rule.OnExitCodes != nil && hasExitCode {
			actions = append(actions, rule.Action)
		}
	}

	return append(actions, batchv1.PodFailurePolicyActionCount)
}
