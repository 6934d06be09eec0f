package scan

import (
	"cmp"
	"slices"
	"strings"

	"fathom/cluster"
	"fathom/internal/coverage"
)

// Order says which kinds are read, and in which order. All names are full names of resources.
type Order struct {
	First []string                    // read first, in this order
	Last  []string                    // read after all others
	Never []string                    // not read
	Only  func(cluster.Resource) bool // if it is not nil, only these are read
	// Strict reads each of First and Last alone, because its scan uses the results before it.
	Strict bool
}

// kinds returns the kinds to read in some namespaces or, if the selection is empty, in the whole cluster. hidden are the API groups
// whose kinds are not known, because their server does not answer. Metrics are no objects, so they are left out of both.
func (o Order) kinds(known *cluster.Resources, also []string, selection string) (kinds []cluster.Resource, hidden []coverage.Gap) {
	isMetrics := func(group string) bool {
		return group == "metrics.k8s.io" || strings.HasSuffix(group, ".metrics.k8s.io")
	}
	kinds = slices.DeleteFunc(slices.Clone(known.List), func(r cluster.Resource) bool {
		return o.Only != nil && !o.Only(r) || slices.Contains(o.Never, r.FullName()) || isMetrics(r.Group) || selection != "" && !r.Namespaced
	})
	for _, name := range also {
		if r := (cluster.Resource{Name: name}); o.Only == nil || o.Only(r) {
			kinds = append(kinds, r)
		}
	}
	rank := func(r cluster.Resource) int {
		if i := slices.Index(o.First, r.FullName()); i >= 0 {
			return i - len(o.First)
		}
		return slices.Index(o.Last, r.FullName()) + 1
	}
	slices.SortStableFunc(kinds, func(a, b cluster.Resource) int { return cmp.Compare(rank(a), rank(b)) })
	for _, g := range known.Partial {
		if group, _, _ := strings.Cut(g.GroupVersion, "/"); !isMetrics(group) {
			hidden = append(hidden, DiscoveryGap(g))
		}
	}
	return kinds, hidden
}
