package kube

import (
	"strconv"
	"time"

	"fathom/theme"
	"fathom/views/list"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// podReadyColumn shows "?/2" for a pod from the container runtime, which knows only that its containers run.
func podReadyColumn() list.Column {
	known := list.Ratio("READY", "ready", func(p *kinds.PodRow) (int32, int32) { return p.ReadyCount, p.ContainerCount })
	unknown := func(r feed.Row) string {
		if p, isPod := r.(*kinds.PodRow); isPod && p.QoS == kinds.UnknownQoS && p.ReadyCount > 0 {
			return "?/" + strconv.Itoa(int(p.ContainerCount))
		}
		return ""
	}

	column := known
	column.Alphabet += "?"
	column.Cell = func(r feed.Row, now time.Time) (string, theme.Style) {
		if text := unknown(r); text != "" {
			return text, theme.Dim
		}
		return known.Cell(r, now)
	}
	column.Text = func(b []byte, r feed.Row) []byte {
		if text := unknown(r); text != "" {
			return append(b, text...)
		}
		return known.Text(b, r)
	}
	return column
}
