package timeline

import (
	"context"
	"fmt"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	kubeactions "fathom/actions/kube"
	"fathom/analysis/timeline"
	"fathom/keymap"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/etcd/codec"
)

// whyNotRevertible returns "" if an entry has the versions that a revert needs.
func whyNotRevertible(entry *timeline.Entry) string {
	switch {
	case entry.Type == timeline.Deletion:
		return "a deletion cannot be reverted: press ctrl+p to restore the object"
	case entry.Type == timeline.Creation:
		return "a creation cannot be reverted: press o and delete the object"
	case entry.Source == timeline.FromJournal:
		return "only the journal knows this change: undo it in :journal"
	case timeline.IsSecret(entry.Object.GVR):
		return "cannot revert: the values of Secrets are masked"
	case entry.Before != nil && entry.After != nil:
		return ""
	case entry.Type == timeline.Update && len(entry.Steps) > 0:
		return "this row has several changes: press Enter and select one"
	case entry.Type == timeline.Update, entry.Type == timeline.Rollout, entry.Type == timeline.Scaling:
		return "cannot revert: the earlier values are unknown"
	case entry.Type == timeline.Helm:
		return "roll back a Helm release in :helm"
	default:
		return "this row is not a change of an object's fields"
	}
}

func (p *timelinePane) revert() tea.Cmd {
	return list.WithOne(p.Pane, func(selected *row) tea.Cmd {
		if p.Env.Cluster.ReadOnly() {
			return views.Toast("read-only mode: nothing can be changed", true)
		}
		if why := whyNotRevertible(selected.Entry); why != "" {
			return views.Toast(why, true)
		}

		job := views.Job{What: "preparing a revert", Awaited: nameOf(selected.Object)}
		return p.Env.Go(job, func(context.Context) tea.Msg { return confirmRevert(selected.Entry) })
	})
}

func confirmRevert(entry *timeline.Entry) tea.Msg {
	before, err := watchers.Unstructured(entry.Before)
	if err != nil {
		return views.Failed(fmt.Errorf("cannot decode the earlier version: %w", err))
	}

	after, err := watchers.Unstructured(entry.After)
	if err != nil {
		return views.Failed(fmt.Errorf("cannot decode the later version: %w", err))
	}

	// A custom resource may be stored in another version than the preferred one, with other fields.
	object := objectOf(entry)
	object.GVR.Version = after.GroupVersionKind().Version
	target := views.TargetOf(object)

	action, err := kubeactions.Revert(target, before, after)
	if err != nil {
		return views.Failed(err)
	}

	return pane.ActMsg{
		Action:  action,
		Targets: []actions.Target{target},
		Detail: func(ctx context.Context, _ string) [][]draw.Span {
			reversed := codec.Diff("", encodeForDiff(entry.After), encodeForDiff(entry.Before), codec.Options{Err: ctx.Err})
			return document.DialogDiff(reversed)
		},
	}
}

func objectOf(entry *timeline.Entry) pane.Object {
	o := entry.Object
	return pane.Object{GVR: o.GVR, Kind: o.Kind, Namespace: o.Namespace, Name: o.Name, UID: o.UID}
}

// isRestorable reports whether etcd's history may have the version of an entry.
func (p *timelinePane) isRestorable(entry *timeline.Entry) bool {
	hasOrigin := p.shown.History != nil && p.shown.History.Origin != nil
	isVersion := !entry.Type.IsSymptom() && !entry.Object.GVR.Empty()

	return hasOrigin && isVersion && entry.Revision != 0
}

// PutBack implements kube.Restorer. It restores the version after a change, or the one before a deletion. For the current
// version, it offers the previous one.
func (p *timelinePane) PutBack() tea.Cmd {
	return list.WithOne(p.Pane, func(selected *row) tea.Cmd {
		if !p.isRestorable(selected.Entry) {
			return views.Toast("etcd's history has no version for this row: restore from a snapshot", true)
		}

		origin := p.shown.History.Origin
		revision := selected.Revision
		note := ""

		isCurrent := p.shown.IsLatest(selected.Entry) && p.Env.Hub.Saved().IsZero()
		switch {
		case selected.Type == timeline.Deletion:
			revision--
		case isCurrent && selected.Type == timeline.Creation:
			return views.Toast("this is the current version, and there is no earlier one", true)
		case isCurrent:
			revision--
			note = " (the previous version)"
		}

		object := selected.Object
		version := origin.Until(object.GVR, object.Namespace, object.Name, revision+1)

		return kube.Restore(p.Env, fmt.Sprintf("%s at revision %d%s", origin.Name, revision, note), kube.PickDeleted(version))
	})
}

// travel opens the list of the row's kind as it was then. For a deletion, that is just before it, with the object.
func (p *timelinePane) travel() tea.Cmd {
	return list.WithOne(p.Pane, func(selected *row) tea.Cmd {
		revision := selected.Revision
		if selected.Type == timeline.Deletion && revision != 0 {
			revision--
		}

		command := "pods"
		if !selected.Object.GVR.Empty() {
			command = selected.Object.GVR.GroupResource().String()
		}
		if namespace := selected.Object.Namespace; namespace != "" {
			command += " " + namespace
		} else {
			command += " -A"
		}

		return views.OpenAt(p.Env, revision, selected.At, command)
	})
}

func (p *timelinePane) goToObject() tea.Cmd {
	return list.WithOne(p.Pane, func(selected *row) tea.Cmd {
		object := selected.Object

		switch selected.Type {
		case timeline.Helm:
			return views.Open(pane.Ref{View: "helm", Namespace: object.Namespace, Filter: object.Name})
		case timeline.Election:
			return views.Open(pane.Ref{View: "members"})
		}

		if ref, ok := kube.OnlyObject(p.Env, object.Group, object.Kind, object.Namespace, object.Name); ok {
			return views.Open(ref)
		}

		return views.Toast("this row has no Kubernetes object", true)
	})
}

// toggleDependencies changes the pane in place, so that Esc still leads to where it was opened from.
func (p *timelinePane) toggleDependencies() tea.Cmd {
	if p.query.Object.Name == "" {
		return views.Toast("only an object's timeline has dependencies to toggle: press "+kube.TimelineKeys+" on an object", false)
	}

	p.options.dependencies = !p.options.dependencies
	p.query, p.subject = queryOf(p.Opened, p.options)

	p.Opened.Command = strings.ReplaceAll(p.Opened.Command, " --deps", "")
	if p.options.dependencies {
		p.Opened.Command += " --deps"
	}

	return p.Refresh()
}

// Idle implements pane.Idler.
func (p *timelinePane) Idle(intent keymap.Intent) bool {
	entry := p.selected()

	switch intent {
	case revertKey:
		return entry == nil || whyNotRevertible(entry) != ""
	case actions.RestoreID:
		return entry == nil || !p.isRestorable(entry)
	case dependenciesKey:
		return p.query.Object.Name == ""
	default:
		return false
	}
}
