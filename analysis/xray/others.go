package xray

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/analysis/faults"
	"fathom/analysis/refs"
	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// others reads in turn what is not watched: objects of all other kinds, and what pods refer to.
type others struct {
	scan.Scanner
	asked schema.GroupResource // all objects of this resource are kept

	mu    sync.Mutex
	kinds map[string]*reading // by the full name of the resource
}

// reading is what was found in the objects of a kind.
type reading struct {
	kind    schema.GroupKind
	global  bool   // the kind has no namespaces
	within  string // the namespaces that were read
	asked   bool
	objects map[id]*object
	uses    map[id][]refs.Reference
	routes  map[id][]kinds.Route
	faults  map[id]*faults.Fault
}

// first are the kinds that are in most trees.
var first = []string{"configmaps", "secrets", "persistentvolumeclaims", "serviceaccounts", "deployments.apps", "statefulsets.apps", "daemonsets.apps", "cronjobs.batch",
	"jobs.batch", "pods", "horizontalpodautoscalers.autoscaling"}

// never are kinds that say nothing more.
var never = []string{"events", "events.events.k8s.io", "componentstatuses", "endpoints", "leases.coordination.k8s.io", "replicasets.apps", "services", "ingresses.networking.k8s.io",
	"nodes", "namespaces", "controllerrevisions.apps", "endpointslices.discovery.k8s.io"}

// config are the kinds to which pods refer. Their objects are kept even if nothing owns them.
var config = []string{"ConfigMap", "Secret", "PersistentVolumeClaim", "ServiceAccount"}

func newOthers(h *watchers.Hub, of Of) *others {
	o := &others{Scanner: scan.Scanner{Hub: h, Namespace: of.Namespace, Order: scan.Order{First: first, Never: never}}, asked: of.GVR.GroupResource(), kinds: map[string]*reading{}}
	o.Scan, o.Forget = o.look, func(kind string) {
		o.mu.Lock()
		defer o.mu.Unlock()
		delete(o.kinds, kind)
	}
	return o
}

// look reads all objects of a kind.
func (o *others) look(ctx context.Context, res cluster.Resource) (seldom bool, err error) {
	of, kind := kinds.Discovered(res), res.FullName()
	r := &reading{kind: schema.GroupKind{Group: res.Group, Kind: res.Kind}, global: !res.Namespaced, within: o.Namespace, asked: of.GVR.GroupResource() == o.asked, objects: map[id]*object{}, uses: map[id][]refs.Reference{}, routes: map[id][]kinds.Route{}, faults: map[id]*faults.Fault{}}
	switch take := func(u *unstructured.Unstructured) { r.take(u, of) }; kind {
	case "pods":
		err = o.Hub.EachPod(ctx, o.Namespace, func(p *corev1.Pod) { r.refersTo(p, of, &p.Spec) })
	case "secrets", "configmaps":
		err = o.Hub.EachMeta(ctx, of.GVR, o.Namespace, take)
	default:
		err = o.Hub.Each(ctx, of.GVR, o.Namespace, take)
	}
	if err == nil {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.kinds[kind] = r
	}
	return false, err
}

func (r *reading) take(u *unstructured.Unstructured, of kinds.Resource) {
	spec := refs.PodSpecOf(of.GVR.GroupResource(), u)
	if spec != nil {
		r.refersTo(u, of, spec)
		if isMaker(of.NameOf(u)) {
			return // it is watched
		}
	}
	x := &object{of: of, row: &watchers.TableRow{Meta: kinds.MetaFrom(u)}}
	for _, by := range u.GetOwnerReferences() {
		x.owners = append(x.owners, kinds.NameIn(u.GetNamespace(), by.APIVersion, by.Kind, by.Name))
	}
	switch of.Kind {
	case "HorizontalPodAutoscaler":
		target, _, _ := unstructured.NestedStringMap(u.Object, "spec", "scaleTargetRef")
		x.owners, x.how = []id{kinds.NameIn(u.GetNamespace(), target["apiVersion"], target["kind"], target["name"])}, "scales it"
	case "ServiceAccount":
		for _, s := range watchers.ObjectsAt(u.Object, "imagePullSecrets") {
			r.uses[of.NameOf(u)] = append(r.uses[of.NameOf(u)], refs.Reference{Kind: "Secret", Name: watchers.TextAt(s, "name"), How: "image pull secret"})
		}
	case "PersistentVolumeClaim":
		x.state = watchers.TextAt(u.Object, "status", "phase")
	}
	if u.GetDeletionTimestamp() != nil {
		x.state = "Terminating"
	}
	if routes := refs.RoutesOf(u); routes != nil {
		r.routes[of.NameOf(u)] = routes
	}
	for _, to := range refs.GatewaysOf(u) {
		if watchers.Selects(r.within, to.Namespace) { // others would seem to be missing
			x.owners, x.how = append(x.owners, to), "is attached to it"
		}
	}
	if f := faults.Object(u, of, time.Now()); f != nil {
		r.faults[of.NameOf(u)] = f
	}
	if r.asked || spec != nil || len(x.owners) > 0 || isConfig(of.NameOf(u)) || !scheme.Scheme.IsGroupRegistered(of.GVR.Group) {
		r.objects[of.NameOf(u)] = x
	}
}

// makers are the kinds whose objects make pods from a template, or what makes these.
var makers = []string{"Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "Job", "CronJob", "Node"}

func isMaker(x id) bool {
	return slices.Contains(makers, x.Kind) && scheme.Scheme.IsGroupRegistered(x.Group)
}

func isConfig(x id) bool { return x.Group == "" && slices.Contains(config, x.Kind) }

// refersTo keeps what a pod refers to. What was made from a template refers to the same as that, except for the claims of a StatefulSet's pods.
func (r *reading) refersTo(o metav1.Object, of kinds.Resource, spec *corev1.PodSpec) {
	uses, by := refs.UsesOf(spec), metav1.GetControllerOf(o)
	if by != nil && isMaker(kinds.NameIn(o.GetNamespace(), by.APIVersion, by.Kind, by.Name)) {
		uses = slices.DeleteFunc(uses, func(u refs.Reference) bool { return by.Kind != "StatefulSet" || u.Kind != "PersistentVolumeClaim" })
	}
	if len(uses) > 0 {
		r.uses[of.NameOf(o)] = uses
	}
}

// graph returns a graph with the objects that were read.
func (o *others) graph() *graph {
	g := newGraph()
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, r := range o.kinds {
		g.read[r.kind], g.global[r.kind] = true, r.global
	}
	for _, r := range o.kinds {
		maps.Copy(g.uses, r.uses)
		maps.Copy(g.faults, r.faults)
		for of, x := range r.objects {
			g.put(of, x)
		}
		for of, routes := range r.routes {
			g.route(of, routes)
		}
	}
	return g
}
