package cluster

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/test/kit/testcluster"
)

// reportNewPod acts as the kubelet of the one pod in the namespace that has a node and no container status yet.
func reportNewPod(t *testing.T, c *testcluster.Cluster, state corev1.ContainerState) {
	pods := c.Kube(t).CoreV1().Pods("store")

	phase, ready := corev1.PodPending, corev1.ConditionFalse
	if state.Running != nil {
		phase, ready = corev1.PodRunning, corev1.ConditionTrue
	}

	eventually(t, "a new pod", func() error {
		list, err := pods.List(t.Context(), metav1.ListOptions{})
		if err != nil {
			return err
		}

		for _, pod := range list.Items {
			if pod.Spec.NodeName == "" || len(pod.Status.ContainerStatuses) > 0 {
				continue
			}

			pod.Status.Phase = phase
			pod.Status.Conditions = append(pod.Status.Conditions,
				corev1.PodCondition{Type: corev1.PodReady, Status: ready, LastTransitionTime: metav1.Now()})
			pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "app", Image: "web:1", Ready: state.Running != nil, State: state}}

			_, err := pods.UpdateStatus(t.Context(), &pod, metav1.UpdateOptions{})
			return err
		}

		return errors.New("none yet")
	})
}

// TestTimelineRevertsTheCauseOfAFault starts fathom only after an edit has broken a rollout and etcd has forgotten it.
func TestTimelineRevertsTheCauseOfAFault(t *testing.T) {
	c := emptyAlone(t)
	env := c.Env(t)
	backups := t.TempDir()

	c.Kubectl(t, "apply", "-f", "testdata/timeline.yaml")
	reportNewPod(t, c, corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()}})
	c.Settle(t, "store")

	if _, stderr, code := testcluster.Fathom(t, env, "snapshot", "save", filepath.Join(backups, "before.db")); code != 0 {
		t.Fatalf("snapshot save exits with %d: %s", code, stderr)
	}

	c.Kubectl(t, "patch", "-n", "store", "configmap/settings", "--field-manager=tidy-up", "-p", `{"data":{"mode":null,"Mode":"fast"}}`)
	c.Kubectl(t, "patch", "-n", "store", "configmap/unrelated", "-p", `{"data":{"size":"large"}}`)
	c.Kubectl(t, "rollout", "restart", "-n", "store", "deploy/web")
	reportNewPod(t, c, corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{
		Reason:  "CreateContainerConfigError",
		Message: "couldn't find key mode in ConfigMap store/settings",
	}})

	etcd := c.Etcd(t)
	newest, err := etcd.Put(t.Context(), "/compacted", "")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := etcd.Compact(t.Context(), newest.Header.Revision, clientv3.WithCompactPhysical()); err != nil {
		t.Fatal(err)
	}

	flags := fmt.Sprintf("--etcd-data-dir %s --backup-dir %s", filepath.Join(c.HostRoot(), "var/lib/etcd"), backups)
	term := testcluster.Open(t, 120, 40, env, flags+" -c 'faults store'")
	term.WaitFor("web", "ctrl+t what changed")

	term.Keys("C-t")
	term.WaitFor("diffs since")
	term.Type("i")
	screen := term.WaitFor("Deployment web and dependencies", "✓ live", "rollout: restarted", "the WAL since",
		"by tidy-up in store, source: etcd", "-  mode: fast", "+  Mode: fast")
	checkFrame(t, screen, 40)
	if strings.Contains(screen, "unrelated") || strings.Count(screen, "rollout: ") != 1 {
		t.Errorf("want one rollout, and only what the workload depends on:\n%s", screen)
	}

	// A later change of the same object appears live, and the revert keeps it.
	c.Kubectl(t, "patch", "-n", "store", "configmap/settings", "-p", `{"data":{"colour":"blue"}}`)
	term.WaitFor("key colour changed", "by tidy-up in store, source: etcd")

	term.Type("u")
	term.WaitFor(testcluster.AsksYes, "key mode added", "key Mode removed")
	term.Answer("y")
	term.WaitFor("was reverted", "kubernetes-admin (")

	const want = `{"colour":"blue","mode":"fast"}`
	if got := c.Kubectl(t, "get", "-n", "store", "configmap/settings", "-o", "jsonpath={.data}"); strings.TrimSpace(got) != want {
		t.Errorf("data after the revert is %s, want %s", got, want)
	}

	// The revert is the current version, so a restore offers the one before it.
	term.Type("g")
	term.WaitFor("ConfigMap/settings by fathom", "-  Mode: fast", "+  mode: fast")
	term.Keys("C-p")
	term.WaitFor(testcluster.AsksYes, "(the previous version)")
	term.Keys("Escape")
	term.WaitGone(testcluster.AsksYes)

	term.Command("q")
	term.WaitFor("exit=0")
}
