package diagnosis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"fathom/analysis/controlplane"
	"fathom/analysis/raft"
	"fathom/cluster"
	"fathom/internal/run"
	"fathom/test/kit/testorigin"
	"fathom/test/kit/testraft"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// planeCase is an entry of testdata/control_plane.yaml.
type planeCase struct {
	Name, Namespace   string
	Etcd              string // see [stageEtcd]
	Objects           string // "managed", "unreadable", "hanging" or ""
	LostNode          string
	OutOfService      map[string]metav1.Duration // by node
	Saved             bool
	Advertised        string               // instead of the nodes' addresses
	Pods              map[string]staticPod // by name; the others have run for a day
	Acquired, Renewed metav1.Duration      // the leader Leases

	Want, Says string
	Starting   string // the summaries of what is no fault yet
	Waits      bool   // the first answer is not complete after 10 s
	Unchecked  bool   // etcd
}

type staticPod struct {
	Created, Exited, Ran metav1.Duration
	Restarts             int32
	BackOff, Gone        bool
	Flags, Image         string
}

const day = 24 * time.Hour

func metaOf(namespace, name string, age time.Duration) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name, UID: types.UID("uid-" + name), CreationTimestamp: metav1.NewTime(time.Now().Add(-age))}
}

func (s staticPod) object(component, node string) *corev1.Pod {
	exited := metav1.NewTime(time.Now().Add(-cmp.Or(s.Exited.Duration, day)))
	status := corev1.ContainerStatus{Name: component, Ready: !s.BackOff, RestartCount: s.Restarts}
	ready := corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionTrue, LastTransitionTime: exited}

	if s.BackOff {
		status.State.Waiting, ready.Status = &corev1.ContainerStateWaiting{Reason: kinds.StatusCrashLoop}, corev1.ConditionFalse
	} else {
		status.State.Running = &corev1.ContainerStateRunning{StartedAt: exited}
	}
	if s.Restarts > 0 {
		started := metav1.NewTime(exited.Add(-s.Ran.Duration))
		status.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{Reason: "Error", ExitCode: 1, StartedAt: started, FinishedAt: exited}
	}

	pod := &corev1.Pod{
		ObjectMeta: metaOf("kube-system", component+"-"+node, cmp.Or(s.Created.Duration, day)),
		Spec:       corev1.PodSpec{NodeName: node, Containers: []corev1.Container{{Name: component, Image: s.Image, Command: strings.Fields(component + " --v=2 " + s.Flags)}}},
		Status:     corev1.PodStatus{Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{ready}, ContainerStatuses: []corev1.ContainerStatus{status}},
	}
	pod.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "Node", Name: node, Controller: new(true)}}

	return pod
}

func (c planeCase) node(name, address string) *corev1.Node {
	ready := corev1.NodeCondition{Type: corev1.NodeReady, Status: corev1.ConditionTrue, LastTransitionTime: metav1.Now()}
	if name == c.LostNode {
		ready.Status = corev1.ConditionUnknown
	}

	node := &corev1.Node{ObjectMeta: metaOf("", name, day)}
	node.Labels = map[string]string{"node-role.kubernetes.io/control-plane": ""}
	node.Status.Conditions = []corev1.NodeCondition{ready}
	node.Status.Addresses = []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: address}}

	return node
}

func leaseOf(name string, acquired, renewed time.Duration) *coordinationv1.Lease {
	return &coordinationv1.Lease{ObjectMeta: metaOf("kube-system", name, day), Spec: coordinationv1.LeaseSpec{
		HolderIdentity: new("cp1"), LeaseDurationSeconds: new(int32(20)), LeaseTransitions: new(int32(6)),
		AcquireTime: new(metav1.NewMicroTime(time.Now().Add(-acquired))), RenewTime: new(metav1.NewMicroTime(time.Now().Add(-renewed))),
	}}
}

func (c planeCase) origin() *testorigin.Origin {
	var nodes, pods, leases []runtime.Object
	slice := &discoveryv1.EndpointSlice{ObjectMeta: metaOf("default", "kubernetes", day)}

	for n := 1; n <= 3; n++ {
		name, address := fmt.Sprint("cp", n), fmt.Sprint("10.0.0.", n)
		nodes = append(nodes, c.node(name, address))

		outFor, isOut := c.OutOfService[name]
		if !isOut {
			slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{Addresses: []string{cmp.Or(c.Advertised, address)}})
		}

		identity := leaseOf("apiserver-"+name, day, outFor.Duration)
		identity.Labels = map[string]string{"apiserver.kubernetes.io/identity": "kube-apiserver", corev1.LabelHostname: name}
		leases = append(leases, identity)

		for _, component := range []string{"etcd", "kube-apiserver", "kube-scheduler", "kube-controller-manager"} {
			if pod := c.Pods[component+"-"+name]; !pod.Gone && c.Objects != "managed" {
				pods = append(pods, pod.object(component, name))
			}
		}
	}

	for _, name := range []string{"kube-scheduler", "kube-controller-manager"} {
		leases = append(leases, leaseOf(name, cmp.Or(c.Acquired.Duration, day), c.Renewed.Duration))
	}

	origin := testorigin.New()
	origin.Put(kinds.ResourceOf(kinds.Nodes()), nodes...)
	origin.Put(kinds.ResourceOf(kinds.Pods()), pods...)
	origin.Put(kinds.ResourceOf(kinds.EndpointSlices()), slice)
	origin.Put(Lease, leases...)

	return origin
}

