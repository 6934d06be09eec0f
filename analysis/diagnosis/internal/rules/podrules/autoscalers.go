package podrules

import (
	"slices"
	"strings"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/internal/figure"
	"fathom/watchers/kinds"
)

// provisionTime is 15 minutes, the default of Cluster Autoscaler's --max-node-provision-time.
const provisionTime = rules.RepeatedWithin

// scaleUp returns the latest event in which an autoscaler says whether it adds a node for a pod, or nil.
func (events podEvents) scaleUp(now time.Time) *kinds.EventRow {
	i := slices.IndexFunc(events, func(e *kinds.EventRow) bool { return rules.AnnouncesNode(e) || rules.RefusesNode(e) })
	if i < 0 || now.Sub(events[i].Last) >= rules.RepeatedWithin {
		return nil
	}

	return events[i]
}

// withScaleUp adds to the reason of a pending pod whether a node is coming.
func withScaleUp(why *rules.Reason, events podEvents, now time.Time) *rules.Reason {
	latest := events.scaleUp(now)
	if latest == nil {
		return why
	}

	switch since := rules.FirstSign(events, latest); {
	case rules.RefusesNode(latest) && why.Cause == rules.NoNodeFits:
		said := strings.TrimPrefix(strings.TrimPrefix(latest.Message, "pod didn't trigger scale-up: "), rules.KarpenterRefusal)
		why.Why += " The autoscaler adds no node: " + rules.WithPeriod(said)
	case rules.RefusesNode(latest): // no node gives it a volume
	case now.Sub(since) >= provisionTime:
		why.Why += " An autoscaler has announced a node more than " + figure.Age(provisionTime) + " ago, and none that fits has joined."
	default:
		why.Outlook, why.Short = rules.Waiting, "waiting for a new node"
		why.Why += " An autoscaler is adding a node."
	}

	return why
}
