package kinds

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/watchers/encoded"
	"fathom/watchers/feed"
)

var nodeKind = declare(Kind{
	Resource: Resource{GVR: corev1.SchemeGroupVersion.WithResource("nodes"), Kind: "Node"},
	Cut:      encoded.Cut{3: encoded.Drop(8)}, // images
}, (*Projector).node)

// Nodes returns the resource of NodeRow.
func Nodes() schema.GroupVersionResource { return nodeKind.GVR }

// NodeRow is a node.
type NodeRow struct {
	Meta
	Status       string // as kubectl prints it: "Ready", "NotReady,SchedulingDisabled", ...
	Ready        bool
	Lost         bool // its kubelet does not answer. One that says that it is not ready does.
	Cordoned     bool
	Roles        string // "control-plane,worker"; empty if there are none
	Zone         string // topology.kubernetes.io/zone
	InstanceType string
	Version      string // of the kubelet
	InternalIP   string
	ExternalIP   string
	OSImage      string
	Kernel       string
	Runtime      string
	Arch         string
	Allocatable  Amount
	Taints       []Taint
	Conditions   []string  // unhealthy conditions, such as "MemoryPressure" or "Ready=Unknown"; empty if all is well
	Pods         int32     // pods that take up room on the node; negative if unknown, as in every list except that of nodes
	Since        time.Time // when the node became ready, or stopped being ready
	Pressed      time.Time // since when it has the first of its other conditions
	ReadyMessage string    // the message of the Ready condition if it is not True
}

// Taint is a node's taint. String formats it as kubectl does.
type Taint struct{ Key, Value, Effect string }

// String returns key=value:effect.
func (t Taint) String() string {
	s := t.Key
	if t.Value != "" {
		s += "=" + t.Value
	}
	return s + ":" + t.Effect
}

// WithPods returns a copy of the node with the number of its pods. A nil slice means that the pods are not known.
func (n *NodeRow) WithPods(pods []feed.Row) *NodeRow {
	if pods == nil {
		return n
	}
	out := *n
	out.Pods = 0
	for _, r := range pods {
		if p, ok := r.(*PodRow); ok && p.HoldsNode() {
			out.Pods++
		}
	}
	return &out
}

const rolePrefix = "node-role.kubernetes.io/"

func (p *Projector) node(o *corev1.Node) *NodeRow {
	info := &o.Status.NodeInfo
	r := &NodeRow{
		Meta:         p.Meta(&o.ObjectMeta),
		Pods:         -1,
		Cordoned:     o.Spec.Unschedulable,
		Roles:        p.share(strings.Join(nodeRoles(o.Labels), ",")),
		Zone:         p.share(o.Labels[corev1.LabelTopologyZone]),
		InstanceType: p.share(o.Labels[corev1.LabelInstanceTypeStable]),
		Version:      p.share(info.KubeletVersion),
		OSImage:      p.share(info.OSImage),
		Kernel:       p.share(info.KernelVersion),
		Runtime:      p.share(info.ContainerRuntimeVersion),
		Arch:         p.share(info.Architecture),
		Allocatable:  amountOf(o.Status.Allocatable),
	}
	for _, a := range o.Status.Addresses {
		switch {
		case a.Type == corev1.NodeInternalIP && r.InternalIP == "":
			r.InternalIP = a.Address
		case a.Type == corev1.NodeExternalIP && r.ExternalIP == "":
			r.ExternalIP = a.Address
		}
	}
	for i := range o.Spec.Taints {
		t := &o.Spec.Taints[i]
		r.Taints = append(r.Taints, Taint{p.share(t.Key), p.share(t.Value), p.share(string(t.Effect))})
	}
	status := "Unknown"
	for i := range o.Status.Conditions {
		c := &o.Status.Conditions[i]
		switch {
		case c.Type == corev1.NodeReady:
			r.Ready = c.Status == corev1.ConditionTrue
			r.Lost = c.Status == corev1.ConditionUnknown
			r.Since = c.LastTransitionTime.Time
			status = "Ready"
			if !r.Ready {
				status, r.ReadyMessage = "NotReady", bounded(c.Message)
				r.Conditions = append(r.Conditions, p.share("Ready="+string(c.Status)))
			}
		case c.Status == corev1.ConditionTrue:
			if r.Pressed.IsZero() || c.LastTransitionTime.Time.Before(r.Pressed) {
				r.Pressed = c.LastTransitionTime.Time
			}
			r.Conditions = append(r.Conditions, p.share(string(c.Type)))
		case c.Status == corev1.ConditionUnknown:
			r.Conditions = append(r.Conditions, p.share(string(c.Type)+"=Unknown"))
		}
	}
	if r.Cordoned {
		status += ",SchedulingDisabled"
	}
	r.Status = p.share(status)
	return r
}

func nodeRoles(set map[string]string) []string {
	var roles []string
	for k, v := range set {
		if role, ok := strings.CutPrefix(k, rolePrefix); ok && role != "" {
			roles = append(roles, role)
		} else if k == "kubernetes.io/role" && v != "" {
			roles = append(roles, v)
		}
	}
	slices.Sort(roles)
	return slices.Compact(roles)
}
