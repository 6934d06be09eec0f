package cluster

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"fathom/actions"
	"fathom/cluster"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testcluster"
	"fathom/test/kit/testsandbox"
)

// deployment creates a Deployment with two pods that serve port 8080, in a namespace of its own, and waits until they are ready.
func (s *sandbox) deployment(t *testing.T) actions.Target {
	t.Helper()
	d := s.create(t, s.namespace(t))
	s.Settle(t, d.Namespace)
	return d
}

func (s *sandbox) create(t *testing.T, namespace string) actions.Target {
	t.Helper()
	labels := map[string]string{"app": "web"}
	d, err := s.kube.AppsV1().Deployments(namespace).Create(t.Context(), &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Name: "web", Labels: labels},
		Spec: appsv1.DeploymentSpec{Replicas: new(int32(2)), Selector: &metav1.LabelSelector{MatchLabels: labels}, Template: corev1.PodTemplateSpec{
			ObjectMeta: metav1.ObjectMeta{Labels: labels},
			Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Image: "web:1", Ports: []corev1.ContainerPort{{ContainerPort: 8080}}}}},
		}},
	}, metav1.CreateOptions{})
	must(t, err)
	return actions.Target{Kind: "Deployment", Group: "apps", Version: "v1", Resource: "deployments", Namespace: d.Namespace, Name: d.Name, UID: string(d.UID)}
}

func testWorkloads(t *testing.T, s *sandbox) {
	r := s.runner(t)
	deploy := s.deployment(t)
	apps := s.kube.AppsV1().Deployments(deploy.Namespace)
	before, err := apps.Get(t.Context(), deploy.Name, metav1.GetOptions{})
	must(t, err)

	t.Run("scale", func(t *testing.T) {
		s.Settle(t, deploy.Namespace)
		t.Log(r.Previewed("workloads.scale", "1", deploy))
		o := s.actSettled(t, r, "workloads.scale", "1", deploy)
		t.Log(o.Message)
		got, err := apps.Get(t.Context(), deploy.Name, metav1.GetOptions{})
		must(t, err)
		if o.Status != actions.Done || *got.Spec.Replicas != 1 {
			t.Fatalf("replicas %d, outcome %+v", *got.Spec.Replicas, o)
		}
		if back := s.actSettled(t, r, "workloads.scale", "4", deploy); back.Status != actions.Done {
			t.Fatalf("outcome %+v", back)
		}
	})
	t.Run("restart", func(t *testing.T) {
		const restartedAt = "kubectl.kubernetes.io/restartedAt"
		s.Settle(t, deploy.Namespace) // the dry run conflicts with a status that the controller writes meanwhile
		t.Log(r.Previewed("workloads.restart", "", deploy))
		o := s.actSettled(t, r, "workloads.restart", "", deploy)
		t.Log(o.Message)
		got, err := apps.Get(t.Context(), deploy.Name, metav1.GetOptions{})
		must(t, err)
		if o.Status != actions.Done || got.Spec.Template.Annotations[restartedAt] == before.Spec.Template.Annotations[restartedAt] {
			t.Fatalf("annotations %v, outcome %+v", got.Spec.Template.Annotations, o)
		}
	})
	t.Run("delete pod", func(t *testing.T) {
		pod := s.pod(t, s.deployment(t)) // the restart still replaces those of the other
		t.Log(r.Previewed("objects.delete", "", pod))
		o := r.Act("objects.delete", "", pod)
		t.Log(o.Message)
		if o.Status != actions.Done {
			t.Fatalf("outcome %+v", o)
		}
		waitUntil(t, "the pod gone or terminating", func(ctx context.Context) bool {
			p, err := s.kube.CoreV1().Pods(pod.Namespace).Get(ctx, pod.Name, metav1.GetOptions{})
			return err != nil || p.DeletionTimestamp != nil
		})
	})
	t.Run("cordon and uncordon", func(t *testing.T) {
		nodes, err := s.kube.CoreV1().Nodes().List(t.Context(), metav1.ListOptions{})
		must(t, err)
		var node actions.Target
		for _, n := range nodes.Items {
			if !n.Spec.Unschedulable {
				node = actions.Target{Kind: "Node", Version: "v1", Resource: "nodes", Name: n.Name, UID: string(n.UID)}
				break
			}
		}
		for _, step := range []struct {
			id   string
			want bool
		}{{"nodes.cordon", true}, {"nodes.uncordon", false}} {
			t.Log(r.Previewed(step.id, "", node))
			o := r.Act(step.id, "", node)
			t.Log(o.Message)
			got, err := s.kube.CoreV1().Nodes().Get(t.Context(), node.Name, metav1.GetOptions{})
			must(t, err)
			if o.Status != actions.Done || got.Spec.Unschedulable != step.want {
				t.Fatalf("%s: unschedulable %v, outcome %+v", step.id, got.Spec.Unschedulable, o)
			}
		}
	})
	if rep := r.Journalled(); len(rep.Open) != 0 || rep.Records < 10 {
		t.Errorf("journal %+v", rep)
	}
}

