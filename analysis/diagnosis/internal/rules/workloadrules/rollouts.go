package workloadrules

import (
	"cmp"
	"fmt"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/podrules"
	"fathom/watchers/kinds"
)

const rolloutCause = "rollout"

// firstWaiting returns the pod that a stalled rollout waits for, or nil.
func firstWaiting(pods []*kinds.PodRow, why *rules.Reason) (first *kinds.PodRow) {
	if why == nil || why.Cause != rolloutCause {
		return nil
	}

	for _, pod := range pods {
		if moving(pod) && (first == nil || pod.Name < first.Name) {
			first = pod
		}
	}

	return first
}

// stalledRollout adds what a rollout waits for, because its condition only says that it has timed out.
func stalledRollout(j *rules.Index, w *kinds.WorkloadRow, pods []*kinds.PodRow, since, now time.Time) *rules.Reason {
	why := rules.Reason{Cause: rolloutCause, Why: rules.Sentence(w.Problem), Since: since}
	pod := firstWaiting(pods, &why)
	warning := rules.CurrentWarning(j.EventsAbout(w.ObjectName(), w), now)

	switch {
	case pod != nil:
		why.Short = "rollout waits for a pod: " + pod.StatusAt(now)
		why = why.And(rules.Reason{Why: "Pod " + pod.Name + " is " + pod.StatusAt(now) + ", and not ready."})

		if pod.Class == kinds.PodNotReady || pod.Class == kinds.PodStarting {
			why = why.And(*podrules.PodReason(j, pod, now))
		} else {
			why = why.And(rules.Reason{Why: rules.Sentence(cmp.Or(pod.Unscheduled, pod.Message))})
		}
	case warning != nil:
		why.Short = warning.Reason + ": " + warning.Message
		why = why.And(rules.Reason{Why: "The controller reports: " + rules.WithPeriod(warning.Message)})
	default:
		why.Short = fmt.Sprintf("rollout stalled: %d of %d updated, %d available", w.Updated, w.Desired, w.Available)
		why = why.And(rules.Reason{Why: fmt.Sprintf("Of %d replicas, %d are updated, %d ready and %d available.", w.Desired, w.Updated, w.Ready, w.Available)})
	}

	return &why
}
