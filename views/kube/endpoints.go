package kube

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	discoveryv1 "k8s.io/api/discovery/v1"

	"fathom/internal/figure"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views/list"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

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
			list.Data("addresstype", func(s S) any { return s.AddressType }), // as scripts know it from the API server's columns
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
			None: "Service " + s.Name + " has no endpoints, and no selector to find pods with."}}, s.Type != "ExternalName"
	}
	to.Where.None = "No pod has the labels that service " + s.Name + " selects: " + s.Selector + "."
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

// endpointsSay sums up the EndpointSlices of a service.
func endpointsSay(rows []feed.Row) (string, theme.Style) {
	e := EndpointsIn(rows)
	n := len(e.Ready) + len(e.Not)
	text := fmt.Sprintf("%d of %s ready", len(e.Ready), figure.Plural(n, "endpoint"))
	switch {
	case n == 0:
		return "no endpoints, so requests to the service fail", theme.Bad
	case len(e.Ready) == 0:
		return text + ", so requests to the service fail", theme.Bad
	case len(e.Ports) == 0:
		return text + " · no target port", theme.Warn
	}
	text += " · target port " + strings.Join(e.Ports, ", ")
	if len(e.Not) > 0 {
		return text, theme.Warn
	}
	return text, theme.Good
}
