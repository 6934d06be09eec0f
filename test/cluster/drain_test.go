package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"

	"fathom/actions"
	"fathom/internal/figure"
	"fathom/internal/kube/impact"
	"fathom/test/kit/scenario"
	"fathom/test/kit/testsandbox"
	"fathom/ui/pane"
)

const (
	drainSpace = "drained"
	drainLabel = "example.com/drain" // the nodes on which the pods of the test may run
)

// testDrain drains a node with budgets, bare pods, local data and DaemonSets. What was said to go goes, what was said to be refused is
// refused, and each pod lands on a node that the forecast has named.
func testDrain(t *testing.T, s *sandbox) {
	s.addNodes(t)
	core := s.kube.CoreV1()
	_, err := core.Namespaces().Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: drainSpace}}, metav1.CreateOptions{})
	must(t, err)
	t.Cleanup(func() { must(t, core.Namespaces().Delete(context.Background(), drainSpace, metav1.DeleteOptions{})) })
	s.Settle(t, drainSpace)
	for app, replicas := range map[string]int32{"web": 3, "single": 1, "cache": 1, "big": 1} {
		s.deploy(t, app, replicas)
	}
	for app, least := range map[string]int{"web": 2, "single": 1} {
		_, err := s.kube.PolicyV1().PodDisruptionBudgets(drainSpace).Create(t.Context(), &policyv1.PodDisruptionBudget{ObjectMeta: metav1.ObjectMeta{Name: app},
			Spec: policyv1.PodDisruptionBudgetSpec{MinAvailable: new(intstr.FromInt32(int32(least))), Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": app}}}}, metav1.CreateOptions{})
		must(t, err)
	}
	bare := podOf("bare")
	_, err = core.Pods(drainSpace).Create(t.Context(), &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "bare"}, Spec: bare.Spec}, metav1.CreateOptions{})
	must(t, err)
	s.awaitDrainSetUp(t)
	s.open(t, "drain-2", "drain-3")
	stay := s.daemons(t)

	node, err := core.Nodes().Get(t.Context(), "drain-1", metav1.GetOptions{})
	must(t, err)
	target := actions.Target{Kind: "Node", Version: "v1", Resource: "nodes", Name: node.Name, UID: string(node.UID)}
	r := s.runner(t)
	drain := r.Action("nodes.drain")
	confirmations := scenario.NewConfirmations(t, testsandbox.Open(t, s.options(t)))
	_, override, forecast := confirmations.Foresee(t, pane.ActMsg{Action: drain, Targets: []actions.Target{target}}, "")
	if override != "lose 1 pod and data" {
		t.Fatalf("the confirmation does not ask whether the pod and the data may be lost: %q", override)
	}
	said := strings.Join(forecast.Lines(), "\n")
	t.Log(said)
	wantContains(t, said, "7 pods evicted", drainSpace+"/web allows evicting 1 of 3 pods at a time", drainSpace+"/single never allows evicting its only pod",
		"would stay Pending: 2 nodes: insufficient cpu", "/bare: 1 → 0 ready, not re-created", "/big: 1 → 0 ready, Pending", "/cache: 1 → 0 → 1 ready, replaced",
		"/single: 1 ready, eviction blocked, PDB allows 0", "/web: 3 → 2 → 3 ready, replaced, PDB allows 1")

	c, err := r.Confirm(drain, "", target)
	must(t, err)
	c.Override("lose 1 pod and data")
	done := make(chan actions.Outcome, 1)
	go func() { done <- r.Run(context.Background(), c, nil)[0] }()
	waitUntil(t, "the drain to wait for one budget only", func(context.Context) bool {
		steps := slices.DeleteFunc(slices.Clone(c.Progress().Steps), func(p actions.StepProgress) bool { return p.Phase != actions.Running })
		return len(steps) == 1 && strings.Contains(steps[0].Title, "/single-") && strings.Contains(steps[0].Doing, "budget single needs 1 healthy")
	})
	c.Stop()
	o := <-done
	var ended string
	for _, x := range o.Steps {
		ended += x.Message + "\n"
	}
	t.Log(ended)
	wantContains(t, ended, "is Pending: 0/15 nodes are available", "/bare was evicted\n", "The disruption budget single")
	if left := s.podsOf(t, "drain-1", true); o.Status != actions.Stopped || len(left) != 1 || left[0].Labels["app"] != "single" {
		t.Errorf("stopped: %s: %s; left %d pods", o.Status, o.Message, len(left))
	}
	must(t, s.kube.PolicyV1().PodDisruptionBudgets(drainSpace).Delete(t.Context(), "single", metav1.DeleteOptions{}))
	if o = r.RunAll(drain, "", target)[0]; o.Status != actions.Done {
		t.Errorf("outcome %+v", o)
	}
	t.Log(o.Message)

	for _, p := range s.podsOf(t, "", false) {
		isNamed := slices.ContainsFunc(forecast.Notes, func(note impact.Note) bool { // those of one app are alike
			isOfApp := slices.ContainsFunc(note.Of, func(o impact.Object) bool { return strings.HasPrefix(o.Name+"-", p.Labels["app"]+"-") })
			if p.Spec.NodeName == "" {
				return isOfApp && strings.Contains(note.Text, "would stay Pending")
			}
			return isOfApp && strings.HasPrefix(note.Text, "can move to ") && strings.Contains(note.Text, p.Spec.NodeName)
		})
		if !isNamed {
			t.Errorf("%s is on %q; the forecast was:\n%s", p.Name, p.Spec.NodeName, said)
		}
	}
	if now := s.daemons(t); len(stay) == 0 || !slices.Equal(now, stay) {
		t.Errorf("the pods of DaemonSets were %v, and are %v", stay, now)
	}
	if rep := r.Journalled(); len(rep.Open) != 0 || strings.Count(r.JournalText(), `"verb":"evict"`) != 2*8 {
		t.Errorf("journal %+v", rep)
	}

	s.awaitMovedPods(t)
	node, err = core.Nodes().Get(t.Context(), "drain-2", metav1.GetOptions{})
	must(t, err)
	target.Name, target.UID = node.Name, string(node.UID)
	here := s.podsOf(t, node.Name, false)
	wantContains(t, r.Previewed("nodes.taint", "ill:NoExecute", target), "Evicts "+figure.Plural(len(here), "pod"), here[0].Name, "Evicted immediately")
	if o = r.Act("nodes.taint", "ill:NoExecute", target); o.Status != actions.Done {
		t.Errorf("outcome %+v", o)
	}
	waitUntil(t, "the pods to leave a node with a taint", func(context.Context) bool { return len(s.podsOf(t, node.Name, false)) == 0 })
	if o = r.Act("nodes.taint", "ill-", target); o.Status != actions.Done {
		t.Errorf("outcome %+v", o)
	}
}

