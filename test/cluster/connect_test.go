package cluster

import (
	"errors"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/cluster"
	"fathom/cluster/typed"
	"fathom/cmd/fathom/doctor"
	"fathom/test/kit/testsandbox"
)

// discover connects to the sandbox, and finds etcd by its static pod manifests.
func (s *sandbox) discover(t *testing.T, readOnly bool, kubeconfig string) *cluster.Cluster {
	t.Helper()
	o := testsandbox.Options(t, kubeconfig)
	o.ReadOnly, o.Etcd.HostRoot = readOnly, s.HostRoot()
	return testsandbox.Open(t, o)
}

func testDoctor(t *testing.T, s *sandbox) {
	for _, readOnly := range []bool{false, true} {
		c := s.discover(t, readOnly, s.Kubeconfig())
		if err := cluster.Preflight(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		r := doctor.Examine(t.Context(), c, c.Identity().Namespace)
		var b strings.Builder
		if err := r.WriteTable(&b); err != nil {
			t.Fatal(err)
		}
		t.Log("\n" + b.String())
		if len(r.Failures) > 0 || r.Problem != "" {
			t.Errorf("failures %q, problem %q", r.Failures, r.Problem)
		}
		if !r.Kubernetes.Reachable || r.Kubernetes.Version == "" || r.Kubernetes.Resources < 30 || len(r.Kubernetes.Readyz) < 5 {
			t.Errorf("Kubernetes: %+v", r.Kubernetes)
		}
		leaders := 0
		for _, e := range r.Etcd.Endpoints {
			if !e.Reachable || e.Name == "" {
				t.Errorf("endpoint: %+v", e)
			}
			if e.Leader {
				leaders++
			}
		}
		if len(r.Etcd.Endpoints) != 3 || leaders != 1 || r.Etcd.SameCluster != "yes" {
			t.Errorf("etcd: %+v", r.Etcd)
		}
		if len(r.Certificates) != 6 {
			t.Errorf("certificates: %+v", r.Certificates)
		}
		for _, a := range r.Access {
			if !a.Allowed || a.Error != "" {
				t.Errorf("access: %+v", a)
			}
		}
		if n := c.Guard().Counts(); n.Refused != 0 || n.Sent == 0 {
			t.Errorf("doctor itself was refused: %+v", n)
		}
	}
}

func testViewer(t *testing.T, s *sandbox) {
	c := s.discover(t, false, s.ViewerKubeconfig())
	for _, q := range []struct {
		a    cluster.Access
		want bool
	}{
		{cluster.Access{Verb: "list", Resource: "pods"}, true},
		{cluster.Access{Verb: "delete", Resource: "pods"}, false},
		{cluster.Access{Verb: "list", Resource: "secrets"}, false},
	} {
		d, err := c.Kube().Can(t.Context(), q.a)
		if err != nil || d.Allowed != q.want {
			t.Errorf("%s: %+v, %v", q.a, d, err)
		}
	}
}

func testReadOnly(t *testing.T, s *sandbox) {
	c := s.discover(t, true, s.Kubeconfig())
	ctx := t.Context()
	m := c.Etcd().Members()[0]
	calls := map[string]func() error{
		"delete pod": func() error {
			return typed.CoreV1(c.Kube().REST()).Pods("default").Delete(ctx, "no-such-pod", metav1.DeleteOptions{})
		},
		"put":        func() error { _, err := m.Client().Put(ctx, "/fathom-test", "x"); return err },
		"delete key": func() error { _, err := m.Client().Delete(ctx, "/fathom-test"); return err },
		"alarm list": func() error { _, err := m.Client().AlarmList(ctx); return err },
		"defragment": func() error { _, err := m.Maintenance().Defragment(ctx, &pb.DefragmentRequest{}); return err },
		"defragment, dialling": func() error {
			_, err := m.Client().Defragment(ctx, m.Endpoint)
			return err
		},
		"move leader": func() error { _, err := m.Client().MoveLeader(ctx, 1); return err },
		"snapshot":    func() error { _, err := m.Client().Snapshot(ctx); return err },
		"grant":       func() error { _, err := m.Client().Grant(ctx, 60); return err },
	}
	for name, call := range calls {
		if err := call(); !errors.Is(err, cluster.ErrReadOnly) {
			t.Errorf("%s: %v", name, err)
		}
	}
	// Reading works, and so does the identity of what was found by the environment.
	if _, err := m.Client().Get(ctx, "/registry/namespaces/default"); err != nil {
		t.Error(err)
	}
	if l, err := c.Etcd().MemberList(ctx); err != nil || len(l.Members) != 3 {
		t.Errorf("member list: %v, %v", l, err)
	}
	r, err := c.Kube().Resources(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"po": "pods", "deploy": "deployments.apps", "Deployment": "deployments.apps", "crd": "customresourcedefinitions.apiextensions.k8s.io", "events": "events", "deployments.v1.apps": "deployments.apps"} {
		if got, ok := r.Lookup(name); !ok || got.FullName() != want {
			t.Errorf("%s is %s, want %s", name, got.FullName(), want)
		}
	}
}
