package kube

import (
	"context"
	"fmt"
	"slices"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/actions/registry"
	"fathom/analysis/diagnosis"
	"fathom/analysis/history"
	"fathom/internal/coverage"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/stored"
)

// CanTakeBack reports whether a fault's suspect is known to have a rollback, a revert or a restore. It does no I/O.
func CanTakeBack(e *diagnosis.Entry) bool {
	change := e.Suspected
	return change != nil && (change.Type == history.Rollout || change.Type == history.Deletion || WhyNotRevertible(change) == "")
}

// TakeBack opens the confirmation that takes back a fault's suspect, and follows the faulty workload afterwards.
func TakeBack(env *views.Env, e *diagnosis.Entry) tea.Cmd {
	if !e.IsOpen() {
		return views.Toast("this row is no open incident", true)
	}

	confirm := env.Go(views.Job{What: "looking for the suspect", Awaited: "the history of " + e.Name}, func(ctx context.Context) tea.Msg {
		return confirmTakeBack(coverage.Untracked(ctx), env, e)
	})

	faulty := views.TargetOf(ObjectOf(e.Of, e))
	if !faulty.IsWorkload() {
		return confirm
	}
	return withThen(confirm, func(string, actions.Outcome) tea.Cmd { return env.Present().FollowRollouts(faulty) })
}

// withThen continues after the action that a command leads to.
func withThen(cmd tea.Cmd, then func(string, actions.Outcome) tea.Cmd) tea.Cmd {
	return func() tea.Msg {
		switch msg := cmd().(type) {
		case pane.WaitMsg:
			msg.Then = withThen(msg.Then, then)
			return msg
		case pane.ActMsg:
			msg.Then = then
			return msg
		default:
			return msg
		}
	}
}

// confirmTakeBack prefers a deletion: no rollback helps a pod whose ConfigMap is gone.
func confirmTakeBack(ctx context.Context, env *views.Env, e *diagnosis.Entry) tea.Msg {
	change, missing := e.Suspected, e.TracedTo
	if change != nil && change.Type == history.Deletion {
		missing = change.Object.ObjectName
	}

	if deleted := findDeletion(ctx, env, missing); deleted != nil {
		return Restore(env, "the state before "+diagnosis.Describe(missing)+" was deleted", PickDeleted(deleted))()
	}

	switch {
	case change == nil:
		return views.Toast("no last change is known; "+TimelineKeys+" shows what changed", true)()
	case change.Type == history.Rollout:
		return confirmRollback(ctx, env, objectOfEntry(change), change)
	case change.Type == history.Deletion:
		return views.Toast(diagnosis.Describe(missing)+" exists again, or is no longer in the history", true)()
	case WhyNotRevertible(change) != "":
		return views.Toast(diagnosis.Describe(change.Object.ObjectName)+": "+WhyNotRevertible(change), true)()
	default:
		return ConfirmRevert(change)
	}
}

// findDeletion returns the last deletion of an object that is still absent, or nil. It reads only metadata.
func findDeletion(ctx context.Context, env *views.Env, name kinds.ObjectName) *stored.Deleted {
	of, ok := watchers.ResourceNamed(ctx, env.Hub, name)
	if !ok {
		return nil
	}

	exists := false
	query := watchers.Query{GVR: of.GVR, Namespace: name.Namespace, Fields: "metadata.name=" + name.Name}
	if read := env.Hub.List(ctx, query, watchers.AsMetas(func(*kinds.Meta) { exists = true })); exists || !read.Conclusive() {
		return nil
	}

	deletions, _ := env.History().Deletions(ctx, name.Namespace) // without them, the suspect decides
	for _, d := range slices.Backward(deletions.All) {
		if d.Of.GroupResource() == of.GVR.GroupResource() && d.Namespace == name.Namespace && d.Name == name.Name {
			return d
		}
	}

	return nil
}

// confirmRollback goes to the revision that the list of revisions proposes, unless the suspect is no longer the current one.
// The suspect may be nil.
func confirmRollback(ctx context.Context, env *views.Env, workload pane.Object, suspect *history.Change) tea.Msg {
	rows, err := revisions(ctx, env, workload)
	if err != nil {
		return views.Failed(err)
	}

	i := slices.IndexFunc(rows, func(r feed.Row) bool { return r.(*revisionRow).preselected })
	if i < 0 {
		return views.Failed(fmt.Errorf("%s %s keeps no earlier revision", workload.Kind, workload.Name))
	}

	proposed, newest := rows[i].(*revisionRow), rows[len(rows)-1].(*revisionRow)
	isNumbered := suspect != nil && suspect.Template != nil
	if isNumbered && suspect.Template.Number != newest.Number && proposed.Number >= suspect.Template.Number {
		return pane.OpenMsg{Ref: pane.Ref{View: "revisions", Namespace: workload.Namespace, Object: workload}}
	}

	target, why := rollbackTarget(workload, proposed)
	if why != "" {
		return views.Toast(why, true)()
	}

	rollback, _ := registry.Lookup("workloads.rollback")
	return pane.ActMsg{Action: rollback, Targets: []actions.Target{target}}
}
