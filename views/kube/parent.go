package kube

import (
	"fmt"

	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// parent is the line above the pods of a workload or a service. It says what the list of pods cannot: why pods are missing, or which of
// them get requests. It may be nil.
type parent struct {
	begin func(*views.Env) *feed.Feed
	feed  *feed.Feed
	shown *feed.Snapshot
	text  string
	style theme.Style
}

// parentOf returns the line for the object whose pods are shown, or nil.
func parentOf(o pane.Object) *parent {
	k := KindOf(o.GVR)
	if o.Name == "" || WorkloadResources[k.Kind] == "" && k.GVR != kinds.Services() {
		return nil
	}
	return &parent{begin: func(env *views.Env) *feed.Feed {
		return k.open(env, watchers.Key{GVR: k.GVR, Namespace: o.Namespace}, feed.Query{Match: func(r feed.Row) bool { return r.GetName() == o.Name }})
	}}
}

func parentSays(r feed.Row) (text string, style theme.Style) {
	switch r := r.(type) {
	case *kinds.WorkloadRow:
		text = fmt.Sprintf("%s · %d of %d ready", VerdictWord(kinds.VerdictOf(r)), r.Ready, r.Desired)
	case *kinds.ServiceRow:
		text = endpointsSay(r)
	}
	v := kinds.VerdictOf(r)
	return JoinDotted(text, v.Why), views.VerdictStyle(v)
}

func (p *parent) open(env *views.Env) {
	if p != nil && p.feed == nil {
		p.feed = p.begin(env)
	}
}

func (p *parent) close() {
	if p != nil && p.feed != nil {
		p.feed.Close()
		p.feed = nil
	}
}

func (p *parent) sync() bool {
	if p == nil || p.feed == nil || p.feed.Snapshot() == p.shown {
		return false
	}
	if p.shown, p.text = p.feed.Snapshot(), ""; p.shown.Len() > 0 {
		p.text, p.style = parentSays(p.shown.Row(0))
	}
	return true
}

// draw draws the line and returns how many lines it used.
func (p *parent) draw(a draw.Area, th *theme.Theme) int {
	const most = 3
	if p == nil || p.text == "" || a.H() < 4*most {
		return 0
	}
	a.Glyph(0, 0, p.style, th.StateGlyph(p.style))
	return list.Sentence(a.Sub(draw.Rect{X: 2, W: a.W() - 3, H: most}), 0, most, p.style, p.text)
}
