package cluster

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"fathom/internal/run"
	"fathom/test/kit/testsandbox"
	"fathom/watchers"
	"fathom/watchers/controlplane"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/podlogs"
	"fathom/watchers/summary"
)

func (s *sandbox) hub(t *testing.T) *watchers.Hub {
	t.Helper()
	h, err := watchers.NewHub(group(t), testsandbox.Config(t, s.Cluster), watchers.Options{})
	must(t, err)
	return h
}

// within polls until ok; what describes the last thing seen.
func within(t *testing.T, what func() string, ok func() bool) {
	t.Helper()
	eventually(t, "waiting", func() error {
		if !ok() {
			return errors.New(what())
		}
		return nil
	})
}

// fed waits for a snapshot of a feed.
func fed(t *testing.T, f *feed.Feed, what string, ok func(*feed.Snapshot) bool) (s *feed.Snapshot) {
	t.Helper()
	within(t, func() string { return fmt.Sprintf("%s; last: %d rows, %+v", what, s.Len(), s.State) }, func() bool {
		s = f.Snapshot()
		return ok(s)
	})
	return s
}

func testTypedKinds(t *testing.T, c *sandbox) {
	h := c.hub(t)
	for _, gvr := range []schema.GroupVersionResource{
		kinds.Pods(), kinds.Nodes(), kinds.Namespaces(), kinds.Events(), kinds.Services(), kinds.Deployments(), kinds.ReplicaSets(), kinds.StatefulSets(), kinds.DaemonSets(), kinds.Jobs(), kinds.CronJobs(), kinds.Ingresses(),
	} {
		f := h.Open(watchers.Key{GVR: gvr}, feed.Query{})
		s := fed(t, f, gvr.Resource, func(s *feed.Snapshot) bool { return s.State.Phase == feed.Live && s.Len() > 0 })
		t.Logf("%s: %d rows, first %+v", gvr.Resource, s.Len(), s.Row(0))
	}
}

func testTables(t *testing.T, c *sandbox) {
	h := c.hub(t)
	for _, gvr := range []schema.GroupVersionResource{
		{Version: "v1", Resource: "secrets"}, {Version: "v1", Resource: "configmaps"}, {Version: "v1", Resource: "componentstatuses"},
		{Group: "policy", Version: "v1", Resource: "poddisruptionbudgets"},
		{Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"},
		{Group: "rbac.authorization.k8s.io", Version: "v1", Resource: "clusterroles"},
	} {
		f := h.Open(watchers.Key{GVR: gvr}, feed.Query{})
		s := fed(t, f, gvr.Resource, func(s *feed.Snapshot) bool { return s.State.Phase == feed.Live && s.Len() > 0 })
		r := s.Row(0).(*watchers.TableRow)
		t.Logf("%s: %d rows, %q, columns %v, first %q %v", gvr.Resource, s.Len(), s.State.Why, s.Columns, r.Name, r.Cells)
		if len(r.Cells) != len(s.Columns) {
			t.Errorf("%s: %d cells, %d columns", gvr.Resource, len(r.Cells), len(s.Columns))
		}
	}
	f := h.Open(watchers.Key{GVR: schema.GroupVersionResource{Group: "no.such", Version: "v1", Resource: "things"}}, feed.Query{})
	fed(t, f, "unsupported", func(s *feed.Snapshot) bool { return s.State.Phase == feed.Unsupported })
}

func testPictures(t *testing.T, c *sandbox) {
	h := c.hub(t)
	o := summary.DeriveOverview(h, "", nil, func(o *summary.Overview, _ map[string]kinds.Amount) *summary.Overview { return o })
	p := summary.DerivePlacement(h, "", func(p *summary.Placement) *summary.Placement { return p })
	cp := controlplane.NewCollector(h)
	defer cp.Probe()()
	within(t, func() string { return fmt.Sprintf("overview: %+v", o.Snapshot()) }, func() bool {
		s := o.Snapshot()
		return s.State.Phase == feed.Live && len(s.Value.Nodes) > 0 && s.Value.Pods.Total > 0 && s.Value.Workloads > 0
	})
	t.Logf("overview %+v", *o.Snapshot().Value)
	within(t, func() string { return fmt.Sprintf("placement: %+v", p.Snapshot()) }, func() bool {
		s := p.Snapshot()
		return s.State.Phase == feed.Live && s.Value.Nodes > 0 && s.Value.Pods > 0 && len(s.Value.Pending) >= 3
	})
	for _, z := range p.Snapshot().Value.Zones {
		t.Logf("zone %q: %d nodes, %+v of %+v", z.Name, len(z.Nodes), z.Requested, z.Allocatable)
	}
	for _, pod := range p.Snapshot().Value.Pending {
		t.Logf("pending %s/%s: %s", pod.Namespace, pod.Name, pod.Unscheduled)
		if pod.Unscheduled == "" {
			t.Errorf("%s waits and the scheduler's message is missing", pod.Name)
		}
	}
	within(t, func() string { return fmt.Sprintf("control plane: %+v", cp.Snapshot()) }, func() bool {
		s := cp.Snapshot()
		isHeld := func(name string) bool { return s.LeaseNamed(name) != nil && s.LeaseNamed(name).Holder != "" }
		return !s.Heartbeat.LastOK.IsZero() && s.Readiness.Code == 200 && isHeld(controlplane.Scheduler) && isHeld(controlplane.ControllerManager) && s.Version != ""
	})
	t.Logf("control plane %+v", cp.Snapshot())
}

func testLogs(t *testing.T, c *sandbox) {
	h := c.hub(t)
	f := h.Open(watchers.Key{GVR: kinds.Pods()}, feed.Query{Match: func(r feed.Row) bool {
		p := r.(*kinds.PodRow)
		return p.Class == kinds.PodRunning && p.Namespace == "shop"
	}})
	s := fed(t, f, "a running pod", func(s *feed.Snapshot) bool { return s.Len() > 0 })
	r := s.Row(0).(*kinds.PodRow)
	l := podlogs.Open(h, podlogs.Options{Namespace: r.Namespace, Pod: r.Name, Tail: 20})
	defer l.Close()
	var lines []podlogs.Line
	within(t, func() string { return fmt.Sprintf("lines of %s: %d, %+v", r.Name, len(lines), l.State()) }, func() bool {
		for _, line := range l.Drain(100) {
			if !line.Note {
				lines = append(lines, line)
			}
		}
		return len(lines) >= 5
	})
	t.Logf("%v %s: %s", lines[0].Time, lines[0].Container, lines[0].Text)
}

// While a Deployment is rolled out, its log has every line of the old and of the new pods once. Their containers count.
func testLogsOfARollout(t *testing.T, c *sandbox) {
	const name, replicas, cycle = "counter", 3, 1000
	var count strings.Builder
	for i := range cycle {
		fmt.Fprintln(&count, i)
	}
	h := c.hub(t)
	namespace := c.namespace(t)
	deployments := c.kube.AppsV1().Deployments(namespace)
	labels := map[string]string{"app": name}
	if _, err := deployments.Create(t.Context(), &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: appsv1.DeploymentSpec{Replicas: new(int32(replicas)), Selector: &metav1.LabelSelector{MatchLabels: labels}, Template: corev1.PodTemplateSpec{
			ObjectMeta: metav1.ObjectMeta{Labels: labels, Annotations: map[string]string{"sandbox.example.io/log-base64": base64.StdEncoding.EncodeToString([]byte(count.String()))}},
			Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Image: "counter:1"}}},
		}},
	}, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = deployments.Delete(context.Background(), name, metav1.DeleteOptions{}) }()
	s := podlogs.OpenSet(h, podlogs.SetOptions{Namespace: namespace, Tail: -1, Selections: []podlogs.Selection{{
		Namespace: namespace, Match: func(r feed.Row) bool { return r.(*kinds.PodRow).Workload.Name == name },
	}}})
	defer s.Close()
	next := map[string]int{} // by pod: how many lines have come
	until := func(pods int) {
		t.Helper()
		within(t, func() string { return fmt.Sprintf("lines of %d pods, have %v, %+v", pods, next, s.State()) }, func() bool {
			for _, l := range s.Drain(1000) {
				if l.Note {
					t.Logf("%s", l.Text)
					continue
				}
				if got, want := l.Text, fmt.Sprint(next[l.Pod]%cycle); got != want {
					t.Fatalf("%s: line %s comes instead of %s", l.Pod, got, want)
				}
				next[l.Pod]++
			}
			read := 0
			for _, n := range next {
				if n > 10 {
					read++
				}
			}
			followed, _ := s.Pods()
			return read == pods && followed == replicas
		})
	}
	until(replicas)
	patch := `{"spec":{"template":{"spec":{"containers":[{"name":"app","image":"counter:2"}]}}}}`
	if _, err := deployments.Patch(t.Context(), name, types.StrategicMergePatchType, []byte(patch), metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
	until(2 * replicas)
	t.Logf("%v", next)
}

