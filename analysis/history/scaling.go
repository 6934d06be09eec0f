package history

import (
	"slices"
	"time"

	"fathom/internal/coverage"
	"fathom/watchers/kinds"
)

// rolloutStep is the time within which a rollout that scales one ReplicaSet also scales the other.
const rolloutStep = 5 * time.Second

// inferScaling adds a Scaling entry for each ScalingReplicaSet event that no rollout explains. It takes and returns
// entries oldest first.
func inferScaling(entries []*Change) []*Change {
	events := map[kinds.ObjectName][]*Change{}
	starts := map[kinds.ObjectName][]time.Time{}

	for _, entry := range entries {
		switch {
		case entry.scaled != nil:
			events[entry.workload] = append(events[entry.workload], entry)
		case entry.Type == Rollout || entry.Type == Creation:
			starts[entry.Object.ObjectName] = append(starts[entry.Object.ObjectName], entry.At)
		}
	}

	for deployment, ofDeployment := range events {
		current := "" // the ReplicaSet that was last scaled up

		for i, event := range ofDeployment {
			startsRollout := slices.ContainsFunc(starts[deployment], func(at time.Time) bool {
				return event.At.Sub(at).Abs() <= rolloutStep
			})

			ofCurrent := current == "" || current == event.scaled.replicaSet
			if ofCurrent && !startsRollout && !hasCounterpart(ofDeployment, i) && !startsRecreate(ofDeployment[i:]) {
				entries = append(entries, scalingOf(event))
			}

			if event.scaled.up {
				current = event.scaled.replicaSet
			}
		}
	}

	slices.SortFunc(entries, Compare)
	return entries
}

// hidesRollouts reports whether a gap makes a rollout's events look like scaling.
func hidesRollouts(gap coverage.Gap) bool {
	return gap.Collected.Covered == nil && (gap.Resource == "deployments.apps" || gap.Resource == "replicasets.apps")
}

// hasCounterpart reports whether another ReplicaSet was scaled together with that of the i-th event.
func hasCounterpart(events []*Change, i int) bool {
	for _, direction := range []int{-1, 1} {
		for j := i; j >= 0 && j < len(events) && events[j].At.Sub(events[i].At).Abs() <= rolloutStep; j += direction {
			if events[j].scaled.replicaSet != events[i].scaled.replicaSet {
				return true
			}
		}
	}

	return false
}

// startsRecreate reports whether the first event is of strategy Recreate, which creates the next ReplicaSet only when the
// old pods have stopped.
func startsRecreate(events []*Change) bool {
	const stopping = 30*time.Second + rolloutStep // the default grace period

	return len(events) > 1 && events[0].scaled.toZero && events[1].scaled.up &&
		events[1].scaled.replicaSet != events[0].scaled.replicaSet && events[1].At.Sub(events[0].At) <= stopping
}

func scalingOf(event *Change) *Change {
	return &Change{
		Key:     event.Key + " scaling",
		At:      event.At,
		Type:    Scaling,
		Object:  Object{ObjectName: event.workload, GVR: kinds.Deployments()},
		Summary: event.Summary,
		Source:  FromEvents,
		Details: event.Details,
	}
}
