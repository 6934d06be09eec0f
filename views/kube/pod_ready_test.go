package kube

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"fathom/analysis/diagnosis"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

func TestAPodFromTheRuntimeIsNotCalledReady(t *testing.T) {
	now := time.Now()
	running := func(qos corev1.PodQOSClass) *kinds.PodRow {
		status := corev1.ContainerStatus{Name: "app", Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}
		return kinds.NewProjector().Pod(&corev1.Pod{
			Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "app"}}},
			Status: corev1.PodStatus{
				Phase: corev1.PodRunning, QOSClass: qos, ContainerStatuses: []corev1.ContainerStatus{status},
				Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
			},
		})
	}

	for want, c := range map[string]struct {
		pod    *kinds.PodRow
		health finding.Health
	}{"1/1": {running(corev1.PodQOSBestEffort), finding.Fine}, "?/1": {running(kinds.UnknownQoS), finding.Unknown}} {
		cell, _ := podReadyColumn().Cell(c.pod, now)
		text := string(podReadyColumn().Text(nil, c.pod))

		if health := diagnosis.PodHealth(c.pod, now).Health; cell != want || text != want || health != c.health {
			t.Errorf("got %s, %s and %v, want %s and %v", cell, text, health, want, c.health)
		}
	}
}
