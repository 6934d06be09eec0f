package kube

import (
	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Subjects is an answer whose rows are objects, so that the keys of objects work on them.
type Subjects struct{ Answered }

type subject interface {
	Subject() (kinds.Resource, *kinds.Meta)
}

// NewSubjects returns the pane of such a list.
func NewSubjects(env *views.Env, r pane.Ref, q scan.Question, l list.Spec) (pane.Pane, error) {
	p := &Subjects{}
	l.Labels, l.Columns = true, append(l.Columns, AgeColumn().OnlyWide(), UIDColumn())
	l.Target = func(row feed.Row) (actions.Target, string) { return TargetOf(row.(subject).Subject()), "" }
	return p, p.Ask(env, r, q, l)
}

// On returns the resource of the selected row, whose keys work.
func (p *Subjects) On() string {
	o, _, _ := p.Object()
	return o.GVR.GroupResource().String()
}

// Object implements views.OnObject.
func (p *Subjects) Object() (pane.Object, feed.Row, string) {
	row, ok := p.Row().(subject)
	if !ok {
		return pane.Object{}, nil, p.NoRow()
	}
	return ObjectOf(row.Subject()), p.Row(), ""
}

// Preview implements Previewer.
func (p *Subjects) Preview() (pane.Ref, string) { return views.Preview(p) }
func (p *Subjects) OtherSide() tea.Cmd          { return views.WithObject(p, p.Env.KeyOf) }
func (p *Subjects) CrossCheck() tea.Cmd         { return views.WithObject(p, p.Env.CrossCheck) }
