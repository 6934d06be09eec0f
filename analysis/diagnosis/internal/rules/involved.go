package rules

import (
	"slices"
	"strings"

	"fathom/watchers/kinds"
)

// Involving returns a copy of the fault with more names in Involves, or the fault itself if there are none.
func (f *Fault) Involving(names []string) *Fault {
	if f == nil || len(names) == 0 {
		return f
	}

	sorted := slices.Compact(slices.Sorted(slices.Values(names)))

	out := *f
	out.Involves = strings.TrimSpace(f.Involves + " " + strings.Join(sorted, " "))

	return &out
}

// PodAndNodeNames leaves out the nodes of healthy pods, or every node would find every DaemonSet's fault.
func PodAndNodeNames(pods []*kinds.PodRow) (names []string) {
	for _, pod := range pods {
		names = append(names, pod.Name)

		isHealthy := pod.Class == kinds.PodCompleted || pod.Class == kinds.PodRunning && !pod.Loops
		if !isHealthy {
			names = append(names, pod.Node)
		}
	}

	return names
}
