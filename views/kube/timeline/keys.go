package timeline

import (
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/analysis/history"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
)

// withVersions says that the timeline is loading if a better source may yet report the selected change.
func (p *timelinePane) withVersions(do func(*history.Change) tea.Cmd) tea.Cmd {
	return list.WithOne(p.Pane, func(selected *row) tea.Cmd {
		if p.shown.Reading != "" && selected.Before == nil && !selected.Source.HasVersions() {
			return views.Toast("the timeline is still loading", false)
		}

		return do(selected.Change)
	})
}

// Revert implements kube.Reverter.
func (p *timelinePane) Revert() tea.Cmd {
	return p.withVersions(func(entry *history.Change) tea.Cmd { return kube.RevertEntry(p.Env, entry) })
}

// PutBack implements kube.Restorer.
func (p *timelinePane) PutBack() tea.Cmd {
	return p.withVersions(func(entry *history.Change) tea.Cmd {
		return kube.RestoreEntry(p.Env, entry, p.shown, p.shown.IsLatest(entry) && p.Env.Hub.Saved().IsZero())
	})
}

// OpenMoment implements kube.MomentOpener.
func (p *timelinePane) OpenMoment() tea.Cmd {
	return list.WithOne(p.Pane, func(selected *row) tea.Cmd { return kube.OpenEntryAt(p.Env, selected.Change) })
}

func (p *timelinePane) toggleSources() tea.Cmd {
	p.showsSources = !p.showsSources
	return nil
}

func (p *timelinePane) goToObject() tea.Cmd {
	return list.WithOne(p.Pane, func(selected *row) tea.Cmd {
		object := selected.Object

		switch selected.Type {
		case history.Helm:
			return views.Open(pane.Ref{View: "helm", Namespace: object.Namespace, Filter: object.Name})
		case history.Election:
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
	case kube.RevertID:
		return entry == nil || kube.WhyNotRevertible(entry) != ""
	case actions.RestoreID:
		return entry == nil || kube.WhyNotRestorable(entry) != ""
	case dependenciesKey:
		return p.query.Object.Name == ""
	default:
		return false
	}
}
