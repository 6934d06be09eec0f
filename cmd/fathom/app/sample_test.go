package app

import (
	"time"

	"fathom/analysis/diagnosis"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// restartsView lists nodes by the restarts of their pods. It is the example in docs/dev/adding.md.
func restartsView() views.View {
	return views.View{
		Name: "restarts", Help: "nodes by the restarts of their pods", Needs: views.Objects,
		On: []string{"nodes"}, RowKeys: []views.Key{views.ActionKey(markNode())}, Over: []keymap.Scope{keymap.Objects, keymap.Changes, keymap.Table}, Open: newRestarts,
	}
}

// restartsRow is a node and the restarts of its pods.
type restartsRow struct {
	*kinds.NodeRow
	restarts int64
	latest   time.Time
}

func newRestarts(env *views.Env, r pane.Ref) (pane.Pane, error) {
	type R = *restartsRow
	k := kube.NodeKind()
	k.With, k.Row = []watchers.Relation{podsByNode}, restartsOf
	k.Sort, k.Desc = "restarts", true
	k.Columns = []list.Column{
		list.Styled("STATUS", "status", func(n R) (string, theme.Style) {
			return n.Status, views.VerdictStyle(diagnosis.OfNode(n.NodeRow, time.Now()))
		}).Rules(),
		list.Number("RESTARTS", "restarts", func(n R) int64 { return n.restarts }),
		list.When("LATEST", "latestRestart", func(n R) time.Time { return n.latest }),
	}
	return kube.NewResource(env, r, k, false)
}

var podsByNode = watchers.Relation{Key: watchers.Key{GVR: kinds.Pods()}, Owners: func(r feed.Row) []string { return []string{"/" + r.(*kinds.PodRow).Node} }}

func restartsOf(r feed.Row, related [][]feed.Row) feed.Row {
	out := &restartsRow{NodeRow: r.(*kinds.NodeRow)}
	for _, p := range related[0] {
		pod := p.(*kinds.PodRow)
		out.restarts += int64(pod.Restarts)
		if pod.LastRestart.After(out.latest) {
			out.latest = pod.LastRestart
		}
	}
	return out
}
