package xray

import (
	"context"
	"errors"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/analysis/diagnosis"
	"fathom/analysis/refs"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
	"fathom/watchers/stored"
)

// others reads what is not watched: objects of all other kinds, and what pods refer to.
type others struct {
	scan.Scanner[kind]
	asked schema.GroupResource // all objects of this resource are kept
}

// kind is what is kept of a kind.
type kind struct {
	objects []scanned
	partial bool // only some namespaces could be read
}

// scanned is what is kept of an object.
type scanned struct {
	name   id
	uses   []refs.Reference
	object *refs.Object // nil if it is watched
	state  string

	needs      []refs.Link
	product    id
	onlyMerges bool // it does not create its product
}

// first are the kinds that are in most trees.
var first = []string{"configmaps", "secrets", "persistentvolumeclaims", "serviceaccounts", "deployments.apps", "statefulsets.apps", "daemonsets.apps", "cronjobs.batch",
	"jobs.batch", "horizontalpodautoscalers.autoscaling"}

// never are kinds that say nothing more.
var never = []string{"events", "events.events.k8s.io", "componentstatuses", "endpoints", "leases.coordination.k8s.io", "replicasets.apps", "ingresses.networking.k8s.io",
	"nodes", "namespaces", "controllerrevisions.apps", "endpointslices.discovery.k8s.io"}

// config are the kinds to which pods refer. Their objects are kept even if nothing owns them.
var config = []string{"ConfigMap", "Secret", "PersistentVolumeClaim", "ServiceAccount"}

func isConfig(x id) bool { return x.Group == "" && slices.Contains(config, x.Kind) }

func newOthers(h *watchers.Hub, of Of) *others {
	o := &others{asked: of.GVR.GroupResource()}
	o.Follows = true
	o.Hub, o.Namespace, o.Scan = h, of.Namespace, o.look
	o.Order = scan.Order{First: first, Last: []string{"pods"}, Never: never}
	return o
}

// each makes do with the names of objects whose contents are withheld, which still shows those that are missing.
func (o *others) each(ctx context.Context, of kinds.Resource, selection string, do func(watchers.Object)) error {
	err := refs.Each(coverage.Untracked(ctx), o.Hub, of, selection, do)
	if !stored.Withheld(err) {
		coverage.Record(ctx, watchers.GapOf(of.GVR.GroupResource().String(), err))
		return err
	}

	query := watchers.Query{GVR: of.GVR, Namespace: selection, From: watchers.FromOpenWatch}
	return o.Hub.List(ctx, query, watchers.AsMetas(func(m *kinds.Meta) {
		u := &unstructured.Unstructured{}
		u.SetNamespace(m.Namespace)
		u.SetName(m.Name)
		do(u)
	})).Err
}

// look reads all objects of a kind.
func (o *others) look(ctx context.Context, res cluster.Resource) (k kind, err error) {
	of, selections := kinds.Discovered(res), []string{o.Namespace}
	if !diagnosis.Judged(of) || of.GVR == kinds.Pods() || of.GVR == kinds.Jobs() { // the diagnosis keeps all others anyway
		ctx = watchers.Uncached(ctx)
	}

	switch of.GVR {
	case kinds.Services(): // they are watched, but a result tells that a missing one does not exist
		return k, nil
	case kinds.Pods():
		selections = o.withOwnUses(ctx)
	}

	parts, errs := make([]kind, len(selections)), make([]error, len(selections))
	run.Each(context.Background(), o.Hub.ListsAtOnce(), selections, func(i int, selection string) {
		errs[i] = o.each(ctx, of, selection, func(obj watchers.Object) {
			if x := o.take(of, obj); x.object != nil || len(x.uses) > 0 {
				parts[i].objects = append(parts[i].objects, x)
			}
		})
	})

	for i, part := range parts {
		k.objects = append(k.objects, part.objects...)
		err = errors.Join(err, errs[i])
	}

	hasSome := len(k.objects) > 0 || coverage.CoveredBy(err) != nil
	if k.partial = hasSome && coverage.IsWithheld(err); k.partial {
		return k, nil
	}
	return k, err
}

// withOwnUses returns the namespaces with pods that use more than their template says. Most pods do not, and reading
// them all a second time would take as long as everything else.
func (o *others) withOwnUses(ctx context.Context) (namespaces []string) {
	const most = 50 // that are read one by one
	pods, read := watchers.ListRows[feed.Row](ctx, o.Hub, watchers.Query{GVR: kinds.Pods(), Namespace: o.Namespace, From: watchers.FromWatch})
	for _, p := range pods {
		if by := kinds.OwnerOf(p); (!refs.MakesPods(by) || by.Kind == "StatefulSet") && len(namespaces) <= most && !slices.Contains(namespaces, p.GetNamespace()) {
			namespaces = append(namespaces, p.GetNamespace())
		}
	}
	if !read.Conclusive() || len(namespaces) > most {
		return []string{o.Namespace}
	}
	return namespaces
}

// take takes an object. What was made from a template uses the same as that, except for the claims of a StatefulSet's pods.
func (o *others) take(of kinds.Resource, obj watchers.Object) scanned {
	x, by, hasPod := scanned{name: of.NameOf(obj)}, metav1.GetControllerOfNoCopy(obj), refs.PodSpec(obj) != nil
	made := hasPod && by != nil && refs.MakesPods(kinds.NameIn(obj.GetNamespace(), by.APIVersion, by.Kind, by.Name))
	x.uses = slices.DeleteFunc(refs.Of(obj), func(u refs.Reference) bool {
		return u.Made || made && (by.Kind != "StatefulSet" || u.Kind != "PersistentVolumeClaim")
	})
	u, ok := obj.(*unstructured.Unstructured)
	if !ok || refs.MakesPods(x.name) {
		return x
	}
	if of.Kind == "PersistentVolumeClaim" {
		x.state = watchers.TextAt(u.Object, "status", "phase")
	}
	if u.GetDeletionTimestamp() != nil {
		x.state = "Terminating"
	}
	x.needs, x.product = refs.LinksOf(u, o.Served()), refs.ProductOf(u)
	x.onlyMerges = refs.OnlyMerges(u)
	object := refs.ObjectOf(of, u, o.Namespace)
	if of.GVR.GroupResource() == o.asked || hasPod || len(object.Owners) > 0 || isConfig(x.name) || !scheme.Scheme.IsGroupRegistered(of.GVR.Group) {
		x.object = object
	}
	return x
}

// graph returns a graph with the objects that were read.
func (o *others) graph(now time.Time) *graph {
	g, results := newGraph(), o.Results()
	for _, r := range results {
		if !r.At.IsZero() && r.Err == nil && !r.Found.partial {
			g.Read[schema.GroupKind{Group: r.Resource.Group, Kind: r.Resource.Kind}] = r.Resource.Namespaced
		}
	}
	for _, r := range results {
		for _, x := range r.Found.objects {
			if g.AddUses(x.name, x.uses...); x.object != nil {
				g.Add(x.object)
				g.states[x.name] = x.state
				g.addCustom(x)
			}
		}
	}
	g.now = now
	return g
}
