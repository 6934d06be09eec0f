package network

import (
	"cmp"
	"net"
	"strings"

	"fathom/analysis/netpol"
	"fathom/internal/coverage"
	"fathom/watchers/kinds"
)

// The methods here return a sentence on the data that a conclusion lacks, or "" if it lacks none.

// routeResources has the resource in which a route's rivals are, by its kind. Services have Mappings in an annotation.
var routeResources = map[string]string{
	"Ingress": ingresses, "HTTPRoute": httpRoutes, "GRPCRoute": grpcRoutes, "Mapping": mappings, "Service": mappings,
	"Route": openShiftRoutes,
}

func (c *cluster) gapIn(namespace string, resources ...string) string {
	var unread []string

	for _, resource := range resources {
		if c.unreadIn[resource] == nil {
			c.unreadIn[resource] = c.UnreadNamespaces(resource)
		}
		if c.unreadIn[resource](namespace) {
			c.Follow(namespace)
			unread = append(unread, resource)
		}
	}

	return c.WhyUnread(unread...)
}

func (c *cluster) nodeGap(p *pod) string {
	if p.Node == "" || c.nodes[p.Node] != nil {
		return ""
	}

	return c.WhyUnread(nodes)
}

func (c *cluster) namespaceGap(name string) string {
	if c.namespaces[name] != nil {
		return ""
	}

	return c.WhyUnread(namespaces)
}

// rivalGap is for the routes that may hide a route, or share its requests as a canary does.
func (c *cluster) rivalGap(r *Route) string {
	return c.gapIn(r.Object.Namespace, routeResources[r.Object.Kind])
}

func (c *cluster) backendGap(b Backend) string {
	if target, ok := c.aliasTarget(b); ok {
		return cmp.Or(c.serviceGap(target), b.gap)
	}

	return cmp.Or(c.serviceGap(b.service()), b.gap)
}

// serviceGap is for the conclusion that a Service does not exist.
func (c *cluster) serviceGap(name kinds.ObjectName) string {
	switch {
	case name.Namespace == "" || c.services[name] != nil:
		return ""
	case c.wasRead != nil && !c.wasRead(name.Namespace):
		return "Services in namespace " + name.Namespace + " were not read."
	default:
		return c.gapIn(name.Namespace, services)
	}
}

// unroutedGap is for the conclusion that nothing takes the requests for a host.
func (c *cluster) unroutedGap(host string) string {
	resources := []string{ingresses, gateways, httpRoutes, grpcRoutes, mappings, openShiftRoutes}
	for _, watch := range ofForeignRoutes {
		resources = append(resources, watch.Resource)
	}
	if net.ParseIP(host) != nil { // it may be a NodePort
		resources = append(resources, nodes)
	}

	return c.WhyUnread(resources...)
}

// policyGap is for a decision of the policies that select a pod, which may be nil. NetworkPolicies only add to what
// is allowed, so an unread one cannot overturn a rule above the baseline tier.
func (c *cluster) policyGap(p *pod, decision netpol.Decision) string {
	switch {
	case p == nil:
		return ""
	case decision.Rule != "" && !decision.By.IsBaseline():
		return c.clusterPolicyGap
	}

	gap, known := c.policyGaps[p.Namespace]
	if !known {
		gap = c.gapIn(p.Namespace, policies)
		c.policyGaps[p.Namespace] = gap
	}

	return cmp.Or(gap, c.clusterPolicyGap)
}

// lacksPolicies reports whether the NetworkPolicies of a pod's namespace were not collected. The pod may be nil.
func (c *cluster) lacksPolicies(p *pod) bool {
	gap := c.Gap(policies)
	return p != nil && gap.Level == coverage.NotCollected && !gap.Collected.Covered.Has(p.Namespace)
}

// doubt makes the hop unknown unless gap is empty. One that would block remains a suspect.
func (h *Hop) doubt(gap string) {
	if gap == "" {
		return
	}

	h.State = min(max(h.State, Unknown), Suspect)
	if !strings.Contains(h.Why, gap) {
		h.Why += " " + gap
	}
}

// doubtBlocks is for hops that the connection may never reach.
func doubtBlocks(hops []*Hop, gap string) {
	for _, h := range hops {
		if h.State >= BlocksSome {
			h.doubt(gap)
		}
	}
}
