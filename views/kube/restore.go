package kube

import (
	"context"
	"fmt"
	"slices"

	tea "charm.land/bubbletea/v2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/actions"
	kubeactions "fathom/actions/kube"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/manifests"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/stored"
)

// Pick is an object to put back.
type Pick struct {
	Of schema.GroupVersionResource
	// Read returns it as it was and, if that is known, the whole cluster at that time.
	Read func(context.Context) (*unstructured.Unstructured, watchers.Origin, error)
}

// PickIn picks an object of an origin.
func PickIn(from watchers.Origin, of schema.GroupVersionResource, namespace, name string) Pick {
	return Pick{of, func(ctx context.Context) (*unstructured.Unstructured, watchers.Origin, error) {
		obj, err := from.Get(ctx, of, namespace, name)
		if err != nil {
			return nil, nil, err
		}
		o, err := watchers.Unstructured(obj)
		return o, from, err
	}}
}

// PickDeleted picks an object as it was before its deletion.
func PickDeleted(d *stored.Deleted) Pick {
	return Pick{d.Of, func(ctx context.Context) (*unstructured.Unstructured, watchers.Origin, error) {
		o, then, err := d.Before(ctx)
		if then == nil {
			return o, nil, err
		}
		return o, then, err
	}}
}

// Restore asks whether objects should be put back, a namespace with all that was in it. from says where they come from.
func Restore(env *views.Env, from string, picks ...Pick) tea.Cmd {
	if env.Cluster.APIServer() == nil {
		return views.Toast("objects are put back through an API server: give --kubeconfig or --context", true)
	} else if env.Hub.APIHealth().Down {
		return views.Toast("objects are put back through the API server, which does not answer", true)
	}
	return env.Go(views.Job{What: "reading what is put back", Awaited: from}, func(ctx context.Context) tea.Msg {
		g := gathering{env: env, have: map[string]bool{}}
		for _, p := range picks {
			if err := g.take(ctx, p); err != nil {
				return views.Failed(fmt.Errorf("nothing is put back: %w", err))
			}
		}
		r := kubeactions.NewRestore(from, slices.Concat(g.all, g.needs(ctx)), g.notes...)
		t := r.Target(g.all[0].Target.String(), g.all[0].Target.Name)
		if n := len(picks); n > 1 {
			t = r.Target(figure.Plural(n, "object"), figure.Plural(n, "object"))
		}
		return pane.ActMsg{Action: r.Action(), Targets: []actions.Target{t}, Across: true, Detail: func(ctx context.Context, _ string) (out [][]draw.Span) {
			r.Overwrites(func(t actions.Target, e actions.Effect) {
				out = append(append(out, document.DiffSpans("+++ "+t.String())), difference(ctx, "", e.Before, e.Stored)...)
			})
			return out
		}}
	})
}

// gathering collects the objects to put back.
type gathering struct {
	env    *views.Env
	all    []kubeactions.Saved
	needed []Pick          // the namespaces and definitions of these
	have   map[string]bool // all that are in one of both
	notes  []string
}

func (g *gathering) first(of schema.GroupVersionResource, namespace, name string) bool {
	id := of.GroupResource().String() + " " + namespace + "/" + name
	had := g.have[id]
	g.have[id] = true
	return !had
}

func savedAs(of schema.GroupVersionResource, o *unstructured.Unstructured) kubeactions.Saved {
	kind := o.GroupVersionKind()
	return kubeactions.Saved{Object: o, Target: actions.Target{Kind: kind.Kind, Group: kind.Group, Version: kind.Version, Resource: of.Resource, Namespace: o.GetNamespace(), Name: o.GetName()}}
}

func (g *gathering) add(of schema.GroupVersionResource, o *unstructured.Unstructured, from watchers.Origin) {
	if !g.first(of, o.GetNamespace(), o.GetName()) {
		return
	}
	g.all = append(g.all, savedAs(of, o))
	need := func(of schema.GroupVersionResource, name string) {
		if from != nil && name != "" && g.first(of, "needed", name) {
			g.needed = append(g.needed, PickIn(from, of, "", name))
		}
	}
	need(kinds.Namespaces(), o.GetNamespace())
	if !scheme.Scheme.IsGroupRegistered(of.Group) {
		need(stored.Definitions, of.GroupResource().String())
	}
}

// needs returns what the objects cannot exist without, as far as their origin has it.
func (g *gathering) needs(ctx context.Context) (all []kubeactions.Saved) {
	for _, p := range g.needed {
		if o, _, err := p.Read(ctx); err == nil && g.first(p.Of, "", o.GetName()) {
			s := savedAs(p.Of, o)
			s.Needed = true
			all = append(all, s)
		}
	}
	return all
}

func (g *gathering) take(ctx context.Context, p Pick) error {
	o, from, err := p.Read(ctx)
	if err != nil {
		return err
	}
	if g.add(p.Of, o, from); p.Of.GroupResource() != kinds.Namespaces().GroupResource() {
		return nil
	}
	if from == nil {
		g.notes = append(g.notes, fmt.Sprintf("What was in namespace %s is no longer in etcd's history, so it comes back EMPTY. A snapshot may have it.", o.GetName()))
		return nil
	}
	h := watchers.NewHubOf(g.env.Group, from, watchers.Options{})
	defer h.Close()
	known, err := h.Resources(ctx)
	if err != nil {
		return err
	}
	for _, r := range known.List {
		if !r.Namespaced || manifests.Fleeting(r.FullName()) {
			continue
		}
		if err := h.Each(ctx, r.GVR(), o.GetName(), func(o *unstructured.Unstructured) { g.add(r.GVR(), o, from) }); err != nil {
			g.notes = append(g.notes, fmt.Sprintf("Its %s do NOT come back: %s.", r.FullName(), cluster.Explain(err)))
		}
	}
	return ctx.Err()
}
