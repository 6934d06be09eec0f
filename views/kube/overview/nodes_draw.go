package overview

import (
	"cmp"
	"fmt"
	"slices"

	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views/list"
	"fathom/watchers/kinds"
)

// The heights of the tile of a node.
const (
	cardTile = 4 // its name above three bars
	barsTile = 3 // its name above two bars
	lineTile = 1
)

// leastZone is the width of the narrowest zone of cells.
const leastZone = 12

// grid is one way to draw the map. Zones are side by side, and go on below if there are many.
type grid struct {
	zones  []zone
	across int // zones side by side
	zoneW  int
	per    int // tiles or cells side by side in a zone
	tile   int // the height of a tile; 0 for cells
	scale  int // of the cells, as an index of scales
	head   int // 1 if zones have a line with their name
	rows   int // 0 if nothing fits
}

// height returns the rows that some zones take side by side.
func (g grid) height(zones []zone) (h int) {
	for i := range zones {
		h = max(h, g.head+(len(zones[i].cells[g.scale])+g.per-1)/g.per*max(1, g.tile))
	}
	return h
}

// grid returns the most detailed way to draw the map in most rows of w cells.
func (m *nodeMap) grid(w, most int) grid {
	try := func(g grid, leastW, itemW int) (grid, bool) {
		if g.across = min(len(g.zones), w/leastW); g.across == 0 {
			return g, false
		}
		g.zoneW = w / g.across
		g.per = g.zoneW / itemW
		if g.tile == 0 {
			g.per, g.rows = (g.zoneW-2)/itemW, 1 // there is a gap between zones, and a legend
		}
		if len(g.zones) > 1 || g.zones[0].name != "" {
			g.head = 1
		}
		for i := 0; i < len(g.zones) && g.rows <= most; i += g.across {
			g.rows += g.height(g.zones[i:min(len(g.zones), i+g.across)])
		}
		return g, g.rows <= most
	}
	name := min(m.longest, 20)
	for _, across := range []int{len(m.zones), 1} { // zones that are all side by side are easier to compare
		for _, t := range [...][2]int{{cardTile, max(23, name+9)}, {barsTile, max(20, name+5)}, {lineTile, name + 15}, {lineTile, name + 11}} {
			if m.shows == "" && t[0] != lineTile { // there are no bars to fill it
				continue
			}
			if g, ok := try(grid{zones: m.zones, tile: t[0]}, t[1], t[1]); ok && g.across >= across && m.all.nodes <= mostTiles {
				return g
			}
		}
	}
	for _, zones := range [][]zone{m.zones, {m.all}} {
		if g, ok := try(grid{zones: zones}, leastZone, 2); ok {
			return g
		}
		for scale := range scales {
			if g, ok := try(grid{zones: zones, scale: scale}, leastZone, 1); ok {
				return g
			}
		}
	}
	return grid{}
}

// nodesPanel is the map of the nodes.
func (f *frame) nodesPanel() *panel {
	if !f.has(kinds.Nodes()) {
		return nil
	}
	m := &f.pic.Value.nodeMap
	p := &panel{title: "Nodes", count: readyOf(m.all.ready, m.all.nodes) + " ready", note: f.noted(f.stale(kinds.Nodes(), f.now), "")}
	if m.all.nodes == 0 {
		p.rows = upTo(1, 1)
		p.paint = func(s surface) *link { s.Text(1, 0, theme.Warn, safe.Lit("The cluster has no nodes.")); return nil }
		return p
	}
	p.rows = func(w, most int) int { return m.grid(w, most).rows }
	p.paint = func(s surface) *link {
		g := m.grid(s.W(), s.H())
		if g.rows == 0 {
			return nil
		}
		y := 0
		for zones := range slices.Chunk(g.zones, g.across) {
			for i := range zones {
				f.paintZone(s, g, &zones[i], draw.Rect{X: i * g.zoneW, Y: y, W: g.zoneW, H: g.height(zones)})
			}
			y += g.height(zones)
		}
		switch {
		case g.tile == 0:
			s.Spans(1, y, s.W()-1, f.legend(m, scales[g.scale]))
		case m.shows == "" || f.stale(kinds.Nodes(), f.now) != "":
		case g.tile == lineTile:
			p.note = f.noted("", m.shows+": max of CPU and memory")
		default:
			p.note = f.noted("", m.shows+" / allocatable")
		}
		return nil
	}
	return p
}

func readyOf(ready, all int) string { return figure.Count(ready) + "/" + figure.Count(all) }

func (f *frame) paintZone(s surface, g grid, z *zone, r draw.Rect) {
	if g.head > 0 {
		count := []draw.Span{span(" "+readyOf(z.ready, z.nodes), theme.Dim)}
		if z.ready < z.nodes {
			count[0].Style = z.level
		}
		name := safe.Bounded(cmp.Or(z.name, "no zone"), 80)
		if name.Width()+draw.SpansWidth(count) > r.W-2 { // the name matters more
			count = nil
		}
		s.Spans(r.X+1, r.Y, r.W-2, append([]draw.Span{{Text: draw.Apart(name, nil, r.W-2), Style: theme.Header}}, count...))
	}
	if g.tile > 0 {
		most := 0
		for i := range g.zones {
			most = max(most, g.zones[i].nodes)
		}
		w := min(r.W/min(g.per, most), 64)
		for i := range z.tiles {
			f.paintTile(s, &z.tiles[i], draw.Rect{X: r.X + i%g.per*w, Y: r.Y + g.head + i/g.per*g.tile, W: w, H: g.tile})
		}
		return
	}
	pitch := (r.W - 2) / g.per
	for i, c := range z.cells[g.scale] {
		glyph, style := f.cellGlyph(c)
		s.Glyph(r.X+1+i%g.per*pitch, r.Y+g.head+i/g.per, style, glyph)
	}
	to := pane.Ref{View: "nodes"}
	if len(g.zones) > 1 {
		name := z.name
		to.Where = &pane.Where{Label: cmp.Or(name, "no zone"), Match: list.Of(func(n *kinds.NodeRow) bool { return n.Zone == name })}
	}
	s.spot("zone/"+z.name, draw.Rect{X: r.X, Y: r.Y, W: r.W - 1, H: 1}, z.level, opens(to))
}

