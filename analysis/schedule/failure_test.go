package schedule

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// In a rollout, a Deployment has ready pods in two ReplicaSets.
func TestSurvivorsAreCountedByWorkload(t *testing.T) {
	replica := func(hash string) *corev1.Pod {
		return read[corev1.Pod](`{metadata: {namespace: shop, labels: {pod-template-hash: ` + hash + `},
			ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-` + hash + `, controller: true}]},
			status: {phase: Running, conditions: [{type: Ready, status: "True"}]}}`)
	}

	for _, staying := range [][]*corev1.Pod{{replica("new")}, nil} {
		failure := Failure{Fates: []Fate{{Pod: replica("old")}}}
		(&simulation{staying: staying}).markLastReplicas(failure.Fates)

		if got := failure.Interrupted(); slices.Equal(got, []string{"shop/web"}) != (staying == nil) {
			t.Errorf("with %d other ready pods, interrupted: %v", len(staying), got)
		}
	}
}
