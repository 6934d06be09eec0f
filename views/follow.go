package views

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"fathom/actions"
	"fathom/analysis/rollout"
	"fathom/internal/figure"
	"fathom/internal/run"
	"fathom/internal/safe"
	"fathom/ui/pane"
	"fathom/watchers"
)

const (
	changeEvery = 2 * time.Second
	// changeStuck is how long the same problem has to last before the user is told. Most pass by themselves.
	changeStuck = 20 * time.Second
)

// followOutcomes follows what an action has begun.
func (e *Env) followOutcomes(a actions.Action, outcomes []actions.Outcome) tea.Cmd {
	changesOnlyTargets := !slices.ContainsFunc(outcomes, func(o actions.Outcome) bool { return len(o.Steps) > 0 })
	change := rollout.Target{IsAlone: changesOnlyTargets, IsScaled: a.Subresource == "scale"}

	all := []tea.Cmd{e.followRollouts(actions.Rollouts(outcomes), change)}
	for _, o := range outcomes {
		if a.Follow != nil && o.Status == actions.Done {
			all = append(all, e.followChange(o.Target, a.Follow(e.Cluster)))
		}
	}
	return tea.Batch(all...)
}

// followChange is for what has no pods, such as the expansion of a volume. It tells the user when that is done, or why it is not
// progressing.
func (e *Env) followChange(t actions.Target, look func(context.Context, actions.Target) (actions.Course, error)) tea.Cmd {
	view := t.Resource + "." + t.Group
	began := time.Now()
	var now atomic.Pointer[actions.Course]
	now.Store(&actions.Course{Text: "started"})
	var over atomic.Bool
	ctx, end := context.WithCancel(e.Group.Context())
	e.Sessions.Begin(pane.Session{
		What: "Change of " + t.String(), Kind: "changes", Began: began, End: end, Show: Open(pane.Ref{View: view, Namespace: t.Namespace, Filter: t.Name}),
		Status: func() pane.SessionStatus {
			r := now.Load()
			text := r.Text
			if r.Problem != "" {
				text += ", " + r.Problem
			}
			return pane.SessionStatus{Text: text, Over: over.Load()}
		},
	})
	var since time.Time // of the present problem
	told := false
	var watch func(context.Context) tea.Msg
	watch = func(context.Context) tea.Msg {
		for run.Sleep(ctx, changeEvery, nil) {
			r, err := look(ctx, t)
			if _, replaced := errors.AsType[*actions.ConflictError](err); replaced || apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
				r = actions.Course{Text: "cannot be tracked", Done: true, Problem: watchers.Explain(err)}
			} else if err != nil {
				continue // the header says that the API server is away
			}
			if r.Problem == "" || r.Problem != now.Load().Problem {
				since = time.Now()
			}
			now.Store(&r)
			if r.Done {
				break
			}
			if !told && r.Problem != "" && time.Since(since) > changeStuck {
				told = true
				stuck := pane.ToastMsg{Text: safe.Sprintf("%s %s: %s", t.String(), r.Text, r.Problem), Bad: true}
				return tea.BatchMsg{func() tea.Msg { return stuck }, e.Go(Job{What: "following a change"}, watch)}
			}
		}
		defer over.Store(true)
		defer end()
		last := *now.Load()
		switch {
		case !last.Done:
			return nil
		case last.Problem != "":
			return pane.ToastMsg{Text: safe.Sprintf("%s %s: %s", t.String(), last.Text, last.Problem), Bad: true}
		}
		return pane.ToastMsg{Text: safe.String(fmt.Sprintf("%s %s after %s", t, last.Text, figure.Age(time.Since(began))))}
	}
	return e.Go(Job{What: "following a change"}, watch)
}
