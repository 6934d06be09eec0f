// Package mesh says which pods are in a service mesh: Linkerd, or Istio with sidecars or in ambient mode.
package mesh

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The meshes.
const (
	Linkerd = "Linkerd"
	Istio   = "Istio"
)

const (
	linkerdRoots = "linkerd-identity-trust-roots"
	istioRoots   = "istio-ca-root-cert"
)

// Roots are the names of the ConfigMaps with the trust roots of each mesh, and their keys.
var Roots = map[string]string{linkerdRoots: "ca-bundle.crt", istioRoots: "root-cert.pem"}

// RootsOfInjector returns which of [Roots] is in the namespace of a webhook's Service, or "" if it injects no proxies.
func RootsOfInjector(webhook string) string {
	switch {
	case webhook == "linkerd-proxy-injector.linkerd.io":
		return linkerdRoots
	case strings.HasSuffix(webhook, "sidecar-injector.istio.io"):
		return istioRoots
	default:
		return ""
	}
}

// Of returns the mesh that a pod is in, or "". It goes by what the mesh has written, not by what was asked for.
func Of(pod metav1.Object) string {
	switch a := pod.GetAnnotations(); {
	case pod.GetLabels()["linkerd.io/control-plane-ns"] != "":
		return Linkerd
	case a["sidecar.istio.io/status"] != "", Ambient(pod):
		return Istio
	}
	return ""
}

// Ambient reports whether a pod is in Istio without a sidecar.
func Ambient(pod metav1.Object) bool {
	return pod.GetAnnotations()["ambient.istio.io/redirection"] == "enabled"
}

// IsGateway reports whether a pod is a gateway of Istio. It is a client in the mesh without being injected, and PeerAuthentications do not
// limit who connects to it.
func IsGateway(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == "istio-proxy" && slices.Contains(c.Args, "router") })
}

// Wishes returns those annotations of a pod that [Wished] goes by, or nil.
func Wishes(pod metav1.Object) (some map[string]string) {
	for _, key := range []string{"linkerd.io/inject", "sidecar.istio.io/inject"} {
		if value, has := pod.GetAnnotations()[key]; has && some == nil {
			some = map[string]string{key: value}
		} else if has {
			some[key] = value
		}
	}
	return some
}

// Wished returns the mesh that a pod is to be in, or "". What the pod says wins over its namespace.
func Wished(pod, namespace metav1.Object) string {
	switch {
	case linkerdInjects(pod, namespace):
		return Linkerd
	case WishesAmbient(pod, namespace), istioInjects(pod, namespace):
		return Istio
	}
	return ""
}

// linkerdInjects follows the injector and the default namespaceSelector of its webhook.
func linkerdInjects(pod, namespace metav1.Object) bool {
	const key = "linkerd.io/inject"
	enabling, ofNamespace := []string{"enabled", "ingress"}, namespace.GetAnnotations()[key]

	switch {
	case namespace.GetLabels()["config.linkerd.io/admission-webhooks"] == "disabled":
	case slices.Contains([]string{"kube-system", "cert-manager"}, namespace.GetName()):
	case ofNamespace == "", ofNamespace == "disabled", slices.Contains(enabling, ofNamespace):
		return slices.Contains(enabling, cmp.Or(pod.GetAnnotations()[key], ofNamespace))
	}
	return false
}

// istioInjects follows the selectors of Istio's webhooks, and the injector behind them.
func istioInjects(pod, namespace metav1.Object) bool {
	const inject, revision = "sidecar.istio.io/inject", "istio.io/rev"
	own, space := pod.GetLabels(), namespace.GetLabels()
	ignored := []string{"kube-system", "kube-public", "kube-node-lease", "local-path-storage"}

	if cmp.Or(own[inject], pod.GetAnnotations()[inject]) == "false" || slices.Contains(ignored, namespace.GetName()) {
		return false
	}
	if value, isSet := space["istio-injection"]; isSet {
		return value == "enabled"
	}
	return space[revision] != "" || own[revision] != "" || own[inject] == "true"
}

// AmbientFix is the advice for a pod that is to be in ambient mode, and is not.
const AmbientFix = "Ambient mode does not require a restart: check istio-cni and ztunnel on the pod's node."

// WishesAmbient reports whether a pod is to be in Istio's ambient mode, which enrols running pods without a restart.
func WishesAmbient(pod, namespace metav1.Object) bool {
	const label = "istio.io/dataplane-mode"
	return cmp.Or(pod.GetLabels()[label], namespace.GetLabels()[label]) == "ambient"
}

// LinkerdPolicyVariable is the environment variable that [LinkerdPolicy] reads.
const LinkerdPolicyVariable = "LINKERD2_PROXY_INBOUND_DEFAULT_POLICY"

// LinkerdPolicy returns whom the proxy of a pod admits by default, such as "all-unauthenticated", or "" if it does not say.
func LinkerdPolicy(pod *corev1.Pod) string {
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		for _, v := range c.Env {
			if c.Name == "linkerd-proxy" && v.Name == LinkerdPolicyVariable {
				return v.Value
			}
		}
	}
	return ""
}

// PeerAuthentication is what Istio's object of that name says.
type PeerAuthentication struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Selector struct {
			MatchLabels map[string]string `json:"matchLabels"`
		} `json:"selector"`
		MTLS  mutualTLS            `json:"mtls"`
		Ports map[string]mutualTLS `json:"portLevelMtls"`
	} `json:"spec"`
}

type mutualTLS struct {
	Mode string `json:"mode"`
}

// IstioRoot is the namespace whose policy applies to the whole mesh, unless the mesh was set up with another.
const IstioRoot = "istio-system"

// IstioMode returns the weakest mode of any port of a pod, and the object that sets it, which is nil for the default. Of the workload, the
// namespace and the mesh, the narrowest that has a mode decides. Of several on one level, only the oldest counts.
func IstioMode(pod metav1.Object, all []*PeerAuthentication) (mode string, by *PeerAuthentication) {
	return IstioPortMode(pod, 0, all)
}

// IstioPortMode is [IstioMode] for one container port, or for all if that is 0.
func IstioPortMode(pod metav1.Object, port int32, all []*PeerAuthentication) (mode string, by *PeerAuthentication) {
	var levels [3]*PeerAuthentication
	for _, p := range all {
		level, wanted := 0, p.Spec.Selector.MatchLabels
		switch own := p.Namespace == pod.GetNamespace(); {
		case own && len(wanted) > 0 && hasAll(pod.GetLabels(), wanted):
		case own && len(wanted) == 0:
			level = 1
		case p.Namespace == IstioRoot && len(wanted) == 0:
			level = 2
		default:
			continue
		}
		if was := levels[level]; was == nil || p.CreationTimestamp.Before(&was.CreationTimestamp) {
			levels[level] = p
		}
	}
	for _, mode := range []string{"DISABLE", "PERMISSIVE", "STRICT"} {
		if p := levels[0]; p != nil {
			for number, own := range p.Spec.Ports {
				if own.Mode == mode && (number == strconv.Itoa(int(port)) || port == 0 && mode != "STRICT") {
					return mode, p
				}
			}
		}
	}
	for _, p := range levels {
		if p != nil && p.Spec.MTLS.Mode != "" && p.Spec.MTLS.Mode != "UNSET" {
			return p.Spec.MTLS.Mode, p
		}
	}
	return "PERMISSIVE", nil
}

func hasAll(labels, wanted map[string]string) bool {
	for k, v := range wanted {
		if labels[k] != v {
			return false
		}
	}
	return true
}
