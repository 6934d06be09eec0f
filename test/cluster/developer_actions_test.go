package cluster

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/test/kit/testactions"
	"fathom/test/kit/testcluster"
)

// openAsDeveloper opens a view from 150 ms away, as a user with the role edit in one namespace.
func openAsDeveloper(t *testing.T, c *testcluster.Cluster, ns, view string) *testcluster.Terminal {
	c.Kubectl(t, "create", "rolebinding", "developer", "--clusterrole", "edit", "--user", "developer", "-n", ns)
	return testcluster.Open(t, 120, 40, c.EnvWithoutEtcd(t, c.Distant(t, "--relay-only").Developer), view+" -n "+ns)
}

func TestSetRequestsAndLimits(t *testing.T) {
	c := sample(t)
	ns := namespace(t, c)
	c.Kubectl(t, "apply", "-f", writeRelease(t, ns, "web:1", ""))
	c.Settle(t, ns)

	hasResources := func(want string) {
		t.Helper()
		if got := c.Kubectl(t, "get", "deploy/web", "-n", ns, "-o", "jsonpath={..containers[0].resources}"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}

	term := openAsDeveloper(t, c, ns, "deployments")
	term.WaitFor("▸ web", "1/1")
	term.Type("Q")
	term.WaitFor("omitted values")
	term.Line("memory=256Mi/512Mi")
	term.WaitFor("from BestEffort to Burstable", "rolling update")
	term.Answer("y")
	hasResources(`{"limits":{"memory":"512Mi"},"requests":{"memory":"256Mi"}}`)

	term.Command("journal", "─ journal", "Set requests")
	term.Type("u")
	term.Answer("y")
	hasResources("{}")
}

// The pods that were confirmed are deleted, and neither one that finishes later nor one that has taken a name.
func TestDeleteFinishedPods(t *testing.T) {
	const many = 30

	c := sample(t)
	ns := namespace(t, c)

	// No scheduler takes these pods, so their phase stays as it is set.
	create := func(name string, phase corev1.PodPhase) {
		pods := c.Kube(t).CoreV1().Pods(ns)
		pod := &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: name},
			Spec:       corev1.PodSpec{SchedulerName: "none", Containers: []corev1.Container{{Name: "app", Image: "app:1"}}},
		}

		pod, err := pods.Create(t.Context(), pod, metav1.CreateOptions{})
		testactions.Must(t, err)

		pod.Status.Phase = phase
		_, err = pods.UpdateStatus(t.Context(), pod, metav1.UpdateOptions{})
		testactions.Must(t, err)
	}

	for i := range many {
		create(fmt.Sprintf("done-%d", i), corev1.PodSucceeded)
	}
	create("reused", corev1.PodFailed)
	create("waiting", corev1.PodPending)

	term := openAsDeveloper(t, c, ns, "pods")
	term.WaitFor("▸ done-0", "live")
	term.Type("x")
	term.WaitFor("31 finished pods in namespace "+ns, testcluster.AsksYes)

	c.Kubectl(t, "delete", "pod/reused", "-n", ns)
	create("reused", corev1.PodPending)
	create("later", corev1.PodSucceeded)

	term.Answer("y")
	term.WaitFor("30 done, 1 conflict")

	if left := c.Kubectl(t, "get", "pods", "-n", ns, "-o", "jsonpath={.items[*].metadata.name}"); strings.TrimSpace(left) != "later reused waiting" {
		t.Errorf("left: %s", left)
	}
}
