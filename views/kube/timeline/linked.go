package timeline

import (
	tea "charm.land/bubbletea/v2"

	"fathom/internal/coverage"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/detail"
	"fathom/views/kube"
	"fathom/views/list"
)

const unaskedNote = "Secrets, Helm revisions and the nodes of pods are not read here: " + kube.TimelineKeys + " on the selection has them."

// leastForDiff is the height from which a cell has room for more than the rows.
const leastForDiff = 16

// linkedTimeline lists the changes of a layout's selection and its dependencies. It starts no collection.
type linkedTimeline struct {
	*timelinePane
	cell pane.Ref
}

// awaitsSelection keeps a cell from listing the whole cluster.
func (p *timelinePane) awaitsSelection() bool { return p.query.Unasked && p.query.Object.Name == "" }

func narrowColumns(all []list.Column) []list.Column {
	for i, column := range all {
		switch column.Key {
		case "object":
			all[i] = column.WithMin(16).WithWidth(16)
		case "change":
			all[i] = column.WithMin(26)
		case "manager":
			all[i] = column.WithPriority(5)
		}
	}

	return all
}

// Link implements pane.Linked. The filter stays.
func (p *linkedTimeline) Link(selected pane.Selection) tea.Cmd {
	ref := p.Ref()
	ref.Namespace, ref.Object, ref.Command = selected.Object.Namespace, selected.Object, "timeline --deps"

	next, err := newPane(p.Env, ref)
	if err != nil {
		return views.Toast(err.Error(), true)
	}

	p.Close()
	p.timelinePane = next
	p.Open()

	return nil
}

// Ref implements Pane. The selection's namespace must not become that of the next view.
func (p *linkedTimeline) Ref() pane.Ref {
	ref := p.cell
	ref.Filter = p.Expr.String()

	return ref
}

// Title implements Pane.
func (p *linkedTimeline) Title() pane.Title {
	title := p.Pane.Title()
	if p.awaitsSelection() {
		return pane.Title{Name: title.Name}
	}

	title.Scope = safe.String(p.query.Object.Name)
	title.Caveat = coverage.Caveat{Mark: "without Secrets", Text: unaskedNote}

	return title
}

// Draw implements Pane.
func (p *linkedTimeline) Draw(a draw.Area, focused bool) {
	if a.H() >= leastForDiff || p.fullDiff || p.showsSources {
		p.timelinePane.Draw(a, focused)
		return
	}

	p.Pane.Draw(a, focused)
}

// Summary implements pane.Summarizer, with the first change.
func (p *linkedTimeline) Summary() []draw.Span {
	if p.Shown.Len() == 0 {
		return p.Pane.Summary()
	}

	change := p.Shown.Row(0).(*row).Change
	return []draw.Span{
		detail.Span(theme.Dim, "%s ", kube.MarkEstimate(change, formatTime(change.At, p.Env.AsOf()))),
		detail.Span(theme.Strong, "%s ", kube.ShortKind(change.Object.Kind)), detail.Span(styleOf(change), "%s", change.Summary),
	}
}
