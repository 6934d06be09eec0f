package rollout

import (
	"context"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/internal/diff/edits"
	"fathom/internal/run"
	"fathom/watchers/kinds"
)

// The Job controller ends each Job with one event (recordJobFinished): this one, or the reason of the condition Failed.
const jobCompleted = "Completed"

var jobFailures = []string{
	batchv1.JobReasonBackoffLimitExceeded, batchv1.JobReasonDeadlineExceeded, batchv1.JobReasonPodFailurePolicy,
	batchv1.JobReasonMaxFailedIndexesExceeded, batchv1.JobReasonFailedIndexes,
}

// hasTTL accepts nil.
func hasTTL(job *unstructured.Unstructured) bool {
	return job != nil && edits.At(job.Object, []string{"spec", "ttlSecondsAfterFinished"}) != nil
}

// endRemovedJob is for a Job that does not exist. Its ending is zero unless ttlSecondsAfterFinished may have removed it.
func (t *tracker) endRemovedJob(ctx context.Context) ending {
	known := t.manifest
	if t.revision != nil {
		known = t.revision.object
	}
	if known != nil && !hasTTL(known) {
		return ending{}
	}

	last, hasRun := t.readLastEventOfJob(ctx)
	mayBeOnItsWay := last == nil && (hasRun || t.revision != nil) // events are sent after the status is written
	if mayBeOnItsWay && run.Sleep(ctx, inspectEvery, nil) {
		last, _ = t.readLastEventOfJob(ctx)
	}

	switch {
	case last == nil && known != nil && t.revision == nil: // events expire after an hour
		t.warn(unknownOf(t.ObjectName(), "not judged: it does not exist, as after its ttlSecondsAfterFinished, and no event says how it ended"))
		return ending{Complete, "no Job is left to wait for"}
	case last == nil:
		return ending{}
	case known == nil && t.began.Sub(last.Last) >= justReleased: // that was an earlier Job with this name
		return ending{}
	case last.Reason == jobCompleted:
		return ending{Complete, "the Job has completed, and was removed"}
	default:
		return ending{Failed, last.Reason + ": " + last.Message + "; the Job was removed"}
	}
}

// readLastEventOfJob returns the event with which the followed Job has ended, or else the latest Job of its name. It may be nil.
func (t *tracker) readLastEventOfJob(ctx context.Context) (last *kinds.EventRow, hasRun bool) {
	uid := ""
	if t.revision != nil {
		uid = string(t.revision.object.GetUID())
	}

	events, _ := t.hub.EventsAbout(ctx, t.Of.Kind, t.Namespace, t.Name, uid) // without them, the end is not known
	events = slices.DeleteFunc(events, func(e *kinds.EventRow) bool { return e.About != t.ObjectName() })
	if len(events) == 0 {
		return nil, false
	}

	for _, e := range events {
		isLast := e.Reason == jobCompleted || slices.Contains(jobFailures, e.Reason)
		if isLast && e.ObjectUID == events[0].ObjectUID {
			return e, true
		}
	}
	return nil, true
}
