package kube

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/internal/testutil/testactions"
)

// A resize in place is not repeated for a new pod. What admission has changed or injected is.
func TestNextPodIsNotResized(t *testing.T) {
	for subresource, want := range map[string]string{"resize": "1", "status": "100m"} {
		template, newest := placedPod("", "web", "", "1"), placedPod("node-1", "web-1", "ReplicaSet", "100m")
		newest.ManagedFields = []metav1.ManagedFieldsEntry{{Subresource: subresource}}
		newest.Spec.Containers = append(newest.Spec.Containers, corev1.Container{Name: "injected"})

		pod, _, err := nextPod(object(t, `{"kind":"Deployment","status":{"updatedReplicas":1}}`), &template, &newest)
		testactions.Must(t, err)

		if got := pod.Spec.Containers; len(got) != 2 || got[0].Resources.Requests.Cpu().String() != want {
			t.Errorf("after a %s: got %v, want %s CPU and the injected container", subresource, got, want)
		}
	}
}

func TestScaleUpFollowsTheController(t *testing.T) {
	for fields, want := range map[string]string{
		`"kind":"Deployment","status":{"replicas":2,"updatedReplicas":2}`:                        "",
		`"kind":"Deployment","status":{"replicas":2,"updatedReplicas":1}`:                        "during a rollout, old ReplicaSets are scaled too",
		`"kind":"StatefulSet","status":{"replicas":2,"readyReplicas":1}`:                         "OrderedReady waits for 1 unready pod",
		`"kind":"StatefulSet","spec":{"podManagementPolicy":"Parallel"},"status":{"replicas":2}`: "",
	} {
		if got := doubtScaleUp(object(t, `{"apiVersion":"apps/v1",`+fields+`}`)); got != want {
			t.Errorf("%s: got %q, want %q", fields, got, want)
		}
	}
}
