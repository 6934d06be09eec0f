package kinds

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"fathom/watchers/feed"
)

// InTrouble reports whether a pod may explain why its workload lacks one. Unlike [PodRow.CrashLooping], it does not
// depend on the time.
func (r *PodRow) InTrouble() bool { return r.Loops || slices.Contains(troubles, r.Class) }

// troubles are the classes of pods that can explain a problem of their workload, worst first.
var troubles = []PodClass{PodFailing, PodUnknown, PodPending, PodNotReady, PodTerminating}

// slow is how long a pod may take to become ready before it counts as a problem.
const slow = time.Minute

// trouble returns how well a pod explains a problem of its workload: 0 is the worst class. It is negative if nothing is
// wrong with the pod or it has only just started.
func (r *PodRow) trouble(now time.Time) int {
	class := r.ClassAt(now)
	if class == PodPending && r.Unscheduled == "" || class == PodNotReady && now.Sub(r.Created) < slow {
		return -1
	}
	return slices.Index(troubles, class)
}

// Explained returns a copy of the workload whose Problem comes from its pods, such as "1 of 3: ImagePullBackOff: not
// found". If the pods do not explain it, the workload's own condition stays, such as an exceeded quota. A pod that is being
// deleted does not explain why nothing replaces it, and is no problem during an update.
func (w *WorkloadRow) Explained(pods []*PodRow, now time.Time) *WorkloadRow {
	var worst *PodRow
	crashing, starting, alike := int32(0), int32(0), 0
	for _, p := range pods {
		if p.CrashLooping(now) {
			crashing++
		}
		if p.trouble(now) < 0 {
			if p.ClassAt(now) != PodRunning {
				starting++
			}
			continue
		}
		order := -1
		if worst != nil {
			order = cmp.Or(cmp.Compare(p.trouble(now), worst.trouble(now)), cmp.Compare(p.StatusAt(now), worst.StatusAt(now)))
		}
		switch {
		case order < 0:
			worst, alike = p, 1
		case order == 0:
			if alike++; feed.CompareDefault(p, worst) < 0 {
				worst = p
			}
		}
	}
	if starting == 0 && worst == nil || w.AtStrength() && crashing == 0 {
		return w
	}
	out := *w
	out.Crashing, out.Starting = crashing, starting
	if worst == nil || worst.Class == PodTerminating && (w.Problem != "" || (w.Updating || starting > 0) && crashing == 0) {
		return &out
	}
	out.Passing = w.Problem == "" && worst.trouble(now) > 1 // neither failing nor unknown
	out.Problem = fmt.Sprintf("%d of %d: %s", alike, max(w.Desired, int32(alike)), worst.StatusAt(now))
	if why := cmp.Or(worst.Unscheduled, worst.Message); why != "" {
		out.Problem += ": " + why
	}
	return &out
}
