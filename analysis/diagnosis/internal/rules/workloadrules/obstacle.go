package workloadrules

import (
	"cmp"
	"slices"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/podrules"
	"fathom/internal/finding"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// obstacle is a reason, and the pod that has it. Both may be nil.
type obstacle struct {
	*rules.Reason
	pod *kinds.PodRow
}

// Obstacle returns what holds up one revision of a workload or a Job, or nil. pods are those of that revision. It shows no
// patience: the outlook of its reason says whether that is worth it.
func Obstacle(j *rules.Index, row feed.Row, pods []*kinds.PodRow, now time.Time) *rules.Fault {
	switch row := row.(type) {
	case *kinds.WorkloadRow:
		return workloadObstacle(j, row, pods, now).faultOf(row)
	case *kinds.JobRow:
		found := worstObstacle(j, pods, 0, now).faultOf(row)
		if found == nil || row.Status == "Failed" {
			return jobFault(j, rules.OwnerID(row), row, now)
		}
		return found
	default:
		return nil
	}
}

// SlowStart returns the fault that a workload has if its running pods will never become ready, or nil if it has no such pod. A
// startup probe is the author's word that the start takes time.
func SlowStart(j *rules.Index, w *kinds.WorkloadRow, now time.Time) *rules.Fault {
	pods := j.PodsOf(w.ObjectName())

	var slow []*kinds.PodRow
	for _, p := range pods {
		if p.Class == kinds.PodNotReady && !p.Probing && podrules.StartsSlowly(p, now) {
			slow = append(slow, p)
		}
	}

	fault := worstObstacle(j, slow, w.ProgressDeadline, now).faultOf(w)
	if fault == nil {
		return nil
	}

	return fault.Restated(fault.Reason, levelOf(w, pods, now))
}

func (o obstacle) faultOf(row feed.Row) *rules.Fault {
	if o.Reason == nil {
		return nil
	}

	fault := rules.FaultOfRow(row, kinds.ResourceOf(rules.WorkloadGVR(rules.OwnerID(row).Kind)), finding.Warning, o.Reason)
	if o.pod != nil {
		fault.Pod, fault.PodRow = o.pod.Name, o.pod
	}

	return fault
}

func worstObstacle(j *rules.Index, pods []*kinds.PodRow, progressDeadline time.Duration, now time.Time) (worst obstacle) {
	for _, p := range pods {
		why := podrules.Obstacle(j, p, progressDeadline, now)
		if why == nil {
			continue
		}
		if worst.Reason == nil || cmp.Or(cmp.Compare(why.Outlook, worst.Outlook), cmp.Compare(worst.pod.Name, p.Name)) > 0 {
			worst = obstacle{why, p}
		}
	}

	return worst
}

func workloadObstacle(j *rules.Index, w *kinds.WorkloadRow, pods []*kinds.PodRow, now time.Time) obstacle {
	found := worstObstacle(j, pods, w.ProgressDeadline, now)
	if w.AtStrength() {
		return found
	}

	if hasError := found.Reason != nil && found.Outlook > rules.Waiting; !hasError {
		if failed := failedGroups(j, pods, now.Add(-rules.Patience), now); len(failed) > 0 { // evicted, or rejected by the kubelet
			found = obstacle{failed[0].Reason, failed[0].pods[0]}
		}
	}
	if found.Reason == nil {
		found = whyNoPodStarts(j, w, pods, now)
	}

	if w.TimedOut && w.Observed >= w.Generation && found.Reason != nil {
		found.Reason = new(found.And(rules.Reason{Why: "The Deployment has exceeded its progressDeadlineSeconds."}))
		found.Outlook = rules.Definite
	}

	return found
}

// whyNoPodStarts looks at old pods only where the controller waits for them.
func whyNoPodStarts(j *rules.Index, w *kinds.WorkloadRow, pods []*kinds.PodRow, now time.Time) obstacle {
	if refused := refusedPods(j, w.ObjectName(), w); refused != nil && w.Observed >= w.Generation && w.Updated+w.Kept < w.Desired {
		return obstacle{Reason: refused}
	}

	troubled := j.PodsOf(w.ObjectName())
	isReplacing := slices.ContainsFunc(troubled, func(p *kinds.PodRow) bool { return p.Class == kinds.PodTerminating })
	hasStalled := now.Sub(j.ChangedAt(w)) >= rules.Patience

	awaited := groupByReason(j, troubled, now, func(p *kinds.PodRow) bool {
		isOld := !slices.ContainsFunc(pods, func(current *kinds.PodRow) bool { return current.ID() == p.ID() })
		mustBeGone := p.Class == kinds.PodTerminating && (w.Kind != "Deployment" || w.Strategy == "Recreate")
		mustBeReady := w.Kind == "StatefulSet" && isOld && hasStalled && !isReplacing

		return (mustBeGone || mustBeReady) && podrules.PodHealth(p, now).Health.IsFault()
	})
	if len(awaited) > 0 {
		pod := awaited[0].pods[0]
		return obstacle{new(awaited[0].And(rules.Reason{Why: "The rollout waits for pod " + pod.Name + "."})), pod}
	}

	why := byController(j, w, troubled, now)
	if why != nil { // it names no error
		why.Outlook = rules.Waiting
	}
	return obstacle{Reason: why}
}
