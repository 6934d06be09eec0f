package networkrules

import (
	"cmp"
	"context"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"fathom/analysis/certs"
	"fathom/analysis/diagnosis/internal/rules"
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

// RouteRule applies the rules of :routes, :path and :certs to the objects of a kind. Ingresses are judged with the Services instead.
var RouteRule = rules.Rule{Start: func(s *rules.Facts, of kinds.Resource) rules.Pass {
	n := &networkRules{facts: s, of: of}
	return rules.Pass{Take: n.take, Finish: n.addTo}
}}

type networkRules struct {
	facts *rules.Facts
	of    kinds.Resource

	routes   []routeObject
	routers  []*refs.Object
	secrets  map[types.NamespacedName]*tlsSecret
	gateways []gatewayWithTLS
	roots    []types.NamespacedName // the ConfigMaps with the trust roots of meshes
	suspects []*rules.Suspect
}

type gatewayWithTLS struct {
	kinds.Meta
	secrets []types.NamespacedName
}

func (n *networkRules) take(o *unstructured.Unstructured) {
	if refs.LeadsToServices(n.of.GVR.Group, n.of.Kind) {
		n.routers = append(n.routers, refs.ObjectOf(n.of, o, n.facts.Namespace))
	}

	switch {
	case o.GetDeletionTimestamp() != nil, n.of.Kind == rules.IngressResource.Kind:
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
func (n *networkRules) addTo(ctx context.Context, k *rules.Scanned) {
	reported := map[string]*rules.Suspect{}
	for _, x := range k.Suspects {
		reported[x.ID()] = x
	}
	for i, o := range n.routes {
		n.routes[i].reported = reported[o.ID()]
	}

	judgeRoutes(ctx, n.facts, k, n.of, n.routes, readServiceVerdicts(ctx, n.facts))

	if len(n.secrets) > 0 && !n.facts.Certificates.IsUnused() {
		_, _ = absentSecrets(ctx, n.facts, n.secrets) // for their versions; the controller reports a missing one
		n.suspects = expiredCertificates(ctx, n.facts, n.secrets)
	}

	k.UnreadCertificates = countUnread(n.facts.Certificates, n.secrets)
	for _, gateway := range n.gateways {
		existing := slices.DeleteFunc(gateway.secrets, func(id types.NamespacedName) bool { return n.secrets[id] == nil })
		judgeByCertificates(n.facts, k, n.of, gateway.Meta, existing)
	}

	n.checkMeshRoots(ctx)

	for _, x := range n.suspects {
		x.ReadAt = n.facts.Now
		k.Suspects = add(k.Suspects, x)
	}

	k.Routers = n.routers
}

func (n *networkRules) takeListenerSecrets(gateway *unstructured.Unstructured) {
	if n.secrets == nil {
		n.secrets = map[types.NamespacedName]*tlsSecret{}
	}

	var own []types.NamespacedName
	for _, listener := range watchers.ObjectsAt(gateway.Object, "spec", "listeners") {
		for _, ref := range watchers.ObjectsAt(listener, "tls", "certificateRefs") {
			id := types.NamespacedName{Namespace: cmp.Or(watchers.TextAt(ref, "namespace"), gateway.GetNamespace()), Name: watchers.TextAt(ref, "name")}

			if cmp.Or(watchers.TextAt(ref, "kind"), "Secret") == "Secret" && watchers.Selects(n.facts.Namespace, id.Namespace) {
				n.secrets[id] = &tlsSecret{user: "Gateway " + gateway.GetName()}
				if !slices.Contains(own, id) {
					own = append(own, id)
				}
			}
		}
	}

	n.gateways = append(n.gateways, gatewayWithTLS{kinds.MetaFrom(gateway), own})
}

// checkCABundles reports the webhook with an expired CA that does most harm. An APIService has that in its status.
func (n *networkRules) checkCABundles(config *unstructured.Unstructured) {
	var worst *rules.Suspect

	for _, hook := range watchers.ObjectsAt(config.Object, "webhooks") {
		ca := certs.ParseBundle(watchers.TextAt(hook, "clientConfig", "caBundle"))
		now := n.facts.Now
		if noteValidity(n.facts, ca); ca == nil || now.Before(ca.NotBefore) || len(watchers.ObjectsAt(hook, "rules")) == 0 { // an older CA may still be valid
			continue
		}

		policy := cmp.Or(watchers.TextAt(hook, "failurePolicy"), string(admissionv1.Fail))
		level := rules.PartialIf(policy != string(admissionv1.Fail))

		if rejection := certs.Rejection(ca, "", now); rejection != "" && (worst == nil || level > worst.Severity) {
			why := "clientConfig.caBundle of webhook " + watchers.TextAt(hook, "name") + " " + rejection +
				", so the API server cannot call the webhook (failurePolicy " + policy + ")."
			worst = &rules.Suspect{Meta: kinds.MetaFrom(config), Of: n.of, Severity: level, Reason: rules.Reason{Cause: "certificate", Why: why, Since: ca.NotAfter}}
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

		if id.Name != "" && id.Namespace != "" && watchers.Selects(n.facts.Namespace, id.Namespace) && !slices.Contains(n.roots, id) {
			n.roots = append(n.roots, id)
		}
	}
}

func (n *networkRules) checkMeshRoots(ctx context.Context) {
	now := n.facts.Now

	for _, id := range n.roots {
		config := n.facts.Hub.Get(ctx, helm.ConfigMaps.GVR, id.Namespace, id.Name)
		if !config.Found() {
			continue
		}

		key := mesh.Roots[id.Name]
		root := host.Last([]byte(watchers.TextAt(config.Object.Object, "data", key)))
		if noteValidity(n.facts, root); root == nil || !now.After(root.NotAfter) {
			continue
		}

		why := "The mesh's trust root in " + key + " " + certs.Rejection(root, "", now) + ", so mutual TLS between meshed pods is failing."
		reason := rules.Reason{Cause: "certificate", Why: why, Since: root.NotAfter}
		n.suspects = append(n.suspects, &rules.Suspect{Meta: kinds.MetaFrom(config.Object), Of: helm.ConfigMaps, Severity: finding.Critical, Reason: reason})
	}
}

// readServiceVerdicts judges the Services of a namespace when the first of them is asked for.
func readServiceVerdicts(ctx context.Context, s *rules.Facts) serviceVerdicts {
	byNamespace := map[string]serviceVerdicts{}

	return func(name kinds.ObjectName) finding.Verdict {
		if byNamespace[name.Namespace] == nil {
			query := watchers.Query{GVR: kinds.Services(), Namespace: name.Namespace, From: watchers.FromOpenWatch}
			services, serviceRead := watchers.ListRows[*kinds.ServiceRow](ctx, s.Hub, query)

			query.GVR = kinds.Pods()
			pods, podRead := watchers.ListRows[feed.Row](ctx, s.Hub, query)
			if gap := cmp.Or(rules.GapOf(serviceRead), rules.GapOf(podRead)); rules.IsGap(gap) {
				return rules.UnknownWithout(gap)
			}

			judged, _ := unanswered(services, nil, pods, idleListerOf(ctx, s))
			s.NoteGraces(judged.Suspects)
			byNamespace[name.Namespace] = verdictsOn(judged, services, s.Now)
		}

		return byNamespace[name.Namespace](name)
	}
}
