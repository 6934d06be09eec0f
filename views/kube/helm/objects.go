package helm

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/actions"
	"fathom/actions/loss"
	"fathom/analysis/helm"
	"fathom/cluster"
	"fathom/internal/impact"
	"fathom/views/kube"
)

// chartObject is an object of a revision, and where it is in the cluster.
type chartObject struct {
	actions.Target
	helm.Object
}

func (o chartObject) is(t actions.Target) bool {
	return o.Group == t.Group && o.Kind == t.Kind && o.Namespace == t.Namespace && o.Name == t.Name
}

// objects returns the objects in manifests.
func (c *helmChange) objects(manifests string) (all []chartObject) {
	found, invalid := helm.Objects(manifests)
	for range invalid {
		c.says = append(c.says, impact.Unchecked.Says("A manifest is not valid YAML, so its objects cannot be listed."))
	}
	for _, o := range found {
		all = append(all, chartObject{c.target(o.Manifest), o})
	}
	return all
}

func (c *helmChange) target(o *unstructured.Unstructured) actions.Target {
	gvk := o.GroupVersionKind()
	guess, _ := meta.UnsafeGuessKindToResource(gvk)
	t := actions.Target{Kind: gvk.Kind, Group: gvk.Group, Version: gvk.Version, Resource: guess.Resource, Namespace: cmp.Or(o.GetNamespace(), c.row.Namespace), Name: o.GetName()}
	if of, namespaced, known := c.env.Resource(strings.TrimSuffix(t.Kind+"."+t.Group, ".")); known && of.Kind == t.Kind {
		if t.Resource, t.Version = of.GVR.Resource, of.GVR.Version; !namespaced {
			t.Namespace = ""
		}
	}
	return t
}

func (c *helmChange) live(ctx context.Context, o chartObject) (*unstructured.Unstructured, error) {
	return c.env.Hub.Object(ctx, schema.GroupVersionResource{Group: o.Group, Version: o.Version, Resource: o.Resource}, o.Namespace, o.Name)
}

// remove notes that Helm deletes objects, and what is lost with them. begin begins the line that names them.
func (c *helmChange) remove(ctx context.Context, begin string, objects []chartObject) {
	c.name(impact.Warning, begin, objects)
	var deletions []loss.Change
	for i, read := range c.readAll(ctx, objects) {
		o := objects[i]
		c.deleted = append(c.deleted, o.Target)
		switch {
		case read.err == nil:
			deletions = append(deletions, loss.Change{Target: o.Target, Before: read.live, Recorded: o.Manifest})
		case apierrors.IsNotFound(read.err):
		case o.mayHoldData():
			c.noteUnread(o, read.err)
		default:
			c.loss.NoteUnread(o.Target, read.err)
		}
	}
	c.loss.Delete(ctx, c.env.Cluster, deletions...)
}

func (o chartObject) mayHoldData() bool {
	custom := !scheme.Scheme.IsGroupRegistered(o.Group) // an operator may keep data for any custom resource
	return custom || slices.Contains([]string{"PersistentVolumeClaim", "PersistentVolume", "Namespace", "StatefulSet", "Job", "Secret"}, o.Kind)
}

func (c *helmChange) noteUnread(o chartObject, err error) {
	c.loss.Lines = append(c.loss.Lines, fmt.Sprintf("Data may be lost. Could not check %s: %s", o.Target, cluster.Explain(err)))
}

type liveObject struct {
	live *unstructured.Unstructured
	err  error
}

// readAll reads objects from the cluster.
func (c *helmChange) readAll(ctx context.Context, objects []chartObject) []liveObject {
	all := make([]liveObject, len(objects))

	actions.AtOnce(objects, func(i int, o chartObject) {
		all[i].live, all[i].err = c.live(ctx, o)
	})

	return all
}

// noteReconcilers finds who reverts a change of the release. Flux marks the manifests, and Argo CD only the live objects.
func (c *helmChange) noteReconcilers(ctx context.Context, current []chartObject) {
	for i, read := range c.readAll(ctx, current) {
		c.loss.NoteReconciler(cmp.Or(read.live, current[i].Manifest))
	}
}

// replace notes what Helm does to get from the objects of one revision to those of another (pkg/kube/client.go).
func (c *helmChange) replace(ctx context.Context, now, to []chartObject) {
	c.noteReconcilers(ctx, now)
	for i, read := range c.readAll(ctx, to) {
		o := to[i]
		c.applied = append(c.applied, o.Target)
		var from *unstructured.Unstructured
		if i := slices.IndexFunc(now, func(was chartObject) bool { return was.is(o.Target) }); i >= 0 {
			from = now[i].Manifest
		}
		switch {
		case read.err == nil:
			c.loss.Apply(ctx, c.env.Cluster, o.Target, read.live, from, o.Manifest)
		case apierrors.IsNotFound(read.err):
			c.loss.Apply(ctx, c.env.Cluster, o.Target, nil, from, o.Manifest)
		case loss.HoldsData(o.Target):
			c.noteUnread(o, read.err)
		default: // the current manifest is the best guess
			c.loss.Apply(ctx, c.env.Cluster, o.Target, from, from, o.Manifest)
		}
	}
	var gone, kept []chartObject
	for _, o := range now {
		if slices.ContainsFunc(c.applied, o.is) {
			continue
		}
		live, err := c.live(ctx, o) // here, Helm goes by the annotation in the cluster
		if err != nil {
			live = o.Manifest
		}
		if helm.RollbackKeeps(live) {
			kept = append(kept, o)
		} else {
			gone = append(gone, o)
		}
	}
	c.remove(ctx, "Will be deleted (not in the target revision): ", gone)
	c.name(impact.Info, "Kept (helm.sh/resource-policy): ", kept)
}

// hooks notes the hooks that run before and after an event. Helm deletes an object that is in the way of one (pkg/action/hooks.go).
func (c *helmChange) hooks(ctx context.Context, r *helm.Release, event string) {
	var all, replaced []chartObject
	for _, h := range r.Hooks {
		if slices.Contains(h.Events, "pre-"+event) || slices.Contains(h.Events, "post-"+event) {
			all = append(all, c.objects(h.Manifest)...)
		}
	}
	for _, o := range all {
		c.applied = append(c.applied, o.Target)
		if o.Kind == "Job" || o.Kind == "Pod" || o.Kind == "CustomResourceDefinition" { // what is left of the last run, or never deleted
			continue
		}
		if _, err := c.live(ctx, o); !apierrors.IsNotFound(err) {
			replaced = append(replaced, o)
		}
	}
	c.name(impact.Warning, "Chart hooks will run and may change or delete other objects: ", all)
	c.remove(ctx, "Deletes and recreates hook resources: ", replaced)
}

// name adds a line with objects to the question, if there are any.
func (c *helmChange) name(level impact.Level, begin string, objects []chartObject) {
	var names []string
	for _, o := range objects {
		if o.Namespace == c.row.Namespace {
			o.Namespace = ""
		}
		names = append(names, o.Kind+" "+kube.JoinWith(o.Namespace, "/", o.Name))
	}
	if len(names) > 0 {
		c.says = append(c.says, level.Says(begin+strings.Join(names, ", ")+"."))
	}
}
