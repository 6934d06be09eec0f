package kube

import (
	tea "charm.land/bubbletea/v2"

	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/detail"
	"fathom/views/list"
	"fathom/watchers/kinds"
)

// linkedEvents lists the events of a layout's selection, or all while there is none.
type linkedEvents struct {
	*Resource
	cell pane.Ref
}

func (k Kind) newPane(env *views.Env, r pane.Ref) (pane.Pane, error) {
	if !r.Narrowed || k.GVR != kinds.Events() {
		return NewResource(env, r, k, false)
	}

	all, err := NewResource(env, r, narrowEventKind(r), false)
	return &linkedEvents{Resource: all, cell: r}, err
}

// narrowEventKind drops the other columns before the message. The title names a selected object.
func narrowEventKind(r pane.Ref) Kind {
	kind := eventKind()

	for i := range kind.Columns {
		switch column := &kind.Columns[i]; column.Key {
		case "reason":
			column.Priority = 5
		case "message":
			column.Width, column.Cell = 64, list.Styled("", "", styleMessage).Cell
			column.Printed = list.Of(func(event *kinds.EventRow) string { return event.Message })
		case "type", "count":
			column.Priority = 7
		case "object":
			if r.Where != nil {
				column.Priority = 6
			}
		}
	}

	return kind
}

// styleMessage marks warnings, since a narrow cell has neither TYPE nor REASON.
func styleMessage(event *kinds.EventRow) (string, theme.Style) {
	if event.Type == "Warning" {
		return "! " + event.Message, theme.Warn
	}

	return event.Message, theme.Default
}

// Link implements pane.Linked. The filter stays.
func (p *linkedEvents) Link(selected pane.Selection) tea.Cmd {
	r := p.cell
	if selected.Object.Name != "" {
		r = EventsOfObject(selected.Object)
	}
	r.Linked, r.Filter = true, p.Expr.String()

	next, err := NewResource(p.Env, r, narrowEventKind(r), false)
	if err != nil {
		return views.Toast(err.Error(), true)
	}

	next.Open() // first, so that the watch goes on
	p.Close()
	p.Resource = next

	return nil
}

// Ref implements Pane. The selection's namespace must not become that of the next view.
func (p *linkedEvents) Ref() pane.Ref {
	r := p.cell
	r.Filter = p.Expr.String()

	return r
}

// Summary implements pane.Summarizer, with the first event.
func (p *linkedEvents) Summary() []draw.Span {
	if p.Shown.Len() == 0 || p.Opened.Where == nil {
		return p.Resource.Summary()
	}

	event := p.Shown.Row(0).(*kinds.EventRow)
	return []draw.Span{detail.Span(theme.Strong, "%s ", event.Reason), detail.Span(theme.Default, "%s", event.Message)}
}
