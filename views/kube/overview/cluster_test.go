package overview

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"fathom/analysis/controlplane"
	"fathom/cluster"
	"fathom/test/kit/testenv"
	"fathom/test/kit/testorigin"
	"fathom/test/kit/testraft"
	"fathom/test/kit/testviews"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// world describes a cluster in memory. It needs the clock of a synctest bubble.
type world struct {
	nodes     int
	broken    bool   // it has common faults, and a lost node
	unmetered bool   // it has no metrics API
	namespace string // the one that is selected
	tenant    bool   // nodes and namespaces may not be read
}

var quotaResource = kinds.Resource{GVR: watchers.GVR("", "v1", "resourcequotas"), Kind: "ResourceQuota", Namespaced: true}

func amounts(pairs ...string) corev1.ResourceList {
	l := corev1.ResourceList{}
	for i := 0; i < len(pairs); i += 2 {
		l[corev1.ResourceName(pairs[i])] = resource.MustParse(pairs[i+1])
	}
	return l
}

func ago(d time.Duration) metav1.Time { return metav1.NewTime(time.Now().Add(-d)) }

func meta(namespace, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name, UID: types.UID(namespace + "/" + name), CreationTimestamp: ago(48 * time.Hour)}
}

func (w world) nodeName(i int) string { return fmt.Sprintf("worker-%c%d", 'a'+i%3, i/3+1) }

// In a broken world, these nodes are special.
const lostNode, fullNode, cordonedNode = 7, 9, 11

func (w world) node(i int) *corev1.Node {
	n := &corev1.Node{ObjectMeta: meta("", w.nodeName(i))}
	n.Labels = map[string]string{corev1.LabelTopologyZone: fmt.Sprintf("eu-central-1%c", 'a'+i%3)}
	n.Status.Allocatable = amounts("cpu", "4", "memory", "16Gi", "pods", "110")
	n.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue, LastTransitionTime: ago(time.Hour)}}
	switch {
	case !w.broken:
	case i == lostNode:
		n.Status.Conditions[0].Status, n.Status.Conditions[0].Message = corev1.ConditionUnknown, "Kubelet stopped posting node status."
	case i == fullNode:
		n.Status.Conditions = append(n.Status.Conditions, corev1.NodeCondition{Type: corev1.NodeDiskPressure, Status: corev1.ConditionTrue, LastTransitionTime: ago(time.Minute)})
	case i == cordonedNode:
		n.Spec.Unschedulable = true
	}
	return n
}

// app is a Deployment. In a broken world, its first sick pods wait for this reason.
type app struct {
	namespace, name string
	pods, sick      int
	reason, message string
}

var apps = []app{
	{"shop", "cart", 3, 3, "CrashLoopBackOff", "back-off 5m0s restarting failed container"},
	{"shop", "search", 2, 2, "ImagePullBackOff", `Back-off pulling image "registry.example/search:none"`},
	{"shop", "checkout", 4, 1, "CreateContainerConfigError", `secret "payment-keys" not found`},
	{"shop", "frontend", 6, 0, "", ""},
	{"shop", "sessions", 2, 0, "", ""},
	{"data", "postgres-exporter", 3, 1, "CrashLoopBackOff", "back-off 5m0s restarting failed container"},
	{"data", "indexer", 5, 0, "", ""},
	{"batch", "solver", 2, 2, "Unschedulable", "0/12 nodes are available: 12 Insufficient memory."},
	{"monitoring", "prometheus", 2, 0, "", ""},
	{"kube-system", "coredns", 2, 0, "", ""},
}

