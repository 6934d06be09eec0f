package history

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/watchers/collect"
	"fathom/watchers/kinds"
	"fathom/watchers/versions"
)

// catalog has the resources that a cluster serves.
type catalog struct {
	byName map[string]kinds.Resource // "deployments.apps"
	byKind map[schema.GroupKind]kinds.Resource
	all    []kinds.Resource
}

func newCatalog(discovered []cluster.Resource) catalog {
	c := catalog{byName: map[string]kinds.Resource{}, byKind: map[schema.GroupKind]kinds.Resource{}}

	for _, served := range discovered {
		resource := kinds.Discovered(served)
		c.byName[served.FullName()] = resource
		c.byKind[served.GVK().GroupKind()] = resource
		c.all = append(c.all, resource)
	}

	slices.SortStableFunc(c.all, func(a, b kinds.Resource) int { return cmp.Compare(readOrder(a), readOrder(b)) })
	return c
}

// resourceOf also names a resource that is no longer served, by its plural.
func (c catalog) resourceOf(gvr schema.GroupVersionResource) kinds.Resource {
	if resource, ok := c.byName[gvr.GroupResource().String()]; ok {
		return resource
	}
	if typed := kinds.Of(gvr); typed != nil {
		return typed.Resource
	}

	return kinds.Resource{GVR: gvr, Kind: gvr.Resource}
}

func isCommon(resource kinds.Resource) bool {
	return collect.IsCommon(resource.GVR.GroupResource().String())
}

func isNoise(resource schema.GroupResource) bool { return versions.IsNoise(resource.String()) }

func readOrder(resource kinds.Resource) int {
	if isCommon(resource) {
		return 0
	}

	return 1
}
