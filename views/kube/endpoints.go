package kube

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/utils/ptr"

	"fathom/internal/figure"
	"fathom/ui/pane"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

func serviceKind() Kind {
	type S = *kinds.ServiceRow
	endpoints := list.Ratio("ENDPOINTS", "endpoints", func(s S) (ready, all int32) {
		n := ptr.Deref(s.Endpoints, kinds.Readiness{})
		return n.Ready, n.All
	}).WithWidth(9)
	return Kind{
		Resource: kinds.ResourceOf(kinds.Services()), Short: []string{"svc", "service"}, Keys: logKeys(),
		With: []watchers.Relation{{Key: watchers.Key{GVR: kinds.EndpointSlices()}, Optional: true, Owners: func(r feed.Row) []string {
			return []string{r.GetNamespace() + "/" + r.(*kinds.EndpointSliceRow).Service}
		}}},
		Row: func(r feed.Row, related [][]feed.Row) feed.Row {
			s := *r.(S)
			if related[0] != nil && s.Type != "ExternalName" {
				e := EndpointsIn(related[0])
				s.Endpoints = &kinds.Readiness{Ready: int32(len(e.Ready)), All: int32(len(e.Ready) + len(e.Not)), Ports: e.Ports}
				if len(e.Ports) == 0 && s.Targets != "" { // the pods do not have the port
					s.Endpoints.Ready = 0
				}
			}
			return &s
		},
		Columns: []list.Column{
			list.Blank(endpoints, func(s S) bool { return s.Endpoints == nil }), verdictColumn(),
			list.Word("TYPE", "type", func(s S) string { return s.Type }).WithPriority(2),
			list.Word("CLUSTER-IP", "clusterIP", func(s S) string { return s.ClusterIP }).WithWidth(13).WithMax(26).WithPriority(2),
			list.Word("EXTERNAL", "external", func(s S) string { return s.External }).WithPriority(3).WithMax(32),
			list.Word("PORTS", "ports", func(s S) string { return s.Ports }).WithWidth(16).WithPriority(1).WithMax(48),
			list.Word("SELECTOR", "selector", func(s S) string { return s.Selector }).WithWidth(20).WithPriority(4).WithMax(48),
			problemColumn().WithPriority(5),
		},
		Down: func(r feed.Row) (pane.Ref, bool) { return belowService(r.(S)) },
	}
}

func endpointSliceKind() Kind {
	type S = *kinds.EndpointSliceRow
	return Kind{
		Resource: kinds.ResourceOf(kinds.EndpointSlices()), Short: []string{"endpointslice"},
		Columns: []list.Column{
			list.Word("SERVICE", "service", func(s S) string { return cmp.Or(s.Service, "-") }).WithWidth(16).WithMax(40).WithPriority(3),
			list.Ratio("READY", "ready", func(s S) (ready, all int32) {
				for _, e := range s.Endpoints {
					if e.Ready {
						ready++
					}
				}
				return ready, int32(len(s.Endpoints))
			}),
			list.Word("ADDRESSTYPE", "addressType", func(s S) string { return s.AddressType }).WithWidth(11).WithPriority(5),
			list.Word("PORTS", "ports", func(s S) string { return cmp.Or(string(s.Ports), "-") }).WithWidth(9).WithMax(24).WithPriority(2),
			list.Word("ENDPOINTS", "endpoints", func(s S) string {
				var all []string
				for _, e := range s.Endpoints {
					all = append(all, e.Address)
				}
				return cmp.Or(strings.Join(all, " "), "-")
			}).WithPriority(1).Flex().WithMin(16).Long(),
		},
		Down: func(r feed.Row) (pane.Ref, bool) {
			var pods []string
			for _, e := range r.(S).Endpoints {
				if e.Pod != "" {
					pods = append(pods, e.Pod)
				}
			}
			return podsNamed(r.GetNamespace(), "endpointslice/"+r.GetName(), pods), len(pods) > 0
		},
	}
}

// podsNamed is the list of some pods.
func podsNamed(namespace, label string, names []string) pane.Ref {
	return pane.Ref{View: "pods", Namespace: namespace, Where: &pane.Where{Label: label, Within: kinds.InNamespace(namespace),
		Match: func(r feed.Row) bool { return slices.Contains(names, r.GetName()) }}}
}

// slicesOf selects the EndpointSlices of a service.
func slicesOf(namespace, service string) feed.Within {
	return kinds.Labelled(namespace, discoveryv1.LabelServiceName, service)
}

// belowService is the list of the pods that a service selects, with its endpoints summed up above them. Without a selector, somebody
// else maintains its endpoints, and it is the list of these.
func belowService(s *kinds.ServiceRow) (pane.Ref, bool) {
	label := "service/" + s.Name
	to, ok := PodsOf(s.Namespace, label, s.Selector)
	if !ok {
		return pane.Ref{View: "endpointslices", Namespace: s.Namespace, Where: &pane.Where{Label: label, Within: slicesOf(s.Namespace, s.Name),
			None: "Service " + s.Name + " has no endpoints and no selector."}}, s.Type != "ExternalName"
	}
	to.Where.None = "No pods match the selector for Service " + s.Name + " (" + s.Selector + ")."
	to.Object = pane.Object{GVR: kinds.Services(), Kind: "Service", Namespace: s.Namespace, Name: s.Name, UID: s.UID}
	return to, true
}

// endpoints are those of a service, each pod once.
type endpoints struct {
	Ready, Not []kinds.Endpoint
	Ports      []string
}

// EndpointsIn sums up EndpointSlices.
func EndpointsIn(rows []feed.Row) (all endpoints) {
	seen, ports := map[string]bool{}, map[string]bool{}
	for _, r := range rows {
		s := r.(*kinds.EndpointSliceRow)
		for _, port := range s.Ports.Split() {
			ports[port] = true
		}
		for _, e := range s.Endpoints {
			name := cmp.Or(e.Pod, e.Address)
			switch {
			case seen[name]:
			case e.Ready:
				all.Ready = append(all.Ready, e)
			default:
				all.Not = append(all.Not, e)
			}
			seen[name] = true
		}
	}
	all.Ports = slices.Sorted(maps.Keys(ports))
	return all
}

// endpointsSay sums up the endpoints of a service.
func endpointsSay(s *kinds.ServiceRow) string {
	switch n := s.Endpoints; {
	case n == nil:
		return ""
	case n.All == 0:
		return "no endpoints"
	default:
		return fmt.Sprintf("%d of %s ready · target port %s", n.Ready, figure.Plural(int(n.All), "endpoint"), cmp.Or(strings.Join(n.Ports, ", "), "not found"))
	}
}
