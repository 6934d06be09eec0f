package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
	"fathom/actions/journal"
	kubeactions "fathom/actions/kube"
	"fathom/actions/registry"
	"fathom/cluster"
	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// targetsOf returns a real target for every resource that has actions, using clients that are independent of fathom.
func targetsOf(t *testing.T, c *testcluster.Cluster) map[string][]actions.Target {
	t.Helper()
	ctx, k := t.Context(), c.Kube(t)
	out := map[string][]actions.Target{}
	add := func(kind, group, resource string, m metav1.ObjectMeta, replicas *int32) {
		target := actions.Target{Kind: kind, Group: group, Version: "v1", Resource: resource, Namespace: m.Namespace, Name: m.Name, UID: string(m.UID),
			ResourceVersion: m.ResourceVersion}
		if replicas != nil {
			target.Detail = map[string]string{"replicas": strconv.Itoa(int(*replicas))}
		}
		out[resource] = append(out[resource], target)
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	applied, err := c.KubectlCommand("apply", "--validate=false", "-n", namespace(t, c), "-f", "testdata/one-of-each.yaml", "-o", "json").Output()
	check(err)
	var each struct {
		Items []metav1.PartialObjectMetadata
	}
	check(json.Unmarshal(applied, &each))
	for _, o := range each.Items {
		group, _, _ := strings.Cut(o.APIVersion, "/")
		add(o.Kind, strings.TrimSuffix(group, "v1"), strings.ToLower(o.Kind)+"s", o.ObjectMeta, nil)
	}
	out[actions.AnyObject] = out["pods"]
	pods, err := k.CoreV1().Pods("shop").List(ctx, metav1.ListOptions{})
	check(err)
	for _, p := range pods.Items {
		if p.Status.Phase == corev1.PodRunning && p.DeletionTimestamp == nil {
			add("Pod", "", "pods", p.ObjectMeta, nil)
		}
	}
	nodes, err := k.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	check(err)
	for _, cordoned := range []bool{false, true} { // the first of each, so that cordoning and uncordoning have something to do
		for _, n := range nodes.Items {
			if n.Spec.Unschedulable == cordoned {
				add("Node", "", "nodes", n.ObjectMeta, nil)
				break
			}
		}
	}
	deployments, err := k.AppsV1().Deployments("").List(ctx, metav1.ListOptions{})
	check(err)
	for _, d := range deployments.Items {
		if !d.Spec.Paused { // a paused one is not restarted
			add("Deployment", "apps", "deployments", d.ObjectMeta, d.Spec.Replicas)
		}
	}
	statefulSets, err := k.AppsV1().StatefulSets("").List(ctx, metav1.ListOptions{})
	check(err)
	for _, s := range statefulSets.Items {
		add("StatefulSet", "apps", "statefulsets", s.ObjectMeta, s.Spec.Replicas)
	}
	daemonSets, err := k.AppsV1().DaemonSets("").List(ctx, metav1.ListOptions{})
	check(err)
	for _, d := range daemonSets.Items {
		add("DaemonSet", "apps", "daemonsets", d.ObjectMeta, nil)
	}
	replicaSets, err := k.AppsV1().ReplicaSets("").List(ctx, metav1.ListOptions{})
	check(err)
	for _, r := range replicaSets.Items {
		add("ReplicaSet", "apps", "replicasets", r.ObjectMeta, r.Spec.Replicas)
	}
	got, err := c.Etcd(t).Get(ctx, "x")
	check(err)
	out["etcd"] = []actions.Target{{
		Kind: "Etcd", Resource: "etcd", Name: "sandbox", UID: fmt.Sprintf("%x", got.Header.ClusterId), Detail: map[string]string{"revision": fmt.Sprint(got.Header.Revision)},
	}}
	for _, m := range scenario.MembersOf(t, c.Etcd(t)) {
		if !m.Leader { // leadership can be moved to it, and it can be defragmented
			out["members"] = append(out["members"], actions.Target{Kind: "Member", Resource: "members", Name: m.Name, Member: m.ID, Endpoint: m.Endpoint})
		}
	}
	cli := c.Etcd(t)
	key := func(name string) actions.Target {
		r, err := cli.Get(ctx, name)
		check(err)
		target := actions.Target{Kind: "Key", Resource: "keys", Name: name, UID: name, ResourceVersion: "0"}
		if len(r.Kvs) == 1 {
			target.ResourceVersion = strconv.FormatInt(r.Kvs[0].ModRevision, 10)
		}
		return target
	}
	out["keys"] = []actions.Target{key("/registry/namespaces/default"), key("/fathom-read-only-test/new")}
	lease, err := cli.Grant(ctx, 3600)
	check(err)
	id := strconv.FormatInt(int64(lease.ID), 16)
	out["leases"] = []actions.Target{{Kind: "Lease", Resource: "leases", Name: id, UID: id}}
	return out
}

// refusedHere are the actions that are refused in a healthy cluster. The tests of package actions check what they send.
var refusedHere = []string{"objects.scale", "workloads.resume", "cronjobs.resume", "members.promote", "etcd.recover-nospace", "etcd.disarm"}

// inputFor returns a valid input for an action, or "" if it needs none.
func inputFor(t *testing.T, a actions.Action, target actions.Target) string {
	t.Helper()
	if a.Input == nil {
		return ""
	}
	switch {
	case a.ID == etcdactions.IDSnapshot:
		return filepath.Join(t.TempDir(), "snapshot.db")
	case a.ID == "etcd.compact":
		return target.Detail["revision"]
	}
	return cmp.Or(a.Input.Example, "5")
}

// TestReadOnlyActions performs every action, both with the runner and without it. It then repeats each without
// read-only mode, and stops the request at the proxy, to show that it would have been noticed.
func TestReadOnlyActions(t *testing.T) {
	c := sample(t)
	targets := targetsOf(t, c)
	rec := testcluster.NewRecorder(t, c)
	auditor, admin := scenario.OpenRecorded(t, rec, true), scenario.OpenRecorded(t, rec, false)
	rec.Stop(func(r testcluster.Request) bool { return !scenario.ReadsOnly(r) })
	runner := actions.NewRunner(auditor, journal.New(filepath.Join(t.TempDir(), "fathom", "journal.jsonl")), "test", nil)
	all := registry.All()
	if len(all) < 7 {
		t.Fatalf("only %d actions are registered", len(all))
	}
	for _, a := range all {
		for _, resource := range a.Resources {
			if len(targets[resource]) == 0 {
				t.Errorf("%s: the sandbox has no %s", a.ID, resource)
				continue
			}
			target := targets[resource][0]
			if a.ID == "nodes.uncordon" || a.ID == "keys.put" { // something cordoned, something that is not there
				target = targets[resource][1]
			}
			if a.ID == "workloads.rollback" {
				target.Detail = map[string]string{kubeactions.DetailTemplate: `{"spec":{}}`}
			}
			t.Run(a.ID+"/"+resource, func(t *testing.T) {
				input := inputFor(t, a, target)
				ctx, cancel := context.WithTimeout(t.Context(), testcluster.Patience)
				defer cancel()
				mark := rec.Count()
				if d, err := runner.Preflight(ctx, a, target); err != nil || d.Allowed {
					t.Errorf("preflight: %+v, %v", d, err)
				}
				_, err := runner.Preview(ctx, a, target, input)
				var refusal *actions.Refusal
				refused := errors.As(err, &refusal)
				if err != nil && !refused || refused != slices.Contains(refusedHere, a.ID) {
					t.Errorf("preview: %v", err)
				}
				confirmed, err := runner.Confirm(a, input, target)
				if err != nil {
					t.Fatal(err)
				}
				if out := runner.Run(ctx, confirmed, nil); len(out) != 1 || out[0].Status != actions.Denied {
					t.Errorf("run: %+v", out)
				}
				request := actions.Request{Target: target, Input: input, AuditID: "read-only-test", At: time.Now()}
				step, err := first(ctx, a, auditor, request)
				if err != nil {
					t.Fatalf("what would be done: %v", err)
				}
				if step.Target.Kind != "" {
					request.Target = step.Target
				}
				if message, err := step.Do(ctx, auditor, request); !errors.Is(err, cluster.ErrReadOnly) && !refused {
					t.Errorf("done past the runner: %q, %v", message, err)
				}
				short, stop := context.WithTimeout(ctx, 300*time.Millisecond)
				_, _, _ = step.Verify(short, auditor, request) // whatever it finds, it only reads
				stop()
				if rec.Count() == mark {
					t.Error("the recorder has received nothing, not even the preview's reads")
				}
				scenario.RefuseOthers(t, a.ID, rec.Since(mark))

				if refused {
					return
				}
				mark = rec.Count()
				request.Target = target
				if step, err = first(ctx, a, admin, request); err != nil {
					t.Fatalf("what would be done: %v", err)
				}
				request.Target = step.Target
				if message, err := step.Do(ctx, admin, request); err == nil {
					t.Errorf("the recorder did not stop the request, and it was executed: %q", message)
				}
				if n := stopped(rec.Since(mark)); n != 1 {
					t.Errorf("without read-only mode %d mutating requests reached the recorder, want 1: %v", n, rec.Since(mark))
				}
			})
		}
	}
}

// first returns the first request of an action. If the action is refused now, it returns one that does nothing.
func first(ctx context.Context, a actions.Action, c *cluster.Cluster, r actions.Request) (actions.Step, error) {
	steps, err := a.Plan(ctx, c, r)
	var refusal *actions.Refusal
	if errors.As(err, &refusal) {
		return actions.Step{
			Do: func(context.Context, *cluster.Cluster, actions.Request) (string, error) { return "", err },
			Verify: func(context.Context, *cluster.Cluster, actions.Request) (actions.Status, string, error) {
				return actions.Failed, "", err
			},
		}, nil
	}
	if err != nil {
		return actions.Step{}, err
	}
	return steps[0], nil
}

// stopped counts the requests that are not on the allow-list.
func stopped(rs []testcluster.Request) int {
	n := 0
	for _, r := range rs {
		if !scenario.ReadsOnly(r) {
			n++
		}
	}
	return n
}
