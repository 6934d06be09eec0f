package supply

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// longestBackoff is the default of Cluster Autoscaler's --max-node-group-backoff-duration.
const longestBackoff = 30 * time.Minute

var (
	groupFailures = []string{"ScaleUpFailed", "FailedToScaleUpGroup", "ScaleUpTimedOut"}
	failedGroup   = regexp.MustCompile(`(?:to|for) group (\S+?):? `)
)

// groupFailure is the latest error of a node group.
type groupFailure struct {
	group string
	event *kinds.EventRow
}

// failedScaleUp looks behind Cluster Autoscaler's backoff. It reports the cloud's errors only on its ConfigMap, for all node groups.
func (t *tracer) failedScaleUp(ctx context.Context, f *rules.Fault) Lead {
	scaleUp := f.Reason.ScaleUp
	if scaleUp == nil {
		return Lead{}
	}

	isOverdue := len(scaleUp.Groups) > 0 && !scaleUp.IsRefused && !f.Reason.AwaitsNode
	if !isOverdue && !scaleUp.InBackoff {
		return Lead{}
	}

	failures := t.groupFailures(ctx)
	for _, failure := range failures {
		if slices.Contains(scaleUp.Groups, failure.group) {
			return noNewNode(failure.event)
		}
	}
	if !scaleUp.InBackoff {
		return Lead{}
	}

	// A group that the cloud refuses at once is never named to the pod. The autoscaler skips a group in backoff or at its limit
	// before it checks whether the pod fits, so a failure is the pod's only if no other group is in question.
	failures = slices.DeleteFunc(failures, func(failure groupFailure) bool { return t.hub.Now().Sub(failure.event.Last) > longestBackoff })
	hasOtherCandidate := len(scaleUp.Groups) > 0 || strings.Contains(scaleUp.Refusal, "max ")

	switch {
	case len(failures) == 0:
		return Lead{}
	case len(failures) == 1 && !hasOtherCandidate:
		return noNewNode(failures[0].event)
	}

	why := "No event says which node group the pod needs."
	for _, failure := range failures[:min(len(failures), 3)] {
		why += " " + noNewNode(failure.event).Why
	}

	return Lead{Why: why}
}

// groupFailures returns the latest first. The ConfigMap is in the autoscaler's namespace, and a flag can rename it.
func (t *tracer) groupFailures(ctx context.Context) (failures []groupFailure) {
	ctx = coverage.Untracked(ctx) // without them, it says less

	query := watchers.Query{GVR: kinds.Events(), Fields: "involvedObject.kind=ConfigMap"}
	events, read := watchers.ListRows[*kinds.EventRow](ctx, t.hub, query)
	if len(events) == 0 && !read.Conclusive() {
		query.Namespace = metav1.NamespaceSystem
		events, _ = watchers.ListRows[*kinds.EventRow](ctx, t.hub, query)
	}
	slices.SortFunc(events, rules.LatestFirst)

	for _, e := range rules.Unresolved(events) {
		match := failedGroup.FindStringSubmatch(e.Message)
		if match == nil || !slices.Contains(groupFailures, e.Reason) {
			continue
		}

		isKnown := slices.ContainsFunc(failures, func(later groupFailure) bool { return later.group == match[1] })
		if !isKnown {
			failures = append(failures, groupFailure{group: match[1], event: e})
		}
	}

	return failures
}
