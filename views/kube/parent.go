package kube

import (
	"fmt"

	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// parent is the line above the pods of a workload or a service. It says what the list of pods cannot: why pods are missing, or which of
// them get requests. It may be nil.
type parent struct {
	begin func(*watchers.Hub) *feed.Feed
	says  func([]feed.Row) (string, theme.Style) // empty if there is nothing to say
	feed  *feed.Feed
	shown *feed.Snapshot
	text  string
	style theme.Style
}

// parentOf returns the line for the object whose pods are shown, or nil.
func parentOf(o pane.Object) *parent {
	switch k := KindOf(o.GVR); {
	case o.Name == "":
	case WorkloadResources[k.Kind] != "":
		return &parent{says: workloadSays, begin: func(h *watchers.Hub) *feed.Feed {
			return k.open(h, watchers.Key{GVR: k.GVR, Namespace: o.Namespace}, feed.Query{Match: func(r feed.Row) bool { return r.GetName() == o.Name }})
		}}
	case k.GVR == kinds.Services():
		return &parent{says: endpointsSay, begin: func(h *watchers.Hub) *feed.Feed {
			return h.Open(watchers.Key{GVR: kinds.EndpointSlices(), Namespace: o.Namespace}, feed.Query{Within: slicesOf(o.Namespace, o.Name)})
		}}
	}
	return nil
}

func workloadSays(rows []feed.Row) (string, theme.Style) {
	r, ok := rows[0].(*kinds.WorkloadRow)
	if !ok {
		return "", theme.Default
	}
	return JoinWith(fmt.Sprintf("%s · %d of %d ready", WorkloadWord(r), r.Ready, r.Desired), " · ", r.Problem), WorkloadStyle(r)
}

func (p *parent) open(h *watchers.Hub) {
	if p != nil && p.feed == nil {
		p.feed = p.begin(h)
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
		p.text, p.style = p.says(p.shown.All())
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
