package host

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/cluster"
	"fathom/cluster/typed"
)

// Node is what the API server says of this node. If it is neither registered nor missing, it was not read.
type Node struct {
	Name         string
	Registered   bool
	Missing      bool
	Err          string // why it was not read
	Unauthorized bool   // the API server rejects fathom's credentials
	Cordoned     bool
	Taints       []corev1.Taint
	MaxPods      int64
	Conditions   []corev1.NodeCondition
	Renewed      time.Time // its Lease; zero if that was not read
	LeaseExpired bool
	NoSandbox    []string // pods that are waiting for a sandbox, as namespace/name
	Address      string   // its first InternalIP
	Addons       []Addon
	PodsErr      string // why its pods were not read
}

// Condition returns one of the node's conditions, or the zero value.
func (n Node) Condition(kind corev1.NodeConditionType) corev1.NodeCondition {
	for _, c := range n.Conditions {
		if c.Type == kind {
			return c
		}
	}
	return corev1.NodeCondition{}
}

// Ready reports whether the node is Ready, and the kubelet still confirms it.
func (n Node) Ready() bool {
	return n.Condition(corev1.NodeReady).Status == corev1.ConditionTrue && !n.LeaseExpired
}

func (l *looking) readNode(ctx context.Context) {
	switch {
	case !l.RunsPods():
	case !l.cluster.APIOfThisNode():
		l.Node = Node{Name: l.nodeName(), Err: "fathom has no kubeconfig for this node's cluster"}
	default:
		l.Node = getNode(ctx, l.cluster.Kube().REST(), l.nodeName(), l.At)
	}
}

func getNode(ctx context.Context, client *cluster.REST, name string, now time.Time) Node {
	object, err := typed.CoreV1(client).Nodes().Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) && !apierrors.IsUnexpectedServerError(err) { // not just any web server's 404
		return Node{Name: name, Missing: true}
	}
	if err != nil {
		return Node{Name: name, Err: cluster.Explain(err), Unauthorized: apierrors.IsUnauthorized(err)}
	}
	node := Node{Name: name, Registered: true, Cordoned: object.Spec.Unschedulable, Conditions: object.Status.Conditions}
	node.Taints, node.MaxPods = object.Spec.Taints, object.Status.Allocatable.Pods().Value()
	for _, address := range slices.Backward(object.Status.Addresses) {
		if address.Type == corev1.NodeInternalIP {
			node.Address = address.Address
		}
	}

	// Without a controller manager a silent node stays Ready, so the Lease is checked too.
	lease, err := typed.CoordinationV1(client).Leases(corev1.NamespaceNodeLease).Get(ctx, name, metav1.GetOptions{})
	if err == nil && lease.Spec.RenewTime != nil && lease.Spec.LeaseDurationSeconds != nil {
		node.Renewed = lease.Spec.RenewTime.Time
		node.LeaseExpired = now.Sub(node.Renewed) > time.Duration(*lease.Spec.LeaseDurationSeconds)*time.Second
	}

	// The watch cache has an index by node, so this list does not reach etcd.
	pods, err := typed.CoreV1(client).Pods("").List(ctx, metav1.ListOptions{FieldSelector: "spec.nodeName=" + name, ResourceVersion: "0"})
	if err != nil {
		node.PodsErr = cluster.Explain(err)
		return node
	}
	for _, pod := range pods.Items {
		if addon, ok := addonOf(&pod); ok {
			node.Addons = append(node.Addons, addon)
		}
		if pod.Status.Phase == corev1.PodPending && slices.ContainsFunc(pod.Status.Conditions, lacksSandbox) {
			node.NoSandbox = append(node.NoSandbox, pod.Namespace+"/"+pod.Name)
		}
	}
	return node
}

func lacksSandbox(c corev1.PodCondition) bool {
	return c.Type == corev1.PodReadyToStartContainers && c.Status == corev1.ConditionFalse
}

// RunsPods reports whether a kubelet is set up here, which should register a Node.
func (e *Evidence) RunsPods() bool { return e.HasKubelet && !e.Rancher.Agentless }
