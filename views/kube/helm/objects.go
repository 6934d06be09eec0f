package helm

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/actions"
	"fathom/actions/loss"
	"fathom/analysis/helm"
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
		t := c.target(o.Manifest)
		o.Manifest.SetNamespace(t.Namespace)
		all = append(all, chartObject{t, o})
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

// live reads an object once for the whole change. It returns nil if there is none.
func (c *helmChange) live(ctx context.Context, t actions.Target) (*unstructured.Unstructured, error) {
	return c.reads.Get(path.Join(t.Path("")...), func() (*unstructured.Unstructured, error) {
		o, err := c.env.Hub.Object(ctx, resourceOf(t), t.Namespace, t.Name)
		if apierrors.IsNotFound(err) {
			return nil, nil
		}
		return o, err
	})
}

func resourceOf(t actions.Target) schema.GroupVersionResource {
	return schema.GroupVersionResource{Group: t.Group, Version: t.Version, Resource: t.Resource}
}

// readAll reads objects in parallel, for [helmChange.live] to return.
func (c *helmChange) readAll(ctx context.Context, objects []chartObject) {
	actions.AtOnce(objects, func(_ int, o chartObject) { _, _ = c.live(ctx, o.Target) })
}

// remove notes that Helm deletes objects. begin begins the line that names them.
func (c *helmChange) remove(ctx context.Context, begin string, objects []chartObject) {
	c.name(impact.Warning, begin, objects)

	for _, o := range objects {
		c.deleted = append(c.deleted, o.Target)

		switch live, err := c.live(ctx, o.Target); {
		case err != nil:
			c.loss.NoteUnread(o.Target, err)
		case live != nil:
			c.changes = append(c.changes, loss.Change{Target: o.Target, Before: live, Recorded: o.Manifest})
		}
	}
}

// noteReconcilers finds who reverts a change of the release. Flux marks the manifests, and Argo CD only the live objects.
func (c *helmChange) noteReconcilers(ctx context.Context, current []chartObject) {
	c.readAll(ctx, current)

	for _, o := range current {
		live, _ := c.live(ctx, o.Target) // what changes the object reports a failure
		c.loss.NoteReconciler(cmp.Or(live, o.Manifest))
	}
}

// replace notes what Helm does to get from the objects of one revision to those of another (pkg/kube/client.go).
func (c *helmChange) replace(ctx context.Context, now, to []chartObject) {
	c.noteReconcilers(ctx, now)
	c.write(ctx, now, to)

	var gone, kept []chartObject
	for _, o := range now {
		if slices.ContainsFunc(c.applied, o.is) {
			continue
		}

		live, _ := c.live(ctx, o.Target) // here, Helm goes by the annotation in the cluster
		if helm.RollbackKeeps(cmp.Or(live, o.Manifest)) {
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
		if live, err := c.live(ctx, o.Target); live != nil || err != nil {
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
