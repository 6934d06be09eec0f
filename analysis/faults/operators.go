package faults

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/controllers"
	"fathom/analysis/finding"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/watchers/kinds"
)

// Operator is the resource of the faults of operators, each with the name of its controller. The API server does not know it.
var Operator = kinds.Resource{GVR: schema.GroupVersionResource{Group: "fathom", Resource: "operators"}, Kind: "Operator", Namespaced: true}

// operatorScan looks at the controllers of the custom resources that the scans before it have counted.
var operatorScan = cluster.Resource{Name: "operators"}

// operators finds the controllers that have objects and do nothing, although their workload has no fault: it is scaled to 0, or its pod hangs.
func (s *sweep) operators(ctx context.Context) (k Scanned, err error) {
	results := s.Results()
	var used []string
	for _, name := range results[controllers.Definitions].Found.defined {
		if results[name].Found.census.Objects > 0 {
			used = append(used, name)
		}
	}
	if used == nil {
		return k, nil
	}
	l, err := s.Lists(ctx, controllers.Watches)
	if err != nil {
		return k, err
	}
	controllerOf, done := s.controllers.Look(ctx, s.Hub, l)
	defer done()
	left := map[controllers.Controller]map[string]int{} // the objects of each group
	for _, name := range used {
		r := results[name]
		c := controllerOf(r.Resource, r.Found.census.Writer)
		if c == nil || c.Down() == "" || c.Desired > 0 && c.Ready == 0 { // without a ready pod, the workload says why
			continue
		}
		if c.Evidence = ""; left[*c] == nil {
			left[*c] = map[string]int{}
		}
		left[*c][r.Resource.Group] += r.Found.census.Objects
	}
	for c, ofGroup := range left {
		objects := 0
		for _, n := range ofGroup {
			objects += n
		}
		why := fmt.Sprintf("%s. It seems to be the controller of %s, so nobody acts on %s.", c.Down(), figure.Some(slices.Sorted(maps.Keys(ofGroup)), 2), figure.Plural(objects, "object"))
		k.suspects = append(k.suspects, &suspect{Meta: kinds.Meta{Namespace: c.Object.Namespace, Name: c.Object.Name}, of: Operator, level: finding.Critical,
			saw: Reason{Cause: "operator down", Why: why}, readAt: l.Now})
	}
	return k, nil
}
