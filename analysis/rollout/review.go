package rollout

import (
	"context"

	"fathom/analysis/diagnosis"
	"fathom/analysis/forecast"
	"fathom/internal/coverage"
	"fathom/watchers/kinds"
)

const unchecked = "the change was not fully checked: "

// review warns of what the forecast would have said of the template. Each finding may be intended, so none fails the rollout.
// cause is what holds the rollout up, and has been said; it may be nil.
func (t *tracker) review(ctx context.Context, cause *diagnosis.Fault) {
	hasRevisions := t.Of.GVR != kinds.Jobs() && t.Of.GVR != kinds.ReplicaSets() && t.revision.object.GetGeneration() > 1
	isLeftToRelease := cause == nil && t.release.reviewsTemplates()
	wasOnlyScaled := !t.revision.since.IsZero() && t.began.Sub(t.revision.since) >= justReleased

	if !hasRevisions || isLeftToRelease || wasOnlyScaled || !t.isJustReleased() {
		return
	}

	found, gap := forecast.ReviewRollouts(ctx, t.hub, []kinds.ObjectName{t.ObjectName()})
	if ctx.Err() != nil {
		return
	}

	if gap.Level == coverage.Failed { // the tracker has reported a refusal
		t.warn(unchecked + gap.String())
	}
	for _, r := range found {
		if cause == nil || r.Object != cause.ObjectName() || !cause.Reason.SaysCause(r.Reason.Cause) {
			t.warnOf(r.Object, r.Reason.Short)
		}
	}
}

// subjectOf names an object at the beginning of a step, unless it is the target.
func (t Target) subjectOf(object kinds.ObjectName) string {
	if object == t.ObjectName() {
		return ""
	}

	return object.Kind + " " + object.Name + ": "
}
