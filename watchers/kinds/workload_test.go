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
	worked, loops := restarted("a", 10*time.Minute, time.Minute), restarted("b", time.Second, 3*time.Minute)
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

// A workload says why pods are missing: the most frequent reason of its worst pods or, without one, its own condition.
func TestWorkloadSaysWhy(t *testing.T) {
	now := time.Now()
	pod := func(name, status string, class PodClass, why string) *PodRow {
		return &PodRow{Meta: Meta{Name: name, Created: now.Add(-time.Hour)}, PodState: &PodState{Status: status, Class: class, Message: why}}
	}
	pull, young := pod("a", "ImagePullBackOff", PodFailing, "not found"), pod("c", "Running", PodNotReady, "")
	young.Created = now
	for _, tt := range []struct {
		ready int32
		pods  []*PodRow
		want  string
	}{
		{2, []*PodRow{pull, pod("b", "Running", PodNotReady, "")}, "1 of 3: ImagePullBackOff: not found"},
		{1, []*PodRow{pod("b", "Running", PodNotReady, ""), pod("c", "Running", PodNotReady, "")}, "2 of 3: NotReady"},
		{2, []*PodRow{young}, "exceeded quota"}, // it has just begun
		{2, []*PodRow{pod("d", "Terminating", PodTerminating, "")}, "exceeded quota"},
		{2, nil, "exceeded quota"},
		{3, []*PodRow{pull}, "exceeded quota"}, // one too many, such as of an old template
	} {
		w := &WorkloadRow{Desired: 3, Ready: tt.ready, Updated: tt.ready, Available: tt.ready, Problem: "exceeded quota"}
		if got := w.Explained(tt.pods, now).Problem; got != tt.want {
			t.Errorf("%d ready, %d in trouble: %q, want %q", tt.ready, len(tt.pods), got, tt.want)
		}
	}
}

// Pods that go away during an update of a Deployment are no problem, unless its controller says that it stands still.
func TestUpdatesAreNoProblem(t *testing.T) {
	gone := []*PodRow{{PodState: &PodState{Status: "Terminating", Class: PodTerminating}}}
	for reason, want := range map[string]string{"ReplicaSetUpdated": "", "NewReplicaSetAvailable": "1 of 3: Terminating", "ProgressDeadlineExceeded": "it timed out"} {
		o := &appsv1.Deployment{Spec: appsv1.DeploymentSpec{Replicas: new(int32(3)), Selector: &metav1.LabelSelector{}}}
		c := appsv1.DeploymentCondition{Type: appsv1.DeploymentProgressing, Status: corev1.ConditionTrue, Reason: reason, Message: want}
		if reason == "ProgressDeadlineExceeded" {
			c.Status = corev1.ConditionFalse
		}
		o.Status.ReadyReplicas, o.Status.Conditions = 2, []appsv1.DeploymentCondition{c}
		if got := NewProjector().deployment(o).Explained(gone, time.Now()); got.Problem != want || got.Updating != (want == "") {
			t.Errorf("%s: %q, updating %v, want %q", reason, got.Problem, got.Updating, want)
		}
	}
}