// The API server is stopped (its connections stay open), continued, killed and restarted. The rows stay on screen, and
// their age is shown.
func testAPIServerStopsAndGoesOn(t *testing.T, c *sandbox) {
	h := c.hub(t)
	pods := h.Open(watchers.Key{GVR: kinds.Pods()}, feed.Query{})
	secrets := h.Open(watchers.Key{GVR: schema.GroupVersionResource{Version: "v1", Resource: "secrets"}}, feed.Query{})
	for _, f := range []*feed.Feed{pods, secrets} {
		fed(t, f, "live", func(s *feed.Snapshot) bool { return s.State.Phase == feed.Live && s.Len() > 0 })
	}
	both := func(what string, p feed.Phase) {
		t.Helper()
		for _, f := range []*feed.Feed{pods, secrets} {
			if s := fed(t, f, what, func(s *feed.Snapshot) bool { return s.State.Phase == p }); s.Len() == 0 {
				t.Errorf("%s: no rows", what)
			}
		}
	}
	t.Cleanup(func() { c.Run(t, "cont", "apiserver") })
	c.Run(t, "stop", "apiserver")
	both("stopped", feed.Stale)
	n := pods.Snapshot().Len()
	// The outage lasts long enough for the connections to be given up.
	for end := time.Now().Add(15 * time.Second); time.Now().Before(end) && run.Sleep(t.Context(), 100*time.Millisecond, nil); {
		if s := pods.Snapshot(); s.Len() != n || s.State.Phase != feed.Stale {
			t.Fatalf("%d of %d rows are left, %+v", s.Len(), n, s.State)
		}
	}
	c.Run(t, "cont", "apiserver")
	both("cont", feed.Live)
	c.Run(t, "kill", "apiserver")
	both("killed", feed.Stale)
	c.Run(t, "restart", "apiserver")
	both("restarted", feed.Live)
	if why := pods.Snapshot().State.Why; strings.Contains(why, "refused") {
		t.Errorf("live, and yet: %s", why)
	}
}
