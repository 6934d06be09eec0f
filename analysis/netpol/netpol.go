// Package netpol says which pods the NetworkPolicies of a cluster isolate, and what they still allow. It judges the configuration: whether
// the network plugin enforces it, the API does not tell.
package netpol

import (
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
)

// The directions, as seen from the pod.
const (
	Ingress = networkingv1.PolicyTypeIngress
	Egress  = networkingv1.PolicyTypeEgress
)

// Others are the policies that this package does not evaluate. Each can reverse what a NetworkPolicy says.
var Others = []schema.GroupResource{
	{Group: "cilium.io", Resource: "ciliumnetworkpolicies"}, {Group: "cilium.io", Resource: "ciliumclusterwidenetworkpolicies"},
	{Group: "crd.projectcalico.org", Resource: "networkpolicies"}, {Group: "crd.projectcalico.org", Resource: "globalnetworkpolicies"},
	{Group: "crd.antrea.io", Resource: "networkpolicies"}, {Group: "crd.antrea.io", Resource: "clusternetworkpolicies"},
	{Group: "policy.networking.k8s.io", Resource: "clusternetworkpolicies"}, {Group: "policy.networking.k8s.io", Resource: "adminnetworkpolicies"},
	{Group: "policy.networking.k8s.io", Resource: "baselineadminnetworkpolicies"},
}

// Policies are NetworkPolicies by their namespace.
type Policies map[string][]policy

type policy struct {
	name    string
	selects labels.Selector
	rules   map[networkingv1.PolicyType][]rule // it has a key for each direction that it isolates
}

type rule struct {
	peers []networkingv1.NetworkPolicyPeer // none: all
	ports []networkingv1.NetworkPolicyPort // none: all
}

// Add adds a policy.
func (ps Policies) Add(np *networkingv1.NetworkPolicy) {
	selects, err := metav1.LabelSelectorAsSelector(&np.Spec.PodSelector)
	if err != nil { // the API server does not store such a one
		return
	}
	p, types := policy{np.Name, selects, map[networkingv1.PolicyType][]rule{}}, np.Spec.PolicyTypes
	if len(types) == 0 || slices.Contains(types, Ingress) {
		p.rules[Ingress] = nil
		for _, r := range np.Spec.Ingress {
			p.rules[Ingress] = append(p.rules[Ingress], rule{r.From, r.Ports})
		}
	}
	if len(types) == 0 && len(np.Spec.Egress) > 0 || slices.Contains(types, Egress) {
		p.rules[Egress] = nil
		for _, r := range np.Spec.Egress {
			p.rules[Egress] = append(p.rules[Egress], rule{r.To, r.Ports})
		}
	}
	ps[np.Namespace] = append(ps[np.Namespace], p)
}

// allows reports whether no policy isolates a pod, or one has a rule that matches. by is the name of that one.
func (ps Policies) allows(pod metav1.Object, direction networkingv1.PolicyType, matches func(rule) bool) (ok bool, by string) {
	isolated := false
	for _, p := range ps[pod.GetNamespace()] {
		if rules, is := p.rules[direction]; is && p.selects.Matches(labels.Set(pod.GetLabels())) {
			if isolated = true; slices.ContainsFunc(rules, matches) {
				return true, p.name
			}
		}
	}
	return !isolated, ""
}

// Open reports whether all ports are open in a direction, for all pods or all addresses: no policy selects the pod, or the one that by names allows that.
func (ps Policies) Open(pod metav1.Object, direction networkingv1.PolicyType) (open bool, by string) {
	all := func(s *metav1.LabelSelector) bool { return s == nil || len(s.MatchLabels)+len(s.MatchExpressions) == 0 }
	everybody := func(p networkingv1.NetworkPolicyPeer) bool {
		if p.IPBlock != nil {
			return strings.HasSuffix(p.IPBlock.CIDR, "/0") && len(p.IPBlock.Except) == 0
		}
		return direction == Ingress && p.NamespaceSelector != nil && all(p.NamespaceSelector) && all(p.PodSelector)
	}
	return ps.allows(pod, direction, func(r rule) bool {
		return len(r.ports) == 0 && (len(r.peers) == 0 || slices.ContainsFunc(r.peers, everybody))
	})
}

// Reaches reports whether a pod may connect to a TCP port at an address outside the cluster. by is empty if no policy selects the pod.
func (ps Policies) Reaches(pod metav1.Object, to netip.AddrPort) (ok bool, by string) {
	within := func(cidr string) bool {
		prefix, err := netip.ParsePrefix(cidr)
		return err == nil && prefix.Contains(to.Addr())
	}
	peer := func(p networkingv1.NetworkPolicyPeer) bool {
		return p.IPBlock != nil && within(p.IPBlock.CIDR) && !slices.ContainsFunc(p.IPBlock.Except, within)
	}
	port := func(p networkingv1.NetworkPolicyPort) bool { // a named one is a pod's
		n := int32(to.Port())
		return ptr.Deref(p.Protocol, corev1.ProtocolTCP) == corev1.ProtocolTCP && (p.Port == nil || p.Port.IntVal <= n && n <= ptr.Deref(p.EndPort, p.Port.IntVal))
	}
	return ps.allows(pod, Egress, func(r rule) bool {
		return (len(r.peers) == 0 || slices.ContainsFunc(r.peers, peer)) && (len(r.ports) == 0 || slices.ContainsFunc(r.ports, port))
	})
}