// actSettled first waits for the controllers, so that they do not write to a deployment between the action's read and write.
func (s *sandbox) actSettled(t *testing.T, r *testactions.Rig, id, input string, d actions.Target) actions.Outcome {
	t.Helper()
	s.Settle(t, d.Namespace)
	return r.Act(id, input, d)
}

// pod returns a pod of a deployment that is not being deleted.
func (s *sandbox) pod(t *testing.T, d actions.Target) actions.Target {
	t.Helper()
	var out actions.Target
	waitUntil(t, "a pod of "+d.Name, func(ctx context.Context) bool {
		pods, err := s.kube.CoreV1().Pods(d.Namespace).List(ctx, metav1.ListOptions{})
		must(t, err)
		for _, p := range pods.Items {
			if strings.HasPrefix(p.Name, d.Name+"-") && p.DeletionTimestamp == nil {
				out = actions.Target{Kind: "Pod", Version: "v1", Resource: "pods", Namespace: p.Namespace, Name: p.Name, UID: string(p.UID)}
				return true
			}
		}
		return false
	})
	return out
}

// The real API server refuses a write to an object that was replaced or changed after fathom's own check.
func testPreconditions(t *testing.T, s *sandbox) {
	pod := s.pod(t, s.deployment(t))
	pod.UID = "00000000-0000-0000-0000-000000000000"
	if o := s.runner(t).Act("objects.delete", "", pod); o.Status != actions.Conflict {
		t.Errorf("delete: %+v", o)
	}

	rec := testcluster.NewRecorder(t, s.Cluster)
	r := testsandbox.NewRunner(t, testsandbox.Options(t, rec.Kubeconfig(), rec.EtcdEnv()...))
	for id, input := range map[string]string{"workloads.scale": "77", "objects.label": "owner=us"} {
		for _, replaced := range []bool{true, false} {
			d := s.create(t, s.namespace(t))
			apps := s.kube.AppsV1().Deployments(d.Namespace)
			o := overtaken(t, rec, func(q testcluster.Request) bool { return q.Method == http.MethodPatch }, func() actions.Outcome { return r.Act(id, input, d) }, func() {
				if replaced {
					must(t, apps.Delete(t.Context(), d.Name, metav1.DeleteOptions{}))
					s.create(t, d.Namespace)
					return
				}
				_, err := apps.Patch(t.Context(), d.Name, types.MergePatchType, []byte(`{"metadata":{"labels":{"owner":"them"}},"spec":{"replicas":1}}`), metav1.PatchOptions{})
				must(t, err)
			})
			got, err := apps.Get(t.Context(), d.Name, metav1.GetOptions{})
			must(t, err)
			if o.Status != actions.Conflict || *got.Spec.Replicas == 77 || got.Labels["owner"] == "us" {
				t.Errorf("%s, replaced %v: %+v; it has %d replicas and the labels %v", id, replaced, o, *got.Spec.Replicas, got.Labels)
			}
		}
	}
}

