package needs

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// fewRequests is how many objects or namespaces are read one by one. Beyond that, one list costs less.
const fewRequests = 8

type names = sets.Set[kinds.ObjectName]

// inventory has what templates refer to, and nothing else of what was read.
type inventory struct {
	reader watchers.Reader
	home   sets.Set[string] // the templates' namespaces

	objects      Objects
	gaps         map[kinds.ObjectName]coverage.Gap
	services     map[kinds.ObjectName]*kinds.ServiceRow
	byIP         map[string]kinds.ObjectName // Services
	withServices sets.Set[string]            // namespaces
}

// ResourceOf returns the resource of a needed kind.
func ResourceOf(kind string) schema.GroupVersionResource {
	gvr, _ := meta.UnsafeGuessKindToResource(corev1.SchemeGroupVersion.WithKind(kind))
	return gvr
}

// readNames reads only metadata.
func (v *inventory) readNames(ctx context.Context, kind string, wanted names) {
	v.read(ctx, watchers.Query{GVR: ResourceOf(kind), From: watchers.FromOpenWatch}, wanted, watchers.AsMetas(func(m *kinds.Meta) {
		if name := nameOf(kind, m.Namespace, m.Name); wanted.Has(name) {
			v.objects[name] = Object{}
		}
	}))
}

func (v *inventory) readConfigMaps(ctx context.Context, wanted names) {
	query := watchers.Query{GVR: ResourceOf("ConfigMap")}
	collect := watchers.AsTyped("ConfigMap", nil, func(o watchers.Object) {
		if name := nameOf("ConfigMap", o.GetNamespace(), o.GetName()); wanted.Has(name) {
			v.objects[name] = Object{Data: DataOf(o.(*corev1.ConfigMap))}
		}
	})

	if len(wanted) > fewRequests {
		v.read(ctx, query, wanted, collect)
		return
	}

	for name := range wanted {
		query.Fields = "metadata.name=" + name.Name
		v.read(ctx, query, sets.New(name), collect)
	}
}

func (v *inventory) readServices(ctx context.Context, wanted names) {
	v.read(ctx, watchers.Query{GVR: kinds.Services(), From: watchers.FromOpenWatch}, wanted, watchers.AsRows(nil, func(s *kinds.ServiceRow) {
		v.withServices.Insert(s.Namespace)
		v.byIP[s.ClusterIP] = nameOf("Service", s.Namespace, s.Name)

		if name := nameOf("Service", s.Namespace, s.Name); wanted.Has(name) {
			v.objects[name] = Object{}
			v.services[name] = s
		}
	}))
}

// read marks each wanted object that the collector has not added as absent or unknown.
func (v *inventory) read(ctx context.Context, q watchers.Query, wanted names, into watchers.Collector) {
	gaps := v.listAround(ctx, q, wanted, into)

	for name := range wanted {
		if _, found := v.objects[name]; found {
			continue
		}

		switch gap := gaps[name.Namespace]; {
		case gap.Level == coverage.Complete:
			v.objects[name] = Object{Absent: true}
		case gap.Level > coverage.NotServed:
			v.gaps[name] = gap
		}
	}
}

// listAround lists in the namespaces of some objects, and returns the gap of each namespace.
func (v *inventory) listAround(ctx context.Context, q watchers.Query, objects names, into watchers.Collector) map[string]coverage.Gap {
	list := func(namespace string) coverage.Gap {
		q.Namespace = namespace
		read := v.reader.List(coverage.Untracked(ctx), q, into)
		return watchers.GapOf(read.Resource, read.Err)
	}

	namespaces := sets.New[string]()
	for name := range objects {
		namespaces.Insert(name.Namespace)
	}

	gapIn := list
	if len(namespaces) > fewRequests {
		if all := list(""); all.Level != coverage.Forbidden {
			gapIn = all.In
		}
	}

	gaps := map[string]coverage.Gap{}
	var last coverage.Gap
	refusals := 0

	for _, namespace := range sets.List(namespaces) {
		if refusals < fewRequests { // a viewer must not fill the audit log with a refusal for each namespace
			last = gapIn(namespace)
		}
		if last.Level >= coverage.Forbidden {
			refusals++
		}

		gaps[namespace] = last
		if v.home.Has(namespace) || last.Fails() { // a tenant is not warned about other namespaces
			coverage.Record(ctx, last)
		}
	}

	return gaps
}
