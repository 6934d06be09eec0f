package kinds

import (
	"fmt"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// A container that fails after ten minutes of work or more is restarted at once. Its pod is healthy, unless another
// container is in a crash loop.
func TestOneCrashAfterLongWorkIsNoLoop(t *testing.T) {
	now := time.Now().Truncate(time.Second)
	restarted := func(name string, after, ago time.Duration) corev1.ContainerStatus {
		end := now.Add(-ago)
		return corev1.ContainerStatus{Name: name, RestartCount: 2, Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}},
			LastTerminationState: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{
				ExitCode: 137, Reason: "OOMKilled", StartedAt: metav1.NewTime(end.Add(-after)), FinishedAt: metav1.NewTime(end)}}}
	}
	worked, loops := restarted("a", 10*time.Minute, time.Minute), restarted("b", time.Second, 90*time.Second)
	for _, tc := range []struct {
		of    []corev1.ContainerStatus
		want  string
		class PodClass
	}{
		{[]corev1.ContainerStatus{worked}, "Running", PodRunning},
		{[]corev1.ContainerStatus{loops}, "CrashLoopBackOff", PodFailing},
		{[]corev1.ContainerStatus{worked, loops}, "CrashLoopBackOff", PodFailing},
		{[]corev1.ContainerStatus{loops, worked}, "CrashLoopBackOff", PodFailing},
		{[]corev1.ContainerStatus{worked, restarted("b", time.Second, time.Hour)}, "Running", PodRunning},
	} {
		o := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "web"}, Spec: corev1.PodSpec{NodeName: "up", Containers: make([]corev1.Container, len(tc.of))}}
		o.Status = corev1.PodStatus{Phase: corev1.PodRunning, ContainerStatuses: tc.of}
		if r := NewProjector().Pod(o); r.StatusAt(now) != tc.want || r.ClassAt(now) != tc.class {
			t.Errorf("%s is %s, %s, want %s", tc.of[0].Name, r.StatusAt(now), r.ClassAt(now), tc.want)
		}
	}
}

// The kubelet repeatedly tries to pull an image and waits. That is shown as one state with one reason.
func TestImageThatCannotBePulled(t *testing.T) {
	var said []string
	for _, w := range []corev1.ContainerStateWaiting{
		{Reason: "ErrImagePull", Message: "web:none: not found"},
		{Reason: "ImagePullBackOff", Message: `Back-off pulling image "web:none": ErrImagePull: web:none: not found`},
	} {
		o := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "web"}, Spec: corev1.PodSpec{NodeName: "up", Containers: []corev1.Container{{Name: "c"}}}}
		o.Status = corev1.PodStatus{Phase: corev1.PodPending, ContainerStatuses: []corev1.ContainerStatus{{Name: "c", State: corev1.ContainerState{Waiting: &w}}}}
		r := NewProjector().Pod(o)
		said = append(said, fmt.Sprint(r.Status, " ", r.Class, " ", r.Message))
	}
	if want := "ImagePullBackOff failing web:none: not found"; said[0] != want || said[1] != want {
		t.Errorf("it says %q, want %q both times", said, want)
	}
}

// Pods that are meant to keep an old version are not counted as updated, and are no reason to wait.
func TestPodsThatKeepTheirVersion(t *testing.T) {
	for _, strategy := range []appsv1.StatefulSetUpdateStrategy{
		{Type: appsv1.OnDeleteStatefulSetStrategyType}, {RollingUpdate: &appsv1.RollingUpdateStatefulSetStrategy{Partition: new(int32(2))}},
	} {
		o := &appsv1.StatefulSet{Spec: appsv1.StatefulSetSpec{Replicas: new(int32(3)), UpdateStrategy: strategy},
			Status: appsv1.StatefulSetStatus{ReadyReplicas: 3, AvailableReplicas: 3, UpdatedReplicas: 1}}
		if w := NewProjector().statefulSet(o); w.Updated != 1 || w.Updating || !w.AtStrength() {
			t.Errorf("%+v: %+v", strategy, w)
		}
	}
}

// Once a container has been ready for two minutes, its status and that of its pod are kubectl's again.
func TestRecoveredContainer(t *testing.T) {
	ready := time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC)
	at := func(d time.Duration) metav1.Time { return metav1.NewTime(ready.Add(d)) }
	o := &corev1.Pod{Spec: corev1.PodSpec{NodeName: "up", Containers: []corev1.Container{{Name: "app"}}}, Status: corev1.PodStatus{Phase: corev1.PodRunning,
		Conditions: []corev1.PodCondition{{Type: corev1.ContainersReady, Status: corev1.ConditionTrue, LastTransitionTime: at(0)}},
		ContainerStatuses: []corev1.ContainerStatus{{Name: "app", RestartCount: 5, Ready: true,
			State:                corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: at(-30 * time.Second)}},
			LastTerminationState: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled", StartedAt: at(-2 * time.Minute), FinishedAt: at(-time.Minute)}}}}}}
	pod, container := NewProjector().Pod(o), NewProjector().podContainers(o).Containers[0].(*ContainerRow)
	for after, want := range map[time.Duration][2]string{Recovered - time.Second: {StatusCrashLoop, "OOMKilled, exit code 137"}, Recovered: {"Running", ""}} {
		now := ready.Add(after)
		if state, _ := container.StateAt(now); state != want[0] || pod.StatusAt(now) != want[0] || pod.MessageAt(now) != want[1] {
			t.Errorf("after %v: the container is %s, the pod %s: %q", after, state, pod.StatusAt(now), pod.MessageAt(now))
		}
	}
}
