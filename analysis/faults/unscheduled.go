package faults

import (
	"cmp"
	"regexp"
	"time"

	corev1 "k8s.io/api/core/v1"

	"fathom/analysis/schedule"
	"fathom/watchers/kinds"
)

var (
	unboundClaim = regexp.MustCompile(`unbound immediate PersistentVolumeClaims|didn't find available persistent volumes`)
	missingClaim = regexp.MustCompile(`persistentvolumeclaim "([^"]+)" not found`)
)

// unscheduled explains why a pod has no node.
func (j *Judge) unscheduled(p *kinds.PodRow, now time.Time) *Reason {
	if p.Unscheduled == "" {
		name := cmp.Or(p.Spec().SchedulerName, corev1.DefaultSchedulerName)
		return &Reason{Cause: "no scheduler", Short: "not picked up by " + name, Culprit: kinds.ObjectName{Kind: "Scheduler", Name: name},
			Why: "No scheduler has picked up the pod. Check that " + name + " (schedulerName) is running."}
	}
	if m := missingClaim.FindStringSubmatch(p.Unscheduled); m != nil {
		return &Reason{Cause: Volume, Short: "no PVC " + m[1], Culprit: coreObject("PersistentVolumeClaim", p.Namespace, m[1]),
			Why: "PVC " + m[1] + " does not exist."}
	}
	if unboundClaim.MatchString(p.Unscheduled) {
		why := lacksVolume("The pod's PVC", ".")       // the PVC says more, see [Fault.with]
		if schedule.HasSeveralReasons(p.Unscheduled) { // a node that has a volume may refuse the pod
			why.Why += " " + j.explainRejections(p, now).Sentence
		}
		return why
	}

	rejections := j.explainRejections(p, now)
	why := &Reason{Cause: NoNodeFits, Short: rejections.Short, Why: rejections.Sentence}
	if rejections.Selector != "" {
		why.Culprit = kinds.ObjectName{Kind: "NodeSelector", Name: rejections.Selector}
	}

	return why
}

func (j *Judge) explainRejections(p *kinds.PodRow, now time.Time) schedule.Explanation {
	if now.Sub(j.capacity.derived).Abs() >= again {
		j.capacity.invalidate()
		j.capacity.derived = now
	}

	key := pendingKey{spec: p.SpecID(), message: p.Unscheduled}
	why, known := j.capacity.explained[key]
	if !known {
		why = schedule.Explain(&corev1.Pod{Spec: *p.Spec()}, p.Unscheduled, j.candidates())
		j.capacity.explained[key] = why
	}

	return why
}