// cellGlyph returns the sign of what is the matter with a cell or, if nothing is, how full it is.
func (f *frame) cellGlyph(c cell) (rune, theme.Style) {
	if c.level != theme.Good || c.use < 0 {
		sign := f.sign(c.level)
		return []rune(sign.Text.String())[0], sign.Style
	}
	steps := f.th.Glyphs().Spark
	if f.th.ASCII() { // where the signs of states are among those of graphs
		steps = []rune("0123456789")
	}
	style := [...]theme.Style{chart.Normal: theme.Good, chart.Warn: theme.Warn, chart.Bad: theme.Bad}[gauge(int64(c.use), 100).Level()]
	return steps[min(len(steps)-1, int(c.use)*len(steps)/100)], style
}

// legend explains the cells that there are.
func (f *frame) legend(m *nodeMap, scale int) (out []draw.Span) {
	add := func(word string, cells ...cell) {
		for _, c := range cells {
			glyph, style := f.cellGlyph(c)
			out = append(out, span(string(glyph), style))
		}
		out = append(out, span(word+"  ", theme.Dim))
	}
	if scale > 1 {
		add(fmt.Sprintf("cell: worst of %d nodes", scale))
	}
	if m.shows != "" {
		add(" "+m.shows, cell{theme.Good, 0}, cell{theme.Good, 50}, cell{theme.Good, 100})
	}
	for _, c := range []struct {
		n     int
		word  string
		level theme.Style
	}{{m.down, " down", theme.Bad}, {m.degraded, " degraded", theme.Warn}, {m.cordoned, " cordoned", theme.Dim}} {
		if c.n > 0 {
			add(c.word, cell{level: c.level})
		}
	}
	if n := len(out) - 1; n >= 0 {
		out[n].Text = out[n].Text.Part(0, len(out[n].Text.String())-2)
	}
	return out
}

func (f *frame) paintTile(s surface, t *tile, r draw.Rect) {
	s.spot("node/"+t.node.Name, draw.Rect{X: r.X, Y: r.Y, W: r.W, H: 1}, t.level, opens(onlyNode(t.node.Name)))
	a := s.Sub(draw.Rect{X: r.X + 1, Y: r.Y, W: r.W - 1, H: r.H})
	name := func(w int) []draw.Span {
		return []draw.Span{f.sign(t.level), span(" ", 0), {Text: draw.Apart(safe.Bounded(t.name, 253), nil, w), Style: theme.Strong}}
	}
	if r.H == lineTile {
		nameW := max(min(f.pic.Value.longest, 20), min(f.pic.Value.longest, a.W()-15))
		a.Spans(0, 0, a.W(), name(nameW))
		x := nameW + 3
		switch w := a.W() - x; {
		case t.cause != "" && (len(t.cause) <= w || t.use < 0 || !t.node.Ready):
			a.Text(min(x, max(len(t.name)+3, a.W()-len(t.cause))), 0, t.level, safe.String(t.cause))
		case t.use >= 0 && w >= 11:
			chart.Bar(a, f.th, x, 0, w, percentGauge(int64(t.use), 100))
		case t.use >= 0:
			glyph, style := f.cellGlyph(cell{theme.Good, t.use})
			a.Glyph(x, 0, style, glyph)
			a.TextAligned(x+1, 0, 5, draw.Right, theme.Default, safe.Sprintf("%d%%", t.use))
		}
		return
	}
	a.Spans(0, 0, a.W(), name(a.W()-3))
	a = a.Sub(draw.Rect{X: 2, Y: 1, W: a.W() - 3, H: r.H - 1})
	y := 0
	if t.cause != "" && (t.use < 0 || len(t.name)+len(t.cause)+4 > r.W) {
		y = list.Sentence(a, 0, a.H(), t.level, t.cause)
	} else if t.cause != "" {
		s.Text(r.X+4+len(t.name), r.Y, t.level, safe.String(t.cause))
	}
	if t.node.Virtual {
		a.Text(0, y, theme.Dim, safe.Lit("virtual node"))
	}
	for _, m := range []measure{cpu, memory, podSlots} {
		if have := m.of(t.has); t.use >= 0 && (m.name != podSlots.name || f.whole()) {
			a.Text(0, y, theme.Dim, safe.String(m.short))
			g := percentGauge(have, m.of(t.node.Allocatable))
			if a.W() >= 36 {
				g = m.gauge(have, m.of(t.node.Allocatable))
			}
			x := min(5, a.W()-11)
			chart.Bar(a, f.th, x, y, a.W()-x, g)
			y++
		}
	}
}

func onlyNode(name string) pane.Ref {
	return pane.Ref{View: "nodes", Where: &pane.Where{Label: name, Match: list.Of(func(n *kinds.NodeRow) bool { return n.Name == name })}}
}
