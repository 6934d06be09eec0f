package refs

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// workloads are the resources with typed rows whose objects are pods, or templates for them.
var workloads = []schema.GroupVersionResource{kinds.Deployments(), kinds.StatefulSets(), kinds.ReplicaSets(), kinds.DaemonSets(),
	kinds.CronJobs(), kinds.Jobs(), kinds.Pods()}

// onlyMeta are kinds whose contents are secret, or refer to nothing.
var onlyMeta = []string{"secrets", "configmaps", "endpoints", "endpointslices.discovery.k8s.io", "leases.coordination.k8s.io"}

// Each reads as much of the objects of a resource as their references need. Pods and workloads are typed, because there
// are many, and all others unstructured.
func Each(ctx context.Context, r watchers.Reader, of kinds.Resource, selection string, do func(watchers.Object)) error {
	take := func(u *unstructured.Unstructured) { do(u) }
	into := watchers.AsObjects(take)

	switch {
	case slices.Contains(workloads, of.GVR):
		into = watchers.AsTyped(of.Kind, kinds.CutFor(of), do)
	case slices.Contains(onlyMeta, of.GVR.GroupResource().String()):
		into = watchers.AsMetadata(take)
	}

	return r.List(ctx, watchers.Query{GVR: of.GVR, Namespace: selection}, into.WithoutFieldSets()).Err
}

// MakesPods reports whether an object is of a built-in kind that makes pods from a template, or makes what does.
func MakesPods(x kinds.ObjectName) bool {
	makers := []string{"Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "Job", "CronJob", "Node"}
	return slices.Contains(makers, x.Kind) && scheme.Scheme.IsGroupRegistered(x.Group)
}

// Object is an object in a [Graph]. It is not changed once it is in one, so it can be in several.
type Object struct {
	Of     kinds.Resource
	Row    feed.Row
	Owners []kinds.ObjectName // and what else it belongs to
	How    string             // how it belongs to them, if they do not own it: "scales it"
	Routes []kinds.Route
}

// Name returns the name of the object.
func (x *Object) Name() kinds.ObjectName { return x.Of.NameOf(x.Row) }

// ObjectOf describes an object that was read. It does not belong to gateways outside the selection of namespaces, which
// would seem to be missing.
func ObjectOf(of kinds.Resource, u *unstructured.Unstructured, selection string) *Object {
	x := &Object{Of: of, Row: &watchers.TableRow{Meta: kinds.MetaFrom(u)}, Routes: routesOf(u)}
	for _, by := range u.GetOwnerReferences() {
		x.Owners = append(x.Owners, kinds.NameIn(u.GetNamespace(), by.APIVersion, by.Kind, by.Name))
	}
	if target, ok := ScaleTarget(u); ok && of.Kind == "HorizontalPodAutoscaler" {
		x.Owners, x.How = []kinds.ObjectName{target}, "autoscaler"
	}
	for _, to := range gatewaysOf(u) {
		if watchers.Selects(selection, to.Namespace) {
			x.Owners, x.How = append(x.Owners, to), "attached route"
		}
	}
	return x
}

// ScaleTarget returns what an autoscaler scales.
func ScaleTarget(u *unstructured.Unstructured) (kinds.ObjectName, bool) {
	to, ok, _ := unstructured.NestedStringMap(u.Object, "spec", "scaleTargetRef")
	return kinds.NameIn(u.GetNamespace(), to["apiVersion"], to["kind"], to["name"]), ok
}