// overtaken runs an action whose first write is held up by the recorder until somebody else has done something.
func overtaken(t *testing.T, rec *testcluster.Recorder, writes func(testcluster.Request) bool, act func() actions.Outcome, meanwhile func()) actions.Outcome {
	t.Helper()
	held, release, out := make(chan struct{}), make(chan struct{}), make(chan actions.Outcome, 1)
	hold := sync.OnceFunc(func() { close(held); <-release })
	rec.Stop(func(q testcluster.Request) bool {
		if writes(q) {
			hold()
		}
		return false
	})
	go func() { out <- act() }()
	func() {
		defer close(release)
		select {
		case <-held:
			meanwhile()
		case o := <-out:
			t.Fatalf("nothing was written: %+v", o)
		}
	}()
	return <-out
}

func testViewerAndReadOnly(t *testing.T, s *sandbox) {
	deploy := s.deployment(t)
	pod := s.pod(t, deploy)
	viewer := testsandbox.NewRunner(t, testsandbox.Options(t, s.ViewerKubeconfig(), s.EtcdEnv(t)...))
	d, err := viewer.Preflight(t.Context(), viewer.Action("workloads.scale"), deploy)
	must(t, err)
	t.Log(d.Reason)
	if d.Allowed || !strings.HasPrefix(d.Reason, "Forbidden: cannot patch deployments/scale in "+deploy.Namespace) {
		t.Errorf("decision %+v", d)
	}
	if o := viewer.Act("objects.delete", "", pod); o.Status != actions.Denied {
		t.Errorf("the viewer deletes: %+v", o)
	}
	auditor := testsandbox.NewRunner(t, readOnly(s.options(t)))
	if _, err := auditor.Action("objects.delete").Do(t.Context(), auditor.Cluster(), actions.Request{Target: pod, AuditID: "t"}); !errors.Is(err, cluster.ErrReadOnly) {
		t.Errorf("read-only: %v", err)
	}
	if _, err := s.kube.CoreV1().Pods(pod.Namespace).Get(t.Context(), pod.Name, metav1.GetOptions{}); err != nil {
		t.Errorf("the pod is not there any more: %v", err)
	}
}

func testMembersBelowKubernetes(t *testing.T, s *sandbox) {
	r := s.runner(t)
	client := s.Etcd(t)
	leader := func() (lead uint64, names map[uint64]string, sizes map[uint64]int64) {
		list, err := client.MemberList(t.Context())
		must(t, err)
		names, sizes = map[uint64]string{}, map[uint64]int64{}
		for _, m := range list.Members {
			st, err := client.Status(t.Context(), m.ClientURLs[0])
			must(t, err)
			lead, names[m.ID], sizes[m.ID] = st.Leader, m.Name, st.DbSize
		}
		return lead, names, sizes
	}
	was, names, _ := leader()
	var to actions.Target
	for id, name := range names {
		if id != was {
			to = actions.Target{Kind: "Member", Resource: "members", Name: name, Member: id}
		}
	}
	t.Log(r.Previewed("members.move-leader", "", to))
	o := r.Act("members.move-leader", "", to)
	t.Log(o.Message)
	if o.Status != actions.Done {
		t.Fatalf("outcome %+v", o)
	}
	waitUntil(t, "the new leader, as another client sees it", func(context.Context) bool {
		now, _, _ := leader()
		return now == to.Member
	})
	follower := actions.Target{Kind: "Member", Resource: "members", Name: names[was], Member: was}
	t.Log(r.Previewed("members.defragment", "", follower))
	o = r.Act("members.defragment", "", follower)
	t.Log(o.Message)
	if o.Status != actions.Done {
		t.Fatalf("outcome %+v", o)
	}
	if rep := r.Journalled(); rep.Records != 4 || len(rep.Open) != 0 {
		t.Errorf("journal %+v", rep)
	}
	auditor := testsandbox.NewRunner(t, readOnly(s.options(t)))
	for _, id := range []string{"members.move-leader", "members.defragment"} {
		if _, err := auditor.Action(id).Do(t.Context(), auditor.Cluster(), actions.Request{Target: follower, AuditID: "t"}); !errors.Is(err, cluster.ErrReadOnly) {
			t.Errorf("read-only %s: %v", id, err)
		}
	}
}