func (w world) origin() *testorigin.Origin {
	objects := map[schema.GroupVersionResource][]runtime.Object{}
	add := func(gvr schema.GroupVersionResource, o runtime.Object) { objects[gvr] = append(objects[gvr], o) }
	for i := range w.nodes {
		add(kinds.Nodes(), w.node(i))
	}
	var running []*corev1.Pod
	for _, a := range apps {
		if !w.broken {
			a.sick = 0
		}
		labels, n, ready := map[string]string{"app": a.name, "pod-template-hash": "5f6d7c9b8"}, int32(a.pods), int32(a.pods-a.sick)
		spec := corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Image: "registry.example/" + a.name + ":1.4",
			Resources: corev1.ResourceRequirements{Requests: amounts("cpu", "250m", "memory", "1Gi")}}}}
		add(kinds.Deployments(), &appsv1.Deployment{ObjectMeta: meta(a.namespace, a.name),
			Spec:   appsv1.DeploymentSpec{Replicas: &n, Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": a.name}}, Template: corev1.PodTemplateSpec{Spec: spec}},
			Status: appsv1.DeploymentStatus{Replicas: n, UpdatedReplicas: n, ReadyReplicas: ready, AvailableReplicas: ready}})
		for i := range a.pods {
			p := &corev1.Pod{ObjectMeta: meta(a.namespace, fmt.Sprintf("%s-5f6d7c9b8-x%dk4z", a.name, i)), Spec: spec}
			p.Labels, p.Spec.NodeName = labels, w.nodeName(len(objects[kinds.Pods()])%min(w.nodes, lostNode))
			p.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: a.name + "-5f6d7c9b8", Controller: new(true)}}
			p.Status = corev1.PodStatus{Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue, LastTransitionTime: ago(time.Hour)}},
				ContainerStatuses: []corev1.ContainerStatus{{Name: "app", Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: ago(time.Hour)}}}}}
			if add(kinds.Pods(), p); i >= a.sick {
				running = append(running, p)
				continue
			}
			p.Status.Conditions[0].Status = corev1.ConditionFalse
			c := &p.Status.ContainerStatuses[0]
			c.Ready, c.State = false, corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: a.reason, Message: a.message}}
			switch a.reason {
			case "CrashLoopBackOff":
				c.RestartCount, c.LastTerminationState.Terminated = 14, &corev1.ContainerStateTerminated{ExitCode: 3, Reason: "Error", StartedAt: ago(time.Second), FinishedAt: ago(0)}
			case "Unschedulable":
				p.Spec.NodeName, p.Status = "", corev1.PodStatus{Phase: corev1.PodPending,
					Conditions: []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: a.reason, Message: a.message}}}
			}
			add(kinds.Events(), &corev1.Event{ObjectMeta: meta(a.namespace, p.Name+".1"), Type: "Warning", Reason: "BackOff", Message: a.message, Count: int32(i + 1),
				LastTimestamp: ago(time.Duration(len(objects[kinds.Events()])) * 20 * time.Second), InvolvedObject: corev1.ObjectReference{Kind: "Pod", Namespace: a.namespace, Name: p.Name}})
		}
	}
	if w.broken {
		add(kinds.Namespaces(), &corev1.Namespace{ObjectMeta: meta("", "old-tenant"), Status: corev1.NamespaceStatus{Phase: corev1.NamespaceTerminating}})
	}
	o := testorigin.New()
	for _, gvr := range append(workloadResources[:], kinds.Nodes(), kinds.Namespaces(), kinds.Pods(), kinds.Events(), kinds.ReplicaSets(), kinds.Jobs()) {
		if of := kinds.ResourceOf(gvr); w.tenant && !of.Namespaced {
			o.Deny(of)
		} else {
			o.Put(of, objects[gvr]...)
		}
	}
	o.Put(quotaResource, &corev1.ResourceQuota{ObjectMeta: meta("shop", "team"), Status: corev1.ResourceQuotaStatus{
		Hard: amounts("requests.cpu", "5", "requests.memory", "32Gi", "pods", "40"), Used: amounts("requests.cpu", "4250m", "requests.memory", "17Gi", "pods", "17")}})
	if !w.unmetered {
		o.Measured = func(of watchers.UsageOf) string { return w.measured(of, running) }
	}
	return o
}

// measured is the answer of the metrics API. The load comes in waves, and a lost node is not in it.
func (w world) measured(of watchers.UsageOf, pods []*corev1.Pod) string {
	var items []string
	wave := 1 + 0.4*math.Sin(float64(time.Now().Unix())/40)
	usage := func(milli, mebi int) string {
		return fmt.Sprintf(`"usage":{"cpu":"%dm","memory":"%dMi"}`, int(wave*float64(milli)), mebi)
	}
	for i := range w.nodes {
		if of.Nodes && !(w.broken && i == lostNode) {
			items = append(items, fmt.Sprintf(`{"metadata":{"name":%q},%s}`, w.nodeName(i), usage(400+i*577%1700, 2000+i*3571%9000+i%601/600*4000)))
		}
	}
	for i, p := range pods {
		if !of.Nodes && watchers.Selects(of.Namespace, p.Namespace) {
			items = append(items, fmt.Sprintf(`{"metadata":{"name":%q,"namespace":%q,"labels":{"pod-template-hash":"5f6d7c9b8"}},"containers":[{%s}]}`,
				p.Name, p.Namespace, usage(90+i*37%150, 600+i*91%400)))
		}
	}
	return `{"items":[` + strings.Join(items, ",") + `]}`
}