func stageEtcd(t *testing.T, fault string) *raft.Report {
	staged := testraft.New(3, time.Now())
	for i, m := range staged.Members {
		m.Name = fmt.Sprint("cp", i+1)
	}

	switch fault {
	case "healthy":
	case "stopped":
		staged.Stop(3)
	case "machine down":
		staged.Silence(3, cluster.NoRoute).Disconnect(3)
	case "slow disk":
		staged.SlowDisk(1, 900*time.Millisecond)
	case "was slow":
		report, ended := staged.Report(), stageEtcd(t, "slow disk").Findings[0]
		ended.Since = time.Now().Add(-13 * time.Minute)
		report.Ended = []raft.EndedFinding{{Finding: ended, Until: time.Now().Add(-7 * time.Minute)}}
		return report
	case "removed":
		staged.Members = staged.Members[:2]
	case "denied":
		staged.Deny()
	case "never reached":
		staged.OutOfReach(1).OutOfReach(2).OutOfReach(3)
	case "elsewhere":
		staged.Stop(3).Elsewhere = "the kube-system UIDs differ"
	default:
		t.Fatalf("no such fault: %q", fault)
	}

	return staged.Report()
}

type fixedJudge struct{ report *raft.Report }

func (j fixedJudge) Report() *raft.Report { return j.report }

// unreadable is an origin whose watches fail.
type unreadable struct{ *testorigin.Origin }

func (unreadable) Follow(context.Context, watchers.Key, *watchers.Sink) error {
	return errors.New("connection refused")
}

// hanging is an origin whose watches never answer.
type hanging struct{ *testorigin.Origin }

func (hanging) Follow(ctx context.Context, _ watchers.Key, _ *watchers.Sink) error {
	<-ctx.Done()
	return ctx.Err()
}

func (c planeCase) search(t *testing.T, report *raft.Report) (*Incidents, *feed.Feed) {
	group := run.NewGroup(t.Context(), nil)
	t.Cleanup(group.Stop)

	var origin watchers.Origin = c.origin()
	switch c.Objects {
	case "unreadable":
		origin = unreadable{c.origin()}
	case "hanging":
		origin = hanging{c.origin()}
	}

	var options watchers.Options
	if c.Saved {
		options.Saved = time.Now()
	}

	service := New(watchers.NewHubOf(group, origin, options), nil)
	if report != nil {
		service.ControlPlane().Consult(controlplane.Witnesses{Etcd: fixedJudge{report}})
	}

	view := service.Incidents(group, Scope{Namespace: c.Namespace}, &Request{})
	t.Cleanup(view.Close)
	list := view.Feed(feed.Query{})
	t.Cleanup(list.Close)

	return view, list
}

func TestControlPlane(t *testing.T) {
	text, err := os.ReadFile("testdata/control_plane.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var cases []planeCase
	if err := yaml.UnmarshalStrict(text, &cases); err != nil {
		t.Fatal(err)
	}

	for _, c := range cases {
		t.Run(c.Name, func(t *testing.T) { synctest.Test(t, c.check) })
	}
}

func (c planeCase) check(t *testing.T) {
	var report *raft.Report
	if c.Etcd != "" {
		report = stageEtcd(t, c.Etcd)
	}

	view, list := c.search(t, report)
	<-time.After(10 * time.Second) // of the bubble's clock

	if waits := list.Snapshot().State.Doing == awaitsComponents; waits != c.Waits {
		t.Errorf("the first answer waits: %t", waits)
	}
	if c.Waits { // not for longer, since nobody renews the Leases
		<-time.After(7 * time.Second)
	}

	var starting []string
	for _, e := range view.Starting() {
		starting = append(starting, e.Name+": "+e.Summary)
	}
	if got := strings.Join(starting, "\n"); got != c.Starting {
		t.Errorf("starting: %q, want %q", got, c.Starting)
	}

	var got, sentences string
	for _, incident := range view.All() {
		if !incident.Row.IsOpen() {
			continue
		}

		for _, e := range incident.Members {
			got += strings.Repeat("  ", e.Depth) + Describe(e.ObjectName()) + ": " + e.Cause + "\n"
			sentences += e.Sentences() + "\n"
		}
	}

	if got != c.Want || !strings.Contains(sentences, c.Says) {
		t.Errorf("got:\n%s%s\nwant:\n%s%s", got, sentences, c.Want, c.Says)
	}
	if rows := list.Snapshot().Len(); rows != strings.Count(c.Want, "\n") {
		t.Errorf("the list has %d rows", rows)
	}
	if unchecked := view.Unmeasured().Etcd; unchecked != c.Unchecked {
		t.Errorf("etcd is unchecked: %t", unchecked)
	}
}

func TestSearchWaitsForEtcdsMeasurements(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		report := stageEtcd(t, "healthy")
		report.Pending = []string{"the disk latency of cp1"}
		_, list := planeCase{Objects: "managed"}.search(t, report)

		<-time.After(raft.LongestPending - 5*time.Second)
		if doing := list.Snapshot().State.Doing; doing != awaitsEtcd {
			t.Errorf("while a measurement is pending, it is doing %q", doing)
		}

		<-time.After(10 * time.Second)
		if state := list.Snapshot().State; state.Phase != feed.Live || state.Doing != "" {
			t.Errorf("after the longest wait: %+v", state)
		}
	})
}
