package statusrules

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/controllers"
	"fathom/analysis/diagnosis/internal/rules"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// ScanOperators finds the controllers that have objects and do nothing, although their workload has no fault: it is scaled to 0,
// or its pod hangs.
func ScanOperators(ctx context.Context, s *rules.Facts, finder *controllers.Finder) (k rules.Scanned, err error) {
	ctx, record := s.BeyondSelection(ctx)
	defer record()

	defer func() {
		if apierrors.IsForbidden(err) || apierrors.IsNotFound(err) { // with a part of the roles, the wrong workload would be blamed
			k, err = rules.Scanned{}, nil
		}
	}()
	var defined []string
	names := watchers.AsMetadata(func(o *unstructured.Unstructured) { defined = append(defined, o.GetName()) })
	if err = s.Hub.List(ctx, watchers.Query{GVR: rules.CRDs}, names).Err; err != nil || defined == nil {
		return k, err
	}
	l, err := scan.ReadLists(ctx, s.Hub, controllers.Watches)
	if err != nil {
		return k, err
	}
	view := finder.Look(watchers.Uncached(ctx), l) // it asks the server before it calls a Lease lapsed
	defer view.Close()
	// Without a ready pod, the workload has a fault of its own, which says why.
	idle := func(c *controllers.Controller) bool {
		return c != nil && watchers.Selects(s.Namespace, c.Object.Namespace) && c.Down() != "" && (c.Desired == 0 || c.Ready > 0)
	}
	served := map[controllers.Controller][]string{} // the resources
	for _, name := range defined {
		r, ok := l.Known.Lookup(name)
		if !ok || !slices.ContainsFunc(view.Possible(r), idle) {
			continue
		}
		var census controllers.Census
		objects, read := watchers.ListObjects(ctx, s.Hub, watchers.Query{GVR: r.GVR(), FirstPage: true})
		if read.Err != nil {
			continue
		}

		for _, o := range objects {
			census.Add(o)
		}
		if c := view.Of(r, census.Writer); census.Objects > 0 && idle(c) {
			c.Evidence = ""
			served[*c] = append(served[*c], r.Name)
		}
	}
	for c, of := range served {
		why := fmt.Sprintf("%s. It appears to be the controller for %s, which are not being reconciled.", c.Down(), figure.Some(slices.Sorted(slices.Values(of)), 3))
		k.Suspects = append(k.Suspects, &rules.Suspect{Meta: kinds.Meta{Namespace: c.Object.Namespace, Name: c.Object.Name}, Of: rules.Operator, Severity: finding.Critical,
			Reason: rules.Reason{Cause: "operator down", Short: "operator " + strings.TrimPrefix(c.Down(), c.Object.Kind+" "), Why: why}, ReadAt: l.Now, Affects: []kinds.ObjectName{c.Object}, ScaledTo0: c.Desired == 0})
	}
	return k, nil
}
