package revisions

import (
	"regexp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/internal/diff/changes"
	"fathom/watchers/kinds"
)

// clockSlack allows for times in Kubernetes being whole seconds.
const clockSlack = 2 * time.Second

// DatedRollouts returns the steps between the revisions of a workload, the oldest first. Each rollback has the best time
// that the workload's managedFields and its events, newest first, give.
func DatedRollouts(revisions []Revision, workload *unstructured.Unstructured, events []*kinds.EventRow) []Rollout {
	steps := rollouts(everyUse(revisions))

	for i := range steps {
		step := &steps[i]
		step.Back = step.Back || step.Renumbered.After(step.Created.Add(clockSlack))
		if !step.Back {
			if i == len(steps)-1 {
				step.At = dateRecreate(*step, workload, events)
			}
			continue
		}

		if at := dateRollback(*step, steps[i+1:], workload, events); at.Before(step.At) {
			step.Undated = true
		} else {
			step.At = at
		}
	}

	return steps
}

var scaledToZero = regexp.MustCompile(`^Scaled down replica set (\S+) (?:from \d+ )?to 0\b`)

// dateRecreate returns when the last rollout began. The strategy Recreate creates its ReplicaSet only when the old pods are
// gone, which can be minutes after the write that stopped them.
func dateRecreate(r Rollout, workload *unstructured.Unstructured, events []*kinds.EventRow) time.Time {
	written := lastWrite(workload, changes.Entry.Template)
	if r.From == nil || !written.Before(r.At) {
		return r.At
	}

	for _, e := range events {
		if m := scaledToZero.FindStringSubmatch(e.Message); m != nil && m[1] == r.From.In.Name && e.Last.Sub(written).Abs() <= clockSlack {
			return written
		}
	}

	return r.At
}

// scaledFromZero matches the event in the wording of newer and of older controllers.
var scaledFromZero = regexp.MustCompile(`^Scaled up replica set (\S+) (?:from 0 to \d+|to \d+ from 0)$`)

// dateRollback returns when a workload returned to an old template, or zero. The ReplicaSet or ControllerRevision is
// reused, so its creation time does not tell.
func dateRollback(r Rollout, later []Rollout, workload *unstructured.Unstructured, events []*kinds.EventRow) time.Time {
	if slices.ContainsFunc(later, func(next Rollout) bool { return next.In.Name == r.In.Name }) {
		return time.Time{} // only its last use leaves a time
	}

	if !r.Renumbered.IsZero() {
		return r.Renumbered
	}

	for _, e := range events { // the newest first
		if m := scaledFromZero.FindStringSubmatch(e.Message); m != nil && m[1] == r.In.Name && !e.Last.Before(r.At) {
			return e.Last
		}
	}

	if len(later) > 0 {
		return time.Time{}
	}

	return lastWrite(workload, changes.Entry.Template)
}

// LastRolledOut returns when the newest revision became the current one, or zero if that is not known.
func LastRolledOut(revisions []Revision, workload *unstructured.Unstructured) time.Time {
	steps := DatedRollouts(revisions, workload, nil)
	if len(steps) == 0 || steps[len(steps)-1].Undated {
		return time.Time{}
	}

	return steps[len(steps)-1].At
}
