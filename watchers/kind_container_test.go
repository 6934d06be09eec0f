package watchers

import (
	"net/http"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"fathom/watchers/feed"
)

// meshedPod has a container of each group, and one that keeps crashing.
func meshedPod(now time.Time) *corev1.Pod {
	p := pod("web", "1")
	p.Spec = corev1.PodSpec{
		NodeName: "worker-1",
		InitContainers: []corev1.Container{
			{Name: "migrate", Image: "shop/migrate:1"},
			{Name: "proxy", Image: "mesh/proxy:2", RestartPolicy: ptr.To(corev1.ContainerRestartPolicyAlways)},
		},
		Containers: []corev1.Container{
			{Name: "app", Image: "shop/web:3", LivenessProbe: &corev1.Probe{}, ReadinessProbe: &corev1.Probe{},
				Ports: []corev1.ContainerPort{{Name: "http", ContainerPort: 8080}, {ContainerPort: 53, Protocol: corev1.ProtocolUDP}}},
			{Name: "worker", Image: "shop/worker:3"},
		},
		EphemeralContainers: []corev1.EphemeralContainer{{EphemeralContainerCommon: corev1.EphemeralContainerCommon{Name: "debugger", Image: "busybox"}}},
	}
	running := corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(now.Add(-time.Hour))}}
	killed := &corev1.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled",
		StartedAt: metav1.NewTime(now.Add(-2 * time.Minute)), FinishedAt: metav1.NewTime(now.Add(-time.Minute))}
	p.Status = corev1.PodStatus{
		Phase: corev1.PodRunning,
		InitContainerStatuses: []corev1.ContainerStatus{
			{Name: "migrate", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Reason: "Completed"}}},
			{Name: "proxy", State: running, Ready: true},
		},
		ContainerStatuses: []corev1.ContainerStatus{
			{Name: "app", State: running, Ready: true},
			{Name: "worker", State: running, Ready: true, RestartCount: 7, LastTerminationState: corev1.ContainerState{Terminated: killed}},
		},
	}
	return p
}

func TestContainersOfAPod(t *testing.T) {
	now := time.Now()
	rows := NewProjector().podContainers(meshedPod(now)).Containers
	var got []string
	for _, r := range rows {
		c := r.(*ContainerRow)
		state, class := c.StateAt(now)
		got = append(got, strings.Join([]string{c.Name, c.Group.String(), c.Image, state, class.String()}, " "))
	}
	want := []string{
		"app main shop/web:3 Running running", "worker main shop/worker:3 CrashLoopBackOff failing", "migrate init shop/migrate:1 Completed completed",
		"proxy sidecar mesh/proxy:2 Running running", "debugger debug busybox Waiting starting",
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	app, worker := rows[0].(*ContainerRow), rows[1].(*ContainerRow)
	if app.Ports != "http:8080, 53/UDP" || app.Probes != "readiness, liveness" || app.Exit() != "" {
		t.Errorf("ports %q, probes %q, exit %q", app.Ports, app.Probes, app.Exit())
	}
	if worker.Exit() != "exit code 137 (OOMKilled)" {
		t.Errorf("the last run ended with %q", worker.Exit())
	}
	long := *worker.LastExit
	long.StartedAt = metav1.NewTime(now.Add(-time.Hour))
	if state, class := (&ContainerRow{State: "Running", Restarts: 2, LastExit: &long}).StateAt(now); state != "Running" || class != PodRunning {
		t.Errorf("a container that failed after an hour is %s, %s", state, class)
	}
	if state, _ := worker.StateAt(now.Add(CrashLoop)); state != "Running" {
		t.Errorf("ten minutes after the last crash it is %s", state)
	}
}

// The containers of one pod take the watch of one pod, and follow it.
func TestContainersAreWatched(t *testing.T) {
	a, events := newAPI(t), make(chan string, 10)
	a.handle("/api/v1/namespaces/shop/pods", func(w http.ResponseWriter, r *http.Request) {
		if got := r.URL.Query().Get("fieldSelector"); got != "metadata.name=web" {
			t.Errorf("asked for %q", got)
		}
		stream(w, r, events)
	})
	p := meshedPod(time.Now())
	events <- event("ADDED", p)
	events <- listEnd("1")
	f := a.hub(Options{}).Containers("shop", "web", feed.Query{})
	defer f.Close()
	eventually(t, f, "five containers", live(5))
	p = p.DeepCopy()
	p.ResourceVersion, p.Spec.EphemeralContainers = "2", nil
	events <- event("MODIFIED", p)
	eventually(t, f, "the debug container is gone", live(4))
	p = p.DeepCopy()
	p.ResourceVersion = "3"
	events <- event("DELETED", p)
	eventually(t, f, "the pod is gone", live(0))
}
