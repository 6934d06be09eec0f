package podrules

import (
	"slices"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/watchers/kinds"
)

// Obstacle says why a pod is not ready or will not stay so, without waiting for that to become a fault. It returns nil if
// the pod works, or has been given up.
func Obstacle(j *rules.Index, p *kinds.PodRow, progressDeadline time.Duration, now time.Time) *rules.Reason {
	switch {
	case p.Ended(), p.Class == kinds.PodTerminating, p.Class == kinds.PodCompleted:
		return nil
	case p.Class == kinds.PodRunning:
		return impendingKill(p, eventsOf(j, p), now)
	case p.Status == "SchedulingGated":
		return &rules.Reason{Cause: "gated", Why: "The pod has schedulingGates.", Outlook: rules.Waiting}
	}

	why := PodReason(j, p, now)
	isOverdue := !p.Probing && !now.Before(rules.StartDeadline(p, progressDeadline)) && now.Sub(why.Since) >= rules.StartPatience

	switch {
	case p.Class == kinds.PodPending && why.Outlook == rules.Waiting: // for a new node, which has a deadline of its own
	case p.Class == kinds.PodPending && p.Unscheduled == "" && now.Sub(p.Created) < rules.Patience:
		why.Outlook = rules.Waiting
	case p.Probing && p.Class == kinds.PodNotReady && p.Restarts == 0, p.Stepping && why.Cause == "ended" && !isOverdue:
		why.Outlook = rules.Waiting
	case why.Outlook == rules.Waiting && isOverdue:
		why.Outlook = rules.MayPass
	}

	return why
}

// impendingKill finds the ready pod whose liveness probe fails. Its status shows that only after the restart.
func impendingKill(p *kinds.PodRow, events podEvents, now time.Time) *rules.Reason {
	const untilRestart = 40 * time.Second // the default grace period, and one probe period

	isCurrent := func(e *kinds.EventRow) bool {
		return liveness.failedIn(e) && e.Last.After(p.LastRestart) && now.Sub(e.Last) < untilRestart
	}

	i := slices.IndexFunc(events, isCurrent)
	if i < 0 {
		return nil
	}

	failure := events[i]
	why := &rules.Reason{Cause: livenessCause, Short: liveness.summarize(failure), Since: failure.First}
	why.Why = describeContainer(p, failure.Container) + " is failing its liveness probe" + describeProbeFailure(p, failure.Container, liveness, failure)

	if p.Restarts == 0 { // it may never reach its failureThreshold
		why.Outlook = rules.Waiting
	}
	return why
}
