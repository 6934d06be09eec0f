package controlplane

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"fathom/internal/finding"
	"fathom/internal/mask"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/kinds"
)

// findDifferentFlags compares the replicas of each component. Those of different versions may need different flags.
func (j judge) findDifferentFlags() {
	for _, component := range collect.Components {
		replicas := slices.DeleteFunc(j.replicasOf(component), func(pod *kinds.PodRow) bool {
			return j.Details[pod.UID].Flags == nil || j.Nodes[pod.Node] == nil
		})
		if slices.ContainsFunc(replicas, func(pod *kinds.PodRow) bool { return pod.Images != replicas[0].Images }) {
			continue
		}

		var differences []string
		for _, flag := range collect.SharedFlags(component) {
			if text := j.describeDifference(flag, replicas); text != "" {
				differences = append(differences, text)
			}
		}
		if len(differences) == 0 {
			continue
		}

		var changed time.Time
		for _, pod := range replicas {
			if pod.Created.After(changed) {
				changed = pod.Created
			}
		}

		j.raise(j.Now.Sub(changed) >= upgradeSlack, componentFinding(component, finding.Finding{
			Cause: FlagsDiffer,
			Fact:  differences[0],
			Why:   "The replicas of " + component + " differ in flags that must be equal. " + strings.Join(differences, ". ") + ".",
			Next:  "Set the same values in the manifest of " + component + " on every node, one node at a time.",
			Since: changed,
		}))
	}
}

// describeDifference names the rarest value first. It returns "" if all are equal.
func (j judge) describeDifference(flag string, replicas []*kinds.PodRow) string {
	const longestValue = 200

	nodes := map[string][]string{} // by value
	for _, pod := range replicas {
		value := j.Details[pod.UID].Flags[flag]
		nodes[value] = append(nodes[value], pod.Node)
	}
	if len(nodes) < 2 {
		return ""
	}

	rarestFirst := func(a, b string) int { return cmp.Or(cmp.Compare(len(nodes[a]), len(nodes[b])), cmp.Compare(a, b)) }

	var parts []string
	for _, value := range slices.SortedFunc(maps.Keys(nodes), rarestFirst) {
		parts = append(parts, cmp.Or(mask.Shorten(value, longestValue), "not set")+" on "+strings.Join(nodes[value], ", "))
	}

	return "--" + flag + " is " + strings.Join(parts, "; ")
}
