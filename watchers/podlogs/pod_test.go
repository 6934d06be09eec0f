package podlogs

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

// A log is over only if the kubelet does not start its container again.
func TestWhichContainersRunAgain(t *testing.T) {
	const rule = ", restartPolicy: Never, restartPolicyRules: [{action: Restart, exitCodes: {operator: %s, values: [42]}}]"
	for _, c := range []struct {
		list, pod, own string
		exit           int
		phase          string
		again          bool
	}{
		{"init", "Always", "", 1, "Pending", true},
		{"init", "OnFailure", "", 1, "Pending", true},
		{"init", "Never", "", 1, "Pending", false},
		{"init", "Always", "", 0, "Pending", false},
		{"init", "Always", ", restartPolicy: Never", 1, "Pending", false},
		{"init", "Never", ", restartPolicy: OnFailure", 1, "Pending", true},
		{"init", "Never", ", restartPolicy: Always", 0, "Running", true},
		{"init", "Never", ", restartPolicy: Always", 0, "Succeeded", false},
		{"main", "Always", "", 0, "Running", true},
		{"main", "OnFailure", "", 0, "Running", false},
		{"main", "Always", ", restartPolicy: Never", 1, "Running", false},
		{"main", "Never", ", restartPolicy: Always", 0, "Running", true},
		{"main", "Never", fmt.Sprintf(rule, "In"), 42, "Running", true},
		{"main", "Always", fmt.Sprintf(rule, "In"), 1, "Running", false},
		{"main", "Never", fmt.Sprintf(rule, "NotIn"), 1, "Running", true},
		{"debug", "Always", "", 1, "Running", false},
	} {
		field := map[string]string{"init": "initContainer", "main": "container", "debug": "ephemeralContainer"}[c.list]
		var pod corev1.Pod
		if err := yaml.UnmarshalStrict(fmt.Appendf(nil, "{spec: {restartPolicy: %s, %ss: [{name: c%s}]}, status: {phase: %s, %sStatuses: [{name: c, state: {terminated: {exitCode: %d}}}]}}",
			c.pod, field, c.own, c.phase, field, c.exit), &pod); err != nil {
			t.Fatal(err)
		}
		if containerIn(&pod, "c").over == c.again {
			t.Errorf("%+v: the opposite", c)
		}
	}
}
