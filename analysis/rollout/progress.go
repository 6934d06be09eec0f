package rollout

import (
	"fmt"
	"slices"
	"time"

	"fathom/internal/figure"
	"fathom/watchers/kinds"
)

// isUpdated implies that kubectl rollout status has succeeded (polymorphichelpers/rollout_status.go).
func isUpdated(w *kinds.WorkloadRow) bool {
	return w.AtStrength() && w.Current <= w.Desired && !w.TimedOut
}

// whyHeld says why the controller will not give the template to the pods, or returns "".
func whyHeld(w *kinds.WorkloadRow) string {
	outdated := int(w.Current - w.Updated)
	counts := fmt.Sprintf(": %d of %s updated", w.Updated, figure.Plural(int(w.Desired), "pod"))

	switch {
	case w.Observed < w.Generation || w.Desired == 0:
		return ""
	case w.Paused && (outdated > 0 || w.Current == 0):
		return "spec.paused is true" + counts
	case w.Strategy == "OnDelete" && outdated > 0:
		return "updateStrategy OnDelete replaces pods only when they are deleted" + counts
	case w.Kept >= w.Desired && outdated > 0:
		return "rollingUpdate.partition covers all pods" + counts
	default:
		return ""
	}
}

func describeProgress(w *kinds.WorkloadRow, ready int, knowsPods bool) string {
	switch {
	case w.Observed < w.Generation:
		return "the controller has not observed the change yet"
	case w.Desired == 0 && w.Current == 0:
		return "no pods are desired, so none has run this template"
	}

	text := fmt.Sprintf("%d of %s updated", w.Updated, figure.Plural(int(w.Desired), "pod"))
	if knowsPods {
		text += fmt.Sprintf(", %d of them ready", min(ready, int(w.Updated)))
	}

	switch old := w.Current - w.Updated; {
	case old > 0 && old <= w.Kept:
		return text + fmt.Sprintf(", %d kept by the partition", old)
	case old > 0:
		return text + fmt.Sprintf(", %d old", old)
	default:
		return text
	}
}

// countedBy leaves out the pods of a DaemonSet on nodes for which it wants none, such as an unreachable one.
func countedBy(w *kinds.WorkloadRow, pods []*kinds.PodRow) []*kinds.PodRow {
	if w.Kind != "DaemonSet" || !isUpdated(w) || countReady(pods) < int(w.Desired) {
		return pods
	}

	return slices.DeleteFunc(pods, func(p *kinds.PodRow) bool { return p.Class != kinds.PodRunning })
}

func countReady(pods []*kinds.PodRow) (ready int) {
	for _, p := range pods {
		if p.Class == kinds.PodRunning {
			ready++
		}
	}

	return ready
}

// stability measures how long a revision has run undisturbed. Its times are those of the tracker's clock.
type stability struct {
	isStable bool
	since    time.Duration
	restarts map[string]int32 // by pod
	// longestBroken is the longest stable period that has ended with a restart.
	longestBroken time.Duration
	last          time.Duration // the length of the latest stable period
}

// observe also notices a restart between two looks.
func (s *stability) observe(isStable bool, pods []*kinds.PodRow, now time.Duration) (stableFor time.Duration) {
	restarts, hasRestarted := make(map[string]int32, len(pods)), false
	for _, p := range pods {
		before, isKnown := s.restarts[p.ID()]
		restarts[p.ID()], hasRestarted = p.Restarts, hasRestarted || isKnown && p.Restarts > before
	}

	if hasRestarted {
		s.longestBroken = max(s.longestBroken, s.last)
	}
	if hasRestarted || !s.isStable {
		s.since = now
	}
	if s.isStable, s.restarts = isStable, restarts; !isStable {
		return 0
	}

	s.last = now - s.since
	return s.last
}

// needed is longer than settle for a program that has crashed after nearly that time: its next run may last a little longer.
func (s *stability) needed(settle time.Duration) time.Duration {
	return max(settle, 2*s.longestBroken.Round(time.Second))
}
