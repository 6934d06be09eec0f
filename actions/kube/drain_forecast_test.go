package kube

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/analysis/schedule"
	"fathom/internal/testutil/testactions"
)

func TestDrainPromisesNoMoveThatItCannotForesee(t *testing.T) {
	pods := []corev1.Pod{
		placedPod("node-1", "db-1", "Cluster", "0"), placedPod("node-1", "old-1", "ReplicaSet", "0"), placedPod("node-1", "web-1", "ReplicaSet", "0"),
	}
	pods[1].DeletionTimestamp, pods[2].Namespace = &metav1.Time{}, "closed"

	drained := workingNode("node-1", "8")
	drained.Spec.Unschedulable = true

	f := newForecast(drained, pods)
	f.place(t.Context(), schedule.Objects{
		Nodes:      []*corev1.Node{drained, workingNode("node-2", "8")},
		Namespaces: []*corev1.Namespace{{ObjectMeta: metav1.ObjectMeta{Name: "closed", DeletionTimestamp: &metav1.Time{}}}},
	})

	testactions.WantContains(t, strings.Join(f.lines(), "\n"),
		"The outcome is unknown for 1 pod.", "shop/db-1\tunknown: depends on its Cluster; fits on node-2",
		"1 pod with a controller would not be re-created.", "closed/web-1\twill not be re-created: namespace closed is being deleted",
		"shop/old-1\tis already terminating")
}
