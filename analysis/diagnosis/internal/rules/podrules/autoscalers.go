package podrules

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// AwaitsNode reads whether an autoscaler is adding a node for the first of some unscheduled pods, and is not overdue.
func AwaitsNode(ctx context.Context, hub *watchers.Hub, pods []*kinds.PodRow, now time.Time) bool {
	first := pods[0]
	events, _ := hub.EventsAbout(ctx, rules.PodResource.Kind, first.Namespace, first.Name, first.UID) // or none is known to come

	one := rules.NewOne(hub, rules.NewIndex(hub), first)
	one.Add(feed.AsRows(pods)...)
	one.Add(feed.AsRows(events)...)

	if one.Index.ScaleUpFor(first, now) == nil {
		readScaleUps(ctx, one)
	}
	if scaleUp := one.Index.ScaleUpFor(first, now); scaleUp != nil {
		readNode(ctx, one, scaleUp.Node)
	}

	return withScaleUp(&rules.Reason{}, one.Index, first, now).AwaitsNode
}

// withScaleUp adds to the reason of a pending pod whether a node is coming.
func withScaleUp(why *rules.Reason, j *rules.Index, p *kinds.PodRow, now time.Time) *rules.Reason {
	scaleUp := j.ScaleUpFor(p, now)
	if scaleUp == nil {
		return why
	}

	why.ScaleUp = scaleUp

	switch {
	case scaleUp.IsRefused && why.Cause != rules.NoNodeFits: // no node gives it a volume
	case scaleUp.IsRefused && scaleUp.Refusal == "":
		why.Why += " The autoscaler adds no node, and names no node group that it has considered."
	case scaleUp.IsRefused:
		said := withoutOtherPools(scaleUp.Refusal)
		why.Short = summarizeRefusal(why.Short, said)
		why.Why += " The autoscaler adds no node: " + rules.WithPeriod(said)
	case j.NominatesOldNode(scaleUp):
		why.Why += " Karpenter adds no node, because it expects the pod to fit node " + scaleUp.Node + "."
	case now.Sub(scaleUp.Since) >= rules.ProvisionTime:
		why.Short += "; the new node is overdue"
		why.Why += " An autoscaler has announced a node more than " + figure.Age(rules.ProvisionTime) + " ago, and none that fits has joined."
	default:
		why.Outlook, why.AwaitsNode, why.Short = rules.Waiting, true, "waiting for a new node"
		why.Why += " An autoscaler is adding a node."
	}

	return why
}

// withoutOtherPools drops what Karpenter says of each NodePool that the pod does not select, unless that is all.
func withoutOtherPools(said string) string {
	relevant := slices.DeleteFunc(strings.Split(said, "; "), func(clause string) bool { return strings.Contains(clause, "key karpenter.sh/nodepool,") })
	if len(relevant) == 0 {
		return "incompatible with every NodePool that is ready"
	}

	return strings.Join(relevant, "; ")
}

// gkeFailure is the wording of FailedScaleUp.
var gkeFailure = regexp.MustCompile(`^Node scale up in zones .* failed: (.*)\. Pod is at risk`)

// summarizeRefusal keeps the scheduler's reason in front if a new node would be rejected like the present ones.
func summarizeRefusal(ofScheduler, said string) string {
	if match := gkeFailure.FindStringSubmatch(said); match != nil {
		said = match[1]
	}

	isOfPod := rules.ContainsAny(said, "node(s)", "Insufficient ", "incompatible", "did not tolerate")
	if isOfPod && !rules.ContainsAny(said, "max ", "limit", "backoff") {
		return ofScheduler + "; no new node would fit"
	}
	return "no new node: " + strings.TrimSuffix(said, ".")
}
