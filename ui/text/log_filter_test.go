package text

import "testing"

func TestShownFinishesFiltering(t *testing.T) {
	ring := NewRing(1000, 1<<20)
	view := NewLogView(unicodeTheme, ring)
	fill(ring, 0, 1000)

	view.SetFilter(func([]*Line) bool { return true })
	view.sifting = filterFor

	records := 0
	if view.Shown(func([]*Line) { records++ }); records != 1000 {
		t.Errorf("%d of 1000 records", records)
	}
}
