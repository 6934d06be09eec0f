package table

import (
	"testing"

	"fathom/ui/draw"
)

func TestNamesGetRoomBeforePadding(t *testing.T) {
	const name = "frontend-7d9f8b6c5d-x2k4q"

	for room, wantBrief := range map[int]bool{57: false, 53: false, 49: true} {
		table := newTable(unicodeTheme, newPods(name))
		table.SetColumns([]Column{
			{Title: "NS", Width: 4}, {Title: "NAME", Names: true, Min: 24, Width: 36}, {Title: "READY"}, {Title: "STATUS", Width: 17},
			{Title: "RESTARTS", Brief: "RST", Priority: 2, Align: draw.Right},
		})
		table.measure()
		table.layout(room)

		last := table.places[len(table.places)-1]
		if table.more || table.places[1].w != len(name) || last.brief != wantBrief || last.x+last.w > gutter+room {
			t.Errorf("in %d cells: %+v", room, table.places)
		}
	}
}
