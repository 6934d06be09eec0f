package schedule

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"fathom/watchers/kinds"
)

// NodeOfRow returns as much of a node as [Explain] needs.
func NodeOfRow(row *kinds.NodeRow) *corev1.Node {
	node := &corev1.Node{}
	node.Name = row.Name
	node.Spec.Unschedulable = row.Cordoned
	node.Status.Allocatable = ResourceList(row.Allocatable)

	node.Labels = map[string]string{}
	for pair := range strings.SplitSeq(string(row.Labels), ",") {
		key, value, _ := strings.Cut(pair, "=")
		node.Labels[key] = value
	}

	for _, t := range row.Taints {
		node.Spec.Taints = append(node.Spec.Taints, corev1.Taint{Key: t.Key, Value: t.Value, Effect: corev1.TaintEffect(t.Effect)})
	}

	return node
}

// ResourceList returns the CPU and memory of an amount.
func ResourceList(a kinds.Amount) corev1.ResourceList {
	return corev1.ResourceList{
		corev1.ResourceCPU:    *resource.NewMilliQuantity(a.MilliCPU, resource.DecimalSI),
		corev1.ResourceMemory: *resource.NewQuantity(a.Memory, resource.BinarySI),
	}
}
