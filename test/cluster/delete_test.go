package cluster

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/test/kit/testcluster"
)

// podUID returns the UID of a pod, or "" if it does not exist.
func podUID(t *testing.T, c *testcluster.Cluster, namespace, name string) string {
	t.Helper()
	p, err := c.Kube(t).CoreV1().Pods(namespace).Get(context.Background(), name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return ""
	}
	if err != nil {
		t.Fatal(err)
	}
	return string(p.UID)
}

func podTerminating(t *testing.T, c *testcluster.Cluster, namespace, name string) bool {
	t.Helper()
	p, err := c.Kube(t).CoreV1().Pods(namespace).Get(context.Background(), name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return true
	}
	if err != nil {
		t.Fatal(err)
	}
	return p.DeletionTimestamp != nil
}

// TestDelete deletes a pod with the keys, and asks an independent client whether it is gone.
func TestDelete(t *testing.T) {
	c := sample(t)
	ns, env := namespace(t, c), c.Env(t)
	c.Kubectl(t, "create", "deployment", "web", "-n", ns, "--image=web:1", "--replicas=2")
	c.Settle(t, ns)
	term := testcluster.Open(t, 100, 30, env, "-c 'pods "+ns+"'")
	s := term.WaitUntil("two running pods", func(s string) bool { return strings.Count(s, "Running") >= 2 && strings.Contains(s, "▸ web-") })
	name := regexp.MustCompile(`▸ (web-[a-z0-9]+-[a-z0-9]+)`).FindStringSubmatch(s)[1]
	uid := podUID(t, c, ns, name)
	term.Keys("C-d")
	term.WaitFor("─ Delete ─", ns+"/"+name, testcluster.AsksYes, "will be deleted")
	term.Keys("Escape")
	term.WaitGone(testcluster.AsksYes)
	if podUID(t, c, ns, name) != uid {
		t.Fatal("the pod was deleted though the dialog was cancelled")
	}
	term.Keys("C-d")
	term.WaitFor(testcluster.AsksYes, "will be deleted")
	term.Answer("y")
	eventually(t, "the pod is gone or replaced", func() error {
		if got := podUID(t, c, ns, name); got == uid && !podTerminating(t, c, ns, name) {
			return fmt.Errorf("pod %s still has UID %s", name, got)
		}
		return nil
	})
	out, errs, code := testcluster.Fathom(t, env, "journal", "verify")
	if code != 0 || !strings.Contains(out, "records") {
		t.Errorf("journal verify: exit %d, %s%s", code, out, errs)
	}
}