func envOf(t *testing.T, o *testorigin.Origin) *views.Env {
	env := testenv.OfOrigin(t, o)
	env.Now = time.Now
	return env
}

func paneOf(t *testing.T, env *views.Env, namespace string) *overview {
	t.Helper()
	p, err := newOverview(env, pane.Ref{View: "overview", Namespace: namespace})
	if err != nil {
		t.Fatal(err)
	}
	return p.(*overview)
}

// watch keeps a pane on screen for a while.
func watch(p pane.Pane, d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); p.Sync() {
		<-time.After(time.Second / 2)
		synctest.Wait()
	}
}

// open returns an overview of an origin that has been on screen for a while.
func open(t *testing.T, o *testorigin.Origin, namespace string, d time.Duration) *overview {
	p := paneOf(t, envOf(t, o), namespace)
	p.Open()
	t.Cleanup(p.Close)
	watch(p, d)
	return p
}

// shown returns the overview of a world after some minutes, with a control plane and an etcd that are well.
func (w world) shown(t *testing.T) *overview {
	p := open(t, w.origin(), w.namespace, 4*time.Minute+40*time.Second)
	now := time.Now()
	facts := collect.Snapshot{
		Now: now, HasAPIServer: true, HasHeartbeat: true, IsProbed: true, HasPods: w.namespace == "", Version: "v1.36.3",
		Heartbeat: watchers.Health{LastOK: now, RTT: 3 * time.Millisecond},
		Readiness: collect.Readiness{At: now, Code: 200, RTT: 3 * time.Millisecond},
	}
	facts.LeaseState = feed.State{Phase: feed.Denied}
	if !w.tenant {
		facts.LeaseState = testviews.Live()
		for _, name := range []string{collect.Scheduler, collect.ControllerManager} {
			lease := &collect.Lease{Meta: kinds.Meta{Name: name}, Holder: "cp-1_5a0b7a2e", Renewed: now.Add(-time.Second), Duration: 15 * time.Second}
			facts.Leases = append(facts.Leases, lease)
		}
	}

	p.data.plane = controlplane.Judge(controlplane.Facts{Snapshot: facts})
	if w.tenant {
		return p
	}
	p.data.etcd = etcdOfThree(now).Report()
	return p
}

// etcdOfThree returns a healthy cluster that etcd-2 leads.
func etcdOfThree(now time.Time) *testraft.Cluster {
	c := testraft.New(3, now)
	c.Leader.Term--
	for _, m := range c.Members {
		m.DBSize, m.DBSizeInUse = 5<<20, 4<<20
	}

	return c.Elect(2)
}

// loseMember stops a member of etcd, and makes the network between the others slow.
func loseMember(d *data) {
	d.etcd = etcdOfThree(time.Now()).SlowLink(1, 2, 770*time.Millisecond).Stop(3).Report()
}

// weakenPlane fails the API server's readiness, and lets the scheduler's lease expire.
func weakenPlane(d *data) {
	facts := d.plane.Facts
	facts.Readiness = collect.Readiness{At: time.Now(), Code: 500, Failing: []string{"etcd", "informer-sync"}}
	facts.LeaseNamed(collect.Scheduler).Renewed = time.Now().Add(-50 * time.Second)

	facts.Earlier = controlplane.Judge(facts).Memory
	renewal := facts.Earlier.Renewals[collect.Scheduler]
	renewal.SeenAt = facts.Now.Add(-10 * time.Second) // no renewal has followed
	facts.Earlier.Renewals[collect.Scheduler] = renewal

	d.plane = controlplane.Judge(facts)
}

// stopAPIServer makes it refuse connections since a time.
func stopAPIServer(d *data, since time.Time) {
	facts := d.plane.Facts
	facts.Heartbeat = watchers.Health{Down: true, Failure: cluster.Down, Cause: "connection refused", Why: "connection refused", LastOK: since}
	facts.Service = collect.Service{LeaseState: feed.State{Phase: feed.Stale, Since: since}}

	d.plane = controlplane.Judge(facts)
	d.health = facts.Heartbeat
}
