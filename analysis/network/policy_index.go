package network

import (
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/netpol"
	"fathom/watchers/kinds"
)

// policyIndex has the policies that are evaluated. It does not change, so the clusters of one [Tracer] can share it.
type policyIndex struct {
	policies   netpol.Policies
	policyKeys sets.Set[string] // of the labels by which they select pods
}

func indexPolicies(l lists) policyIndex {
	index := policyIndex{policies: netpol.Policies{}, policyKeys: sets.New[string]()}
	add := func(p *netpol.Policy) {
		index.policies.Add(p)
		index.policyKeys.Insert(p.PodLabelKeys()...)
	}

	for _, p := range rowsOf[*policy](l, policies) {
		add(p.compiled)
	}
	for resource, kind := range netpol.ClusterWide {
		for _, p := range rowsOf[*kinds.Custom[netpol.ClusterPolicy]](l, resource+"."+netpol.Group) {
			add(p.Is.Compile(kind, p.Name))
		}
	}

	return index
}

// countPolicies tells whether lists that only grow have got more policies.
func countPolicies(l lists) int {
	count := len(l.once[policies].rows)
	for resource := range netpol.ClusterWide {
		count += len(l.once[resource+"."+netpol.Group].rows)
	}

	return count
}
