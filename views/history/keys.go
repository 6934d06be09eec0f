package history

import (
	"context"
	"fmt"
	"time"

	tea "charm.land/bubbletea/v2"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/history"
	"fathom/views"
	etcdviews "fathom/views/etcd"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/feed"
)

func dateOf(r feed.Row) (at time.Time, estimated bool) {
	change := r.(*history.Row)
	if change.Change != nil {
		return change.When(), change.Change.Estimated
	}

	return change.When(), !change.When().Equal(change.By.At)
}

// dayOf keeps a row without a time among its neighbours.
func dayOf(r feed.Row) (time.Time, bool) { return r.(*history.Row).NotBefore(), false }

// isKept reports whether a row is from the collected history or a recording.
func isKept(change *history.Row) bool { return change.Change != nil && change.Change.IsKept() }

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
func (p *historyPane) withObject(entry func(*views.Env, *history.Change) tea.Cmd, do func(*history.Row, codec.ObjectID) tea.Cmd) tea.Cmd {
	return list.WithOne(p.Pane, func(change *history.Row) tea.Cmd {
		if change.Change != nil {
			return entry(p.Env, change.Change)
		}

		id, err := codec.ObjectOf(change.Reader.Prefix(), change.Key)
		if err != nil || p.Env.Source == nil {
			return views.Toast("this key is not a Kubernetes object", true)
		}

		return do(change, id)
	})
}

// OpenMoment implements kube.MomentOpener.
func (p *historyPane) OpenMoment() tea.Cmd {
	return p.withObject(kube.OpenEntryAt, func(change *history.Row, id codec.ObjectID) tea.Cmd {
		revision := change.Revision.Revision
		switch {
		case change.Deleted:
			revision--
		case change.First: // its own revision has been compacted
			revision = change.Seen
		}

		return kube.OpenObjectAt(p.Env, schema.GroupResource{Group: id.Group, Resource: id.Resource}, id.Namespace, id.Name, revision, time.Time{})
	})
}

// Revert implements kube.Reverter.
func (p *historyPane) Revert() tea.Cmd {
	env := p.Env

	return p.withObject(kube.RevertEntry, func(change *history.Row, id codec.ObjectID) tea.Cmd {
		entry := &history.Change{Type: history.Update}
		entry.Object.GVR = schema.GroupVersionResource{Group: id.Group, Resource: id.Resource}
		entry.Object.Kind, entry.Object.Namespace, entry.Object.Name = change.Kind, id.Namespace, id.Name

		switch {
		case change.Updates > 0:
			return views.Toast("a status update cannot be reverted; "+kube.UnfoldKeys+" shows each one", true)
		case change.Deleted:
			entry.Type = history.Deletion
		case change.Created():
			entry.Type = history.Creation
		}
		if entry.Type != history.Update || change.First || history.IsSecret(entry.Object.GVR) || env.Cluster.ReadOnly() {
			return kube.RevertEntry(env, entry) // it says why not
		}

		job := views.Job{What: "preparing a revert", Awaited: kube.NameInTimeline(entry.Object)}
		return env.Go(job, func(ctx context.Context) tea.Msg {
			if err := readVersions(ctx, env, entry, change.Revision.Revision); err != nil {
				return views.Failed(fmt.Errorf("cannot revert: %w", err))
			}
			return kube.ConfirmRevert(entry)
		})
	})
}

func readVersions(ctx context.Context, env *views.Env, entry *history.Change, revision int64) error {
	for back, version := range []*[]byte{&entry.After, &entry.Before} {
		then, err := etcdviews.HistoryOrigin(env).At(ctx, revision-int64(back))
		if err != nil {
			return err
		}

		if *version, err = then.Get(ctx, entry.Object.GVR, entry.Object.Namespace, entry.Object.Name); err != nil {
			return err
		}
	}

	return nil
}
