package views

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/internal/figure"
	"fathom/internal/run"
	"fathom/internal/safe"
	"fathom/ui/pane"
)

// Rollout says how far the pods of a workload are as they should be.
type Rollout struct {
	Text    string // "2 of 3 new pods are ready"; untrusted
	Done    bool
	Problem string // what keeps it from getting on; untrusted
}

const (
	rolloutEvery = 2 * time.Second
	// rolloutStuck is how long the same problem has to last before the user is told. Most pass by themselves.
	rolloutStuck = 20 * time.Second
)

// followAll follows the workloads among the targets of a change.
func (e *Env) followAll(targets []actions.Target) tea.Cmd {
	var all []tea.Cmd
	for _, t := range targets {
		if slices.Contains([]string{"deployments", "statefulsets", "daemonsets", "replicasets"}, t.Resource) {
			all = append(all, e.follow(t))
		}
	}
	return tea.Batch(all...)
}

// follow watches what a change has started until it is true, and tells the user when it is, or why it gets no further.
func (e *Env) follow(t actions.Target) tea.Cmd {
	began := time.Now()
	var now atomic.Pointer[Rollout]
	now.Store(&Rollout{Text: "has begun"})
	var over atomic.Bool
	ctx, end := context.WithCancel(e.Group.Context())
	e.Sessions.Begin(pane.Session{
		What: "Rollout of " + t.String(), Kind: "rollouts", Began: began, End: end, Show: Open(pane.Ref{View: t.Resource, Namespace: t.Namespace, Filter: t.Name}),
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
		for run.Sleep(ctx, rolloutEvery, nil) {
			r, err := e.Rollout(ctx, t)
			if err != nil {
				continue // the header says that the API server is away
			}
			if r.Problem == "" || r.Problem != now.Load().Problem {
				since = time.Now()
			}
			now.Store(&r)
			if r.Done {
				break
			}
			if !told && r.Problem != "" && time.Since(since) > rolloutStuck {
				told = true
				stuck := pane.ToastMsg{Text: safe.Sprintf("The rollout of %s gets no further: %s", t.String(), r.Problem), Bad: true}
				return tea.BatchMsg{func() tea.Msg { return stuck }, e.Go(Job{What: "following a rollout"}, watch)}
			}
		}
		defer over.Store(true)
		defer end()
		if !now.Load().Done {
			return nil
		}
		return pane.ToastMsg{Text: safe.String(fmt.Sprintf("%s is rolled out, after %s", t, figure.Age(time.Since(began))))}
	}
	return e.Go(Job{What: "following a rollout"}, watch)
}
