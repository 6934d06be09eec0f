package faults

import (
	"cmp"
	"context"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"fathom/analysis/certs"
	"fathom/analysis/helm"
	"fathom/analysis/mesh"
	"fathom/analysis/network"
	"fathom/analysis/refs"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/host"
	"fathom/watchers/kinds"
)

// routeRule applies the rules of :routes, :path and :certs to the objects of a kind. Ingresses are judged with the Services instead.
var routeRule = rule{start: func(s *sweep, of kinds.Resource) pass {
	n := &networkRules{sweep: s, of: of}
	return pass{take: n.take, finish: n.addTo}
}}

type networkRules struct {
	sweep *sweep
	of    kinds.Resource

	routes   []routeObject
	routers  []*refs.Object
	secrets  map[types.NamespacedName]*tlsSecret
	roots    []types.NamespacedName // the ConfigMaps with the trust roots of meshes
	suspects []*suspect
}

func (n *networkRules) take(o *unstructured.Unstructured) {
	if refs.LeadsToServices(n.of.GVR.Group, n.of.Kind) {
		n.routers = append(n.routers, refs.ObjectOf(n.of, o, n.sweep.Namespace))
	}

	switch {
	case o.GetDeletionTimestamp() != nil, n.of.Kind == ingressResource.Kind:
	case network.HasRoutes(n.of):
		n.routes = append(n.routes, routeObjectOf(o, nil))
	case refs.IsGateway(n.of.GVR.Group, n.of.Kind):
		n.takeListenerSecrets(o)
	case n.of.GVR.Group == admissionv1.GroupName:
		n.checkCABundles(o)
		n.takeInjectors(o)
	}
}

// addTo completes the scan. An object whose own status reports a fault keeps that.
func (n *networkRules) addTo(ctx context.Context, k *Scanned) {
	reported := map[string]bool{}
	for _, x := range k.suspects {
		reported[x.ID()] = true
	}

	routes := slices.DeleteFunc(n.routes, func(o routeObject) bool { return reported[o.ID()] })
	n.sweep.judgeRoutes(ctx, k, n.of, routes, n.sweep.readServiceVerdicts(ctx))

	if len(n.secrets) > 0 && !n.sweep.certificates.forGateways().isUnused() {
		_, _ = n.sweep.absent(ctx, n.secrets) // for their versions; the controller reports a missing one
		n.suspects = n.sweep.certificates.forGateways().expired(ctx, n.sweep.Hub, n.secrets)
	}

	n.checkMeshRoots(ctx)

	for _, x := range n.suspects {
		x.readAt = n.sweep.Hub.Now()
		k.suspects = add(k.suspects, x)
	}

	k.routers = n.routers
	k.mute = k.mute && len(n.routes)+len(n.suspects) == 0
}

func (n *networkRules) takeListenerSecrets(gateway *unstructured.Unstructured) {
	if n.secrets == nil {
		n.secrets = map[types.NamespacedName]*tlsSecret{}
	}

	for _, listener := range watchers.ObjectsAt(gateway.Object, "spec", "listeners") {
		for _, ref := range watchers.ObjectsAt(listener, "tls", "certificateRefs") {
			id := types.NamespacedName{Namespace: cmp.Or(watchers.TextAt(ref, "namespace"), gateway.GetNamespace()), Name: watchers.TextAt(ref, "name")}

			if cmp.Or(watchers.TextAt(ref, "kind"), "Secret") == "Secret" && watchers.Selects(n.sweep.Namespace, id.Namespace) {
				n.secrets[id] = &tlsSecret{user: "Gateway " + gateway.GetName()}
			}
		}
	}
}

// checkCABundles reports the webhook with an expired CA that does most harm. An APIService has that in its status.
func (n *networkRules) checkCABundles(config *unstructured.Unstructured) {
	var worst *suspect

	for _, hook := range watchers.ObjectsAt(config.Object, "webhooks") {
		ca := certs.ParseBundle(watchers.TextAt(hook, "clientConfig", "caBundle"))
		now := n.sweep.Hub.Now()
		if ca == nil || now.Before(ca.NotBefore) || len(watchers.ObjectsAt(hook, "rules")) == 0 { // an older CA may still be valid
			continue
		}

		policy := cmp.Or(watchers.TextAt(hook, "failurePolicy"), string(admissionv1.Fail))
		level := partialIf(policy != string(admissionv1.Fail))

		if rejection := certs.Rejection(ca, "", now); rejection != "" && (worst == nil || level > worst.level) {
			why := "clientConfig.caBundle of webhook " + watchers.TextAt(hook, "name") + " " + rejection +
				", so the API server cannot call the webhook (failurePolicy " + policy + ")."
			worst = &suspect{Meta: kinds.MetaFrom(config), of: n.of, level: level, saw: Reason{Cause: "certificate", Why: why, Since: ca.NotAfter}}
		}
	}

	if worst != nil {
		n.suspects = append(n.suspects, worst)
	}
}

// takeInjectors finds the installed meshes. A root's ConfigMap is no evidence: Istio leaves copies in all namespaces.
func (n *networkRules) takeInjectors(config *unstructured.Unstructured) {
	for _, hook := range watchers.ObjectsAt(config.Object, "webhooks") {
		id := types.NamespacedName{
			Namespace: watchers.TextAt(hook, "clientConfig", "service", "namespace"),
			Name:      mesh.RootsOfInjector(watchers.TextAt(hook, "name")),
		}

		if id.Name != "" && id.Namespace != "" && watchers.Selects(n.sweep.Namespace, id.Namespace) && !slices.Contains(n.roots, id) {
			n.roots = append(n.roots, id)
		}
	}
}

func (n *networkRules) checkMeshRoots(ctx context.Context) {
	now := n.sweep.Hub.Now()

	for _, id := range n.roots {
		config := n.sweep.Hub.Get(ctx, helm.ConfigMaps.GVR, id.Namespace, id.Name)
		if !config.Found() {
			continue
		}

		key := mesh.Roots[id.Name]
		root := host.Last([]byte(watchers.TextAt(config.Object.Object, "data", key)))
		if root == nil || !now.After(root.NotAfter) {
			continue
		}

		why := "The mesh's trust root in " + key + " " + certs.Rejection(root, "", now) + ", so mutual TLS between meshed pods is failing."
		reason := Reason{Cause: "certificate", Why: why, Since: root.NotAfter}
		n.suspects = append(n.suspects, &suspect{Meta: kinds.MetaFrom(config.Object), of: helm.ConfigMaps, level: finding.Critical, saw: reason})
	}
}

// readServiceVerdicts judges the Services of a namespace when the first of them is asked for.
func (s *sweep) readServiceVerdicts(ctx context.Context) serviceVerdicts {
	byNamespace := map[string]serviceVerdicts{}

	return func(name kinds.ObjectName) finding.Verdict {
		if byNamespace[name.Namespace] == nil {
			query := watchers.Query{GVR: kinds.Services(), Namespace: name.Namespace, From: watchers.FromOpenWatch}
			services, serviceRead := watchers.ListRows[*kinds.ServiceRow](ctx, s.Hub, query)

			query.GVR = kinds.Pods()
			pods, podRead := watchers.ListRows[feed.Row](ctx, s.Hub, query)
			if gap := cmp.Or(gapOf(serviceRead), gapOf(podRead)); isGap(gap) {
				return unknownWithout(gap)
			}

			judged, _ := unanswered(services, nil, pods, s.idleLister(ctx))
			byNamespace[name.Namespace] = judged.verdictsOn(services, s.Hub.Now())
		}

		return byNamespace[name.Namespace](name)
	}
}
