package kube

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	tea "charm.land/bubbletea/v2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/actions"
	"fathom/actions/restore"
	"fathom/internal/mask"
	"fathom/internal/safe"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/watchers"
	"fathom/watchers/stored"
)

// Pick is an object to restore.
type Pick struct {
	Of schema.GroupVersionResource
	// Read returns it as it was and, if that is known, the whole cluster at that time.
	Read func(context.Context) (*unstructured.Unstructured, watchers.Origin, error)
	// Deletions are where to look for what it needs, if its own state lacks that.
	Deletions []*stored.Deleted

	in     watchers.Origin // nil for the pane's own source
	masked bool            // it, or one of the deletions, may be from a recording
}

// PickIn picks an object of an origin.
func PickIn(from watchers.Origin, of schema.GroupVersionResource, namespace, name string) Pick {
	return Pick{Of: of, in: from, Read: func(ctx context.Context) (*unstructured.Unstructured, watchers.Origin, error) {
		obj, err := from.Get(ctx, of, namespace, name)
		if err != nil {
			return nil, nil, err
		}
		o, err := watchers.Unstructured(obj)
		return o, from, err
	}}
}

// PickDeleted picks an object as it was before its deletion.
func PickDeleted(d *stored.Deleted, others ...*stored.Deleted) Pick {
	var in watchers.Origin
	if history := d.Origin(); history != nil {
		in = history
	}

	masked := d.IsMasked() || slices.ContainsFunc(others, (*stored.Deleted).IsMasked)

	return Pick{Of: d.Of, in: in, masked: masked, Deletions: others, Read: func(ctx context.Context) (*unstructured.Unstructured, watchers.Origin, error) {
		o, then, err := d.Before(ctx)
		if then == nil {
			return o, nil, err
		}
		return o, then, err
	}}
}

// Restore opens the confirmation for restoring objects. from says where they come from.
func Restore(env *views.Env, from string, picks ...Pick) tea.Cmd {
	if env.IsDemo() {
		return views.Toast(views.ErrDemo.Error(), true)
	}
	if env.Cluster.APIServer() == nil {
		return views.Toast("a restore needs an API server: pass --kubeconfig or --context", true)
	}
	if health := env.Present().Hub.APIHealth(); health.Down {
		return views.Toast("cannot restore: "+health.Summary(), true)
	}

	return env.Go(views.Job{What: "reading the objects to restore", Awaited: from}, func(ctx context.Context) tea.Msg {
		r, err := gather(ctx, env, from, picks)
		if err != nil {
			return views.Failed(fmt.Errorf("nothing was restored: %w", err))
		}

		var dialog func(*pane.Question)
		if !checkSources(ctx, env, r, picks) {
			id := env.Cluster.Identity()
			dialog = func(q *pane.Question) { q.Name = safe.String(cmp.Or(id.Context, id.Server)).String() }
		}

		return pane.ActMsg{
			Dialog:    dialog,
			Action:    r.Action(),
			Targets:   []actions.Target{r.Target()},
			Across:    true,
			Checklist: r,
			Detail:    func(ctx context.Context, _ string) [][]draw.Span { return diffOverwrites(ctx, r) },
		}
	})
}

// checkSources reports whether all objects provably come from the cluster to which they are restored.
func checkSources(ctx context.Context, env *views.Env, r *restore.Restore, picks []Pick) bool {
	checked := map[watchers.Origin]bool{}

	for _, pick := range picks {
		origin := pick.in
		if shown := env.Source.Choice().From; origin == nil && shown != nil {
			origin = shown
		}

		// What the API server itself has sent needs no proof, which a tenant could not give.
		saved, _ := origin.(*stored.Origin)
		fromThisServer := origin == nil || origin == env.Present().Hub.API() || saved.IsFromContext()
		if fromThisServer || checked[origin] {
			continue
		}

		checked[origin] = true
		if !r.CheckCluster(ctx, env.Cluster, stored.ClusterUID(ctx, origin)) {
			return false
		}
	}

	return true
}

func gather(ctx context.Context, env *views.Env, from string, picks []Pick) (*restore.Restore, error) {
	masked := false
	sources := map[watchers.Origin]restore.Source{}

	var read []restore.Pick
	for _, pick := range picks {
		o, origin, err := pick.Read(ctx)
		if err != nil {
			return nil, err
		}

		saved, _ := origin.(*stored.Origin)
		if origin == nil { // such as a revision in the history, which is made of the pane's objects
			saved = env.Source.Choice().From
		}
		masked = masked || pick.masked || saved.IsMasked()

		if origin != nil && sources[origin] == nil {
			hub := watchers.NewHubOf(env.Group, origin, watchers.Options{Thrift: &env.Thrift})
			defer hub.Close()
			sources[origin] = &beforeDeletions{restore.SourceOf(hub), pick.Deletions}
		}
		read = append(read, restore.Pick{Resource: pick.Of.Resource, Object: o, Source: sources[origin], FromDump: masked})
	}

	return restore.Gather(ctx, from, read...)
}

func diffOverwrites(ctx context.Context, r *restore.Restore) [][]draw.Span {
	var lines [][]draw.Span

	known := &mask.Masker{}
	r.Overwrites(func(_ actions.Target, e actions.Effect) {
		known.Learn(e.Before)
		known.Learn(e.Stored)
	})
	ctx = mask.Learning(ctx, known)

	r.Overwrites(func(t actions.Target, e actions.Effect) {
		lines = append(lines, document.DiffSpans("+++ "+t.String()))
		lines = append(lines, difference(ctx, "", e.Before, e.Stored)...)
	})

	return lines
}
