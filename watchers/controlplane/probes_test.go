package controlplane

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

func TestProbesAreComparedWithFlags(t *testing.T) {
	for flags, want := range map[string]string{
		"":                                       "",
		"--bind-address=127.0.0.1":               "",
		"--bind-address=0.0.0.0":                 "",
		"--bind-address=:: --secure-port=10259":  "",
		"--bind-address=10.0.0.3":                "--bind-address is 10.0.0.3, but its probes ask 127.0.0.1",
		"--bind-address=:: --secure-port 10251 ": "--secure-port is 10251, but its probes ask port 10259",
	} {
		get := &corev1.HTTPGetAction{Host: "127.0.0.1", Port: intstr.FromString("probe-port")}
		pod := &corev1.Pod{Spec: corev1.PodSpec{NodeName: "cp3", Containers: []corev1.Container{{
			Name:         Scheduler,
			Command:      strings.Fields(Scheduler + " " + flags),
			Ports:        []corev1.ContainerPort{{Name: "probe-port", ContainerPort: 10259}},
			StartupProbe: &corev1.Probe{ProbeHandler: corev1.ProbeHandler{HTTPGet: get}},
		}}}}
		pod.Name = Scheduler + "-cp3"

		if got := ProbeMismatchOf(pod); got != want {
			t.Errorf("%s: got %q, want %q", flags, got, want)
		}
	}
}
