package changes

import (
	"encoding/json"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// describeTaints names whole taints: the effect decides what happens to pods, and one key can have several.
func describeTaints(was, is []string) (all []found) {
	for _, taint := range is {
		if !slices.Contains(was, taint) {
			all = append(all, found{first, "taint " + taint + " added"})
		}
	}
	for _, taint := range was {
		if !slices.Contains(is, taint) {
			all = append(all, found{first, "taint " + taint + " removed"})
		}
	}

	return all
}

// taintsIn returns the taints of a decoded list as kubectl writes them.
func taintsIn[T any](list T) (all []string) {
	var taints []corev1.Taint

	encoded, _ := json.Marshal(list)
	_ = json.Unmarshal(encoded, &taints) // the API server has validated them

	for _, taint := range taints {
		all = append(all, taint.ToString())
	}

	return all
}
