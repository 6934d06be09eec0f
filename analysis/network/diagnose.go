package network

import (
	"cmp"
	"context"
	"slices"
	"strings"

	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/util/validation"

	api "fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/internal/xslices"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Diagnosis is what the rules of [Routes] say about all routes of one object.
type Diagnosis struct {
	Problems []Problem
	Partial  bool   // some of its requests are served
	Works    bool   // one of its routes has passed all checks
	Doubt    string // why it may have a problem that is not listed
	Hosts    []ServedHost
}

// ServedHost is a route's host, with the route's object or one of its Services.
type ServedHost struct {
	Host string
	By   kinds.ObjectName
}

func (r *Route) servedHosts() []ServedHost {
	if r.Host == "" {
		return nil
	}

	all := []ServedHost{{r.Host, r.Object}}
	for _, backend := range r.Backends {
		all = append(all, ServedHost{r.Host, backend.service()})
	}

	return all
}

// HasRoutes reports whether [Diagnose] can judge the objects of a resource.
func HasRoutes(of kinds.Resource) bool {
	return routeResources[of.Kind] == of.GVR.GroupResource().String()
}

// Diagnose judges the objects of a resource in some namespaces, without a watch. It reads no pods and no Secrets.
func Diagnose(ctx context.Context, r watchers.Reader, of kinds.Resource, selection string) map[kinds.ObjectName]Diagnosis {
	found := map[kinds.ObjectName]Diagnosis{}
	isAsked := func(o kinds.ObjectName) bool { return o.Kind == of.Kind }

	c := readRoutes(ctx, r, of, selection)
	routes := xslices.Filter(c.judgeRoutes(isAsked), func(r *Route) bool { return r.isDeclaredIn(selection) })
	c.readControllers(ctx, routes, selection).doubtControllers(routes)

	for _, route := range routes {
		own := found[route.Object]
		own.Partial = own.Partial || route.Health != finding.Down
		own.Works = own.Works || route.Health == finding.Fine
		own.Doubt = cmp.Or(own.Doubt, route.unsure)
		own.Hosts = append(own.Hosts, route.servedHosts()...)
		found[route.Object] = own

		for _, problem := range route.problems {
			if d := found[problem.object]; !slices.Contains(d.Problems, problem) {
				d.Problems = append(d.Problems, problem)
				found[problem.object] = d
			}
		}
	}

	return found
}

func readRoutes(ctx context.Context, r watchers.Reader, of kinds.Resource, selection string) *cluster {
	l := lists{Lists: scan.Lists{Reader: r, Now: r.Now()}, once: map[string]listing{}}
	l.readRivals(ctx, of, selection)
	l.read(ctx, watchers.Query{GVR: kinds.Services(), Namespace: selection, EachNamespace: true})

	switch {
	case of.Kind == "Ingress":
		l.read(ctx, watchers.Query{GVR: of.GVR.GroupVersion().WithResource("ingressclasses")})
	case of.GVR.Group == gatewayAPI:
		l.read(ctx, watchers.Query{GVR: kinds.Namespaces()})
		l.readCustom(ctx, gateways, grants)
	case of.Kind == "Mapping":
		l.read(ctx, watchers.Query{GVR: kinds.Namespaces()})
		l.readCustom(coverage.Untracked(ctx), hosts) // a failure makes Mappings unknown, but does not fail the command
	}

	// Only the routes tell which other namespaces matter, and which EndpointSlices.
	draft := newCluster(l)
	backends := sets.New[string]()
	elsewhere := sets.New[string]()

	for _, route := range draft.routes() {
		if !route.isDeclaredIn(selection) {
			continue
		}

		for _, b := range route.Backends {
			if b.Namespace != "" && !watchers.Selects(selection, b.Namespace) {
				elsewhere.Insert(b.Namespace)
			}
			if elsewhere.Has(b.Namespace) || draft.services[b.service()] != nil {
				backends.Insert(b.Name)
			}
			if target, ok := draft.aliasTarget(b); ok && !watchers.Selects(selection, target.Namespace) {
				elsewhere.Insert(target.Namespace)
			}
		}
	}

	queries := sliceQueries(selection, backends)
	for namespace := range elsewhere {
		queries = append(queries, watchers.Query{GVR: kinds.Services(), Namespace: namespace})
		queries = append(queries, sliceQueries(namespace, backends)...)
	}
	l.readAll(ctx, queries...)

	c := newCluster(l)
	if selection != "" {
		c.wasRead = func(namespace string) bool { return watchers.Selects(selection, namespace) || elsewhere.Has(namespace) }
	}

	return c
}

// readRivals reads the routes of all namespaces, because one outside the selection can hide one inside. If they cannot be read,
// as by a tenant, it reads the selection.
func (l lists) readRivals(ctx context.Context, of kinds.Resource, selection string) {
	if selection != "" && l.read(coverage.Untracked(ctx), watchers.Query{GVR: of.GVR}).Conclusive() {
		return
	}

	delete(l.once, of.GVR.GroupResource().String())
	l.read(ctx, watchers.Query{GVR: of.GVR, Namespace: selection, EachNamespace: true})
}

// isDeclaredIn reports whether the route's object, or a canary of it, is in the selection.
func (r *Route) isDeclaredIn(selection string) bool {
	isSelected := func(b Backend) bool { return watchers.Selects(selection, b.declaredBy.Namespace) }
	return watchers.Selects(selection, r.Object.Namespace) || slices.ContainsFunc(r.Backends, isSelected)
}

// readControllers returns a cluster with the Services and endpoints of the routes' controllers, which are seldom in the
// selection. A failure does not fail the command.
func (c *cluster) readControllers(ctx context.Context, routes []*Route, selection string) *cluster {
	ctx = coverage.Untracked(ctx)
	l := lists{Lists: c.lists.Lists, once: map[string]listing{}}
	installations := byInstallation(routes)

	if selection == "" {
		l.once[services] = c.lists.once[services]
	} else if len(installations) > 0 {
		l.read(ctx, watchers.Query{GVR: kinds.Services()})
	}

	draft := newCluster(l)
	names := sets.New[string]()

	for _, served := range installations {
		for _, s := range draft.controllerServices(served[0].entry) {
			names.Insert(s.Name)
		}
	}

	l.readAll(ctx, sliceQueries("", names)...)
	return newCluster(l)
}

// readCustom reads custom resources in all namespaces, in the version that the cluster prefers.
func (l lists) readCustom(ctx context.Context, resources ...string) {
	known, err := l.Reader.Resources(ctx)

	var queries []watchers.Query
	for _, resource := range resources {
		if err != nil {
			l.once[resource] = listing{gap: watchers.GapOf(resource, err)}
			coverage.Record(ctx, l.Gap(resource))
			continue
		}

		gvr := schema.ParseGroupResource(resource).WithVersion("v1beta1") // asking tells why discovery lacks it
		if served, ok := known.Lookup(resource); ok {
			gvr = served.GVR()
		} else if !mayBeUndiscovered(known, gvr.GroupResource()) {
			continue
		}

		queries = append(queries, watchers.Query{GVR: gvr, EachNamespace: true})
	}

	l.readAll(ctx, queries...)
}

// mayBeUndiscovered is false if only other groups have failed, as that of metrics-server often has. Asking for each absent kind would
// have the rules run again every minute.
func mayBeUndiscovered(known *api.Resources, resource schema.GroupResource) bool {
	return known.Incomplete || slices.ContainsFunc(known.Partial, func(failure api.GroupFailure) bool {
		group, _, _ := strings.Cut(failure.GroupVersion, "/")
		return group == resource.Group || group == resource.String() // the name of a CRD in etcd that cannot be decoded
	})
}

// mostNamesInSelector keeps a request's URL short.
const mostNamesInSelector = 50

// sliceQueries returns the query for the EndpointSlices of some Services, if there are any.
func sliceQueries(selection string, services sets.Set[string]) []watchers.Query {
	if len(services) == 0 {
		return nil
	}

	query := watchers.Query{GVR: kinds.EndpointSlices(), Namespace: selection, EachNamespace: true}
	names := sets.List(services)
	if len(names) <= mostNamesInSelector && !slices.ContainsFunc(names, isInvalidLabel) {
		query.Labels = discoveryv1.LabelServiceName + " in (" + strings.Join(names, ",") + ")"
	}

	return []watchers.Query{query}
}

func isInvalidLabel(name string) bool { return len(validation.IsDNS1123Label(name)) > 0 }
