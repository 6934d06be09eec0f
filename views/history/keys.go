package history

import (
	"context"
	"fmt"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/analysis/history"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/feed"
)

func dateOf(r feed.Row) (at time.Time, estimated bool) {
	change := r.(*history.Row)
	return change.When(), change.Change != nil && change.Change.Estimated
}

// dayOf keeps a row without a time among its neighbours.
func dayOf(r feed.Row) (time.Time, bool) { return r.(*history.Row).NotBefore(), false }

// isKept reports whether a row is from the collected history or a recording.
func isKept(change *history.Row) bool { return change.Change.IsKept() }

func (p *historyPane) toggleFullDiff() tea.Cmd {
	p.fullDiff = !p.fullDiff
	p.beside.Wanted = true

	return p.look()
}

// Stop implements Stopper. Esc leaves the full diff first.
func (p *historyPane) Stop() (was bool) {
	was, p.fullDiff = p.fullDiff, false
	return was
}

// withObject calls do with the selected revision of etcd, or entry with any other row.
func (p *historyPane) withObject(entry func(*views.Env, *history.Change) tea.Cmd, do func(*history.Row) tea.Cmd) tea.Cmd {
	return list.WithOne(p.Pane, func(change *history.Row) tea.Cmd {
		if change.Change.Stored == nil {
			return entry(p.Env, change.Change)
		}
		if change.Change.Object.Name == "" || p.Env.Source == nil {
			return views.Toast("this key is not a Kubernetes object", true)
		}

		return do(change)
	})
}

// OpenMoment implements kube.MomentOpener.
func (p *historyPane) OpenMoment() tea.Cmd {
	return p.withObject(kube.OpenEntryAt, func(change *history.Row) tea.Cmd {
		revision := change.Revision.Revision
		switch {
		case change.Deleted:
			revision--
		case change.First: // its own revision has been compacted
			revision = change.Seen
		}

		o := change.Change.Object
		return kube.OpenObjectAt(p.Env, o.GVR.GroupResource(), o.Namespace, o.Name, revision, time.Time{})
	})
}

// Revert implements kube.Reverter.
func (p *historyPane) Revert() tea.Cmd {
	env := p.Env

	return p.withObject(kube.RevertEntry, func(change *history.Row) tea.Cmd {
		entry := change.Change
		if change.Updates > 0 {
			return views.Toast("a status update cannot be reverted; "+kube.UnfoldKeys+" shows each one", true)
		}
		if entry.Type != history.Update || change.First || history.IsSecret(entry.Object.GVR) || env.Cluster.ReadOnly() {
			return kube.RevertEntry(env, entry) // it says why not
		}

		job := views.Job{What: "preparing a revert", Awaited: kube.NameInTimeline(entry.Object)}
		return env.Go(job, func(ctx context.Context) tea.Msg {
			full, err := env.History().WithVersions(ctx, entry)
			if err != nil {
				return views.Failed(fmt.Errorf("cannot revert: %w", err))
			}
			return kube.ConfirmRevert(full)
		})
	})
}
