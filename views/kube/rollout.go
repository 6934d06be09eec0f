package kube

import (
	"context"
	"fmt"

	"fathom/actions"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// RolloutOf returns the function that says how far the pods of a workload are as they should be. See [views.Env].
func RolloutOf(h *watchers.Hub) func(context.Context, actions.Target) (views.Rollout, error) {
	return func(ctx context.Context, t actions.Target) (views.Rollout, error) {
		ctx, cancel := context.WithTimeout(ctx, views.ReadTimeout)
		defer cancel()
		rows, _, err := h.Some(ctx, watchers.Selection{GVR: watchers.GVR(t.Group, t.Version, t.Resource), Namespace: t.Namespace, Fields: "metadata.name=" + t.Name,
			Match: func(r feed.Row) bool { return r.ID() == t.UID }})
		if err != nil {
			return views.Rollout{}, err
		}
		if len(rows) == 0 {
			return views.Rollout{Text: "it was deleted", Done: true}, nil
		}
		w := rows[0].(*kinds.WorkloadRow)
		if of, ok := PodsOf(w.Namespace, "", w.Selector); ok && !w.AtStrength() {
			pods, _, err := h.Some(ctx, watchers.Selection{GVR: kinds.Pods(), Namespace: w.Namespace, Labels: w.Selector, Match: of.Where.Match})
			if err != nil {
				return views.Rollout{}, err
			}
			w = explained(w, [][]feed.Row{pods}).(*kinds.WorkloadRow)
		}
		r := views.Rollout{Text: fmt.Sprintf("%d of %d pods are new, %d are ready", w.Updated, w.Desired, w.Ready), Done: w.AtStrength() || w.Paused}
		if !w.Passing && !r.Done {
			r.Problem = w.Problem
		}
		return r, nil
	}
}
