package faults

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"fathom/watchers/kinds"
)

// isCurrentWarning reports whether a controller keeps reporting a problem. A single event may be of a race that has passed.
func isCurrentWarning(e *kinds.EventRow, now time.Time) bool {
	return e.Type == "Warning" && e.Count > 1 && now.Sub(e.Last) <= repeatedWithin
}

// interpretedReasons are those that a rule reads. If that has not named the event, it is of a step that has since succeeded,
// or it stops nothing.
var interpretedReasons = []string{
	"FailedScheduling", "FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox", "NetworkNotReady", "FailedCreate",
	"BackOff", "Failed", "Unhealthy", "ProbeWarning", "DNSConfigForming", "FailedToRetrieveImagePullSecret",
}

// currentWarning returns the event to quote where no rule has an answer, or nil. events are sorted, the latest first.
func currentWarning(events []*kinds.EventRow, now time.Time) *kinds.EventRow {
	for _, e := range events {
		if isCurrentWarning(e, now) && !slices.Contains(interpretedReasons, e.Reason) {
			return e
		}
	}

	return nil
}

const rolloutCause = "rollout"

// firstWaiting returns the pod that a stalled rollout waits for, or nil.
func firstWaiting(pods []*kinds.PodRow, why *Reason) (first *kinds.PodRow) {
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
func (j *Judge) stalledRollout(w *kinds.WorkloadRow, pods []*kinds.PodRow, since, now time.Time) *Reason {
	why := Reason{Cause: rolloutCause, Why: sentence(w.Problem), Since: since}
	pod := firstWaiting(pods, &why)
	warning := currentWarning(j.eventsAbout(w.ObjectName(), w), now)

	switch {
	case pod != nil:
		why.Short = "rollout waits for a pod: " + pod.StatusAt(now)
		why = why.and(Reason{Why: "Pod " + pod.Name + " is " + pod.StatusAt(now) + ", and not ready."})

		if pod.Class == kinds.PodNotReady || pod.Class == kinds.PodStarting {
			why = why.and(*j.podReason(pod, now))
		} else {
			why = why.and(Reason{Why: sentence(cmp.Or(pod.Unscheduled, pod.Message))})
		}
	case warning != nil:
		why.Short = warning.Reason + ": " + warning.Message
		why = why.and(Reason{Why: "The controller reports: " + withPeriod(warning.Message)})
	default:
		why.Short = fmt.Sprintf("rollout stalled: %d of %d updated, %d available", w.Updated, w.Desired, w.Available)
		why = why.and(Reason{Why: fmt.Sprintf("Of %d replicas, %d are updated, %d ready and %d available.", w.Desired, w.Updated, w.Ready, w.Available)})
	}

	return &why
}