// awaitMovedPods waits until they are ready, because a pod that becomes ready outdates the next confirmation.
func (s *sandbox) awaitMovedPods(t *testing.T) {
	t.Helper()

	for _, app := range []string{"web", "single", "cache"} {
		waitUntil(t, "the pods of "+app+" to be ready", func(ctx context.Context) bool {
			d, err := s.kube.AppsV1().Deployments(drainSpace).Get(ctx, app, metav1.GetOptions{})
			return err == nil && d.Status.ReadyReplicas == *d.Spec.Replicas
		})
	}
}

// awaitDrainSetUp waits for each controller whose results the forecast reads.
func (s *sandbox) awaitDrainSetUp(t *testing.T) {
	t.Helper()

	waitUntil(t, "seven pods and two DaemonSet pods on drain-1", func(context.Context) bool {
		return len(s.podsOf(t, "drain-1", true)) == 7 && len(s.daemons(t)) == 2
	})

	s.Settle(t, drainSpace)

	for _, name := range []string{"drain-2", "drain-3"} {
		waitUntil(t, name+" without a new node's not-ready taint", func(ctx context.Context) bool {
			node, err := s.kube.CoreV1().Nodes().Get(ctx, name, metav1.GetOptions{})
			return err == nil && len(node.Spec.Taints) == 0
		})
	}
}

// addNodes adds three simulated nodes. The test's pods may first run on drain-1 only, which has more CPUs than the others.
func (s *sandbox) addNodes(t *testing.T) {
	t.Helper()
	nodes := s.kube.CoreV1().Nodes()
	like, err := nodes.Get(t.Context(), "worker-a1", metav1.GetOptions{})
	must(t, err)
	for i, cpu := range []string{"16", "4", "4"} {
		n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("drain-", i+1), Labels: like.Labels, Annotations: like.Annotations}, Status: like.Status}
		n.Labels[corev1.LabelHostname] = n.Name
		n.Status.Allocatable[corev1.ResourceCPU] = resource.MustParse(cpu)
		_, err := nodes.Create(t.Context(), n, metav1.CreateOptions{})
		must(t, err)
		t.Cleanup(func() { must(t, nodes.Delete(context.Background(), n.Name, metav1.DeleteOptions{})) })
	}
	s.open(t, "drain-1")
}

// open lets the test's pods run on nodes.
func (s *sandbox) open(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		_, err := s.kube.CoreV1().Nodes().Patch(t.Context(), name, types.MergePatchType, []byte(`{"metadata":{"labels":{"`+drainLabel+`":"yes"}}}`), metav1.PatchOptions{})
		must(t, err)
	}
}

// podOf returns the template of an app's pods: a big one needs 10 CPUs, and a cache has local data.
func podOf(app string) corev1.PodTemplateSpec {
	c := corev1.Container{Name: "c", Image: "example.com/" + app}
	p := corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"app": app}}}
	p.Spec.NodeSelector = map[string]string{drainLabel: "yes"}
	switch app {
	case "big":
		c.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("10")}
	case "cache":
		p.Spec.Volumes = []corev1.Volume{{Name: "data", VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}}}
	}
	p.Spec.Containers = []corev1.Container{c}
	return p
}

func (s *sandbox) deploy(t *testing.T, app string, replicas int32) {
	t.Helper()
	d := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Name: app}, Spec: appsv1.DeploymentSpec{
		Replicas: &replicas, Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": app}}, Template: podOf(app),
	}}
	_, err := s.kube.AppsV1().Deployments(drainSpace).Create(t.Context(), d, metav1.CreateOptions{})
	must(t, err)
}

// podsOf returns the test's pods on a node, or on all if it is empty.
func (s *sandbox) podsOf(t *testing.T, node string, running bool) []corev1.Pod {
	t.Helper()
	list, err := s.kube.CoreV1().Pods(drainSpace).List(t.Context(), metav1.ListOptions{})
	must(t, err)
	return slices.DeleteFunc(list.Items, func(p corev1.Pod) bool {
		return node != "" && p.Spec.NodeName != node || running && p.Status.Phase != corev1.PodRunning
	})
}

// daemons returns the UIDs of the pods of DaemonSets on drain-1.
func (s *sandbox) daemons(t *testing.T) (uids []string) {
	t.Helper()
	list, err := s.kube.CoreV1().Pods("").List(t.Context(), metav1.ListOptions{FieldSelector: "spec.nodeName=drain-1"})
	must(t, err)
	for _, p := range list.Items {
		if by := metav1.GetControllerOf(&p); by != nil && by.Kind == "DaemonSet" {
			uids = append(uids, string(p.UID))
		}
	}
	slices.Sort(uids)
	return uids
}
